package worker

import "sync"

// goroutinePool runs functions in goroutines, and reuses idle goroutines. The stack of a new
// goroutine begins small, and grows by being copied. For attempts that end within moments
// the copying costs as much as their work.
type goroutinePool struct {
	wg   sync.WaitGroup // a unit for each function that runs
	next chan func()    // received by idle goroutines
	stop chan struct{}  // closed when idle goroutines should end
}

func newGoroutinePool() *goroutinePool {
	return &goroutinePool{next: make(chan func()), stop: make(chan struct{})}
}

// Go runs f at once, and returns.
func (p *goroutinePool) Go(f func()) {
	p.wg.Add(1)
	select {
	case p.next <- f:
	default:
		go p.work(f)
	}
}

func (p *goroutinePool) work(f func()) {
	for {
		f()
		p.wg.Done()
		select {
		case f = <-p.next:
		case <-p.stop:
			return
		}
	}
}

// close waits until all functions have returned. No function may be started after it.
func (p *goroutinePool) close() {
	p.wg.Wait()
	close(p.stop)
}
