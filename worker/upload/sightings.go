package upload

import (
	"context"
	"math"
	"os"
	"slices"
	"sync"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// Printed values have no time, so the worker notes when it sees each value of the objective; see score.go. A goroutine of its own does
// that, because neither a slow upload nor a lost connection may delay it.

// maxSightings bounds the memory for a script that prints its objective with every batch.
const maxSightings = 4096

// sighting is the last value of the objective that a look found.
type sighting struct {
	sweeps.Point
	earliest, latest time.Time // when the script produced it; they differ if the look came late
	count            int       // how many values the look found
	improves         bool      // it is the attempt's best value so far
	logged           bool      // it comes from a logger, and so with a delay
}

// sightings are the values of an attempt's objective, without the inherited ones.
type sightings struct {
	list         []sighting // in order of time; elements are never changed
	dropped      bool       // there were earlier ones
	began, first time.Time  // when the attempt began, and when it produced its first value
}

// watching is the state with which an attempt's output is followed.
type watching struct {
	mu sync.Mutex
	sightings
	read   exec.Position
	looked time.Time   // zero before the first look
	sizes  exec.Moment // of the files at that time
	best   float64
}

// watchValues looks for new values of the running attempts until ctx is done.
func (u *Uploader) watchValues(ctx context.Context) {
	tick := time.NewTicker(u.Look)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for _, at := range u.current() {
			if need, _ := at.needs(); need == latest {
				at.lookForValues(false)
			}
		}
	}
}

// sightings returns the values up to now.
func (at *Attempt) sightings() sightings {
	need, _ := at.needs()
	return at.lookForValues(need == last)
}

// lookForValues reads the new output. ended says that a last line counts even without a newline.
func (at *Attempt) lookForValues(ended bool) sightings {
	w := &at.saving.watching
	w.mu.Lock()
	defer w.mu.Unlock()
	if at.Task.Objective == "" || at.Task.Trainer != "" {
		return w.sightings
	}
	if quiet, until := at.Output.Quiet(time.Now()); quiet && !ended && !w.looked.IsZero() {
		w.looked = until
		return w.sightings
	}
	now, sizes := time.Now(), at.moment()
	var err error
	if w.looked.IsZero() {
		w.began, w.best = now, math.NaN()
		if st, err := os.Stat(exec.ParamsFile(at.Dir)); err == nil { // an agent that adopts the attempt has not seen its beginning
			w.began = st.ModTime()
		}
		w.looked = w.began
		if sizes.Report > 0 {
			w.read, err = at.Output.PositionAt(exec.Moment{Report: at.restored().Report})
		}
	}
	if err == nil && (ended || sizes != w.sizes) {
		err = at.readValues(w, now, ended)
	}
	if err != nil {
		at.Log.Debug("cannot read the attempt's metrics", "err", err) // the reporter warns
		return w.sightings
	}
	w.looked, w.sizes = now, sizes
	return w.sightings
}

// readValues adds the values that the script has produced since the last look.
func (at *Attempt) readValues(w *watching, now time.Time, ended bool) error {
	tail, err := at.Output.Tail(w.read)
	if err != nil {
		return err
	}
	defer func() { _ = tail.Close() }() // opened for reading
	if ended {
		tail.Finish()
	}
	var seen sighting
	for {
		b, err := tail.Read(1000)
		if err != nil {
			return err
		}
		w.read = b.Next
		if len(b.Points) == 0 {
			break
		}
		logger, _ := b.Next.Unprinted(at.Task.Objective)
		repeated := false // a series that begins anew is sent again up to its new value
		for _, p := range b.Points {
			if p.Metric != at.Task.Objective || p.Partial {
				continue
			}
			repeated = repeated || p.Anew
			if repeated {
				seen.count, w.best = 0, math.NaN()
			}
			seen = sighting{Point: p, count: seen.count + 1, improves: at.Task.Goal != "" && at.Task.Goal.Better(p.Value, w.best)}
			if seen.improves {
				w.best = p.Value
			}
			if logger != "" && p.Time.Before(now) { // it has the logger's time
				w.add(sighting{p, p.Time, p.Time, 1, seen.improves, true})
				seen.count = 0
			}
		}
	}
	if seen.count > 0 {
		seen.latest = exec.LastWritten(at.Dir)
		seen.earliest = w.looked.Add(instant)
		if seen.earliest.After(seen.latest) {
			seen.earliest = seen.latest
		}
		w.add(seen)
	}
	return nil
}

// add appends a sighting. It replaces those of later times, as when a logger's curve takes the place of printed values.
func (s *sightings) add(v sighting) {
	if n := len(s.list); n > 0 && s.list[n-1].latest.After(v.latest) {
		s.list = slices.DeleteFunc(slices.Clone(s.list), func(old sighting) bool { return old.latest.After(v.latest) })
	}
	if len(s.list) == 0 {
		s.first = v.earliest
	}
	if len(s.list) == maxSightings {
		s.list, s.dropped = slices.Clone(s.list[maxSightings/2:]), true
	}
	s.list = append(s.list, v)
}
