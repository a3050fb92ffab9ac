package sharedfiles

import "time"

// poller scans for writes where the system does not report them.
type poller struct{ done chan struct{} }

func newPoller(rescan func()) *poller {
	const (
		minPause = 50 * time.Millisecond
		share    = 50 // the next scan waits this many times as long as the last one took
	)
	p := &poller{make(chan struct{})}
	go func() {
		for pause := minPause; ; {
			select {
			case <-p.done:
				return
			case <-time.After(pause):
			}
			began := time.Now()
			rescan()
			pause = max(minPause, share*time.Since(began))
		}
	}()
	return p
}

func (p *poller) close() { close(p.done) }
