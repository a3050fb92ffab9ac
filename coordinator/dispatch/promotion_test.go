package dispatch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestVoidPromotionRunsFromTheBeginning(t *testing.T) {
	outcomes := map[string]sweeps.Outcome{
		"ok":      {Class: sweeps.ClassOK},
		"exit":    {Class: sweeps.ClassExit},
		"stalled": {Class: sweeps.ClassExit, Resumption: &sweeps.Resumption{Stalled: true}},
		"ignored": {Class: sweeps.ClassOK, Resumption: &sweeps.Resumption{Warnings: sweeps.Warnings{{Kind: sweeps.WarnNotContinued}}}},
	}
	for _, c := range []struct {
		resume         sweeps.ResumeState
		attempts, want string
	}{
		{sweeps.ResumeExpected, "ok", "parent finished 1"},
		{sweeps.ResumeExpected, "exit", "parent failed 1"},
		{sweeps.ResumeExpected, "ignored ok", "parent - finished 2 from-scratch"},
		{sweeps.ResumeExpected, "stalled ok", "parent - finished 3 from-scratch"},
		{sweeps.ResumeExpected, "stalled stalled", "parent - failed 3"},
		{sweeps.ResumeUnchecked, "ignored", "parent finished 0 not-continued"},
		{sweeps.ResumeUnchecked, "stalled", "parent failed 0"},
	} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		var trial sweeps.Trial
		var sweep sweeps.Sweep
		step := func(e Event) {
			stepAssign(t, s, now, e)
			changes := s.TakeChanges()
			for _, changed := range changes.Trials {
				trial = *changed
			}
			for _, changed := range changes.Sweeps {
				sweep = *changed
			}
		}
		step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
		step(submission("s", 1, Policy{}))
		running := s.sweeps[trial.Sweep].running[0]
		running.Lineage, running.Checkpoints = &sweeps.Lineage{Resume: c.resume}, []sweeps.Checkpoint{{Digest: "parent"}}
		trial = *running
		var said []string
		for attempt := range strings.FieldsSeq(c.attempts) {
			from, ref := "-", latestAttemptRef(&trial)
			if i := trial.ResumePoint(); i >= 0 {
				from = trial.Checkpoints[i].Digest
			}
			said = append(said, from)
			step(AttemptStarted{Worker: "w", Ref: ref})
			if attempt == "ignored" {
				step(CheckpointSaved{Worker: "w", Ref: ref, Checkpoint: sweeps.Checkpoint{Digest: "own"}})
			}
			step(AttemptExited{Worker: "w", Ref: ref, Outcome: outcomes[attempt]})
		}
		said = append(said, fmt.Sprint(trial.State, " ", trial.Lineage.Resume))
		for _, w := range sweep.Warnings {
			said = append(said, string(w.Kind))
		}
		if got := strings.Join(said, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.attempts, got, c.want)
		}
	}
}
