package web

import (
	"sync"
	"time"
)

// farewellTimeout bounds the wait for a page that does not respond, such as one on a sleeping laptop.
const farewellTimeout = 5 * time.Second

// farewell lets open pages load the final state before the server ends. Each page gets the event "end", sends its last requests, and then
// closes its stream.
type farewell struct {
	begun chan struct{}
	once  sync.Once
	mu    sync.Mutex
	pages int
}

func (f *farewell) hasBegun() bool {
	select {
	case <-f.begun:
		return true
	default:
		return false
	}
}

// count changes the number of open pages, and returns it.
func (f *farewell) count(change int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pages += change
	return f.pages
}

// Finish tells the open pages that the server is ending, and waits until they have the final state. Without a page, it returns at once.
func (s *Server) Finish() {
	s.end.once.Do(func() {
		s.data.forget() // those of interrupted sweeps may be out of date
		close(s.end.begun)
	})
	for until := time.Now().Add(farewellTimeout); s.end.count(0) > 0 && time.Now().Before(until); {
		time.Sleep(10 * time.Millisecond)
	}
}
