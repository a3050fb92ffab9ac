package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// watchSilence stops the attempt when it has printed and reported nothing for as long as its sweep allows. Loggers count,
// too, because their metrics are added to the report.
func (at *attempt) watchSilence() {
	limit := at.task.Silence
	if limit <= 0 || at.isSecondary() { // most programs print on the first machine only
		return
	}
	began := at.proc.Started()
	at.agent.pool.Go(func() {
		for wait := limit; ; {
			select {
			case <-at.proc.Done():
				return
			case <-at.agent.closing:
				return
			case <-time.After(wait):
			}
			last := at.lastWritten()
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

// lastWritten is when the attempt last wrote output or a report; zero if it never did.
func (at *attempt) lastWritten() (last time.Time) {
	for _, path := range []string{exec.ReportFile(at.dir), filepath.Join(at.dir, wire.Stdout), filepath.Join(at.dir, wire.Stderr)} {
		if st, err := os.Stat(path); err == nil && st.Size() > 0 && st.ModTime().After(last) {
			last = st.ModTime()
		}
	}
	return last
}
