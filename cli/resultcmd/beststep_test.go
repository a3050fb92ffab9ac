package resultcmd

import (
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestMissedBestStepWarning(t *testing.T) {
	o := sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}
	trial := &sweeps.Trial{Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Step: 1, Value: 2}).Add(sweeps.Point{Step: 2, Value: 3})}}
	if got := missedBestStepWarning(&spec.Spec{Objective: o}, trial, sweeps.Checkpoint{Step: 1, Value: 2}); got != "" {
		t.Errorf("the checkpoint of the best step gets the warning %q", got)
	}
	builtin := missedBestStepWarning(&spec.Spec{Objective: o, Trainer: "vit"}, trial, sweeps.Checkpoint{Step: 1000, Value: 3})
	if !strings.Contains(builtin, "3 at optimizer step 1000") {
		t.Errorf("the warning does not name the unit of a built-in trainer's checkpoint: %q", builtin)
	}
	problem, hint, _ := strings.Cut(missedBestStepWarning(&spec.Spec{Objective: o}, trial, sweeps.Checkpoint{Step: 2, Value: 3}), "\n")
	hint, alternative, _ := strings.Cut(hint, "\n")
	if !strings.Contains(alternative, "`last: 1`") {
		t.Errorf("the hint for a script that saves once is %q", alternative)
	}
	if !strings.Contains(problem, "loss was 2 at step 1") || !strings.Contains(hint, "--checkpoint-every") || strings.ContainsAny(hint, "0123456789") {
		t.Errorf("got %q and %q; want the best step, and a hint that does not guess the worker's interval", problem, hint)
	}
}
