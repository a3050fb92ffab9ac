//go:build e2e && unix

package e2e_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/test/harness"
)

// suggestion is a line of a message in the source that contains a swath command in backquotes.
type suggestion struct {
	at     string // file and line
	text   string // a format string; for a hint, the text after "hint: "
	isHint bool
}

var (
	quotedCommand   = regexp.MustCompile("`(swath [^`[][^`]*)`")
	formatDirective = regexp.MustCompile(`%(\[\d\])?[-.\d]*[a-z]`)
	homeFlag        = regexp.MustCompile(" --home [^ `]+") // swath adds it to the commands of a message
	hintVariable    = regexp.MustCompile(`(?i)hint|fix|remedy`)
)

// mentions are commands that need arguments. A message that has one of them alone names the command, and does not suggest a command line.
var mentions = []string{"run", "submit", "explain", "logs", "series", "stop", "rm", "rerun", "reread", "artifacts get"}

// commandsIn returns the command lines that a text suggests.
func commandsIn(text string) (commands []string) {
	for _, m := range quotedCommand.FindAllStringSubmatch(text, -1) {
		if !slices.Contains(mentions, strings.TrimPrefix(m[1], "swath ")) {
			commands = append(commands, m[1])
		}
	}
	return commands
}

// printedAs reports whether a line of output has this hint.
func (s suggestion) printedAs(line string) bool {
	parts := formatDirective.Split(s.text, -1)
	for i, part := range parts {
		parts[i] = regexp.QuoteMeta(part)
	}
	hint := regexp.MustCompile("hint: " + strings.Join(parts, ".*"))
	return hint.MatchString(line) || hint.MatchString(homeFlag.ReplaceAllString(line, ""))
}

// findSuggestions returns the suggestions in all Go files of the program.
func findSuggestions(t *testing.T) (list []suggestion) {
	t.Helper()
	root := harness.InCheckout(".")
	files := token.NewFileSet()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != root && (d.Name()[0] == '.' || slices.Contains([]string{"test", "testdata", "node_modules"}, d.Name())):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
			text, isText := formatString(n)
			if isText {
				list = append(list, suggestionsIn(text, strings.TrimPrefix(files.Position(n.Pos()).String(), root+"/"), assignedToHint(stack))...)
			}
			return !isText
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func suggestionsIn(text, at string, isHint bool) (list []suggestion) {
	for line := range strings.SplitSeq(text, "\n") {
		for i, part := range strings.Split(line, "hint: ") {
			if commandsIn(part) != nil {
				list = append(list, suggestion{at, strings.TrimSuffix(part, "; "), isHint || i > 0})
			}
		}
	}
	return list
}

// formatString returns the text of a string literal or of a concatenation, whose other operands become %s.
func formatString(n ast.Node) (text string, isText bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil
	case *ast.ParenExpr:
		return formatString(n.X)
	case *ast.CallExpr:
		if f, ok := n.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "Sprintf" && len(n.Args) > 0 {
			return formatString(n.Args[0])
		}
	case *ast.BinaryExpr:
		x, xIsText := formatString(n.X)
		y, yIsText := formatString(n.Y)
		return x + y, n.Op == token.ADD && (xIsText || yIsText)
	}
	return "%s", false
}

// assignedToHint reports whether the innermost node is assigned to a variable or field that is printed after "hint: ".
func assignedToHint(stack []ast.Node) bool {
	var name ast.Expr
	switch parent := stack[len(stack)-1].(type) {
	case *ast.AssignStmt:
		name = parent.Lhs[0]
	case *ast.ValueSpec:
		name = parent.Names[0]
	case *ast.KeyValueExpr:
		name = parent.Key
	}
	ident, ok := name.(*ast.Ident)
	return ok && hintVariable.MatchString(ident.Name)
}
