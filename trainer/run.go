package trainer

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"swath/trainer/checkpoint"
	"swath/trainer/data"
	"swath/trainer/nn"
	"swath/trainer/nn/kernel"
	"swath/trainer/protocol"
)

// Recorder receives what a training measures. A protocol.Session is a Recorder.
type Recorder interface {
	// Report records metrics at a step.
	Report(step int64, metrics map[string]float64) error
	// Progress records the fraction of the training that is done, and the current epoch.
	Progress(fraction float64, epoch int64) error
}

// Options configure the environment of a training run. All of them are optional.
type Options struct {
	CheckpointDir string       // an existing directory for checkpoints; empty: none are kept
	ArtifactDir   string       // an existing directory for artifacts; empty: none are made
	Log           *slog.Logger // for human-readable messages; nil: none are logged
	Device        nn.Device    // that computes the model; nil: the CPU
	// AlreadyReported says that the report file already has what was reported before the checkpoint in CheckpointDir.
	AlreadyReported bool
	// AdjustedParams are the parameters that may have other values in that checkpoint.
	AdjustedParams []string
	// OnCheckpoint is called for every complete checkpoint, with its file name and the optimiser's step. hasScore is false
	// if the weights have changed since the last evaluation. Nil: it is not called.
	OnCheckpoint func(name string, step int64, hasScore bool) error
	// BestEpoch asks for the model of the best epoch; nil: only the latest model is needed.
	BestEpoch *protocol.BestEpochRequest
	// Now is the clock that times checkpoints; nil: time.Now.
	Now func() time.Time
	// OnDeviceReport is called after a fallback to the CPU or a change of devices, unless it is nil.
	OnDeviceReport func(protocol.DeviceReport) error
}

// EnableCheckpoints makes the loop save checkpoints in o.CheckpointDir and start from the latest one there. If o.CheckpointDir is
// empty, it does nothing. restore loads a checkpoint into the model and returns its position; save makes a
// checkpoint. A checkpoint with another identity is an error. A broken checkpoint is logged, and the one before it
// is used. The loop skips checkpoints of a model with large weights if they would take too long; see [saver].
func (l *Loop) EnableCheckpoints(o Options, identity checkpoint.Identity, weights *nn.Params,
	restore func(*checkpoint.Checkpoint) (Position, error), save func(Position) (*checkpoint.Checkpoint, error)) error {
	if o.CheckpointDir == "" {
		return nil
	}
	log := cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	identity = o.withDevice(identity)
	dir := &checkpoint.Dir{Path: o.CheckpointDir, Identity: identity, AdjustedParams: append([]string{deviceKey}, o.AdjustedParams...)}
	saved, skipped, err := dir.Latest()
	for _, s := range skipped {
		log.Warn(s.Error())
	}
	if err != nil {
		return err
	}
	// A diverged trial may be rerun from the weights of its best epoch, which lack the state to resume from. The coordinator keeps them.
	if saved != nil && !saved.HasState() {
		log.Info("the checkpoint has only weights, so training starts from the beginning", "step", saved.Step)
		if err := os.Remove(filepath.Join(dir.Path, checkpoint.FileName(saved.Step))); err != nil {
			return err
		}
	} else if saved != nil {
		if l.From, err = restore(saved); err != nil {
			return fmt.Errorf("resuming from the checkpoint of step %d in %s: %w", saved.Step, o.CheckpointDir, err)
		}
		log.Info("resuming from a checkpoint", "epoch", l.From.Epoch, "step", saved.Step)
		if err := o.reportDeviceChange(log, saved.Identity, identity); err != nil {
			return err
		}
	}
	newSaver(o, dir, weights, save).attachTo(l)
	return nil
}

// LogDataset logs which data a training run uses, and what was left out of the dataset.
func (o Options) LogDataset(d *data.Dataset) {
	o.Log.Info("data", "dataset", d.Name, "train_images", d.Train.Len(), "test_images", d.Test.Len(), "classes", data.JoinFirstFew(d.Classes))
	for _, note := range d.Notes {
		o.Log.Warn(note, "dataset", d.Name)
	}
}

// SetUpProcess does what every trainer does first in a process of its own. It reads the session's parameters, chooses the
// numeric kernels and sets the number of threads. The trainer must have the parameter threads.
func SetUpProcess(session *protocol.Session, name string, params []Param) (Values, Options, error) {
	values, err := DecodeJSON(name, params, session.Params)
	if err != nil {
		return values, Options{}, fmt.Errorf("%w: %w", protocol.ErrSpec, err)
	}
	if err := kernel.InstallBLAS(); err != nil {
		return values, Options{}, fmt.Errorf("choosing numeric kernels: %w", err)
	}
	var adjusted []string
	for _, p := range params {
		if p.Adjustable && session.Adjusted {
			adjusted = append(adjusted, p.Name)
		}
	}
	kernel.SetThreads(Threads(values.Int("threads"), session.CPUs))
	return values, Options{
		CheckpointDir: session.CheckpointDir, ArtifactDir: session.ArtifactDir,
		Log: slog.New(slog.NewTextHandler(os.Stderr, nil)), AlreadyReported: session.Reported(), AdjustedParams: adjusted,
		OnCheckpoint: session.BuiltinCheckpoint, BestEpoch: session.BestEpoch, OnDeviceReport: session.ReportDevice,
	}, nil
}
