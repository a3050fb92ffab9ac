package sweeps_test

import (
	"fmt"
	"slices"
	"testing"

	"swath/sweeps"
)

func TestWarningStaysUntilAllItsTrialsAreRerun(t *testing.T) {
	sw := &sweeps.Sweep{DispatchedTrials: 1000}
	for i := range int64(6) {
		sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnMoved, Trial: i, Problem: fmt.Sprint("resumed in /", i%5)})
	}
	before := slices.Clone(sw.Warnings.Notes())
	shared := sw.Warnings
	if sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnMoved, Trial: 4, Problem: "again"}) || sw.ClearWarnings(0, sweeps.ByRetry|sweeps.ByReread) {
		t.Error("a repeated warning, or the wrong remedy, changed the list")
	}
	for i := range int64(4) {
		sw.ClearWarnings(i, sweeps.ByRerun)
	}
	if got, want := sw.Warnings.Notes(), []string{"trial 5 resumed in /0", "trial 4 resumed in /2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if !slices.Equal(shared.Notes(), before) || before[2] != "trial 2 resumed in /2 (and similarly 2 other trials)" {
		t.Errorf("the earlier list is %q, and was %q", shared.Notes(), before)
	}
}

func TestWarningOfUnlistedOrUncheckedTrialsIsNeverCleared(t *testing.T) {
	for kind, trials := range map[sweeps.WarningKind]int64{sweeps.WarnMoved: 500, sweeps.WarnShared: sweeps.SampledTrials} {
		sw := &sweeps.Sweep{DispatchedTrials: 500}
		for i := range trials {
			sw.Warnings.Add(sweeps.Warning{Kind: kind, Trial: i, Problem: "a problem"})
		}
		for i := range trials {
			sw.ClearWarnings(i, sweeps.ByRerun)
		}
		if !sw.Warnings.Has(kind) {
			t.Errorf("the warning %s is gone", kind)
		}
	}
}

func TestOneKindHidesNoOther(t *testing.T) {
	var list sweeps.Warnings
	for _, kind := range sweeps.WarningKinds() {
		list.Add(sweeps.Warning{Kind: kind, Problem: "a problem"})
		if kind.Info().Description == "" {
			t.Errorf("%s has no description", kind)
		}
	}
	if len(list) != len(sweeps.WarningKinds()) {
		t.Errorf("%d of %d kinds are in the list", len(list), len(sweeps.WarningKinds()))
	}
}
