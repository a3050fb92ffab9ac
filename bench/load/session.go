package load

import (
	"context"
	"io"
	"sync"
	"time"

	"swath/proto/wire"
)

// lockedSession is a session on which several goroutines may send, one of them heartbeats.
type lockedSession struct {
	Session
	mu       sync.Mutex // held while something is sent
	lastSend time.Time  // when something was sent
	closed   bool
}

func (t *lockedSession) Send(m wire.WorkerMessage) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return io.EOF
	}
	t.lastSend = time.Now()
	return t.Session.Send(m)
}

func (t *lockedSession) CloseSend() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	return t.Session.CloseSend()
}

// sendHeartbeats sends a heartbeat whenever nothing else was sent for a while, until ctx is done or the session has ended.
func (t *lockedSession) sendHeartbeats(ctx context.Context, interval time.Duration) {
	for {
		t.mu.Lock()
		due := time.Until(t.lastSend.Add(interval))
		t.mu.Unlock()
		if due <= 0 {
			if err := t.Send(wire.Heartbeat{}); err != nil {
				return // the receiver returns the reason
			}
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(due):
		}
	}
}
