package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

// Each outage ends the attempts and then revives them. That must not add up in the losses, the training time or the user's quota.
func TestRepeatedOutagesLeaveNoTrace(t *testing.T) {
	s := newStory(t)
	s.play("hello a slots=1\nhello b slots=1\nsubmit s trials=2 train=86400\nstarted a s/0#1\nstarted b s/1#1\nwait 1m alive=a,b\ncheckpoint a s/0#1 step=1")
	for range 2 * s.cfg.MaxLosses {
		s.play("wait 1m\nhello a slots=1 holds=s/0#1\nhello b slots=1 holds=s/1#1")
	}
	for _, trial := range s.rows("s") {
		if trial.State != sweeps.TrialRunning || trial.Attempt != 1 || trial.Losses != 0 || trial.Trained != 0 {
			t.Errorf("trial %d is %s, with %d losses and %s of earlier training", trial.Index, s.describe(trial), trial.Losses, trial.Trained)
		}
	}
	want := 2 * s.now.Sub(s.begin)
	if got := s.slotTime + s.state.CurrentUsage(s.now, time.Time{})[""].Slots; got != want {
		t.Errorf("the running trials have used %s, want %s", got, want)
	}
	s.play("exited a s/0#1 ok\nexited b s/1#1 ok")
	if s.slotTime != want {
		t.Errorf("the finished trials have used %s, want %s", s.slotTime, want)
	}
}
