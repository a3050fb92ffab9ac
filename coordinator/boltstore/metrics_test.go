package boltstore

import (
	"fmt"
	"testing"

	"swath/coordinator/curves"
	"swath/sweeps"
)

func TestReadingAMetricDoesNotDecodeTheOthers(t *testing.T) {
	store := openHome(t, t.TempDir(), Options{}).Metrics
	ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s"}, Attempt: 1}
	allocations := func(metrics int) float64 {
		batch := curves.Batch{Ref: ref, First: curves.AfterRecorded}
		for i := range metrics {
			batch.Points = append(batch.Points, sweeps.Point{Metric: fmt.Sprint("m", i+1)})
		}
		if _, err := store.Append([]curves.Batch{batch}); err != nil {
			t.Fatal(err)
		}
		return testing.AllocsPerRun(5, func() {
			points := 0
			err := store.Read(ref, fmt.Sprint("m", metrics), func(sweeps.Point) bool { points++; return true })
			if err != nil || points != 1 {
				t.Fatalf("read %d points of the newest metric (%v), want 1", points, err)
			}
		})
	}
	if few, many := allocations(100), allocations(1000); many > 2*few {
		t.Errorf("a read takes %.0f allocations among 1,000 metrics, want at most twice the %.0f among 100", many, few)
	}
}
