package dispatch

import (
	"math"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// storyWith begins a story whose sweep s has a changed policy.
func storyWith(t *testing.T, args map[string]string, change func(*Policy)) *story {
	s := newStory(t)
	submit := s.submission("s", args).(Submit)
	change(&submit.Policy)
	s.subs["s"] = submit
	s.step(submit)
	return s
}

func lossOf(v float64) map[string]sweeps.Summary {
	return map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: v})}
}

func TestSuggestionsReplaceTheProposalWhenTheTrialEnds(t *testing.T) {
	s := storyWith(t, map[string]string{"trials": "1", "search": "1", "retries": "1"}, func(p *Policy) {
		p.DefineByRun, p.DeclaredParams, p.Objective = true, []string{"fold"}, "loss"
	})
	s.event("hello w slots=1")
	proposed := sweeps.Params{"fold": int64(1), "x": 9.0, "unused": true}
	s.step(TrialProposed{Sweep: "s", Question: s.state.lastQuestion, Trial: sweeps.PlannedTrial{ID: "a", Params: proposed}})
	end := func(attempt string, class sweeps.Class) *sweeps.Trial {
		out := sweeps.Outcome{Class: class, Suggested: `{"name":"x","value":1.0,"min":0,"max":1,"proposed":9.0}` + "\n"}
		s.step(AttemptExited{Worker: "w", Ref: s.ref(attempt), Outcome: out, Metrics: lossOf(2)})
		return s.rows("s")[0]
	}
	if got := end("s/0#1", sweeps.ClassExit).Params; string(got.JSON()) != string(proposed.JSON()) {
		t.Errorf("the next attempt gets %v", got)
	}
	s.event("crash")
	s.event("wait 1m")
	s.event("hello w slots=1")
	trial := end("s/0#2", sweeps.ClassStopped)
	if got := string(trial.Params.JSON()); got != `{"fold":1,"x":1.0}` {
		t.Errorf("the ended trial has %s", got)
	}
	if loss := trial.Shown().Metrics["loss"]; loss.Last != 2 || !math.IsNaN(loss.Min) {
		t.Errorf("a pruned trial shows the summary %+v, want only a last value", loss)
	}
	if trial.Unranked != sweeps.UnrankedPruned || trial.Metrics["loss"].Min != 2 {
		t.Errorf("a pruned trial has the standing %+v, and the values %+v", trial.Unranked, trial.Metrics)
	}
}

func TestLastCheckpointGetsALaterResult(t *testing.T) {
	s := storyWith(t, map[string]string{"trials": "2"}, func(p *Policy) { p.Objective, p.CheckpointRetention.Best = "loss", 2 })
	s.event("hello w slots=1")
	for i, attempt := range []string{"s/0#1", "s/1#1"} {
		s.step(CheckpointSaved{Worker: "w", Ref: s.ref(attempt), Checkpoint: sweeps.Checkpoint{Digest: attempt, Value: math.NaN()}})
		s.step(AttemptExited{Worker: "w", Ref: s.ref(attempt), Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Metrics: lossOf(float64(2 - i))})
	}
	if best := s.sweeps["s"].Best; len(best) != 2 || best[0].Index != 1 || best[0].Value != 1 {
		t.Errorf("the best checkpoints are %+v", best)
	}
}

func TestProposalIsComputedAheadOnlyForBriefConcurrentTrials(t *testing.T) {
	for _, tc := range []struct {
		slots  string
		length time.Duration
		ahead  bool
	}{{"2", time.Second, true}, {"1", time.Second, false}, {"2", time.Minute, false}} {
		s := storyWith(t, map[string]string{"trials": "9", "search": "1"}, func(p *Policy) { p.ProposesAhead = true })
		answer := func(said string) {
			for strings.Contains(said, "-> propose") {
				said = s.event("propose s")
			}
		}
		answer(s.event("hello w slots=" + tc.slots))
		s.event("started w s/0#1")
		s.now = s.now.Add(tc.length)
		answer(s.event("exited w s/0#1 ok"))
		if said := s.event("exited w s/1#1 ok"); strings.Contains(said, "w: start") != tc.ahead {
			t.Errorf("%s slots, trials of %s: the end of a trial leads to\n%s", tc.slots, tc.length, said)
		}
	}
}
