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
func (d Document) Markdown(folder string) []byte {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("# %s\n", plain(d.Title))
	for _, block := range d.Blocks {
		switch block := block.(type) {
		case Heading:
			line("%s %s", strings.Repeat("#", block.Level+1), plain(block.Text))
		case Text:
			if block.Strong {
				line("**%s**", plain(block.Text))
			} else {
				line("%s", plain(block.Text))
			}
		case List:
			for _, item := range block {
				line("- %s", plain(item))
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
				line("![%s](%s)\n\n*%s*", plain(p.Name), (&url.URL{Path: path.Join(folder, p.File())}).String(), plain(p.Caption))
			}
		case Code:
			fence := "```"
			for strings.Contains(block.Text, fence) {
				fence += "`"
			}
			line("%s:\n\n%s", plain(block.Title), fence)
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
			b.WriteString("| " + cell(c) + " ")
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

// cell escapes a text so that Markdown shows it literally, on one line.
func cell(s string) string {
	return results.PlainMarkdown(strings.Join(strings.Fields(tabular.Clean(s)), " "))
}

// begins matches beginnings that would make a paragraph something else: a heading, a list, a quotation, the
// target of a link.
var begins = regexp.MustCompile(`^([-+#>=[]|[0-9]+[.)]( |$))`)

// plain is like cell, for a text at the beginning of a line.
func plain(s string) string {
	s = cell(s)
	if at := begins.FindStringIndex(s); at != nil {
		end := strings.IndexAny(s, "-+#>=[.)")
		return s[:end] + `\` + s[end:]
	}
	return s
}
