package upload

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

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
	info.Output = exec.Follow(info.Dir, info.Task.Metrics)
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
		at.readAnnouncement()
		if at.checkpoints.announcement == nil {
			return "none"
		}
		lines, err := at.reportUpTo(at.checkpoints.announcement.At)
		if err != nil {
			t.Error(err)
		}
		return regexp.MustCompile(`,"_memory":".*"`).ReplaceAllString(string(lines), "")
	}
	began := "{\"checkpoint\":\"a\"}\n"
	report := filepath.Base(exec.ReportFile(""))
	write(report, began)
	if err := fileio.ReplaceJSON(filepath.Join(info.Dir, announcementFile), announcement{At: exec.Moment{Report: int64(len(began))}}); err != nil {
		t.Fatal(err)
	}
	first := u.NewAttempt(info)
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
	next := u.NewAttempt(info)
	if got := look(next); got != want {
		t.Errorf("the next agent: %q, want %q", got, want)
	}
	write(report, "{\"checkpoint\":\"c\"}\n")
	want = began + "{\"checkpoint\":\"b\"}\n{\"printed\":{\"loss\":1},\"step\":1}\n{\"printed\":{\"loss\":2},\"step\":2}\n{\"checkpoint\":\"c\"}\n"
	if got := look(next); got != want {
		t.Errorf("of its own: %q, want %q", got, want)
	}
}

func TestCheckpointHasTheStepAndValueOfTheObjective(t *testing.T) {
	for _, c := range []struct {
		name, printed string
		report        []string
		step          int64
		value         float64
	}{
		{"printed", "epoch=9 loss=0.4\nepoch=10 loss=0.5\n", nil, 10, 0.5},
		{"printed without a newline", "epoch=9 loss=0.4\nepoch=10 loss=0.5", nil, 10, 0.5},
		{"validation before training", "Epoch 3 val loss: 0.5\nEpoch 4 train loss: 0.1\n", nil, 3, 0.5},
		{"logged under a similar name", "", []string{`{"logged":{"val/loss":0.5},"step":320}`}, 320, 0.5},
		{"named without a step", "", []string{`{"step":10,"loss":0.5}`, `{"checkpoint":"model"}`, `{"step":11,"loss":0.3}`}, 10, 0.5},
		{"named before its value", "", []string{`{"step":9,"loss":0.4}`, `{"checkpoint":"model","step":10}`, `{"step":10,"loss":0.5}`}, 10, 0.5},
	} {
		f := newFixture(t)
		f.task.Metrics = []sweeps.MetricRule{{Name: "loss"}}
		at := f.attempt(0, 1)
		at.Begin()
		f.setAge(f.write(at.Dir, wire.Stdout, c.printed), time.Second) // a busy worker looks late
		for _, line := range c.report {
			f.report(at, line)
		}
		f.saveWithLastOutput(at)
		f.end(at, sweeps.ClassOK)
		if got := f.lastCheckpoint(); got.Step != c.step || got.Value != c.value {
			t.Errorf("%s: step %d and value %g, want %d and %g", c.name, got.Step, got.Value, c.step, c.value)
		}
	}
}

// A coordinator would ignore the newer checkpoint.
func TestCheckpointStepsNeverGoBack(t *testing.T) {
	f := newFixture(t)
	at := f.attempt(0, 1)
	at.Begin()
	for _, step := range []string{"5", "1"} { // the next fold
		f.report(at, `{"step":`+step+`,"loss":`+step+`}`)
		f.report(at, `{"checkpoint":"model"}`)
		f.saveWithLastOutput(at)
		f.uploadDue(at)
		at = f.up.NewAttempt(at.Info) // another agent adopts it
		at.Begin()
	}
	if got := f.lastCheckpoint(); got.Step != 5 || got.Value != 1 {
		t.Errorf("step %d and value %g, want 5 and 1", got.Step, got.Value)
	}
}
