package worker

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestClientsCanParseCopyProgress(t *testing.T) {
	const copying = "is copying the data my: faces"
	for reason, want := range map[string]string{"": copying, "its disk is full": copying + "; waiting, because its disk is full"} {
		for _, total := range []int64{0, 1 << 30} {
			var p copyProgress
			p.begin("gpu-1", copying, total)
			p.state.Load().startTime = time.Now().Add(-time.Minute) // so that the text has a speed
			p.add(total / 2)
			p.setWaitReason(reason)
			if worker, activity := sweeps.ParsePreparation(p.text()); worker != "gpu-1" || activity != want {
				t.Errorf("%q has the worker %q and the activity %q, want gpu-1 and %q", p.text(), worker, activity, want)
			}
		}
	}
}
