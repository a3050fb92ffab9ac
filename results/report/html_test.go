package report

import (
	"strings"
	"testing"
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
