package trainer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"time"

	"swath/trainer/protocol"
)

// Loop runs a training: epochs of steps, with an evaluation and a report after each epoch. The hooks do the work. Loop decides
// when they run, and how the training ends.
//
// A metric is reported at one of two kinds of step. Metrics of [Loop.Epoch] have the epoch, from 1. Metrics of [Loop.Recent] have
// the optimiser's step, from 1 and over all epochs.
type Loop struct {
	Epochs        int
	StepsPerEpoch int

	// From is where to start. The zero value is the beginning. Otherwise it is the position that an earlier run of the same
	// training passed to Checkpoint.
	From Position

	// StartStep starts step i, from 0, of an epoch, from 1. Steps are finished in the order in which they started.
	StartStep func(epoch, i int) FinishStep
	// RunAhead starts each step before the one before it is finished, so that a GPU never waits for the CPU. Only Recent, Report
	// and Progress are called while a step is unfinished.
	RunAhead bool
	// Epoch is called after the last step of an epoch, and returns the epoch's metrics.
	// trained is how long the epoch's steps took. Nil: no metrics.
	Epoch func(epoch int, trained time.Duration) (map[string]float64, error)
	// End is called when all epochs are done, also in a run that resumes after the last epoch. Nil: nothing is left to do.
	End func() error
	// Recent is called after every RecentEvery steps, and returns metrics of the steps since its previous call. It is never
	// called if RecentEvery is 0.
	Recent      func() (map[string]float64, error)
	RecentEvery int
	// Report records metrics at a step.
	Report func(step int64, metrics map[string]float64) error
	// Progress reports the fraction done and the current epoch. It is called after each epoch, and within an epoch at most once a
	// second. Nil: progress is not reported.
	Progress func(fraction float64, epoch int64) error

	// Checkpoint saves the state of the training with its position. It is called after each epoch's report, after every
	// CheckpointEvery steps (unless that is 0), and when the context ends a run within an epoch. Nil: nothing is saved.
	Checkpoint      func(at Position) error
	CheckpointEvery int
	// SkipCheckpoint decides whether the checkpoint after an epoch is left out. It is not called for the last epoch, nor if
	// CheckpointEvery is set. Nil: none is left out.
	SkipCheckpoint func(at Position) (skip bool, err error)
	// Diverged saves what is still of use after a divergence. Nil: nothing is saved.
	Diverged func(at Position) error
}

// Position is how far a training has come. The zero value is the beginning.
type Position struct {
	Epoch   int           // the current epoch, from 1; 0 stands for 1
	Done    int           // how many steps of the epoch are done
	Trained time.Duration // how long these steps took
}

// Steps is the number of steps done in all epochs.
func (p Position) Steps(perEpoch int) int64 {
	return int64(max(p.Epoch, 1)-1)*int64(perEpoch) + int64(p.Done)
}

// progressInterval is the minimum time between two reports of progress within an epoch.
const progressInterval = time.Second

// Run runs the loop to its end. If a loss is NaN or infinite, the error wraps protocol.ErrDiverged. If the context is done, Run
// saves its progress and returns an [InterruptedError] before the next step. Every error of a step or a hook names the step and the epoch.
func (l *Loop) Run(ctx context.Context) error {
	at := l.From
	at.Epoch = max(at.Epoch, 1)
	if at.Done > l.StepsPerEpoch {
		return fmt.Errorf("cannot resume at step %d of an epoch: epochs have only %d steps", at.Done, l.StepsPerEpoch)
	}
	savedSteps := at.Steps(l.StepsPerEpoch)
	err := l.run(ctx, &at, &savedSteps)
	if errors.Is(err, protocol.ErrDiverged) && l.Diverged != nil {
		return errors.Join(err, l.Diverged(at))
	}
	if ctx.Err() == nil || !errors.Is(err, ctx.Err()) {
		return err
	}
	interrupted := InterruptedError{cause: err, step: at.Steps(l.StepsPerEpoch), steps: l.Epochs * l.StepsPerEpoch}
	// The process is about to end, and with it the work since the last checkpoint would be lost.
	if interrupted.step > savedSteps {
		if err := l.saveCheckpoint(at, &savedSteps); err != nil {
			return errors.Join(interrupted, err)
		}
	}
	interrupted.saved = savedSteps > 0 && savedSteps == interrupted.step
	return interrupted
}

// InterruptedError is the error of a loop whose context ended. It wraps the context's error. Its message is the last line in the log of a
// preempted trial, so it says whether any work was lost.
type InterruptedError struct {
	cause error
	step  int64
	steps int
	saved bool
}

func (e InterruptedError) Error() string {
	text := fmt.Sprintf("interrupted after %d of %d steps", e.step, e.steps)
	if e.saved {
		return text + "; progress is saved in a checkpoint"
	}
	return text + ", without saving a checkpoint"
}

