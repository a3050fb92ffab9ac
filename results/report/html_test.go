package report

import (
	"strings"
	"testing"
	"time"
)

func TestHTMLMarksBackquotesAsCode(t *testing.T) {
	const text, want = "<b> run `a <i>`, or `", "&lt;b&gt; run <code>a &lt;i&gt;</code>, or `"
	var out strings.Builder
	if err := (Document{Blocks: []any{Text{Text: text}, List{text}, Figures{{Caption: text}}}}).HTML(&out); err != nil {
		t.Fatal(err)
	}
	if strings.Count(out.String(), want) != 3 {
		t.Errorf("the paragraph, the list and the caption should contain %q:\n%s", want, &out)
	}
}

func TestHTMLKeepsANumberWithItsUnit(t *testing.T) {
	const want = "11.3\u00a0s"
	var out strings.Builder
	table := Table{Rows: [][]string{{"Time", formatDuration(11300 * time.Millisecond)}}}
	if err := (Document{Blocks: []any{table}}).HTML(&out); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(out.String(), want) {
		t.Errorf("the cell should contain %q:\n%s", want, &out)
	}
}
