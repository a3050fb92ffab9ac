package web

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestIdleTimeIsTheAgeWithoutAllRunTime(t *testing.T) {
	created := time.Unix(0, 0)
	sw := &sweeps.Sweep{State: sweeps.SweepFinished, Created: created, Ended: created.Add(time.Minute), Counts: sweeps.Counts{Finished: 1}}
	if got := summaryOf(&sweeps.SweepStatus{Sweep: sw}).IdleSeconds; got != 0 {
		t.Errorf("a sweep without a run time was idle for %v s", got)
	}
	sw.RunTime, sw.EarlierRunTime = 5*time.Second, 10*time.Second
	if got := summaryOf(&sweeps.SweepStatus{Sweep: sw}).IdleSeconds; got != 45 {
		t.Errorf("an extended sweep was idle for %v s, want 45", got)
	}
}
