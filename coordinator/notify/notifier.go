package notify

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"swath/coordinator"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Notifier follows the sweeps of a coordinator, and sends news to the channels that their files name.
type Notifier struct {
	channels map[string]Channel
	log      *slog.Logger
	from     *coordinator.Coordinator

	follow context.CancelFunc // ends the following of sweeps
	sweeps sync.WaitGroup     // a goroutine for each sweep that is followed
	mu     sync.Mutex
	known  map[sweeps.SweepID]bool      // the sweeps that are followed
	ended  map[sweeps.SweepID]time.Time // when the sweeps ended whose ends were told

	send     context.Context // done when messages are no longer tried
	giveUp   context.CancelFunc
	messages sync.WaitGroup // a goroutine for each message and channel
}

// NewTeller returns a teller with these channels, by name.
func NewTeller(channels map[string]Channel, log *slog.Logger) *Notifier {
	return &Notifier{channels: channels, log: log, known: map[sweeps.SweepID]bool{}, ended: map[sweeps.SweepID]time.Time{}}
}

// Follow begins to follow the coordinator's sweeps.
func (t *Notifier) Follow(c *coordinator.Coordinator) {
	var ctx context.Context
	ctx, t.follow = context.WithCancel(context.Background())
	t.send, t.giveUp = context.WithCancel(context.Background())
	t.from = c
	t.sweeps.Go(func() {
		c.Follow(ctx, func(sw *sweeps.Sweep) {
			t.mu.Lock()
			defer t.mu.Unlock()
			if !t.known[sw.ID] && bytes.Contains(sw.Source, []byte("notify")) {
				t.known[sw.ID] = true
				t.sweeps.Go(func() { t.watch(ctx, sw) })
			}
		})
	})
}

// closeTime is how long Close waits for messages that are on their way.
const closeTime = 10 * time.Second

// Close sends the last news, and ends the teller. It is called before the coordinator ends.
func (t *Notifier) Close() {
	t.follow()
	t.sweeps.Wait()
	late := time.AfterFunc(closeTime, t.giveUp)
	t.messages.Wait()
	late.Stop()
	t.giveUp()
}

// watch tells what happens to a sweep until the sweep has ended. before is the sweep as it was when the teller first heard
// of it.
func (t *Notifier) watch(ctx context.Context, before *sweeps.Sweep) {
	last, best := before, leader{seen: time.Now(), trial: -1}
	for {
		err := t.from.Watch(ctx, string(before.ID), func(p *sweeps.Progress) error {
			t.compare(last, p.Sweep)
			t.lookForBetter(p.Sweep, &best)
			last = p.Sweep
			return nil
		})
		now, gone := t.from.Record(before.ID)
		if gone != nil { // the sweep was removed
			now = last
		}
		t.compare(last, now) // the last change may have come with the end of ctx
		last = now
		t.mu.Lock()
		over := ctx.Err() != nil || err != nil || now.State.Terminal()
		if over {
			delete(t.known, before.ID)
		}
		t.mu.Unlock()
		if over {
			return
		}
	}
}

// compare tells what happened between two records of a sweep.
func (t *Notifier) compare(before, now *sweeps.Sweep) {
	paused := now.State == sweeps.SweepPaused && before.State != sweeps.SweepPaused
	failed := now.Counts.Failed > 0 && before.Counts.Failed == 0
	over := now.State.Terminal() && !before.State.Terminal()
	if !paused && !failed && !over || now.State.Terminal() && t.told(now) { // the teller may hear of an earlier record after the end
		return
	}
	file, _, err := spec.ReadSweep(now)
	if err != nil || len(file.Notify) == 0 {
		return // a sweep that cannot be read says so in its status
	}
	m := Message{Sweep: now.Name, State: string(now.State), By: now.By}
	switch {
	case over:
		m.Event, m.Text = "ended", t.ending(now, file)
	case paused:
		m.Event, m.Text = "paused", fmt.Sprintf("sweep %s is paused: %s", now.Name, now.Reason)
	default:
		m.Event, m.Text = "failed", fmt.Sprintf("a trial of sweep %s has failed%s\nTold once: see swath status %s", now.Name, t.failure(now), now.Name)
	}
	t.tell(file.Notify, m)
}

