package load

import (
	"context"
	"fmt"
	"time"

	"swath/sweeps"
)

// Client is what the package needs of a coordinator's client; *wire.Client is one.
type Client interface {
	Submit(ctx context.Context, s sweeps.Submission) (*sweeps.SweepStatus, error)
	Sweeps(ctx context.Context) ([]*sweeps.SweepStatus, error)
}

// NewSubmission returns a sweep of n trials that run the command. It has as many parameters as a
// typical sweep, because they are in every record and in every message.
func NewSubmission(name string, n int, command ...string) sweeps.Submission {
	argv := ""
	for i, arg := range command {
		if i > 0 {
			argv += ", "
		}
		argv += fmt.Sprintf("%q", arg)
	}
	source := fmt.Sprintf(`name: %s
method: grid
command: [%s]
run_cap: %d
parameters:
  seed: {distribution: int_uniform, min: 1, max: %d}
  learning_rate: {value: 0.001}
  optimizer: {value: adamw}
  dropout: {value: 0.1}
  depth: {value: 12}
  heads: {value: 8}
`, name, argv, n, n+1)
	return sweeps.Submission{ID: sweeps.SweepID(name), Source: []byte(source), File: name + ".yaml"}
}

// SweepTiming is how long a sweep took.
type SweepTiming struct {
	Submit  time.Duration // how long the submission took
	Elapsed time.Duration // from the submission to the end of the last trial, as a user saw it
}

// pollInterval is the time between two requests for a sweep's status, and so the error of the
// measured time.
const pollInterval = 20 * time.Millisecond

// SweepStatus returns the status of a sweep. It asks for the list of sweeps, which costs the
// coordinator less than one sweep with all its running trials.
func SweepStatus(ctx context.Context, c Client, id sweeps.SweepID) (*sweeps.SweepStatus, error) {
	list, err := c.Sweeps(ctx)
	if err != nil {
		return nil, fmt.Errorf("get the status of the benchmark's sweep: %w", err)
	}
	for _, st := range list {
		if st.ID == id {
			return st, nil
		}
	}
	return nil, fmt.Errorf("%w: the benchmark's sweep %s is not in the coordinator's list", sweeps.ErrNotFound, id)
}

// RunSweep submits a sweep and waits until all its n trials have finished. Each time that
// it has the sweep's status, it calls onProgress with the number of ended trials. onProgress may be nil.
func RunSweep(ctx context.Context, c Client, s sweeps.Submission, n int, onProgress func(ended int64) error) (SweepTiming, error) {
	begun := time.Now()
	if _, err := c.Submit(ctx, s); err != nil {
		return SweepTiming{}, fmt.Errorf("submit the benchmark's sweep: %w", err)
	}
	timing := SweepTiming{Submit: time.Since(begun)}
	err := WaitForSweep(ctx, c, s, n, onProgress)
	timing.Elapsed = time.Since(begun)
	return timing, err
}

// WaitForSweep waits until all n trials of a sweep have finished.
func WaitForSweep(ctx context.Context, c Client, s sweeps.Submission, n int, onProgress func(ended int64) error) error {
	for {
		st, err := SweepStatus(ctx, c, s.ID)
		if err != nil {
			return err
		}
		if onProgress != nil {
			if err := onProgress(st.Counts.Ended()); err != nil {
				return err
			}
		}
		switch {
		case st.State == sweeps.SweepFinished && st.Counts.Finished == int64(n):
			return nil
		case st.State == sweeps.SweepPaused, st.State.Terminal():
			return fmt.Errorf("the benchmark's sweep is %s after %d trials finished and %d failed, of %d: %s",
				st.State, st.Counts.Finished, st.Counts.Failed, n, st.Reason)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}
