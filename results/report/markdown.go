package report

import (
	"fmt"
	"net/url"
	"path"
	"regexp"
	"strings"

	"swath/results"
	"swath/results/tabular"
)

// Markdown returns the document as Markdown. Its images are files in a directory beside it.
func (d Document) Markdown(imageDir string) []byte {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("# %s\n", escapeParagraph(d.Title))
	for _, block := range d.Blocks {
		switch block := block.(type) {
		case Heading:
			line("%s %s", strings.Repeat("#", block.Level+1), escapeParagraph(block.Text))
		case Text:
			if block.Strong {
				line("**%s**", escapeParagraph(block.Text))
			} else {
				line("%s", escapeParagraph(block.Text))
			}
		case List:
			for _, item := range block {
				line("- %s", escapeParagraph(item))
			}
		case Table:
			b.WriteString(block.markdown())
		case Findings:
			t := Table{Head: []string{"Claim", "Verdict", "Measured"}}
			for _, f := range block {
				t.Rows = append(t.Rows, []string{f.Claim.Text, string(f.Verdict), strings.Join(f.Measured, " ")})
			}
			b.WriteString(t.markdown())
		case Figures:
			for i, p := range block {
				if i > 0 {
					b.WriteByte('\n')
				}
				line("![%s](%s)\n\n*%s*", escapeParagraph(p.Name), (&url.URL{Path: path.Join(imageDir, p.File())}).String(), escapeParagraph(p.Caption))
			}
		case Code:
			fence := "```"
			for strings.Contains(block.Text, fence) {
				fence += "`"
			}
			line("%s:\n\n%s", escapeParagraph(block.Title), fence)
			for _, text := range linesOf(block.Text) {
				line("%s", tabular.Clean(text))
			}
			line("%s", fence)
		}
		b.WriteByte('\n')
	}
	return []byte(strings.TrimRight(b.String(), "\n") + "\n")
}

func (t Table) markdown() string {
	var b strings.Builder
	row := func(cells []string) {
		for _, c := range cells {
			b.WriteString("| " + escapeCell(c) + " ")
		}
		b.WriteString("|\n")
	}
	columns := len(t.Head)
	for _, cells := range t.Rows {
		columns = max(columns, len(cells))
	}
	row(append(append([]string(nil), t.Head...), make([]string, columns-len(t.Head))...))
	for i := range columns {
		b.WriteString("|---")
		if i < len(t.Right) && t.Right[i] {
			b.WriteByte(':')
		}
	}
	b.WriteString("|\n")
	for _, cells := range t.Rows {
		row(cells)
	}
	return b.String()
}

// escapeCell escapes a text so that Markdown shows it literally, on one line.
func escapeCell(s string) string {
	return results.EscapeMarkdown(strings.Join(strings.Fields(tabular.Clean(s)), " "))
}

// blockMarker matches beginnings that would make a paragraph something else: a heading, a list, a quotation, the
// target of a link.
var blockMarker = regexp.MustCompile(`^([-+#>=[]|[0-9]+[.)]( |$))`)

// escapeParagraph is like escapeCell, for a text at the beginning of a line.
func escapeParagraph(s string) string {
	s = escapeCell(s)
	if at := blockMarker.FindStringIndex(s); at != nil {
		end := strings.IndexAny(s, "-+#>=[.)")
		return s[:end] + `\` + s[end:]
	}
	return s
}
