package keeper

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLastPanic(t *testing.T) {
	const line, stack = "level=WARN msg=\"no panic: only a warning\"\n", "panic: a bug\n\ngoroutine 7 [running]:\n"
	for log, want := range map[string]string{line: "", line + stack: stack} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, logName), []byte(log), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := LastPanic(dir); got != want {
			t.Errorf("LastPanic of %q is %q, want %q", log, got, want)
		}
	}
}