func (e InterruptedError) Unwrap() error { return e.cause }

// run advances at to the end. savedSteps is the number of steps done at the last checkpoint.
func (l *Loop) run(ctx context.Context, at *Position, savedSteps *int64) error {
	progressReportedAt := time.Now()
	afterStep := func() error {
		if l.isCheckpointDue(*at) {
			if err := l.saveCheckpoint(*at, savedSteps); err != nil {
				return err
			}
		}
		if time.Since(progressReportedAt) < progressInterval {
			return nil
		}
		progressReportedAt = time.Now()
		return l.reportProgress(*at)
	}
	for at.Epoch <= l.Epochs {
		if err := l.runSteps(ctx, at, afterStep); err != nil {
			return err
		}
		if err := l.endEpoch(at); err != nil {
			return err
		}
		if err := l.saveEpoch(*at, savedSteps); err != nil {
			return err
		}
	}
	if l.End == nil {
		return nil
	}
	if err := l.End(); err != nil {
		return fmt.Errorf("step %d (epoch %d): %w", at.Steps(l.StepsPerEpoch), l.Epochs, err)
	}
	return nil
}

// finishStep waits for the step at the position, and reports recent metrics if they are due. next is nil unless it has started.
func (l *Loop) finishStep(at *Position, current, next *startedStep) error {
	loss, err := current.finish(current.since)
	finished := time.Now()
	at.Trained += finished.Sub(current.since)
	if next != nil {
		next.since = finished
	}
	at.Done++
	step := at.Steps(l.StepsPerEpoch)
	if err != nil {
		return fmt.Errorf("step %d (epoch %d): %w", step, at.Epoch, err)
	}
	if math.IsNaN(loss) || math.IsInf(loss, 0) {
		return fmt.Errorf("%w: the training loss is %v at step %d (epoch %d); a smaller learning rate may help", protocol.ErrDiverged, loss, step, at.Epoch)
	}
	if l.RecentEvery <= 0 || step%int64(l.RecentEvery) != 0 {
		return nil
	}
	metrics, err := l.Recent()
	if err != nil {
		return fmt.Errorf("step %d (epoch %d): %w", step, at.Epoch, err)
	}
	if err := l.Report(step, metrics); err != nil {
		return fmt.Errorf("reporting step %d: %w", step, err)
	}
	return nil
}

// endEpoch reports an epoch whose steps are done, and moves on to the next.
func (l *Loop) endEpoch(at *Position) error {
	if l.Epoch != nil {
		metrics, err := l.Epoch(at.Epoch, at.Trained)
		if err != nil {
			return fmt.Errorf("step %d (epoch %d): %w", at.Steps(l.StepsPerEpoch), at.Epoch, err)
		}
		if err := l.Report(int64(at.Epoch), metrics); err != nil {
			return fmt.Errorf("reporting epoch %d: %w", at.Epoch, err)
		}
	}
	if err := l.reportProgress(*at); err != nil {
		return err
	}
	*at = Position{Epoch: at.Epoch + 1}
	return nil
}

// saveEpoch saves the checkpoint after an epoch, unless it is skipped.
func (l *Loop) saveEpoch(at Position, savedSteps *int64) error {
	if isOptional := at.Epoch <= l.Epochs && l.CheckpointEvery == 0; isOptional && l.SkipCheckpoint != nil {
		skip, err := l.SkipCheckpoint(at)
		if err != nil {
			return fmt.Errorf("after step %d: %w", at.Steps(l.StepsPerEpoch), err)
		}
		if skip {
			return nil
		}
	}
	return l.saveCheckpoint(at, savedSteps)
}

func (l *Loop) saveCheckpoint(at Position, savedSteps *int64) error {
	if l.Checkpoint == nil {
		return nil
	}
	if err := l.Checkpoint(at); err != nil {
		return fmt.Errorf("after step %d: %w", at.Steps(l.StepsPerEpoch), err)
	}
	*savedSteps = at.Steps(l.StepsPerEpoch)
	return nil
}

func (l *Loop) reportProgress(at Position) error {
	if l.Progress == nil {
		return nil
	}
	step := at.Steps(l.StepsPerEpoch)
	if err := l.Progress(float64(step)/float64(l.Epochs*l.StepsPerEpoch), int64(at.Epoch)); err != nil {
		return fmt.Errorf("reporting progress at step %d: %w", step, err)
	}
	return nil
}

// Threads returns how many threads a trial may compute with: the number that its parameter asks for, else its share of the
// machine (protocol.Session's CPUs), else all CPUs. 0 means that a number is not given.
func Threads(asked, share int) int {
	switch {
	case asked > 0:
		return asked
	case share > 0:
		return share
	}
	return runtime.GOMAXPROCS(0)
}
