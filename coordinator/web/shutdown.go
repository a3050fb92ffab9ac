package web

import (
	"sync"
	"time"
)

// shutdownTimeout bounds the wait for a page that does not respond, such as one on a sleeping laptop.
const shutdownTimeout = 5 * time.Second

// shutdownState lets open pages load the final state before the server ends. Each page gets the event "end", sends its last requests, and then
// closes its stream.
type shutdownState struct {
	signal chan struct{}
	once   sync.Once
	mu     sync.Mutex
	pages  int
}

func (f *shutdownState) hasBegun() bool {
	select {
	case <-f.signal:
		return true
	default:
		return false
	}
}

// addOpenPages changes the number of open pages, and returns it.
func (f *shutdownState) addOpenPages(change int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pages += change
	return f.pages
}

// DrainOpenPages tells the open pages that the server is ending, and waits until they have the final state. Without a page, it returns at once.
func (s *Server) DrainOpenPages() {
	s.shutdown.once.Do(func() {
		s.datasets.clear() // those of interrupted sweeps may be out of date
		close(s.shutdown.signal)
	})
	for until := time.Now().Add(shutdownTimeout); s.shutdown.addOpenPages(0) > 0 && time.Now().Before(until); {
		time.Sleep(10 * time.Millisecond)
	}
}
