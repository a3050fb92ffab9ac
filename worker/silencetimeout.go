package worker

import (
	"fmt"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// watchSilence stops the attempt when it has printed and reported nothing for as long as its sweep allows. Loggers count,
// too, because their metrics are added to the report.
func (at *attempt) watchSilence() {
	limit := at.task.SilenceTimeout
	if limit <= 0 || at.isSecondaryNode() { // most programs print on the first machine only
		return
	}
	began := at.proc.StartTime()
	at.agent.pool.Go(func() {
		for wait := limit; ; {
			select {
			case <-at.proc.Done():
				return
			case <-at.agent.shutdownDone:
				return
			case <-time.After(wait):
			}
			last := exec.LastWritten(at.dir)
			if began.After(last) {
				last = began
			}
			wait = limit - time.Since(last)
			if wait <= 0 {
				at.stop(sweeps.ClassTimeout, fmt.Sprintf("it printed and reported nothing for %s", limit))
				return
			}
		}
	})
}
