package analysis

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// Three trials report an accuracy each minute; the last one overtakes the others late.
func TestReplayStops(t *testing.T) {
	began := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	objective := sweeps.Objective{Name: "acc", Goal: sweeps.Maximize}
	var trials []TrialCurve
	for i, values := range [][]float64{{0.5, 0.6, 0.6}, {0.4, 0.5, math.NaN()}, {0.1, 0.2, 0.9}} {
		r := TrialCurve{Trial: &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: "id", Started: began, Ended: began.Add(4 * time.Minute)}}
		for step, v := range values {
			at := began.Add(time.Duration(step+1)*time.Minute + time.Duration(i)*time.Second)
			r.Points = append(r.Points, sweeps.Point{Metric: "acc", Step: int64(step), Value: v, Time: at}, sweeps.Point{Metric: "acc", Step: int64(step), Value: 0.99, Time: at, Partial: true})
		}
		var summary sweeps.Summary
		for step, v := range values {
			summary = summary.Add(sweeps.Point{Step: int64(step), Value: v})
		}
		r.Trial.State, r.Trial.Metrics = sweeps.TrialFinished, map[string]sweeps.Summary{"acc": summary}
		trials = append(trials, r)
	}
	replay := func(text string) Replay {
		t.Helper()
		rule, err := spec.ParseEarlyStop([]byte(text), "rule", objective)
		if err != nil {
			t.Fatal(err)
		}
		r := ReplayStops(rule, &spec.Spec{Space: &spec.Space{}, Objective: objective}, trials)
		if _, err := json.Marshal(r); err != nil {
			t.Error(err)
		}
		return r
	}
	r := replay("{type: threshold, value: 0.3, min_iter: 2}")
	if len(r.Stops) != 1 {
		t.Fatalf("the threshold stops %+v, want one trial", r.Stops)
	}
	stop := r.Stops[0]
	if stop.Index != 2 || stop.Value != 0.9 {
		t.Errorf("stopped trial %d with the result %v, want trial 2 with 0.9", stop.Index, stop.Value)
	}
	if stop.Values != 2 || stop.Step != 1 {
		t.Errorf("stopped after %d values at step %v, want 2 values and step 1", stop.Values, stop.Step)
	}
	if want := ", 0.2 is worse than the threshold of 0.3"; !strings.Contains(stop.Reason, want) {
		t.Errorf("the reason is %q, want it to contain %q", stop.Reason, want)
	}
	if r.SavedSeconds != 118 || r.Seconds != 720 {
		t.Errorf("saved %v of %v seconds, want 118 of 720", r.SavedSeconds, r.Seconds)
	}
	if !r.BestStopped || r.Best.Index != 2 {
		t.Errorf("the best trial is %+v (stopped: %v), want trial 2, stopped", r.Best, r.BestStopped)
	}
	if r.BestWithRule.Index != 0 || r.BestWithRule.Value != 0.6 {
		t.Errorf("the best trial with the rule is %+v, want trial 0 with 0.6", r.BestWithRule)
	}
	if r := replay("early_terminate: {type: plateau, patience: 5}"); len(r.Stops) != 0 || r.BestStopped || r.BestWithRule.Value != 0.9 || r.SavedSeconds != 0 {
		t.Errorf("plateau: %+v", r)
	}
	if r := ReplayStops(search.Plateau{Patience: 1}, &spec.Spec{Space: &spec.Space{}, Objective: objective}, nil); r.Best != nil || r.Trials != 0 {
		t.Errorf("of no trials: %+v", r)
	}
}

// As in a running sweep, a rule stops no trial at the end of its training, or for its result.
func TestReplaySparesCompleteTrials(t *testing.T) {
	began := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	var trials []TrialCurve
	for i, values := range [][]float64{{1, 9}, {1, 1, 1}, {1, 1, 9}, {1, 1, 9, 9, 1}, {9}} {
		at := began.Add(time.Duration(i) * time.Hour)
		r := TrialCurve{Trial: &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: int64(i)}, Started: at, Ended: at.Add(time.Minute), Outcome: sweeps.Outcome{Class: sweeps.ClassOK},
		}}
		for step, v := range values {
			r.Points = append(r.Points, sweeps.Point{Metric: "loss", Step: int64(step), Value: v, Time: at.Add(time.Duration(step) * time.Second)})
		}
		trials = append(trials, r)
	}
	trials[0].Trial.Params = sweeps.Params{"epochs": int64(2)}
	trials[4].Points[0].Result = true
	r := ReplayStops(search.Threshold{Limit: 5}, &spec.Spec{Space: &spec.Space{}, Objective: sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}}, trials)
	if len(r.Stops) != 1 || r.Stops[0].Index != 3 || r.Stops[0].Values != 4 {
		t.Errorf("stopped %+v, want only trial 3, at its fourth value", r.Stops)
	}
}
