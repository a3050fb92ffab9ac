package home

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"time"

	"swath/coordinator"
	"swath/sweeps"
)

// Records gives a dashboard the records of a home without a coordinator. The files are open only during requests and
// for a moment after, so that a coordinator can start at any time.
type Records struct {
	dir    string
	turn   sync.RWMutex // a change needs the files alone
	mu     sync.Mutex
	c      *coordinator.Coordinator
	stores *stores
	users  int
	timer  *time.Timer
}

// NewRecords returns the records of a home, for the times when no coordinator runs.
func NewRecords(dir string) *Records {
	if !InUse(dir) {
		_ = os.Remove(pageFile(dir)) // of a coordinator that was killed: another page may have the address by now
	}
	return &Records{dir: dir}
}

// moment is how long the files stay open after a request, because a page sends several requests in a row. A starting
// coordinator waits longer than this for the files.
const moment = 100 * time.Millisecond

// Open returns a coordinator that only reads. Call release after the request.
func (r *Records) Open(context.Context) (c *coordinator.Coordinator, release func(), err error) {
	r.turn.RLock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.c == nil {
		stores, err := open(r.dir, opening{readOnly: true})
		if err != nil {
			r.turn.RUnlock()
			return nil, nil, err
		}
		r.stores = stores
		r.c = newCoordinator(stores, "", coordinator.Config{Dispatch: coordinator.DefaultDispatch()})
	}
	r.users++
	return r.c, r.release, nil
}

// OpenToChange returns a coordinator that records changes, and starts no trials. Call release after the request.
func (r *Records) OpenToChange(context.Context) (c *coordinator.Coordinator, release func(), err error) {
	r.turn.Lock()
	r.Close()
	stores, err := open(r.dir, opening{})
	if err != nil {
		r.turn.Unlock()
		return nil, nil, err
	}
	c = newCoordinator(stores, "", coordinator.Config{
		Dispatch: coordinator.DefaultDispatch(), Log: slog.New(slog.DiscardHandler), Home: stores.Identity, SharedMount: readLine(sharedFile(r.dir)),
		Dormant: func(*sweeps.Sweep) bool { return true },
	})
	stop, err := runEmbedded(c)
	if err != nil {
		defer r.turn.Unlock()
		return nil, nil, errors.Join(err, stores.Close())
	}
	return c, func() {
		defer r.turn.Unlock()
		stop()
		_ = stores.Close() // the change is committed
	}, nil
}

func (r *Records) release() {
	defer r.turn.RUnlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.users--
	if r.users > 0 {
		return
	}
	if r.timer != nil {
		r.timer.Stop()
	}
	r.timer = time.AfterFunc(moment, r.Close)
}

// Close closes the files, unless a request reads them.
func (r *Records) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.users == 0 && r.stores != nil {
		_ = r.stores.Close() // it was only read
		r.c, r.stores = nil, nil
	}
}
