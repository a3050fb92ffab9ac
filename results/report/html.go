package report

import (
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"regexp"
	"strings"

	"swath/results/claims"
	"swath/results/tabular"
)

//go:embed page.html
var pageSource string

var page = template.Must(template.New("page").Funcs(template.FuncMap{
	"kind": kindOf, "source": dataURL, "clean": tabular.Clean, "prose": proseToHTML, "lines": linesOf, "class": verdictClass,
	"right": func(t Table, column int) bool { return column < len(t.Right) && t.Right[column] },
}).Parse(pageSource))

// HTML writes the document as one page without other files. The template escapes users' texts.
func (d Document) HTML(w io.Writer) error { return page.Execute(w, d) }

// kindOf returns the name of a block's type for the template.
func kindOf(block any) string {
	return strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", block), "report."))
}

var backquoted = regexp.MustCompile("`([^`]+)`")

// proseToHTML escapes a text, and marks the parts in backquotes as code.
func proseToHTML(text string) template.HTML {
	escaped := template.HTMLEscapeString(tabular.Clean(text))
	return template.HTML(backquoted.ReplaceAllString(escaped, "<code>$1</code>")) //nolint:gosec // escaped above
}

// verdictClass returns the CSS class of a verdict.
func verdictClass(v claims.Verdict) string { return strings.ReplaceAll(string(v), " ", "-") }

func linesOf(text string) []string { return strings.Split(strings.TrimRight(text, "\n"), "\n") }

// mediaTypes has the media types of pictures, by file extension.
var mediaTypes = map[string]string{"svg": "image/svg+xml", "png": "image/png", "jpg": "image/jpeg"}

// dataURL returns a picture as a data URL. Its bytes were drawn by swath, and a browser runs no script in an image.
func dataURL(p Picture) template.URL {
	return template.URL("data:" + mediaTypes[p.Format] + ";base64," + base64.StdEncoding.EncodeToString(p.Data)) //nolint:gosec // base64 ends nothing
}
