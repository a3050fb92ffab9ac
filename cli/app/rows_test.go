package app

import (
	"io"
	"strings"
	"testing"
)

func TestPrintRows(t *testing.T) {
	t.Parallel()
	const events = `{"event":"warning","message":"w","hint":"h"}` + "\n" + `{"event":"note","message":"n"}` + "\n"
	for rows, want := range map[string]string{
		"{\"a\":1}\n{\"a\":2}\n": "{\"a\":1}\n" + `{"a":2,"warnings":[{"message":"w","hint":"h"}],"notes":[{"message":"n"}]}` + "\n",
		"{\"notes\":1}\n":        "{\"notes\":1}\n" + events,
		"":                       events,
	} {
		for _, size := range []int{1, 5, 100} { // of each write
			var out strings.Builder
			a := &App{JSON: true, Stdout: &out, Stderr: io.Discard}
			err := a.PrintRows(func() error {
				a.Warn("w\nhint: h")
				for i := 0; i < len(rows); i += size {
					if _, err := io.WriteString(a.Stdout, rows[i:min(i+size, len(rows))]); err != nil {
						return err
					}
				}
				a.Note("note: n")
				return nil
			})
			if err != nil || out.String() != want {
				t.Errorf("rows %q in writes of %d bytes: error %v, output\n%s", rows, size, err, out.String())
			}
		}
	}
}
