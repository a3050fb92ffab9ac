package dispatch

import (
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

func TestHungTrialIsStoppedOnlyIfOthersWait(t *testing.T) {
	for name, c := range map[string]struct {
		trials           int64
		colleagueRequest *sweeps.Resources
		want             bool
	}{
		"the last trial":               {trials: 1},
		"before another trial":         {trials: 2, want: true},
		"before another sweep":         {trials: 1, colleagueRequest: &sweeps.Resources{}, want: true},
		"beside a sweep that is unfit": {trials: 1, colleagueRequest: &sweeps.Resources{GPUs: 1}},
	} {
		now, s := time.Unix(1_700_000_000, 0), New(DefaultConfig())
		step := func(e Event) {
			if err := s.Step(now, e); err != nil {
				t.Fatal(err)
			}
			s.Assign(now)
		}
		step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
		step(submission("s", c.trials, Policy{}))
		ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s"}, Attempt: 1}
		step(AttemptStarted{Worker: "w", Ref: ref})
		if c.colleagueRequest != nil {
			step(submission("colleague", 1, Policy{Resources: *c.colleagueRequest}))
		}
		step(AttemptHung{Ref: ref, Message: "hung"})
		stop := Stop{Worker: "w", Ref: ref, Class: sweeps.ClassTimeout, Message: "hung"}
		if got := slices.ContainsFunc(s.TakeEffects(), func(e Effect) bool { sent, _ := e.(Stop); return sent == stop }); got != c.want {
			t.Errorf("%s: stopped is %t, want %t", name, got, c.want)
		}
	}
}

func TestHungTrialIsStoppedIfASecondChanceIsDue(t *testing.T) {
	for name, c := range map[string]struct {
		policy Policy
		want   bool
	}{
		"by default":             {want: true},
		"without second chances": {policy: Policy{SkipsSecondChances: true}},
	} {
		l := newOneGPULab(t).failWhen(licenseError, func(e Start) bool { return e.Ref.Index == 1 }).submit("s", "", 3, c.policy)
		l.advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Finished == 1 && sw.Failed == 1 && sw.Running == 1 })
		ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s", Index: 2}, Attempt: 1}
		if err := l.state.Step(l.now, AttemptHung{Ref: ref, Message: "hung"}); err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(l.state.TakeEffects(), func(e Effect) bool { stop, _ := e.(Stop); return stop.Ref == ref }); got != c.want {
			t.Errorf("%s: stopped is %t, want %t", name, got, c.want)
		}
	}
}
