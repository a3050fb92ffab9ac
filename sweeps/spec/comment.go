package spec

import "strings"

// LeadingComment returns the paragraphs of the comment that a sweep file begins with, for display. Commands in it, which are
// indented, and notes to editors are left out.
func LeadingComment(source []byte) (paragraphs []string) {
	open := false // the last paragraph continues
	for _, line := range Lines(source) {
		text, ok := strings.CutPrefix(strings.TrimSpace(line), "#")
		isLeadingBlank := len(paragraphs) == 0 && strings.TrimSpace(line) == ""
		switch {
		case !ok && (strings.HasPrefix(line, "---") || isLeadingBlank):
			continue
		case !ok:
			return paragraphs
		case strings.HasPrefix(text, "!") || strings.HasPrefix(strings.TrimSpace(text), "yaml-language-server:"):
			continue
		}
		indented := strings.HasPrefix(text, "  ") || strings.HasPrefix(text, "\t")
		text = strings.TrimSpace(strings.TrimLeft(text, "#"))
		switch {
		case text == "" || indented:
			open = false
		case open:
			paragraphs[len(paragraphs)-1] += "\n" + text
		default:
			paragraphs = append(paragraphs, text)
			open = true
		}
	}
	return paragraphs
}
