package dispatch

import (
	"fmt"
	"strings"
	"testing"

	"swath/sweeps"
)

const simObjective = "loss"

// metricsOf returns the metrics of a simulated attempt. Depending on the size of its sweep, up to five of the first trials lack the objective.
// Their ends come in a random order, among those of the other trials.
func (s *sim) metricsOf(ref sweeps.AttemptRef) map[string]sweeps.Summary {
	metrics := map[string]sweeps.Summary{"attempt": {Count: 1, Last: float64(ref.Attempt)}}
	if s.subs[ref.Sweep].Policy.Searches && ref.Index >= s.plans[ref.Sweep].n%6 {
		metrics[simObjective] = sweeps.Summary{Count: 1}
	}
	return metrics
}

// checkObjectivePauses fails if a search with a result is paused for the lack of one.
func (s *sim) checkObjectivePauses() {
	for id, sw := range s.disk.sweeps {
		if !sw.PausedForObjective {
			continue
		}
		for _, t := range s.disk.rows(id) {
			hasResult := t.State == sweeps.TrialFinished && t.Metrics[simObjective].Count > 0
			if hasResult || sw.State != sweeps.SweepPaused {
				s.failf("sweep %s is %s for its objective, and trial %v is %s with %v", id, sw.State, t.TrialKey, t.State, t.Metrics)
			}
		}
	}
}

func TestATrialWithTheObjectiveEndsOnlyTheAutomaticPause(t *testing.T) {
	for between, want := range map[string]sweeps.SweepState{"wait 1s": sweeps.SweepRunning, "pause s": sweeps.SweepPaused} {
		s := storyWith(t, map[string]string{"trials": "20"}, func(p *Policy) { p.SearchObjectives = []string{simObjective} })
		s.event("hello w slots=4")
		end := func(index int, metrics map[string]sweeps.Summary) {
			s.step(AttemptExited{Worker: "w", Ref: s.ref(fmt.Sprintf("s/%d#1", index)), Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Metrics: metrics})
		}
		for _, index := range []int{3, 1, 2} {
			end(index, nil)
		}
		if sw := s.sweeps["s"]; sw.State != sweeps.SweepPaused || !sw.PausedForObjective {
			t.Fatalf("after three trials without the objective, the sweep is %s", sw.State)
		}
		s.event(between)
		end(0, lossOf(1))
		if sw := s.sweeps["s"]; sw.State != want || sw.PausedForObjective {
			t.Errorf("after %q and a trial with the objective, the sweep is %s (%s), want %s", between, sw.State, sw.Reason, want)
		}
	}
}

func TestMaxFailuresReplacesThePauseForAnObjective(t *testing.T) {
	s := storyWith(t, map[string]string{"trials": "20"}, func(p *Policy) { p.SearchObjectives, p.MaxFailures = []string{simObjective}, 1 })
	s.event("hello w slots=5")
	for _, index := range []int{4, 3, 2, 1, 0} {
		end := AttemptExited{Worker: "w", Ref: s.ref(fmt.Sprintf("s/%d#1", index)), Outcome: sweeps.Outcome{Class: sweeps.ClassOK}}
		switch index {
		case 1:
			end.Outcome = sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1}
		case 0:
			end.Metrics = lossOf(1)
		}
		s.step(end)
	}
	if sw := s.sweeps["s"]; sw.State != sweeps.SweepPaused || !strings.Contains(sw.Reason, "max_failures") {
		t.Errorf("the sweep is %s (%s), want a pause at max_failures", sw.State, sw.Reason)
	}
}
