package data

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
)

// parallel calls do(i) for each i in [0, n), from as many goroutines as there are CPUs, and waits for all of
// them. It returns the error of the smallest i that failed, so that the same broken input always gives the same
// message. If nothing failed, it returns the context's error.
func parallel(ctx context.Context, n int, do func(i int) error) error {
	var (
		next   atomic.Int64
		wg     sync.WaitGroup
		mu     sync.Mutex
		stop   atomic.Bool
		first  = n
		failed error
	)
	for range min(runtime.GOMAXPROCS(0), n) {
		wg.Go(func() {
			for !stop.Load() && ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= n {
					return
				}
				// Every smaller i has been taken already and will be finished. So the smallest failure is always
				// seen.
				if err := do(i); err != nil {
					stop.Store(true)
					mu.Lock()
					if i < first {
						first, failed = i, err
					}
					mu.Unlock()
					return
				}
			}
		})
	}
	wg.Wait()
	if failed != nil {
		return failed
	}
	return ctx.Err()
}
