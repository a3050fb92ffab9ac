package dispatch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// A trial that is preempted again and again, as one that stops its worker is, fails in the end; but not
// as long as its checkpoints show that it gets on.
func TestPreemptionsInARowAreBounded(t *testing.T) {
	for _, saves := range []bool{false, true} {
		cfg := DefaultConfig()
		s, now := New(cfg), time.Unix(1_700_000_000, 0)
		step := func(e Event) { t.Helper(); stepAssign(t, s, now, e) }
		step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
		step(submission("s", 1, Policy{}))
		key := sweeps.TrialKey{Sweep: "s"}
		var last *sweeps.Trial
		for n := 1; n <= 3*cfg.MaxPreemptions; n++ {
			ref := sweeps.AttemptRef{TrialKey: key, Attempt: n}
			step(AttemptStarted{Worker: "w", Ref: ref})
			if saves && n%cfg.MaxPreemptions == 0 {
				step(CheckpointSaved{Worker: "w", Ref: ref, Checkpoint: sweeps.Checkpoint{Step: int64(n), Digest: fmt.Sprint(n)}})
			}
			s.TakeChanges()
			step(AttemptExited{Worker: "w", Ref: ref, Outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "the worker was shut down"}})
			for _, tr := range s.TakeChanges().Trials {
				c := *tr
				last = &c
			}
			if last.State.Terminal() {
				break
			}
		}
		switch {
		case saves && last.State.Terminal():
			t.Errorf("with checkpoints it %s: %+v", last.State, last.Outcome)
		case !saves && (last.State != sweeps.TrialFailed || last.Attempt != cfg.MaxPreemptions || !strings.Contains(last.Outcome.Message, "preempted 10 times in a row")):
			t.Errorf("without checkpoints it is %s after attempt %d: %+v", last.State, last.Attempt, last.Outcome)
		}
	}
}
