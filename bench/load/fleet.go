package load

import (
	"context"
	"fmt"
	"sync"
	"time"

	"swath/proto/wire"
	"swath/sweeps"
)

// Fleet is a number of simulated workers that share connections.
type Fleet struct {
	Addr            string         // of the coordinator
	Identity        *wire.Identity // nil if the coordinator needs none
	Workers         int
	Connections     int // to share; each worker has a session of its own on one of them
	Slots           int // of each worker
	Prefetch        int // of each worker
	AttemptDuration time.Duration
	OutputBytes     int // bytes that an attempt prints
	Heartbeat       bool
	Refills         *Refills
}

// Start connects the workers and returns when the coordinator has accepted all of them.
// stop disconnects them, and returns the first error of a worker.
func (f Fleet) Start(ctx context.Context) (stop func() error, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var (
		wg         sync.WaitGroup
		once       sync.Once
		ready      = make(chan struct{}, f.Workers)
		firstError = make(chan error, 1)
	)
	fail := func(err error) { once.Do(func() { firstError <- err }) }
	var clients []*wire.Client
	stop = func() error {
		cancel()
		wg.Wait()
		for _, c := range clients {
			_ = c.Close() // nobody uses it any more
		}
		select {
		case err := <-firstError:
			return err
		default:
			return nil
		}
	}
	for range max(1, min(f.Connections, f.Workers)) {
		c, err := wire.DialAs(f.Identity, f.Addr)
		if err != nil {
			_ = stop() // err came first
			return nil, err
		}
		clients = append(clients, c)
	}
	// At most 256 workers connect at a time. Ten thousand at once would only wait for
	// each other.
	connecting := make(chan struct{}, 256)
	for i := range f.Workers {
		name := fmt.Sprintf("bench-%05d", i)
		w := &Worker{
			Worker:          sweeps.Worker{ID: sweeps.WorkerID(name), Name: name, Slots: f.Slots, Prefetch: f.Prefetch},
			AttemptDuration: f.AttemptDuration, OutputBytes: f.OutputBytes, Heartbeat: f.Heartbeat, Refills: f.Refills,
			OnReady: func() { <-connecting; ready <- struct{}{} },
		}
		c := clients[i%len(clients)]
		select {
		case connecting <- struct{}{}:
		case err := <-firstError:
			firstError <- err // stop returns it
			return nil, stop()
		case <-ctx.Done():
			return nil, stop()
		}
		wg.Go(func() {
			s, err := c.Session(ctx)
			if err == nil {
				err = w.Serve(ctx, s)
			}
			if err != nil && ctx.Err() == nil {
				fail(err)
			}
		})
	}
	for range f.Workers {
		select {
		case <-ready:
		case err := <-firstError:
			firstError <- err // stop returns it
			return nil, stop()
		case <-ctx.Done():
			_ = stop() // ctx.Err() is the reason
			return nil, ctx.Err()
		}
	}
	return stop, nil
}
