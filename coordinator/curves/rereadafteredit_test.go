package curves_test

import (
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestTheFirstTrialGetsAnObjectiveThatIsEditedWhileItRuns(t *testing.T) {
	before, f := newFixture(t, ""), newFixtureWithKeys(t, "metric: {name: loss, goal: minimize}\n")
	f.sweep.State = sweeps.SweepRunning
	if rules, err := f.PlanReread(f.sweep, before.file, f.file, spec.Change{}); err != nil || rules != nil {
		t.Errorf("without trials, the edit rereads %v (%v), want nothing", rules, err)
	}

	f.sweep.Counts.Running = 1
	rules, err := f.PlanReread(f.sweep, before.file, f.file, spec.Change{})
	f.must(err)
	f.sweep.Reread = rules
	f.OnCommit([]*sweeps.Sweep{f.sweep})
	after := f.file
	f.file = before.file // the worker has these rules
	trial := f.record("epoch=1 acc=0.1 loss=0.9\nepoch=2 acc=0.2 loss=0.8\n")
	f.file = after
	metrics, err := f.FinishAttempt(trial.LatestAttempt(), &trial.Outcome, 0)
	if loss := metrics["loss"]; err != nil || loss.Count != 2 || loss.Min != 0.8 {
		t.Errorf("the new objective is %+v (%v), want 0.8 of two values", loss, err)
	}
}
