package upload

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"path/filepath"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/bundle"
)

// A built-in trainer skips checkpoints that would take too long, and leaves the weights of its best epoch in the attempt's directory
// instead. No attempt can resume from them. So they are uploaded only after a checkpoint of a later step, which the coordinator then keeps
// as the resume point, or after a divergence, which is not retried.

// bestEpochDir is the name of their directory.
const bestEpochDir = "best-epoch"

// BestEpochEnv returns the variables that ask a built-in trainer for its best epoch, if the sweep keeps it. dir is the attempt's directory.
func BestEpochEnv(task *sweeps.Task, dir string) []string {
	if task.CheckpointRetention.Best == 0 {
		return nil
	}
	request := protocol.BestEpochRequest{Metric: task.Objective, Goal: string(task.Goal), Dir: filepath.Join(dir, bestEpochDir)}
	value, _ := json.Marshal(request) // strings cannot fail
	return []string{protocol.EnvBestEpoch + "=" + string(value)}
}

// bestEpochState is the state of the uploads of an attempt's best epochs.
type bestEpochState struct {
	doneSteps map[int64]bool // whose model the coordinator has with its score, or does not take
	failures  int            // in a row
}

// recordUpload records that the coordinator has a checkpoint.
func (b *bestEpochState) recordUpload(ckpt sweeps.Checkpoint) {
	if !math.IsNaN(ckpt.Value) {
		b.markDone(ckpt.Step)
	}
}

func (b *bestEpochState) markDone(step int64) {
	if b.doneSteps == nil {
		b.doneSteps = map[int64]bool{}
	}
	b.doneSteps[step], b.failures = true, 0
}

func (at *Attempt) hasEndedAs(class sweeps.Class) bool {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	return at.outcome != nil && at.outcome.Class == class
}

// uploadBestEpoch sends the best epoch that a built-in trainer has left, if that is due, and reports whether it needs no immediate retry.
func (at *Attempt) uploadBestEpoch(ctx context.Context) (done bool) {
	s := &at.checkpoints
	dir := filepath.Join(at.Dir, bestEpochDir)
	var best protocol.BestEpoch
	if at.Task.Trainer == "" || fileio.ReadJSON(filepath.Join(dir, protocol.BestEpochFile), &best) != nil {
		return true
	}
	hasLaterResumePoint := s.snapshot != nil && s.snapshot.sent && s.snapshot.ckpt.Step > best.Step
	isDue := hasLaterResumePoint || at.hasEndedAs(sweeps.ClassDiverged)
	if !isDue || s.bestEpoch.doneSteps[best.Step] {
		return true
	}
	err := at.sendBestEpoch(ctx, dir, best)
	switch {
	case ctx.Err() != nil, errors.Is(err, sweeps.ErrUnavailable):
		return false
	case err != nil:
		s.bestEpoch.failures++
		if s.bestEpoch.failures < MaxTries {
			return false
		}
		at.Log.Warn("cannot upload the model of the best epoch", "step", best.Step, "err", err)
	}
	s.bestEpoch.markDone(best.Step)
	return true
}

// sendBestEpoch streams the model from the trainer's file, which never changes.
func (at *Attempt) sendBestEpoch(ctx context.Context, dir string, best protocol.BestEpoch) error {
	files, err := bundle.Open(dir, best.Name, nil, nil)
	if err != nil {
		return err
	}
	model := &snapshot{bundle: files, links: at.linkableFiles(files), ckpt: sweeps.Checkpoint{Step: best.Step, Value: best.Value, Size: files.Size()}}
	defer model.removeCopy()
	refused, err := at.uploader.send(ctx, at.Ref, model)
	if refused != "" {
		at.Log.Info("the coordinator rejected the model of the best epoch", "step", best.Step, "reason", refused)
	}
	return err
}
