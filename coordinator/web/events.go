package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/coordinator"
	"swath/internal/panics"
	"swath/internal/retry"
	"swath/sweeps"
)

// A browser allows six connections to a server, and all its tabs share them. So a tab uses one stream of events for
// everything that it shows. While the tab is hidden, it has at most a quiet stream, which only announces the server's end.

// eventStream sends server-sent events to a tab.
type eventStream struct {
	mu sync.Mutex
	w  http.ResponseWriter
	rc *http.ResponseController
}

// send sends an event; data is JSON in one line.
func (s *eventStream) send(event string, data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := fmt.Fprintf(s.w, "event: %s\ndata: %s\n\n", event, data); err != nil {
		return err
	}
	return s.rc.Flush()
}

// keepAliveInterval is the longest silence of a stream. Then it sends an event that shows that the connection is alive.
const keepAliveInterval = 15 * time.Second

// serveEvents streams the changes of what a tab shows: the home page, or a sweep and the output of a trial. Its parameters are:
//
//	sweep=NAME           the progress of this sweep, instead of the home page
//	sweep=A,B            the revision of these sweeps
//	quiet=true           none of them
//	log=TRIAL&attempt=N  also the output of a trial
//	final=true           an "end" event at shutdown, and some time to fetch the final state
func (s *Server) serveEvents(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	var feed <-chan []byte
	event := "home"
	name := r.FormValue("sweep")
	switch {
	case r.FormValue("quiet") == "true": // a nil feed never delivers
	case name == "":
		feed = s.feeds.subscribe(r.Context(), "", func(ctx context.Context, publish func([]byte)) { s.publishHomeUpdates(ctx, c, publish) })
	default:
		var ids []sweeps.SweepID
		for name := range strings.SplitSeq(name, ",") {
			sw, err := c.SweepRecord(sweeps.SweepID(name))
			if err != nil {
				return err
			}
			if !slices.Contains(ids, sw.ID) {
				ids = append(ids, sw.ID)
			}
		}
		event = "sweep"
		publishUpdates := s.publishSweepProgress
		if len(ids) > 1 {
			event, publishUpdates = "sweeps", publishRevisions
		}
		feed = s.feeds.subscribe(r.Context(), fmt.Sprint(ids), func(ctx context.Context, publish func([]byte)) {
			s.runRecoveringPanics("the event stream", func() { publishUpdates(ctx, c, ids, publish) })
		})
	}

	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // or nginx would keep events until it has some KB
	out := &eventStream{w: w, rc: http.NewResponseController(w)}
	state, err := s.currentStatus(c)
	if err != nil {
		return err
	}
	hello, err := json.Marshal(state)
	if err != nil {
		return err
	}
	wantsFinalState := r.FormValue("final") == "true"
	if wantsFinalState {
		s.shutdown.addOpenPages(1)
		defer s.shutdown.addOpenPages(-1)
	}
	if out.send("hello", hello) != nil {
		return nil // the tab has gone
	}
	if trial := r.FormValue("log"); trial != "" {
		n, err := intFormValue(r, "attempt")
		if err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(r.Context())
		var wg sync.WaitGroup
		defer wg.Wait()
		defer cancel()
		wg.Go(func() { s.runRecoveringPanics("the log stream", func() { followLog(ctx, c, trial, n, out) }) })
	}

	if !c.IsRunning() {
		return nil // nothing changes without a coordinator: the tab polls /api/alive until one runs
	}
	for {
		select {
		case <-r.Context().Done():
			return nil
		case <-s.shutdown.signal:
			if wantsFinalState && out.send("end", []byte(`{}`)) == nil {
				retry.Wait(r.Context(), shutdownTimeout)
			}
			return nil
		case data, more := <-feed:
			if !more || out.send(event, data) != nil {
				return nil
			}
		case <-time.After(keepAliveInterval):
			if out.send("alive", []byte(`{}`)) != nil {
				return nil
			}
		}
	}
}

// runRecoveringPanics runs a query that has its own goroutine. A panic ends only the query's stream.
func (s *Server) runRecoveringPanics(name string, query func()) {
	_ = panics.Query(s.opt.Log, name, func() error { query(); return nil }) // it is logged
}

// feeds are the sources of events for open tabs. Tabs that show the same page share one feed.
type feeds struct {
	mu    sync.Mutex
	byKey map[string]*feed
}

type feed struct {
	cancel context.CancelFunc
	tabs   map[chan []byte]bool
	last   []byte
}

// subscribe returns a channel with the messages that run sends, until ctx is done. A slow tab misses messages, but never the
// latest. It notices a gap by the revision, and asks again.
func (f *feeds) subscribe(ctx context.Context, key string, run func(ctx context.Context, publish func([]byte))) <-chan []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byKey == nil {
		f.byKey = map[string]*feed{}
	}
	source := f.byKey[key]
	if source == nil {
		background, cancel := context.WithCancel(context.Background())
		source = &feed{cancel: cancel, tabs: map[chan []byte]bool{}}
		f.byKey[key] = source
		go func() {
			run(background, func(data []byte) { f.publish(source, data) })
			f.closeFeed(key, source)
		}()
	}
	tab := make(chan []byte, 1)
	if source.last != nil {
		tab <- source.last
	}
	source.tabs[tab] = true
	context.AfterFunc(ctx, func() { f.unsubscribe(key, source, tab) })
	return tab
}

func (f *feeds) publish(source *feed, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	source.last = data
	for tab := range source.tabs {
		select {
		case <-tab: // drop the unread message, which is out of date
		default:
		}
		tab <- data
	}
}

func (f *feeds) unsubscribe(key string, source *feed, tab chan []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(source.tabs, tab)
	if len(source.tabs) == 0 {
		source.cancel()
		if f.byKey[key] == source {
			delete(f.byKey, key)
		}
	}
}

// closeFeed closes the channels of a feed whose run has returned.
func (f *feeds) closeFeed(key string, source *feed) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for tab := range source.tabs {
		close(tab)
	}
	clear(source.tabs)
	if f.byKey[key] == source {
		delete(f.byKey, key)
	}
}

// Close ends all streams, so that a server can shut down.
func (s *Server) Close() {
	s.feeds.mu.Lock()
	defer s.feeds.mu.Unlock()
	for _, x := range s.feeds.byKey {
		x.cancel()
	}
}

// homeInterval is how often the home page looks for what changed.
const homeInterval = time.Second

func (s *Server) publishHomeUpdates(ctx context.Context, c *coordinator.Coordinator, publish func([]byte)) {
	var before []byte
	for {
		h, err := s.loadHomePage(ctx, c)
		if err != nil {
			return
		}
		b, err := json.Marshal(h)
		if err != nil {
			return
		}
		if !bytes.Equal(b, before) {
			publish(b)
			before = b
		}
		if !retry.Wait(ctx, homeInterval) {
			return
		}
	}
}
