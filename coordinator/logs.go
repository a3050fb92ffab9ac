package coordinator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"swath/internal/retry"
	"swath/sweeps"
	"swath/sweeps/command"
)

// How often a reader looks for new output of a running attempt, and for a new attempt.
const (
	logInterval     = 200 * time.Millisecond
	attemptInterval = time.Second
)

var logStreams = []string{"stdout", "stderr"}

// ReadLog calls fn with what an attempt of a trial printed, stdout and stderr by turns, until fn returns false. Attempt 0
// is the latest. With follow it continues until the attempt has ended. machine chooses one of the machines of an
// attempt on several, from 1; 0 is the first.
func (c *Coordinator) ReadLog(ctx context.Context, trial string, attempt, machine int, follow bool, fn func(attempt int, stream string, data []byte) bool) error {
	t, err := c.FindTrial(trial)
	if err != nil {
		return err
	}
	r, err := c.openLog(ctx, t, attempt, machine)
	if err != nil {
		return err
	}
	for {
		wantsMore, err := r.readNew(fn)
		if err != nil || !wantsMore || !follow || r.hasEnded {
			return err
		}
		if !retry.Wait(ctx, logInterval) {
			return ctx.Err()
		}
	}
}

// LogChunk is a piece of an attempt's output.
type LogChunk struct {
	Attempt int
	Stream  string
	Data    []byte
	IsFirst bool // it replaces the earlier chunks of its stream, and is empty if nothing was printed there yet
}

// WatchLog is [Coordinator.ReadLog] for a page that stays open: it continues until fn returns false or ctx is done. It waits for a trial
// that was not started, and attempt 0 moves on to each new attempt.
func (c *Coordinator) WatchLog(ctx context.Context, trial string, attempt int, fn func(LogChunk) bool) error {
	var r *logReader
	unsent := slices.Clone(logStreams) // the streams whose first chunk is due
	send := func(attempt int, stream string, data []byte) bool {
		isFirst := slices.Contains(unsent, stream)
		unsent = slices.DeleteFunc(unsent, func(s string) bool { return s == stream })
		return fn(LogChunk{attempt, stream, data, isFirst})
	}
	for {
		_, t, err := c.resolveTrialKey(trial)
		if err != nil {
			return err
		}
		if t != nil && (r == nil || (attempt == 0 && r.ref != t.LatestAttempt()) || r.hasLateOutput()) {
			if r, err = c.openLog(ctx, t, attempt, 0); err != nil {
				return err
			}
			unsent = slices.Clone(logStreams)
		}
		shown, interval := 0, attemptInterval
		if r != nil && !r.hasEnded {
			if wantsMore, err := r.readNew(send); err != nil || !wantsMore {
				return err
			}
			shown, interval = r.ref.Attempt, logInterval
		}
		for len(unsent) > 0 {
			if !send(shown, unsent[0], nil) {
				return nil
			}
		}
		if !retry.Wait(ctx, interval) {
			return ctx.Err()
		}
	}
}

// logReader reads the output of an attempt, without its secrets.
type logReader struct {
	c        *Coordinator
	trial    sweeps.TrialID
	ref      sweeps.AttemptRef
	machine  int
	secrets  command.Secrets
	offsets  map[string]int64  // by stream
	heldBack map[string][]byte // by stream: an end that may be the beginning of a secret
	hasEnded bool              // whether the attempt had ended when the latest read began
}

func (c *Coordinator) openLog(ctx context.Context, t *sweeps.Trial, attempt, machine int) (*logReader, error) {
	ref := t.LatestAttempt()
	if attempt != 0 {
		if attempt < 1 || attempt > ref.Attempt {
			return nil, fmt.Errorf("%w: trial %s has attempts 1 to %d, not %d", sweeps.ErrNotFound, t.ID, ref.Attempt, attempt)
		}
		ref.Attempt = attempt
	}
	if n := max(1, len(t.Machines)); machine < 0 || (machine > n && ref.Attempt == t.Attempt) {
		return nil, fmt.Errorf("%w: trial %s ran on %d machine(s), and has no machine %d", sweeps.ErrNotFound, t.ID, n, machine)
	}
	secrets, err := c.secretsOfOutput(ctx, t)
	if err != nil {
		return nil, err
	}
	return &logReader{
		c: c, trial: t.ID, ref: ref, machine: machine, secrets: secrets,
		offsets: map[string]int64{}, heldBack: map[string][]byte{},
	}, nil
}

// readNew calls fn with the output since the previous call, until fn returns false.
func (r *logReader) readNew(fn func(attempt int, stream string, data []byte) bool) (wantsMore bool, err error) {
	// hasEnded is read before the output, so that nothing printed before the end is missed.
	r.hasEnded = !r.c.fence.IsCurrent(r.ref)
	for _, stream := range logStreams {
		for isAtEnd := false; !isAtEnd; {
			data, err := r.c.logs.Read(r.ref, machineStreamName(stream, r.machine), r.offsets[stream], 256<<10)
			if err != nil {
				return false, fmt.Errorf("read the output of trial %s: %w", r.trial, err)
			}
			r.offsets[stream] += int64(len(data))
			isAtEnd = len(data) == 0
			if isAtEnd && r.hasEnded {
				data = []byte(r.secrets.Hide(string(r.heldBack[stream])))
			} else {
				data, r.heldBack[stream] = r.secrets.HideInStream(append(r.heldBack[stream], data...))
			}
			if len(data) > 0 && !fn(r.ref.Attempt, stream, data) {
				return false, nil
			}
		}
	}
	return true, nil
}

// hasLateOutput reports whether an attempt that seemed to have ended has printed more, as when its lost worker has returned. That needs a
// new reader, because this one has passed on the end that it held back.
func (r *logReader) hasLateOutput() bool {
	return r.hasEnded && slices.ContainsFunc(logStreams, func(stream string) bool {
		data, _ := r.c.logs.Read(r.ref, machineStreamName(stream, r.machine), r.offsets[stream], 1) // the next call tries again
		return len(data) > 0
	})
}
