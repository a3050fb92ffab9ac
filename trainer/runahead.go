package trainer

import (
	"cmp"
	"context"
	"errors"
	"time"
)

// FinishStep waits for a step that has started, and returns its loss. The step's time counts from since: from its start, or from
// the end of the step before it, if that is later.
type FinishStep func(since time.Time) (loss float64, err error)

// startedStep is a step that has started, and is not yet counted in the position.
type startedStep struct {
	finish FinishStep
	since  time.Time
}

func (l *Loop) startStep(at Position) *startedStep {
	since := time.Now()
	return &startedStep{finish: l.StartStep(at.Epoch, at.Done), since: since}
}

// runSteps advances at to the end of its epoch. Whenever a checkpoint may be saved, which includes an interruption, every step that
// has started has also finished, so that the weights belong to the position.
func (l *Loop) runSteps(ctx context.Context, at *Position, afterStep func() error) error {
	var current *startedStep
	for at.Done < l.StepsPerEpoch {
		if current == nil {
			if err := ctx.Err(); err != nil {
				return err
			}
			current = l.startStep(*at)
		}
		var next *startedStep
		if after := (Position{Epoch: at.Epoch, Done: at.Done + 1}); l.mayStartEarly(ctx, after) {
			next = l.startStep(after)
		}
		err := l.finishStep(at, current, next)
		if err == nil {
			err = afterStep()
		}
		if interrupted := err != nil && errors.Is(err, ctx.Err()); interrupted && next != nil {
			return cmp.Or(l.finishStep(at, next, nil), err)
		}
		if err != nil {
			return err
		}
		current = next
	}
	return nil
}

// mayStartEarly reports whether the step at a position may start before the step before it has finished.
func (l *Loop) mayStartEarly(ctx context.Context, at Position) bool {
	return l.RunAhead && at.Done < l.StepsPerEpoch && !l.isCheckpointDue(at) && ctx.Err() == nil
}

// isCheckpointDue reports whether a checkpoint is to be saved at a position within an epoch.
func (l *Loop) isCheckpointDue(at Position) bool {
	return l.CheckpointEvery > 0 && at.Done < l.StepsPerEpoch && at.Steps(l.StepsPerEpoch)%int64(l.CheckpointEvery) == 0
}
