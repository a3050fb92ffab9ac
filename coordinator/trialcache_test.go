package coordinator

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// What is committed while the trials of a sweep are read is known after it.
func TestMemory(t *testing.T) {
	trial := func(i int64, state sweeps.TrialState) *sweeps.Trial {
		return &sweeps.Trial{TrialKey: sweeps.TrialKey{Sweep: "s", Index: i}, State: state}
	}
	var m trialCache
	reads := 0
	want := func(text string) {
		t.Helper()
		list, err := m.trials("s", func(sweeps.SweepID) ([]*sweeps.Trial, error) {
			reads++
			m.onCommit(dispatch.Changes{Trials: []*sweeps.Trial{trial(1, sweeps.TrialFinished), trial(2, sweeps.TrialRunning)}})
			return []*sweeps.Trial{trial(0, sweeps.TrialFinished), trial(1, sweeps.TrialRunning)}, nil
		})
		var got strings.Builder
		for _, row := range list {
			fmt.Fprintf(&got, "%d %s, ", row.Index, row.State)
		}
		if err != nil || got.String() != text {
			t.Errorf("%v, trials %s, want %s", err, got.String(), text)
		}
	}
	if _, err := m.trials("s", func(sweeps.SweepID) ([]*sweeps.Trial, error) { return nil, errors.ErrUnsupported }); err == nil {
		t.Error("a reading that failed is remembered")
	}
	want("0 finished, 1 finished, 2 running, ")
	m.onCommit(dispatch.Changes{Trials: []*sweeps.Trial{trial(2, sweeps.TrialFailed), trial(4, sweeps.TrialRunning)}})
	want("0 finished, 1 finished, 2 failed, 4 running, ")
	m.onCommit(dispatch.Changes{Trials: []*sweeps.Trial{trial(3, sweeps.TrialRunning)}})
	want("0 finished, 1 finished, 2 failed, 3 running, 4 running, ")
	if reads != 1 {
		t.Errorf("read %d times", reads)
	}
	m.clear()
	want("0 finished, 1 finished, 2 running, ")
}
