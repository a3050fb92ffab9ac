package sweeps

import (
	"slices"
	"testing"
	"time"
)

func TestABurstOfCommandsDisplacesNoOther(t *testing.T) {
	var times CommandTimes
	days := []time.Time{time.Unix(0, 0), time.Unix(86400, 0), time.Unix(2*86400, 0)}
	for _, day := range days {
		for i := range 3 * maxCommandsPerList {
			times.Add(day.Add(time.Duration(i) * time.Millisecond))
		}
	}
	if len(times) != maxCommandsPerList || !slices.IsSortedFunc(times, time.Time.Compare) {
		t.Errorf("the list has %d times: %v", len(times), times)
	}
	for _, day := range days {
		if !slices.Contains(times, day) {
			t.Errorf("the first command of %v is lost", day)
		}
	}
}

func TestTheLatestDiscardsAreKept(t *testing.T) {
	var h CommandHistory
	for i := range int64(maxCommandsPerList + 1) {
		h.AddDiscard(time.Unix(i+1, 0), []int64{i, 500})
	}
	if !h.LastDiscardOf(0).IsZero() || h.LastDiscardOf(1).Unix() != 2 || h.LastDiscardOf(500).Unix() != maxCommandsPerList+1 {
		t.Errorf("got %v", h.Discards)
	}
}
