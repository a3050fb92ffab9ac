package fileio

import (
	"os"
	"testing"
	"time"
)

func TestClockOffset(t *testing.T) {
	const ms = time.Millisecond
	before := time.Unix(1e9, int64(300*ms))
	for stamp, want := range map[time.Duration]time.Duration{ms: 0, -4 * ms: 0, -300 * ms: 0, -200 * ms: -200 * ms, 4000 * ms: 4000 * ms, -4000 * ms: -4000 * ms} {
		if got := clockOffset(before.Add(stamp), before, before.Add(2*ms)); got != want {
			t.Errorf("a stamp at %v gives %v, want %v", stamp, got, want)
		}
	}
}

func TestMeasuringAClockLeavesNoFile(t *testing.T) {
	var c Clocks
	dir := t.TempDir()
	c.Offset(dir)
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 || len(c.offsets) != 1 {
		t.Errorf("left %v (%v), measured %v", left, err, c.offsets)
	}
}
