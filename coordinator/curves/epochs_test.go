package curves_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestEveryCurveWithOneValuePerEpochCountsEpochs(t *testing.T) {
	for word, want := range map[string]sweeps.EpochMetrics{"epoch": {"acc", "val_loss"}, "round": nil} {
		var output strings.Builder
		for epoch := 1; epoch <= 4; epoch++ {
			for batch := range 5 {
				fmt.Fprintf(&output, "step=%d batch_loss=0.%d\n", 5*epoch+batch, 9-batch)
			}
			fmt.Fprintf(&output, "%s=%d acc=0.%d val_loss=0.%d\n", word, epoch, epoch, 9-epoch)
		}
		f := newFixture(t, "")
		f.finish(output.String() + "test_acc=0.4\n")
		status := sweeps.SweepStatus{Sweep: f.sweep}
		f.DescribeMetrics(&status)
		if !slices.Equal(status.EpochMetrics, want) {
			t.Errorf("with %q in the output, %v count epochs, want %v", word, status.EpochMetrics, want)
		}
	}
}

const twoEpochs = "epoch=1 acc=0.1 val_loss=0.9\nepoch=2 acc=0.2 val_loss=0.8\n"

func TestUnlistedCurvesOfALongOutputCountEpochs(t *testing.T) {
	f := newFixture(t, "")
	f.finish(filler(1300) + twoEpochs)
	f.wantEpochMetrics("acc", "val_loss")
}

func TestCurvesCountEpochsWithOnlyGoals(t *testing.T) {
	f := newFixtureWithKeys(t, "metrics: [{name: acc, goal: maximize}, {name: val_loss, goal: minimize}]\n")
	f.sweep.MetricSource = sweeps.MetricSource{}
	f.finish("this trial has no values\n")
	f.finish(twoEpochs)
	f.wantEpochMetrics("acc", "val_loss")
}

func (f *fixture) wantEpochMetrics(want ...string) {
	f.Helper()
	status := sweeps.SweepStatus{Sweep: f.sweep}
	f.DescribeMetrics(&status)
	if !slices.Equal(status.EpochMetrics, want) {
		f.Errorf("%v count epochs, want %v", status.EpochMetrics, want)
	}
}
