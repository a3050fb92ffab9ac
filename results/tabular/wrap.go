package tabular

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// verbatim matches the lines that users paste, or that quote a file.
var verbatim = lazyregexp.New(`^ +(swath|ssh|command:|@reboot) ` + // an indented command
	`|^printed: ` + // a line of a script's output
	`|^ *\d* \| `) // the gutter of a source line

// fileEntry matches an entry for the sweep file, after its introduction, as in "add to the sweep file: repeat: 3" or
// "hint: lr: [0.1, 1]". One of the groups is the entry, up to the end of the line.
var fileEntry = lazyregexp.New(`.file: ([\w.-]+: .*)|: ([a-z\d_.-]+: [\[{].*)`)

// margin is the width of the labels of a summary.
const margin = len("best trial: ")

var labelPrefix = lazyregexp.New(`^(?:[a-z][a-z ]*:)? +`)

// LabeledLine returns a line of a summary, whose text [Wrap] keeps right of the labels. Without a label, it continues the previous line.
func LabeledLine(label, text string) string {
	if label != "" {
		label += ": "
	}
	return label + strings.Repeat(" ", max(margin-Width(label), 0)) + text
}

// Wrap breaks a line of prose between words, and indents the lines after the first. What users copy stays in one line, even if that is
// too wide: text in backquotes, quotes, braces or brackets, and everything after two spaces, such as the columns of a table.
// So does the rest of a line from an entry for the sweep file on.
func Wrap(line string, width int) []string {
	if width <= 0 || Width(line) <= width {
		return []string{line}
	}
	if trialCommand().MatchString(line) {
		return wrapCommand(line, width)
	}
	if verbatim().MatchString(line) {
		return []string{line}
	}
	rest := strings.TrimLeft(line, " ")
	current := line[:len(line)-len(rest)]
	indent := current + "  "
	if label := labelPrefix().FindString(line); len(label) == margin {
		current = label
		rest = line[margin:]
		indent = LabeledLine("", "")
	}
	entry := fileEntry().FindStringSubmatch(line)
	var lines []string
	for first := true; rest != ""; first = false {
		word := strings.TrimLeft(rest, " ")
		space := rest[:len(rest)-len(word)]
		if len(space) < 2 && !slices.Contains(entry, word) {
			word = word[:wordEnd(word)]
		}
		rest = rest[len(space)+len(word):]
		if !first && word != "" && Width(current+space+word) > width {
			lines = append(lines, current)
			current = indent
			space = ""
		}
		current += space + word
	}
	return append(lines, current)
}

// closingDelimiters has the end of each kind of text that is not broken.
var closingDelimiters = map[byte]byte{'`': '`', '"': '"', '{': '}', '[': ']'}

// wordEnd returns the first place at which text may be broken.
func wordEnd(text string) int {
	for i := 0; i < len(text); i++ {
		if text[i] != ' ' {
			i += closingDelimiterIndex(text[i:])
			continue
		}
		before, after := text[:i], text[i+1:]
		isValue := strings.HasSuffix(before, ":") && (strings.HasPrefix(after, "{") || strings.HasPrefix(after, "[")) // of a YAML key
		if !isValue && !strings.HasPrefix(after, "± ") && !strings.HasSuffix(before, "±") {
			return i
		}
	}
	return len(text)
}

// closingDelimiterIndex returns the position of the character that closes the first one of text; 0 if there is none.
func closingDelimiterIndex(text string) int {
	end, opens := closingDelimiters[text[0]]
	for i, depth := 1, 1; opens && i < len(text); i++ {
		switch text[i] {
		case end:
			depth--
			if depth == 0 {
				return i
			}
		case text[0]:
			depth++
		case '\'', '"': // a bracket in a string closes nothing
			if end != text[0] && strings.IndexByte(" [{", text[i-1]) >= 0 {
				i += 1 + strings.IndexByte(text[i+1:], text[i])
			}
		}
	}
	return 0
}
