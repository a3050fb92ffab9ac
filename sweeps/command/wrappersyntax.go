package command

import (
	"bytes"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// wrapperCommands returns the commands of a shell script. isComplete is false if arguments may reach a command in a way that they do not
// show: through an array or set --, or because of a syntax error.
func wrapperCommands(f Source) (all [][]string, isComplete bool) {
	file, err := syntax.NewParser().Parse(bytes.NewReader(f.Text), f.Name)
	if err != nil {
		return nil, false
	}
	isComplete = true
	syntax.Walk(file, func(node syntax.Node) bool {
		var words []string
		switch n := node.(type) {
		case *syntax.CallExpr:
			for _, assignment := range n.Assigns {
				if assignment.Value != nil {
					words = append(words, assignment.Name.Value+"="+wordText(assignment.Value.Parts, f.Text))
				}
			}
			for _, word := range n.Args {
				words = append(words, wordText(word.Parts, f.Text))
			}
			replacesArguments := slices.Index(words, "set") == 0 && slices.Contains(words, "--")
			isComplete = isComplete && !replacesArguments
		case *syntax.ArrayExpr: // it may hold a whole command
			isComplete = false
			for _, element := range n.Elems {
				if element.Value != nil {
					words = append(words, wordText(element.Value.Parts, f.Text))
				}
			}
		case *syntax.CmdSubst: // without the arguments, it only computes a value
			return laterArguments().MatchString(nodeText(n, f.Text))
		}
		if words != nil {
			all = append(all, words)
		}
		return true
	})
	return withPathsFromStart(all), isComplete
}

// wordText returns a word without its quotes. Variables stay as they are written, and a computed part becomes the variable $result.
func wordText(parts []syntax.WordPart, source []byte) string {
	var text strings.Builder
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.Lit:
			text.WriteString(p.Value)
		case *syntax.SglQuoted:
			text.WriteString(p.Value)
		case *syntax.DblQuoted:
			text.WriteString(wordText(p.Parts, source))
		case *syntax.ParamExp:
			text.WriteString(nodeText(p, source))
		default:
			text.WriteString("$result")
		}
	}
	return text.String()
}

func nodeText(n syntax.Node, source []byte) string {
	end := min(n.End().Offset(), uint(len(source)))
	return string(source[min(n.Pos().Offset(), end):end])
}
