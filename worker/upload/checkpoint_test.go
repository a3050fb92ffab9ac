package upload

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"swath/internal/fileio"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// An agent that takes an attempt on knows as well as the one before what was printed when the
// last checkpoint was named.
func TestNextAgentKnowsWhatWasPrinted(t *testing.T) {
	u, err := New(Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	info := Info{Dir: t.TempDir(), Task: &sweeps.Task{Metrics: []sweeps.MetricRule{{Name: "loss"}}}, Log: slog.New(slog.DiscardHandler)}
	write := func(name, text string) {
		t.Helper()
		f, err := os.OpenFile(filepath.Join(info.Dir, name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err == nil {
			_, err = f.WriteString(text)
		}
		if err != nil || f.Close() != nil {
			t.Fatal(err)
		}
	}
	look := func(at *Attempt) string {
		t.Helper()
		at.checkAnnounced()
		if at.saving.announced == nil {
			return "none"
		}
		lines, err := at.linesUpTo(at.saving.announced.At)
		if err != nil {
			t.Error(err)
		}
		return string(lines)
	}
	began := "{\"checkpoint\":\"a\"}\n"
	report := filepath.Base(exec.ReportFile(""))
	write(report, began)
	if err := fileio.ReplaceJSON(filepath.Join(info.Dir, announcedFile), announced{At: exec.Moment{Report: int64(len(began))}}); err != nil {
		t.Fatal(err)
	}
	first := u.Attempt(info)
	write(wire.Stdout, "loss=1\n")
	if got := look(first); got != "none" {
		t.Errorf("of the one that it began with: %q", got)
	}
	write(report, "{\"checkpoint\":\"b\"}\n")
	want := began + "{\"printed\":{\"loss\":1},\"step\":1}\n{\"checkpoint\":\"b\"}\n"
	if got := look(first); got != want {
		t.Errorf("the first agent: %q, want %q", got, want)
	}
	write(wire.Stdout, "loss=2\n")
	next := u.Attempt(info)
	if got := look(next); got != want {
		t.Errorf("the next agent: %q, want %q", got, want)
	}
	write(report, "{\"checkpoint\":\"c\"}\n")
	want = began + "{\"checkpoint\":\"b\"}\n{\"printed\":{\"loss\":1},\"step\":1}\n{\"printed\":{\"loss\":2},\"step\":2}\n{\"checkpoint\":\"c\"}\n"
	if got := look(next); got != want {
		t.Errorf("of its own: %q, want %q", got, want)
	}
}
