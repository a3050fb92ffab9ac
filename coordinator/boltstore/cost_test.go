package boltstore

import (
	"testing"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// Every status samples the first trials, and must not pay for a full page of records. Allocations stand for the decoded records.
func TestSampleDecodesFewRecords(t *testing.T) {
	store := openHome(t, t.TempDir(), Options{NoSync: true}).State
	changes := dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "s", Name: "s"}}}
	for i := range int64(rowsPerView) {
		changes.Trials = append(changes.Trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Sweep: "s", Index: i}, State: sweeps.TrialFinished, Params: sweeps.Params{"x": i},
		})
	}
	if err := store.Commit(changes); err != nil {
		t.Fatal(err)
	}
	costOf := func(trials int64) float64 {
		return testing.AllocsPerRun(20, func() {
			err := store.Trials("s", 0, func(trial *sweeps.Trial) bool { return trial.Index+1 < trials })
			if err != nil {
				t.Fatal(err)
			}
		})
	}
	sample, all := costOf(sweeps.SampledTrials), costOf(rowsPerView)
	if sample > all/4 {
		t.Errorf("%d trials take %.0f allocations, and %d take %.0f", sweeps.SampledTrials, sample, rowsPerView, all)
	}
}
