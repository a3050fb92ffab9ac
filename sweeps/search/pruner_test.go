package search

import (
	"testing"

	"swath/sweeps"
)

// train reports a curve until the pruner stops the trial, and returns the step at which it did; 0 if the trial is complete.
func train(p *Pruner, trial int64, e TrialInfo, curve []sweeps.Point) int64 {
	p.Begin(trial, e)
	for _, point := range curve {
		if p.Report(trial, point).Stop {
			p.End(trial, false)
			return point.Step
		}
	}
	p.End(trial, true)
	return 0
}

// falling returns a curve that has a value every interval steps, and falls toward a floor.
func falling(interval, last int64, floor float64) (curve []sweeps.Point) {
	for step := interval; step <= last; step += interval {
		curve = append(curve, sweeps.Point{Step: step, Value: floor + 300/float64(step+100)})
	}
	return curve
}

var comparingRules = []Rule{Median{MinIter: 2, MinTrials: 2}, Hyperband{ASHA: true, MinIter: 2, Eta: 3, Strict: true}}

func TestTrialsAreComparedAtEqualSteps(t *testing.T) {
	for _, rule := range comparingRules {
		for _, c := range []struct {
			others, own int64 // steps between values
			floor       float64
			stopped     int64
		}{{300, 100, 0.05, 0}, {100, 300, 0.05, 0}, {100, 300, 0.4, 600}, {300, 300, 0.4, 600}} {
			p := NewPruner(rule)
			for i, floor := range []float64{0.3, 0.25, 0.2} {
				train(p, int64(i), TrialInfo{}, falling(c.others, 1200, floor))
			}
			if got := train(p, 3, TrialInfo{}, falling(c.own, 1200, c.floor)); got != c.stopped {
				t.Errorf("%+v, %+v: stopped at step %d", rule, c, got)
			}
		}
	}
}

// With one value per epoch, a smaller batch size gives larger steps for the same progress.
func TestEpochsCountIfStepsAreBatches(t *testing.T) {
	curve := func(batches int64, floor float64) (points []sweeps.Point) {
		for epoch := int64(1); epoch <= 8; epoch++ {
			points = append(points, sweeps.Point{Step: epoch * batches, Value: floor + 1/float64(epoch)})
		}
		return points
	}
	for _, rule := range comparingRules {
		for _, e := range []TrialInfo{{Lengths: map[string]int64{"epochs": 8}}, {}} {
			p := NewPruner(rule)
			for i, floor := range []float64{0.3, 0.25, 0.2} {
				batches := int64(100)
				if e.Lengths == nil { // the evidence is that complete trials end at different steps
					batches -= int64(i)
				}
				train(p, int64(i), e, curve(batches, floor))
			}
			if got := train(p, 3, e, curve(300, 0.1)); got != 0 {
				t.Errorf("%+v, %+v: the best trial was stopped at step %d", rule, e, got)
			}
			if got := train(p, 4, e, curve(10, 0.5)); got != 20 {
				t.Errorf("%+v, %+v: the worst trial was stopped at step %d, want 20", rule, e, got)
			}
		}
	}
}

// Each fold is a new curve, whether its steps go back or only its printed epochs do.
func TestFoldsAreCurves(t *testing.T) {
	folds := func(rewound bool, second float64) (points []sweeps.Point) {
		for fold, floor := range []float64{0.1, second} {
			for i, p := range falling(100, 600, floor) {
				if rewound {
					p.Step, p.Rewound = p.Step+int64(fold)*600, fold > 0 && i == 0
				}
				points = append(points, p)
			}
		}
		return points
	}
	for _, rewound := range []bool{false, true} {
		if got := train(NewPruner(Plateau{Patience: 3}), 0, TrialInfo{}, folds(rewound, 0.5)); got != 0 {
			t.Errorf("plateau stopped an improving fold at step %d", got)
		}
		for _, rule := range comparingRules {
			p := NewPruner(rule)
			for i, second := range []float64{0.9, 0.8, 0.7} {
				if got := train(p, int64(i), TrialInfo{}, folds(rewound, second)); got != 0 {
					t.Errorf("%+v: trial %d, the best so far, was stopped at step %d", rule, i, got)
				}
			}
			if got := train(p, 3, TrialInfo{}, folds(rewound, 2)); got%600 != 200 {
				t.Errorf("%+v: the worst second fold was stopped at step %d", rule, got)
			}
		}
	}
}

// With a fixed number of steps between evaluations, a small batch size gives several values per epoch.
func TestFractionalEpochsAreProgress(t *testing.T) {
	curve := func(perEpoch int64, floor float64) (points []sweeps.Point) {
		for n := int64(1); n <= 6*perEpoch; n++ {
			epoch := float64(n) / float64(perEpoch)
			p := sweeps.Point{Step: n, Value: floor + 1/epoch}
			if perEpoch > 1 {
				p.HasEpoch, p.Epoch = true, epoch
			}
			points = append(points, p)
		}
		return points
	}
	for _, rule := range comparingRules {
		p := NewPruner(rule)
		for i, floor := range []float64{0.3, 0.25, 0.2} {
			train(p, int64(i), TrialInfo{}, curve(1, floor))
		}
		if got := train(p, 3, TrialInfo{}, curve(4, 0.1)); got != 0 {
			t.Errorf("%+v: the best trial at every epoch was stopped at value %d", rule, got)
		}
		if got := train(p, 4, TrialInfo{}, curve(4, 0.9)); got == 0 {
			t.Errorf("%+v: the worst trial was not stopped", rule)
		}
	}
}
