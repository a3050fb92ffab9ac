package upload

import (
	"fmt"
	"strings"
	"testing"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// counting returns the output of a loop that prints a line with its counter.
func counting(format string, first, last, gap int) string {
	var out strings.Builder
	for n := first; n <= last; n += gap {
		out.WriteString(fmt.Sprintf(format, n) + "\n")
	}
	return out.String()
}

func TestFindRestartedCounter(t *testing.T) {
	table := func(first, last int) string { return counting("|    total_timesteps | %d  |", first, last, 1024) }
	steps := func(first, last int) string { return counting("step %d: loss 0.5", first, last, 1) }
	params := map[string]float64{"n_timesteps": 4000, "n_steps": 32, "epochs": 4, "max_iters": 1000, "updates_per_epoch": 8}
	for name, c := range map[string]struct{ before, after, want string }{
		"adds the length":        {table(1024, 2048), table(1024, 4096), "n_timesteps"},
		"adds it, from zero":     {counting("iter %d", 0, 400, 100), counting("iter %d", 0, 900, 100), "max_iters"},
		"adds it, in a long log": {steps(1, 2000), counting("step %d: "+strings.Repeat(".", 99), 1, 4000, 1), "n_timesteps"},
		"resumes":                {table(1024, 2048), table(3072, 4096), ""},
		"repeats a step":         {table(1024, 2048), table(2048, 4096), ""},
		"names its checkpoint":   {table(1024, 2048), "Resuming at total_timesteps=1024\n" + table(2048, 4096), ""},
		"counts the remainder":   {table(1024, 2048), table(1024, 2048), ""},
		"prints before it loads": {counting("Epoch %d", 0, 2, 1), "Epoch 0\nEpoch 3\nEpoch 4\n", ""},
		"counts its own rounds":  {counting("iterations %d", 1, 32, 1), counting("iterations %d", 1, 32, 1), ""},
		"another counter is right": {
			steps(1, 2000) + table(1024, 2048), steps(1, 4000) + table(3072, 4096), "",
		},
		"batch indices":         {steps(1, 4000) + steps(1, 9), steps(1, 4000), ""},
		"one epoch each":        {"Epoch 3\n" + steps(1, 4000), "Epoch 4\n" + steps(1, 4000), ""},
		"the length of a part":  {counting("update %d", 1, 8, 1), counting("update %d", 1, 8, 1), ""},
		"a progress bar":        {counting("epoch %d: 50%%|#|", 1, 2, 1), counting("epoch %d: 50%%|#|", 1, 4, 1), ""},
		"no counter beforehand": {"", table(1024, 4096), ""},
	} {
		f := newFixture(t)
		f.task.Metrics = []sweeps.MetricRule{{Name: "loss"}}
		read := func(text string) counters {
			at := f.attempt(0, 1)
			f.write(at.Dir, wire.Stdout, text)
			return countersIn(at.printedLines(at.currentMoment()))
		}
		if _, got := findRestartedCounter(read(c.before), read(c.after), params); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRecountedTrialWarns(t *testing.T) {
	for _, inherited := range []bool{false, true} {
		for first, want := range map[int]bool{1024: true, 3072: false} {
			f := newFixture(t)
			f.task.Metrics = []sweeps.MetricRule{{Name: "loss"}}
			at := f.attempt(0, 1)
			at.Begin()
			f.write(at.Dir, wire.Stdout, counting("loss: 0.5\ntotal_timesteps | %d", 1024, 2048, 1024))
			f.write(at.CheckpointDir, "model", "weights")
			f.end(at, sweeps.ClassOK)

			from := f.lastCheckpoint()
			if inherited {
				from.Attempt = 0
			}
			next := f.attempt(0, 2)
			next.Params = sweeps.Params{"n_timesteps": int64(4096)}
			f.must(next.Restore(f.Context(), wire.Start{From: from}))
			next.RecordResumeMacro(true)
			f.write(next.Dir, wire.Stdout, counting("total_timesteps | %d", first, 4096, 1024))
			next.warnOfBadResume(next.readRestoreRecord(), sweeps.Outcome{Class: sweeps.ClassOK}, exec.Position{})
			if got := len(next.warnings) == 1 && next.warnings[0].Kind == sweeps.WarnDiscontinuous; got != want {
				t.Errorf("inherited %t, counting from %d: the warnings are %v", inherited, first, next.warnings)
			}
		}
	}
}
