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

// maxTimedValues bounds the memory for a script that prints its objective with every batch.
const maxTimedValues = 4096

// timedValue is the last value of the objective that a poll found.
type timedValue struct {
	sweeps.Point
	minTime, maxTime time.Time // when the script produced it; they differ if the poll came late
	count            int       // how many values the poll found
	improves         bool      // it is the attempt's best value so far
	logged           bool      // it comes from a logger, and so with a delay
}

// valueTimeline has the values of an attempt's objective, without the inherited ones.
type valueTimeline struct {
	list                         []timedValue // in order of time; elements are never changed
	dropped                      bool         // there were earlier ones
	attemptStart, firstValueTime time.Time    // when the attempt began, and when it produced its first value
}

// valueWatcher is the state with which an attempt's output is followed.
type valueWatcher struct {
	mu sync.Mutex
	valueTimeline
	position  exec.Position
	lastPoll  time.Time   // zero before the first poll
	sizes     exec.Moment // of the files at that time
	bestValue float64
}

// watchValues looks for new values of the running attempts until ctx is done.
func (u *Uploader) watchValues(ctx context.Context) {
	tick := time.NewTicker(u.CheckpointPoll)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for _, at := range u.activeAttempts() {
			if need, _ := at.uploadNeeds(); need == needLatest {
				at.pollObjective(false)
			}
		}
	}
}

// objectiveTimeline returns the values up to now.
func (at *Attempt) objectiveTimeline() valueTimeline {
	need, _ := at.uploadNeeds()
	return at.pollObjective(need == needFinal)
}

// pollObjective reads the new output. ended says that a last line counts even without a newline.
func (at *Attempt) pollObjective(ended bool) valueTimeline {
	w := &at.checkpoints.values
	w.mu.Lock()
	defer w.mu.Unlock()
	if at.Task.Objective == "" || at.Task.Trainer != "" {
		return w.valueTimeline
	}
	if quiet, until := at.Output.IsQuiet(time.Now()); quiet && !ended && !w.lastPoll.IsZero() {
		w.lastPoll = until
		return w.valueTimeline
	}
	now := time.Now()
	sizes := at.currentMoment()
	var err error
	if w.lastPoll.IsZero() {
		w.attemptStart = now
		w.bestValue = math.NaN()
		if st, err := os.Stat(exec.ParamsFile(at.Dir)); err == nil { // an agent that adopts the attempt has not seen its beginning
			w.attemptStart = st.ModTime()
		}
		w.lastPoll = w.attemptStart
		if sizes.Report > 0 {
			w.position, err = at.Output.PositionAt(exec.Moment{Report: at.readRestoreRecord().Report})
		}
	}
	if err == nil && (ended || sizes != w.sizes) {
		err = at.readValues(w, now, ended)
	}
	if err != nil {
		at.Log.Debug("cannot read the attempt's metrics", "err", err) // the reporter warns
		return w.valueTimeline
	}
	w.lastPoll, w.sizes = now, sizes
	return w.valueTimeline
}

// readValues adds the values that the script has produced since the last poll.
func (at *Attempt) readValues(w *valueWatcher, now time.Time, ended bool) error {
	tail, err := at.Output.Tail(w.position)
	if err != nil {
		return err
	}
	defer func() { _ = tail.Close() }() // opened for reading
	if ended {
		tail.Finish()
	}
	var latest timedValue // the last value; its count is 0 if there is nothing left to add
	for {
		b, err := tail.Read(1000)
		if err != nil {
			return err
		}
		w.position = b.Next
		if len(b.Points) == 0 {
			break
		}
		logger, _ := b.Next.UnprintedSource(at.Task.Objective)
		repeated := false // a series that begins anew is sent again up to its new value
		for _, p := range b.Points {
			if p.Metric != at.Task.Objective || p.Partial {
				continue
			}
			repeated = repeated || p.Anew
			if repeated {
				latest.count = 0
				w.bestValue = math.NaN()
			}
			latest = timedValue{Point: p, count: latest.count + 1, improves: at.Task.Goal != "" && at.Task.Goal.Better(p.Value, w.bestValue)}
			if latest.improves {
				w.bestValue = p.Value
			}
			if logger != "" && p.Time.Before(now) { // it has the logger's time
				w.add(timedValue{Point: p, minTime: p.Time, maxTime: p.Time, count: 1, improves: latest.improves, logged: true})
				latest.count = 0
			}
		}
	}

	if latest.count > 0 {
		latest.maxTime = exec.LastWritten(at.Dir)
		latest.minTime = w.lastPoll.Add(simultaneousWithin)
		if latest.minTime.After(latest.maxTime) {
			latest.minTime = latest.maxTime
		}
		w.add(latest)
	}
	return nil
}

// add appends a value. It replaces those of later times, as when a logger's curve takes the place of printed values.
func (s *valueTimeline) add(v timedValue) {
	if n := len(s.list); n > 0 && s.list[n-1].maxTime.After(v.maxTime) {
		s.list = slices.DeleteFunc(slices.Clone(s.list), func(old timedValue) bool { return old.maxTime.After(v.maxTime) })
	}
	if len(s.list) == 0 {
		s.firstValueTime = v.minTime
	}
	if len(s.list) == maxTimedValues {
		s.list = slices.Clone(s.list[maxTimedValues/2:])
		s.dropped = true
	}
	s.list = append(s.list, v)
}
