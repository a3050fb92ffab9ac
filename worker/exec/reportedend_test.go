package exec

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/trainer/protocol"
)

func TestLongEndsAndErrorsAreKept(t *testing.T) {
	const metrics = `{"loss": 1}` + "\n"
	for _, size := range []int{70_000, 2 << 20, protocol.MaxLine + 1} {
		message := "loss is NaN" + strings.Repeat(`x\"`, size/3)
		for line, class := range map[string]string{
			`{"end": {"class": "diverged", "message": "` + message + `"}}`: protocol.ClassDiverged,
			`{"error": "` + message + `"}`:                                 "",
		} {
			path := filepath.Join(t.TempDir(), "report")
			if err := os.WriteFile(path, []byte(metrics+line+"\n"+metrics), 0o644); err != nil {
				t.Fatal(err)
			}
			end, text := reportedEnd(path)
			got := ""
			if end != nil {
				got, text = end.Class, end.Message
			}
			if got != class || !strings.HasPrefix(text, "loss is NaN") {
				t.Errorf("%.20s with %d bytes: class %q, message %.20q", line, size, got, text)
			}
		}
	}
}
