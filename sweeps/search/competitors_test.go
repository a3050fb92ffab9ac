package search

import (
	"testing"

	"swath/sweeps"
)

// side gives the value of the metric "side" that a trial reports before an epoch's objective, if any. Epoch 10 is after the last one.
type side func(epoch int64) (value float64, reported bool)

func atStart(v float64) side  { return func(epoch int64) (float64, bool) { return v, epoch == 1 } }
func atEnd(v float64) side    { return func(epoch int64) (float64, bool) { return v, epoch == 10 } }
func constant(v float64) side { return func(int64) (float64, bool) { return v, true } }
func toward(v float64) side {
	return func(epoch int64) (float64, bool) { return v + 5*float64(10-epoch), true }
}

func TestOnlyRivalsStopATrial(t *testing.T) {
	limit := Criteria{MetricConstraints: sweeps.MetricConstraints{{Metric: "side", Bound: 10}}}
	goal := Criteria{Goals: []sweeps.Objective{{Name: "side", Goal: sweeps.Minimize}}}
	for _, c := range []struct {
		name        string
		criteria    Criteria
		others, own side // the other trials have better losses
		stopped     int64
	}{
		{"violators do not stop a feasible trial", limit, atStart(64), atStart(8), 0},
		{"feasible trials do", limit, atStart(9), atStart(8), 1},
		{"violators stop a violator", limit, atStart(64), atStart(32), 1},
		{"even if it repeats its value", limit, constant(64), constant(32), 2},
		{"a constraint may be met late", limit, toward(20), toward(8), 0},
		{"even if it never changed in other trials", limit, constant(64), toward(8), 0},
		{"trials that met it late count", limit, toward(9), toward(8), 1},
		{"violators that report at the end", limit, atEnd(64), atEnd(8), 0},
		{"feasible trials that report at the end", limit, atEnd(9), atEnd(8), 1},
		{"the fast end of the front", goal, atStart(64), atStart(8), 0},
		{"a dominated trial", goal, atStart(8), atStart(8), 1},
		{"another objective is compared at the same step", goal, toward(9), toward(8), 0},
		{"a dominated curve", goal, toward(7), toward(8), 1},
		{"an objective that is not known yet", goal, atEnd(8), atEnd(64), 0},
	} {
		for _, rule := range []Rule{Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true}, guardedASHA, Median{MinIter: 1, MinTrials: 2}} {
			p := NewPruner(rule)
			p.criteria = c.criteria
			want := c.stopped
			if p.isGuarded && want == 1 {
				want = 2 // a pace needs two values
			}
			if p.isGuarded && c.name == "a dominated curve" {
				want = 0 // it may still catch up in the other objective
			}
			run := func(trial int64, loss float64, s side) (stopped int64) {
				p.Begin(trial, TrialInfo{Configuration: string(rune('a' + trial))})
				defer func() { p.End(trial, stopped == 0) }()
				for epoch := int64(1); epoch <= 10; epoch++ {
					if v, reported := s(epoch); reported {
						p.ReportSecondary(trial, sweeps.Point{Metric: "side", Step: epoch, Value: v})
					}
					if epoch < 10 && p.Report(trial, sweeps.Point{Step: epoch, Value: loss}).Stop {
						return epoch
					}
				}
				return 0
			}
			for i, loss := range []float64{3, 2, 1} {
				run(int64(i), loss, c.others)
			}
			if got := run(3, 5, c.own); got != want {
				t.Errorf("%s, %+v: stopped at epoch %d, want %d", c.name, rule, got, want)
			}
		}
	}
}

func TestSeedsOfAnInfeasibleConfigurationStopNoFeasibleTrial(t *testing.T) {
	for lastLatency, want := range map[float64]bool{5: true, 15: false} {
		for _, rule := range []Rule{Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true}, guardedASHA, Median{MinIter: 1, MinTrials: 2}} {
			p := NewPruner(rule)
			p.criteria.MetricConstraints = sweeps.MetricConstraints{{Metric: "latency", Bound: 10}}
			run := func(trial int64, configuration string, loss, latency float64) (stopped bool) {
				p.Begin(trial, TrialInfo{Configuration: configuration})
				p.ReportSecondary(trial, sweeps.Point{Metric: "latency", Value: latency})
				for epoch := int64(1); epoch < 10 && !stopped; epoch++ {
					stopped = p.Report(trial, sweeps.Point{Step: epoch, Value: loss}).Stop
				}
				p.End(trial, !stopped)
				return stopped
			}
			for seed, latency := range []float64{5, 5, 5, lastLatency} {
				run(int64(seed), "wide", 4-float64(seed), latency)
			}
			if got := run(4, "narrow", 5, 5); got != want {
				t.Errorf("%+v: if the last seed of the better configuration has a latency of %v, the other is stopped: %t", rule, lastLatency, got)
			}
		}
	}
}
