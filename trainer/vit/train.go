package vit

import (
	"context"
	"fmt"
	"time"

	"swath/trainer"
	"swath/trainer/data"
	"swath/trainer/nn"
)

// Recorder receives what a training measures. A protocol.Session is a Recorder.
type Recorder = trainer.Recorder

// Options configure the environment of a training run. All of them are optional.
type Options = trainer.Options

// Train trains a model on d. After each epoch it reports these metrics, with the epoch as
// step:
//
//   - train_loss and train_accuracy: means over the epoch's steps as they happened, so with
//     dropout and under changing weights;
//   - test_loss and test_accuracy: after the epoch, without dropout;
//   - with val_fraction, val_loss and val_accuracy: the same on the validation images;
//   - images_per_second: for the training steps only;
//   - with probe_layers, test_accuracy_layer_1 and so on; the last equals test_accuracy.
//
// Metric loss, the mean over the last report_every steps, has the optimiser's step as its
// step.
//
// If the checkpoint directory has a checkpoint of this training run, Train resumes from it, and
// first repeats its reports. All weights and metrics except images_per_second are then the
// same, bit for bit, as without the interruption. A checkpoint of another training run is an
// error. At the end, Train leaves three artifacts: see [writeArtifacts].
func Train(ctx context.Context, m *Model, d *data.Dataset, rec Recorder, o Options) error {
	r, err := newRun(m, d, rec)
	if err != nil {
		return err
	}
	c := &m.Config
	r.history.AlreadyReported = o.AlreadyReported
	loop := trainer.Loop{
		Epochs: c.Epochs, StepsPerEpoch: r.perEpoch,
		StartStep: r.startStep, RunAhead: o.Device != nil,
		Epoch: func(_ int, trained time.Duration) (map[string]float64, error) {
			return r.endEpoch(ctx, trained)
		},
		End:    func() error { return r.writeFinalArtifacts(ctx, o.ArtifactDir) },
		Recent: r.takeRecentMetrics, RecentEvery: c.ReportEvery,
		Report:          r.history.Report,
		Progress:        rec.Progress,
		CheckpointEvery: c.CheckpointEvery,
	}
	if err := loop.EnableCheckpoints(o, identity(c, d), m.Params, r.restore, r.checkpoint); err != nil {
		return err
	}
	return loop.Run(ctx)
}

// run is the state of a training between its steps.
type run struct {
	model    *Model
	data     *data.Dataset
	batch    Batch
	augment  *augmentation
	perEpoch int // steps in an epoch
	history  trainer.History

	epoch          int   // to which order belongs; 0 before the first step
	order          []int // in which this epoch visits the training images
	sum            tally // over the current epoch
	recent         tally // since loss was last reported
	lastEvaluation *evaluation
}

func newRun(m *Model, d *data.Dataset, rec Recorder) (*run, error) {
	a, err := newAugmentation(&m.Config, d)
	if err != nil {
		return nil, fmt.Errorf("preparing augmentation: %w", err)
	}
	return &run{model: m, data: d, batch: m.TrainBatch(), augment: a, perEpoch: m.Config.stepsPerEpoch(d.Train.Len()),
		history: trainer.History{Sink: rec.Report}}, nil
}

// startStep starts to train on the i-th batch of an epoch.
func (r *run) startStep(epoch, i int) trainer.FinishStep {
	c := &r.model.Config
	if r.epoch != epoch {
		r.epoch, r.order = epoch, data.ShuffledOrder(r.data.Train.Len(), c.Seed, uint64(epoch))
	}
	idx := r.order[i*c.BatchSize : min((i+1)*c.BatchSize, len(r.order))]
	at := trainer.Position{Epoch: epoch, Done: i}
	r.model.learner.Optimizer.SetLearningRate(c.learningRateAt(at.Steps(r.perEpoch), r.perEpoch))
	wait := r.model.startStep(func() error {
		if err := r.batch.fill(r.data, r.data.Train, idx); err != nil {
			return err
		}
		r.augment.apply(r.batch.Images, idx, epoch)
		return nil
	})
	return func(time.Time) (float64, error) {
		result, err := wait()
		if err != nil {
			return 0, err
		}
		r.sum.add(result, len(idx))
		r.recent.add(result, len(idx))
		return result.Loss, nil
	}
}

// takeRecentMetrics returns the metrics of the steps since its previous call.
func (r *run) takeRecentMetrics() (map[string]float64, error) {
	loss := r.recent.loss()
	r.recent = tally{}
	return map[string]float64{"loss": loss}, nil
}

