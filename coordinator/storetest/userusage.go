package storetest

import (
	"slices"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// testUserUsage verifies that per-user usage accumulates, by day.
func testUserUsage(t *testing.T, s coordinator.Store) {
	addUsage := func(list ...sweeps.DailyUsage) {
		t.Helper()
		if err := s.Commit(dispatch.Changes{Usage: list}); err != nil {
			t.Fatalf("commit: %v", err)
		}
	}
	expect := func(from string, want ...sweeps.DailyUsage) {
		t.Helper()
		if got, err := s.DailyUsage(from); err != nil || !slices.Equal(got, want) {
			t.Errorf("from %q on: %+v, %v, want %+v", from, got, err, want)
		}
	}
	expect("")
	anna := sweeps.DailyUsage{By: "anna", Day: "2026-12-20", Trials: 2, Slots: time.Hour, GPUs: time.Minute}
	nobody := sweeps.DailyUsage{Day: "2026-12-21", Slots: 1}
	addUsage(nobody, anna)
	expect("", anna, nobody)
	addUsage(anna)
	anna.Trials = 4
	anna.Slots = 2 * time.Hour
	anna.GPUs = 2 * time.Minute
	expect("2026-12-20", anna, nobody)
	expect("2026-12-21", nobody)
	expect("2027")
}
