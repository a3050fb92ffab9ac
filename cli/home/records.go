package home

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"swath/coordinator"
)

// Records gives a dashboard the records of a home without a coordinator. The files are open only during requests and
// for a moment after, so that a coordinator can start at any time.
type Records struct {
	dir        string
	accessMu   sync.RWMutex // held for a whole request; a change holds it exclusively
	mu         sync.Mutex   // guards the fields below
	c          *coordinator.Coordinator
	stores     *stores
	readers    int
	closeTimer *time.Timer // closes the files after closeDelay
}

// NewRecords returns the records of a home, for the times when no coordinator runs.
func NewRecords(dir string) *Records {
	if !InUse(dir) {
		_ = os.Remove(dashboardAddressFile(dir)) // of a coordinator that was killed: another page may have the address by now
	}
	return &Records{dir: dir}
}

// closeDelay is how long the files stay open after a request, because a page sends several requests in a row. A starting
// coordinator waits longer than this for the files.
const closeDelay = 100 * time.Millisecond

// Open returns a coordinator that only reads. Call release after the request.
func (r *Records) Open(context.Context) (c *coordinator.Coordinator, release func(), err error) {
	r.accessMu.RLock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.c == nil {
		stores, err := openStores(r.dir, openOptions{readOnly: true})
		if err != nil {
			r.accessMu.RUnlock()
			return nil, nil, err
		}
		r.stores = stores
		r.c = newCoordinator(stores, r.dir, "", coordinator.Config{Dispatch: coordinator.DefaultDispatch()})
	}
	r.readers++
	return r.c, r.release, nil
}

// OpenToChange returns a coordinator that records changes, and starts no trials. Call release after the request.
func (r *Records) OpenToChange(context.Context) (c *coordinator.Coordinator, release func(), err error) {
	r.accessMu.Lock()
	r.Close()
	stores, err := openStores(r.dir, openOptions{})
	if err != nil {
		r.accessMu.Unlock()
		return nil, nil, err
	}
	c = newCoordinator(stores, r.dir, "", embeddedConfig(stores, r.dir, nil))
	stop, err := runEmbedded(c)
	if err != nil {
		defer r.accessMu.Unlock()
		return nil, nil, errors.Join(err, stores.Close())
	}
	return c, func() {
		defer r.accessMu.Unlock()
		stop()
		_ = stores.Close() // the change is committed
	}, nil
}

func (r *Records) release() {
	defer r.accessMu.RUnlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readers--
	if r.readers > 0 {
		return
	}
	if r.closeTimer != nil {
		r.closeTimer.Stop()
	}
	r.closeTimer = time.AfterFunc(closeDelay, r.Close)
}

// Close closes the files, unless a request reads them.
func (r *Records) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.readers == 0 && r.stores != nil {
		_ = r.stores.Close() // it was only read
		r.c, r.stores = nil, nil
	}
}