// endEpoch evaluates the model and returns the metrics of the epoch. trained is how long the epoch's steps took.
func (r *run) endEpoch(ctx context.Context, trained time.Duration) (map[string]float64, error) {
	test, err := evaluate(ctx, r.model, r.data, r.data.Test)
	if err != nil {
		return nil, fmt.Errorf("evaluating: %w", err)
	}
	metrics := map[string]float64{
		"train_loss": r.sum.loss(), "train_accuracy": r.sum.accuracy(),
		"test_loss": test.loss(), "test_accuracy": test.accuracy(),
		"images_per_second": float64(r.sum.Images) / max(trained.Seconds(), 1e-9),
	}
	if r.data.Validation.Len() > 0 {
		val, err := evaluate(ctx, r.model, r.data, r.data.Validation)
		if err != nil {
			return nil, fmt.Errorf("validating: %w", err)
		}
		metrics["val_loss"], metrics["val_accuracy"] = val.loss(), val.accuracy()
	}
	for l, correct := range test.layers {
		metrics[layerAccuracyName(l+1)] = float64(correct) / float64(max(test.Images, 1))
	}
	r.lastEvaluation = test
	r.sum = tally{}
	return metrics, nil
}

// writeFinalArtifacts writes the artifacts when all epochs are done.
func (r *run) writeFinalArtifacts(ctx context.Context, dir string) (err error) {
	if dir == "" {
		return nil
	}
	if r.lastEvaluation == nil { // an earlier attempt has done all epochs
		if r.lastEvaluation, err = evaluate(ctx, r.model, r.data, r.data.Test); err != nil {
			return fmt.Errorf("evaluating: %w", err)
		}
	}
	return writeArtifacts(dir, r.model, r.data, r.lastEvaluation)
}

// evaluation is the result of a model on a split.
type evaluation struct {
	tally
	layers    []int // correct predictions when the head reads each encoder layer; nil unless layers are probed
	confusion [][]int
}

// evaluate runs the model over a split.
func evaluate(ctx context.Context, m *Model, d *data.Dataset, s data.Split) (*evaluation, error) {
	e := &evaluation{confusion: make([][]int, len(d.Classes))}
	for i := range e.confusion {
		e.confusion[i] = make([]int, m.Config.Classes)
	}
	if m.probe != nil {
		e.layers = make([]int, len(m.eval.layers))
	}
	// Each batch starts before the one before it is counted, so that a device never waits for the CPU.
	countPrevious := func() error { return nil }
	for from := 0; from < s.Len(); from += m.Config.BatchSize {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		count := e.startBatch(m, d, s, from)
		if err := countPrevious(); err != nil {
			return nil, err
		}
		countPrevious = count
	}
	return e, countPrevious()
}

// startBatch starts to evaluate the batch that begins with image from. count waits for its results, and adds them to e.
func (e *evaluation) startBatch(m *Model, d *data.Dataset, s data.Split, from int) (count func() error) {
	idx := make([]int, min(m.Config.BatchSize, s.Len()-from))
	for k := range idx {
		idx[k] = from + k
	}
	wait := m.startEvaluation(func() error { return m.EvalBatch().fill(d, s, idx) })
	return func() error {
		out, err := wait()
		if err != nil {
			return err
		}
		e.add(out.Result, len(idx))
		predicted := m.classesOf(out.logits)
		for k, i := range idx {
			e.confusion[s.Labels[i]][predicted[k]]++
		}
		for l, logits := range out.snapshots {
			e.layers[l] += nn.CountCorrect(logits, out.labels)
		}
		return nil
	}
}

// fill puts images into a batch. Unused places get the label -1, so they add nothing to loss or gradient.
func (b Batch) fill(d *data.Dataset, s data.Split, idx []int) error {
	used := len(idx) * d.ImageLen()
	if err := trainer.FillInParallel(d.FillNormalizedBatch, b.Images[:used], s, idx); err != nil {
		return err
	}
	clear(b.Images[used:])
	for k := range b.Labels {
		b.Labels[k] = -1
		if k < len(idx) {
			b.Labels[k] = int32(s.Labels[idx[k]])
		}
	}
	return nil
}

// tally adds up results over batches. Its fields are exported for the checkpoint.
type tally struct {
	LossSum         float64
	Correct, Images int
}

func (t *tally) add(r Result, images int) {
	t.LossSum += r.Loss * float64(images)
	t.Correct += r.Correct
	t.Images += images
}

func (t *tally) loss() float64     { return t.LossSum / float64(max(t.Images, 1)) }
func (t *tally) accuracy() float64 { return float64(t.Correct) / float64(max(t.Images, 1)) }
