package worker

import (
	"testing"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

func TestBuiltinTrainersHaveALongerDefaultGrace(t *testing.T) {
	for _, c := range []struct {
		task         sweeps.Task
		worker, want time.Duration
	}{
		{sweeps.Task{}, 0, exec.DefaultGrace},
		{sweeps.Task{Trainer: "vit"}, 0, builtinGrace},
		{sweeps.Task{Trainer: "vit"}, exec.DefaultGrace, exec.DefaultGrace},
		{sweeps.Task{Trainer: "vit"}, time.Second, time.Second},
		{sweeps.Task{Trainer: "vit", Grace: time.Hour}, 0, time.Hour},
	} {
		if got := graceOf(&c.task, c.worker); got != c.want {
			t.Errorf("trainer %q with grace %v on a worker with %v gets %v, want %v", c.task.Trainer, c.task.Grace, c.worker, got, c.want)
		}
	}
}
