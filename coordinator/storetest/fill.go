package storetest

import (
	"time"

	"swath/internal/fill"
	"swath/sweeps"
)

// baseTime is the earliest time in the records of the suites.
var baseTime = time.Date(2024, 2, 29, 23, 59, 59, 123456789, time.UTC)

// filledSweep returns a sweep all of whose fields are set.
func filledSweep(id sweeps.SweepID) (*sweeps.Sweep, error) {
	s, err := fill.New[sweeps.Sweep]("store")
	s.ID, s.State = id, sweeps.SweepCancelling
	return s, err
}

// filledTrial returns a trial all of whose fields are set.
func filledTrial(key sweeps.TrialKey) (*sweeps.Trial, error) {
	t, err := fill.New[sweeps.Trial]("store")
	t.TrialKey, t.State = key, sweeps.TrialPending
	t.Params = sweeps.Params{
		"lr": 0.001, "depth": int64(12), "big": int64(1<<62 + 1), "name": "vit/é\u0000\"", "on": true, "none": nil,
		"list":  []any{int64(1), "two", 3.5, []any{}},
		"group": map[string]any{"beta": []any{0.9, 0.999}, "empty": map[string]any{}},
	}
	return t, err
}
