package coordinator

import (
	"slices"
	"testing"

	"swath/sweeps"
	"swath/sweeps/search"
)

// remembers is a judge that stops nothing.
type remembers struct{ values []float64 }

func (r *remembers) Restart(int64) { r.values = nil }
func (r *remembers) Report(_ int64, value float64) search.Verdict {
	r.values = append(r.values, value)
	return search.Verdict{}
}

// A running mean decides nothing: neither that the trial lags behind nor that the target is reached.
func TestJudgeWaitsForAFullBar(t *testing.T) {
	judge, target := &remembers{}, 0.2
	j := &earlyStopper{Pruner: judge, target: &target, objective: sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}, attempts: map[int64]seen{}}
	if _, enough := j.observe(0, []sweeps.Point{{Metric: "loss", Value: 0.1, Partial: true}, {Metric: "loss", Value: 0.3}}); enough != "" || !slices.Equal(judge.values, []float64{0.3}) {
		t.Errorf("the judge knows %v, and says %q", judge.values, enough)
	}
}

// A running mean that was read off a progress bar is no value of the trial once the program prints
// the metric itself.
func TestJudgeForgetsWhatDoesNotCount(t *testing.T) {
	judge := &remembers{}
	j := &earlyStopper{Pruner: judge, objective: sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}, attempts: map[int64]seen{}}
	j.observe(0, []sweeps.Point{{Metric: "loss", Value: 0.1}, {Metric: "acc", Value: 7, Anew: true}, {Metric: "loss", Value: 0.2}})
	if !slices.Equal(judge.values, []float64{0.1, 0.2}) {
		t.Errorf("the judge knows %v, want 0.1 and 0.2", judge.values)
	}
	j.observe(0, []sweeps.Point{{Metric: "loss", Value: 0.5, Anew: true}, {Metric: "loss", Value: 0.4}})
	if !slices.Equal(judge.values, []float64{0.5, 0.4}) {
		t.Errorf("the judge knows %v, want 0.5 and 0.4", judge.values)
	}
}

// Each process of a trial on several GPUs may print the value of each epoch. These are no further epochs.
func TestJudgeCountsAStepOnce(t *testing.T) {
	judge := &remembers{}
	j := &earlyStopper{Pruner: judge, objective: sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}, attempts: map[int64]seen{}}
	for step := range int64(3) {
		for range 4 {
			j.observe(0, []sweeps.Point{{Metric: "loss", Step: step, Value: float64(9 - step)}})
		}
	}
	if !slices.Equal(judge.values, []float64{9, 8, 7}) {
		t.Errorf("the judge knows %v, want one value of each step", judge.values)
	}
}

// A trial that has its result is not stopped any more, but its result may reach the target.
func TestJudgeLeavesAResultAlone(t *testing.T) {
	judge, target := &remembers{}, 0.2
	j := &earlyStopper{Pruner: judge, target: &target, objective: sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}, attempts: map[int64]seen{}, reached: map[int64]string{}}
	_, enough := j.observe(0, []sweeps.Point{{Metric: "loss", Step: 1, Value: 0.5}, {Metric: "loss", Step: 2, Value: 0.1, Result: true}})
	if !slices.Equal(judge.values, []float64{0.5}) || enough == "" {
		t.Errorf("the judge knows %v, and says %q", judge.values, enough)
	}
}

// A trial reaches the target once it keeps the limits on results, too, whichever metric comes last.
func TestJudgeTargetWithLimits(t *testing.T) {
	target := 0.2
	j := &earlyStopper{
		target: &target, objective: sweeps.Objective{Name: "loss", Goal: sweeps.Minimize}, limits: sweeps.Limits{{Metric: "ms", Bound: 10}},
		reached: map[int64]string{}, last: map[lastKey]float64{},
	}
	for i, c := range []struct {
		trial  int64
		metric string
		value  float64
		enough bool
	}{
		{0, "loss", 0.1, false}, {0, "ms", 12, false}, {1, "ms", 9, false}, {0, "loss", 0.05, false}, {1, "loss", 0.3, false},
		{2, "loss", 0.1, false}, {2, "ms", 10, true}, {1, "loss", 0.2, true}, {0, "ms", 3, true},
	} {
		if _, enough := j.observe(c.trial, []sweeps.Point{{Metric: c.metric, Value: c.value}}); (enough != "") != c.enough {
			t.Errorf("point %d, %+v: the judge says %q", i, c, enough)
		}
	}
}
