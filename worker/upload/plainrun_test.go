package upload

import (
	"fmt"
	"strings"
	"testing"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// resumeWarnings returns the warnings of an attempt that prints after, with the checkpoint of one that printed before. how has the
// words "passed" or "asked" for a macro with or without a value, "inherited", and "empty" for a checkpoint without a model.
func resumeWarnings(t *testing.T, how, before, after string) sweeps.Warnings {
	t.Helper()
	f := newFixture(t)
	f.task.Metrics, f.task.Objective = []sweeps.MetricRule{{Name: "loss"}}, "loss"
	at := f.attempt(0, 1)
	at.Begin()
	f.write(at.Dir, wire.Stdout, before)
	f.write(at.CheckpointDir, "model", map[bool]string{false: "weights"}[strings.Contains(how, "empty")])
	f.end(at, sweeps.ClassOK)

	from := f.lastCheckpoint()
	if strings.Contains(how, "inherited") {
		from.Attempt = 0
	}
	next := f.attempt(0, 2)
	next.Params = sweeps.Params{"epochs": int64(6)}
	f.must(next.Restore(f.Context(), wire.Start{From: from}))
	if passed := strings.Contains(how, "passed"); passed || strings.Contains(how, "asked") {
		next.RecordResumeMacro(passed)
	}
	f.write(next.Dir, wire.Stdout, after)
	tail, err := exec.Follow(next.Dir, f.task.Metrics).Tail(exec.Position{})
	f.must(err)
	defer func() { f.must(tail.Close()) }()
	for {
		b, err := tail.Read(1000)
		f.must(err)
		if len(b.Points) == 0 {
			next.warnOfBadResume(next.readRestoreRecord(), sweeps.Outcome{Class: sweeps.ClassOK}, b.Next)
			return next.warnings
		}
	}
}

func TestOnlyWhatMayHaveTrainedLongerAffectsResults(t *testing.T) {
	lines := func(counter string, first int, losses string) (out string) {
		for i, loss := range strings.Fields(losses) {
			if counter != "" {
				out += fmt.Sprintf("%s=%d ", counter, first+i)
			}
			out += "loss=" + loss + "\n"
		}
		return out
	}
	epochs := func(first int, losses string) string { return lines("epoch", first, losses) }
	const (
		start, plain = "90 80 70 60", "90 80 70 60 50 40"
		loaded       = "50 40 30 20 10 5"
		noisy        = "97 75 72 55 52 41"
	)
	for name, c := range map[string]struct{ how, before, after, want string }{
		"resumes":                     {"passed", epochs(1, start), epochs(5, "50 40"), ""},
		"resumes, from zero":          {"passed", epochs(0, start), epochs(4, "50 40"), ""},
		"repeats an epoch":            {"passed", epochs(1, start), epochs(4, "60 50 40"), ""},
		"loads and counts again":      {"passed", epochs(1, start), epochs(1, loaded), "discontinuous"},
		"loads without being told":    {"", epochs(1, start), epochs(1, loaded), "discontinuous"},
		"loads after one epoch":       {"", epochs(1, "90"), epochs(1, "80 70 60 50 40 30"), "discontinuous"},
		"evaluates before it loads":   {"passed", epochs(0, "99 "+start), epochs(0, "99 "+loaded), "discontinuous"},
		"adds the length":             {"passed", epochs(1, start), epochs(5, loaded), "discontinuous"},
		"adds it in steps":            {"", lines("step", 0, start), lines("step", 4, loaded), "discontinuous"},
		"has two steps an epoch":      {"passed", lines("step", 1, plain), lines("step", 7, loaded), ""},
		"the same from zero":          {"passed", lines("step", 0, plain), lines("step", 6, loaded), ""},
		"loads and prints no steps":   {"passed", lines("", 0, start), lines("", 0, loaded), "discontinuous"},
		"resumes and prints no steps": {"passed", lines("", 0, start), lines("", 0, "50 40"), ""},
		"counts the remainder":        {"passed", epochs(1, start), epochs(1, "50 40"), "restarted"},
		"repeats its values":          {"passed", epochs(1, start), epochs(1, plain), "restarted"},
		"repeats them roughly":        {"passed", epochs(1, start), epochs(1, "91 79 70 61 50 40"), "restarted"},
		"has no seed":                 {"", epochs(1, start), epochs(1, noisy), "restarted"},
		"has no seed and no steps":    {"", lines("", 0, start), lines("", 0, noisy), "restarted"},
		"the macro found nothing":     {"asked", epochs(1, start), epochs(1, noisy), "restarted"},
		"has nothing to load":         {"passed empty", epochs(1, start), epochs(1, loaded), "restarted"},
		"continues":                   {"inherited passed", epochs(1, start), epochs(5, "50 40"), ""},
		"continues for too long":      {"inherited passed", epochs(1, start), epochs(1, loaded), "not-continued"},
		"ignores its parent":          {"inherited", epochs(1, start), epochs(1, noisy), "not-continued restarted"},
	} {
		var kinds []string
		for _, w := range resumeWarnings(t, c.how, c.before, c.after) {
			kinds = append(kinds, string(w.Kind))
			if hasMacro := strings.Contains(c.how, "passed") || strings.Contains(c.how, "asked"); hasMacro && strings.Contains(w.Fix, "${resume") {
				t.Errorf("%s: the hint advises a macro that the file has: %s", name, w.Fix)
			}
		}
		if got := strings.Join(kinds, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
