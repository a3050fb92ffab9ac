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
	"swath/results"
	"swath/results/apijson"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A browser allows six connections to a server, and all its tabs share them. So a tab uses one stream of events for
// everything that it shows. While the tab is hidden, it has at most a quiet stream, which only announces the server's end.

// stream sends server-sent events to a tab.
type stream struct {
	mu sync.Mutex
	w  http.ResponseWriter
	rc *http.ResponseController
}

// send sends an event; data is JSON in one line.
func (s *stream) send(event string, data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := fmt.Fprintf(s.w, "event: %s\ndata: %s\n\n", event, data); err != nil {
		return err
	}
	return s.rc.Flush()
}

// keepAliveInterval is the longest silence of a stream. Then it sends an event that shows that the connection is alive.
const keepAliveInterval = 15 * time.Second

// events streams the changes of what a tab shows: the home page, or a sweep and the output of a trial.
func (s *Server) events(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	var feed <-chan []byte
	event, name := "home", r.FormValue("sweep")
	switch {
	case r.FormValue("quiet") == "true":
	case name == "":
		feed = s.feeds.join(r.Context(), "", func(ctx context.Context, tell func([]byte)) { s.followHome(ctx, c, tell) })
	default:
		sw, err := c.Record(sweeps.SweepID(name))
		if err != nil {
			return err
		}
		event = "sweep"
		feed = s.feeds.join(r.Context(), string(sw.ID), func(ctx context.Context, tell func([]byte)) {
			s.backgroundQuery("the event stream", func() { s.follow(ctx, c, sw, tell) })
		})
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // or nginx would keep events until it has some KB
	out := &stream{w: w, rc: http.NewResponseController(w)}
	state, err := s.aliveOf(c)
	if err != nil {
		return err
	}
	hello, err := json.Marshal(state)
	if err != nil {
		return err
	}
	isPage := r.FormValue("final") == "true"
	if isPage {
		s.end.count(1)
		defer s.end.count(-1)
	}
	if out.send("hello", hello) != nil {
		return nil // the tab has gone
	}
	if trial := r.FormValue("log"); trial != "" {
		n, err := number(r, "attempt")
		if err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(r.Context())
		var wg sync.WaitGroup
		defer wg.Wait()
		defer cancel()
		wg.Go(func() { s.backgroundQuery("the log stream", func() { followLog(ctx, c, trial, n, out) }) })
	}
	if !c.Running() {
		return nil // nothing changes without a coordinator: the tab polls /api/alive until one runs
	}
	for {
		select {
		case <-r.Context().Done():
			return nil
		case <-s.end.begun:
			if isPage && out.send("end", []byte(`{}`)) == nil {
				wait(r.Context(), farewellTimeout)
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

// backgroundQuery runs a query that has its own goroutine. A panic ends only the query's stream.
func (s *Server) backgroundQuery(name string, query func()) {
	_ = panics.Query(s.opt.Log, name, func() error { query(); return nil }) // it is logged
}

// piece is output of a trial.
type piece struct {
	Attempt int    `json:"attempt"`
	Stream  string `json:"stream"`
	Text    string `json:"text"`
}

func followLog(ctx context.Context, c *coordinator.Coordinator, trial string, attempt int, out *stream) {
	err := c.Log(ctx, trial, attempt, 0, true, func(attempt int, name string, data []byte) bool {
		b, err := json.Marshal(piece{attempt, name, strings.ToValidUTF8(string(data), "\uFFFD")})
		return err == nil && out.send("log", b) == nil
	})
	if err != nil && ctx.Err() == nil {
		b, _ := json.Marshal(problem{plain(err)}) // a string always encodes
		_ = out.send("log-error", b)              // the tab may have gone
	}
}

// feeds are the sources of events for open tabs. Tabs that show the same page share one feed.
type feeds struct {
	mu sync.Mutex
	m  map[string]*feed
}

type feed struct {
	cancel context.CancelFunc
	tabs   map[chan []byte]bool
	last   []byte
}

// join returns a channel with the messages that run sends, until ctx is done. A slow tab misses messages, but never the
// latest. It notices a gap by the counts of trials, and asks again.
func (f *feeds) join(ctx context.Context, key string, run func(ctx context.Context, tell func([]byte))) <-chan []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.m == nil {
		f.m = map[string]*feed{}
	}
	x := f.m[key]
	if x == nil {
		background, cancel := context.WithCancel(context.Background())
		x = &feed{cancel: cancel, tabs: map[chan []byte]bool{}}
		f.m[key] = x
		go func() {
			run(background, func(data []byte) { f.tell(x, data) })
			f.end(key, x)
		}()
	}
	tab := make(chan []byte, 1)
	if x.last != nil {
		tab <- x.last
	}
	x.tabs[tab] = true
	context.AfterFunc(ctx, func() { f.leave(key, x, tab) })
	return tab
}

func (f *feeds) tell(x *feed, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	x.last = data
	for tab := range x.tabs {
		select {
		case <-tab: // drop the unread message, which is out of date
		default:
		}
		tab <- data
	}
}

func (f *feeds) leave(key string, x *feed, tab chan []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(x.tabs, tab)
	if len(x.tabs) == 0 {
		x.cancel()
		if f.m[key] == x {
			delete(f.m, key)
		}
	}
}

// end closes the channels of a feed whose run has returned.
func (f *feeds) end(key string, x *feed) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for tab := range x.tabs {
		close(tab)
	}
	clear(x.tabs)
	if f.m[key] == x {
		delete(f.m, key)
	}
}

// Close ends all streams, so that a server can shut down.
func (s *Server) Close() {
	s.feeds.mu.Lock()
	defer s.feeds.mu.Unlock()
	for _, x := range s.feeds.m {
		x.cancel()
	}
}

// homeInterval is how often the home page looks for what changed.
const homeInterval = time.Second

func (s *Server) followHome(ctx context.Context, c *coordinator.Coordinator, tell func([]byte)) {
	var before []byte
	for {
		h, err := s.homeOf(ctx, c)
		if err != nil {
			return
		}
		b, err := json.Marshal(h)
		if err != nil {
			return
		}
		if !bytes.Equal(b, before) {
			tell(b)
			before = b
		}
		if !wait(ctx, homeInterval) {
			return
		}
	}
}

// wait reports whether the time has passed before ctx was done.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// progress is the message about a sweep that has changed.
type progress struct {
	Sweep   summary       `json:"sweep"`
	Running []results.Row `json:"running"` // at most 100
	Ended   []results.Row `json:"ended"`   // since the last message; null if there were more than maxEnded, or some may be missing
	// More has what the rows leave out, by the trial's index; null if Ended is.
	More     map[int64]more    `json:"more"`
	Notes    []string          `json:"notes"`
	Warnings []apijson.Warning `json:"warnings"`
	Workers  int               `json:"workers"`
	Slots    int               `json:"slots"`
	Rest     int64             `json:"rest"` // for so many milliseconds the page should send no requests on its own
}

// maxEnded bounds the ended trials in a message. A tab that lacks trials requests all columns again.
const maxEnded = 300

func (s *Server) follow(ctx context.Context, c *coordinator.Coordinator, sw *sweeps.Sweep, tell func([]byte)) {
	var aims results.Objectives
	objective := ""
	if file, err := spec.Parse(sw.Source, sw.File); err == nil {
		aims, objective = results.ObjectivesOf(file), file.Objective.Name
	}
	missed := false // trials may have ended that no message contained
	for {
		var last *sweeps.Sweep
		err := c.Watch(ctx, string(sw.ID), func(p *sweeps.Progress) error {
			now := time.Now()
			m := progress{Sweep: summaryOf(&p.SweepStatus), Running: rowsOf(p.Running, aims, now), Workers: p.Workers, Slots: p.Slots}
			m.Notes, m.Warnings = append([]string{}, p.AllWarnings.Notes()...), apijson.FromWarnings(p.AllWarnings)
			if len(p.Ended) <= maxEnded && !missed {
				var ended []*sweeps.Trial
				for _, t := range p.Ended { // the output of running trials would have to be parsed for every message
					t, err := c.WithAllMetrics(p.Sweep, t)
					if err != nil {
						return err
					}
					ended = append(ended, t)
				}
				m.Ended = rowsOf(ended, aims, now)
				m.More = moreOf(slices.Concat(p.Running, p.Ended), objective)
			}
			if !p.State.Terminal() {
				m.Rest = s.budget.left().Milliseconds()
			}
			missed, last = false, p.Sweep
			b, err := json.Marshal(m)
			if err != nil {
				return err
			}
			tell(b)
			if len(p.Ended) > maxEnded { // trials end faster than tabs can follow: the counts are enough, once a second
				wait(ctx, homeInterval)
			}
			return nil
		})
		if err != nil {
			return
		}
		// The sweep has ended. A rerun may revive it, and end again before the next look, so its end time is compared.
		for now := last; now.State.Terminal() && now.Ended.Equal(last.Ended); {
			if !wait(ctx, homeInterval) {
				return
			}
			if now, err = c.Record(sw.ID); err != nil {
				return
			}
		}
		missed = true
	}
}

// more says how the latest ended attempt of a trial ended, when the latest one started, and at which step the objective is.
type more struct {
	Class sweeps.Class `json:"class,omitempty"`
	Start int64        `json:"start"` // in nanoseconds since 1970
	Step  *int64       `json:"last_step,omitempty"`
}

func moreOf(trials []*sweeps.Trial, objective string) map[int64]more {
	all := map[int64]more{}
	for _, t := range trials {
		m := more{Class: t.Outcome.Class, Start: t.Started.UnixNano()}
		if summary, has := t.Metrics[objective]; has {
			m.Step = &summary.LastStep
		}
		all[t.Index] = m
	}
	return all
}

func rowsOf(trials []*sweeps.Trial, aims results.Objectives, now time.Time) []results.Row {
	rows := make([]results.Row, 0, len(trials))
	for _, t := range trials {
		rows = append(rows, results.FromTrial(t, aims, now))
	}
	return rows
}
