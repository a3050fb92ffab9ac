package results

import (
	"bytes"
	"encoding/csv"
	"testing"
)

// Fields are written as encoding/csv writes them.
func TestCSVFields(t *testing.T) {
	for _, s := range []string{"", "a", " a", "a ", "a,b", `say "hi"`, "two\nlines", "a\rb", `\.`, "\u00a0a", "größe", "\xff", "'"} {
		var b bytes.Buffer
		w := csv.NewWriter(&b)
		if err := w.Write([]string{s}); err != nil {
			t.Fatal(err)
		}
		w.Flush()
		if got := string(appendCSVField(nil, s)) + "\n"; got != b.String() {
			t.Errorf("%q is written as %q, want %q", s, got, b.String())
		}
	}
}