// told reports whether people know of a sweep's end, and notes that they do.
func (t *Notifier) told(sw *sweeps.Sweep) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.ended[sw.ID].Equal(sw.Ended)
	t.ended[sw.ID] = sw.Ended
	return known
}

// betterEvery is how often people hear of a better trial, at most. Early in a search nearly every trial is better.
var betterEvery = time.Hour // other in tests

// leader is the best trial of a sweep when the teller last looked.
type leader struct {
	seen  time.Time
	trial int64 // its index; -1 if there was none
}

// lookForBetter tells that a sweep that goes on has another best trial.
func (t *Notifier) lookForBetter(sw *sweeps.Sweep, best *leader) {
	if sw.State != sweeps.SweepRunning || time.Since(best.seen) < betterEvery {
		return
	}
	best.seen = time.Now()
	file, _, err := spec.ReadSweep(sw)
	if err != nil || len(file.Notify) == 0 {
		return // as in compare
	}
	data, rows, err := t.results(sw, file)
	if err != nil {
		return // the message at the end says why
	}
	if now := results.Summarise(rows, data.Objective).Best; now != nil && now.State == sweeps.TrialFinished && now.Index != best.trial {
		best.trial = now.Index
		t.tell(file.Notify, Message{
			Event: "better", Sweep: sw.Name, State: string(sw.State), By: sw.By,
			Text: fmt.Sprintf("sweep %s has a new best trial\n%s", sw.Name, data.Brief(rows)),
		})
	}
}

// results reads the trials of a sweep.
func (t *Notifier) results(sw *sweeps.Sweep, file *spec.Spec) (*results.Dataset, []results.Row, error) {
	batches, err := t.from.Columns(string(sw.ID))
	if err != nil {
		return nil, nil, err
	}
	data := results.NewDataset(results.Source{Name: sw.Name, File: file, Batches: batches}, time.Now())
	rows, err := data.Rows()
	return data, rows, err
}

// failure names the first failed trial of a sweep, and its error.
func (t *Notifier) failure(sw *sweeps.Sweep) (text string) {
	err := t.from.Trials(string(sw.ID), func(tr *sweeps.Trial) bool {
		if tr.State == sweeps.TrialFailed {
			text = fmt.Sprintf(": trial %d: %s", tr.Index, tr.Outcome.Describe())
		}
		return text == ""
	})
	if err != nil {
		return fmt.Sprintf(", but its trials cannot be read: %v", err)
	}
	return text
}

// ending says how a sweep ended, and what the best trial is.
func (t *Notifier) ending(sw *sweeps.Sweep, file *spec.Spec) string {
	text := fmt.Sprintf("sweep %s is %s", sw.Name, sw.State)
	if sw.Reason != "" {
		text += ": " + sw.Reason
	}
	data, rows, err := t.results(sw, file)
	if err != nil {
		return text + fmt.Sprintf("\nits results cannot be read: %v", err)
	}
	return text + "\n" + data.Brief(rows)
}

// Announce sends a message about the coordinator itself to all channels.
func (t *Notifier) Announce(event, text string) {
	t.tell(slices.Sorted(maps.Keys(t.channels)), Message{Event: event, Text: text})
}

// pauses are the times between the attempts to send a message.
var pauses = []time.Duration{time.Second, 10 * time.Second, time.Minute, 10 * time.Minute}

// tell sends a message to the channels in the background.
func (t *Notifier) tell(names []string, m Message) {
	for _, name := range names {
		channel, is := t.channels[name]
		if !is {
			continue // the sweep's status says so
		}
		t.messages.Go(func() {
			for i := 0; ; i++ {
				err := channel.Send(t.send, m)
				if err == nil {
					return
				}
				t.log.Warn("cannot send news", "sweep", m.Sweep, "channel", name, "attempt", i+1, "err", err)
				if i == len(pauses) {
					return
				}
				select {
				case <-t.send.Done():
					return
				case <-time.After(pauses[i]):
				}
			}
		})
	}
}
