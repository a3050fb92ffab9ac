package dcgan

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"swath/trainer"
	"swath/trainer/data"
)

// Recorder receives what a training measures. A protocol.Session is a Recorder.
type Recorder = trainer.Recorder

// Options configure the environment of a training run. All of them are optional.
type Options = trainer.Options

// Train trains a model on d.
//
// Every report_every steps it reports the means of loss_d, loss_g, d_x, d_g_z1 and d_g_z2
// over these steps (see [Result]), and images_per_second, with the step as step. After each
// epoch it reports swd and diversity, which compare generated with held-out images, with
// the epoch as step. It draws samples-epoch-NNN.png and, at the end,
// interpolation-*.png.
//
// If the checkpoint directory has a checkpoint of this training run, Train resumes from it, and
// first repeats its reports. All weights and metrics except images_per_second are then the
// same, bit for bit, as without the interruption. A checkpoint of another training run is an
// error.
func Train(ctx context.Context, m *Model, d *data.Dataset, rec Recorder, o Options) error {
	c := &m.Config
	r := &run{model: m, data: d, perEpoch: d.Train.Len() / c.BatchSize, history: trainer.History{Sink: rec.Report}}
	if r.perEpoch == 0 {
		return fmt.Errorf("%d training images do not fill a batch of %d", d.Train.Len(), c.BatchSize)
	}
	var err error
	if r.quality, err = newQualityMeter(m, d); err != nil {
		return err
	}
	if o.ArtifactDir != "" {
		r.pictures = &pictureWriter{model: m, dir: o.ArtifactDir}
	}
	r.history.AlreadyReported = o.AlreadyReported
	r.log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	loop := trainer.Loop{
		Epochs: c.Epochs, StepsPerEpoch: r.perEpoch,
		StartStep: r.startStep, RunAhead: o.Device != nil,
		Epoch:  func(epoch int, _ time.Duration) (map[string]float64, error) { return r.endEpoch(ctx, epoch) },
		End:    r.writeFinalPictures,
		Recent: r.takeRecentMetrics, RecentEvery: c.ReportEvery,
		Report:   r.report,
		Progress: rec.Progress,
	}
	if err := loop.EnableCheckpoints(o, identity(c, d), m.Params, r.restore, r.checkpointAfterPictures); err != nil {
		return err
	}
	return cmp.Or(loop.Run(ctx), r.pictures.wait())
}

// run is the state of a training between its steps.
type run struct {
	model    *Model
	data     *data.Dataset
	perEpoch int           // steps in an epoch
	quality  *qualityMeter // nil if there is no swd
	pictures *pictureWriter
	history  trainer.History
	log      *slog.Logger

	epoch  int   // to which order belongs; 0 before the first step
	order  []int // in which this epoch visits the training images
	recent tally // since the last report
}

// startStep starts to train on batch i of an epoch. The step's loss is that of the discriminator.
func (r *run) startStep(epoch, i int) trainer.FinishStep {
	c := &r.model.Config
	d := r.data
	if r.epoch != epoch {
		r.epoch, r.order = epoch, data.ShuffledOrder(d.Train.Len(), c.Seed, uint64(epoch))
	}
	idx := r.order[i*c.BatchSize : (i+1)*c.BatchSize]
	wait := r.model.startStep(func() error { return fillImages(r.model.RealBatch(), d, d.Train, idx) })
	return func(since time.Time) (float64, error) {
		result, err := wait()
		if err != nil {
			return 0, err
		}
		r.recent.add(result, time.Since(since))
		return result.LossD, nil
	}
}

// takeRecentMetrics returns the metrics of the steps since its previous call.
func (r *run) takeRecentMetrics() (map[string]float64, error) {
	metrics := r.recent.metrics(r.model.Config.BatchSize)
	r.recent = tally{}
	return metrics, nil
}

// endEpoch draws samples if they are due, and returns the metrics of the epoch. The samples
// of the last epoch are drawn at the end of the training.
func (r *run) endEpoch(ctx context.Context, epoch int) (map[string]float64, error) {
	c := &r.model.Config
	if due := c.SampleEvery > 0 && epoch%c.SampleEvery == 0 && epoch < c.Epochs; due && r.pictures != nil {
		if err := r.pictures.writeSamples(epoch); err != nil {
			return nil, err
		}
	}
	if r.quality == nil {
		return nil, nil
	}
	metrics, err := r.quality.measure(ctx)
	if err != nil {
		return nil, fmt.Errorf("computing swd: %w", err)
	}
	return metrics, nil
}

// writeFinalPictures draws the last pictures when all epochs are done. It runs after the last checkpoint.
// If it is interrupted, the next attempt finds all epochs done and draws them.
func (r *run) writeFinalPictures() error {
	if r.pictures == nil {
		return nil
	}
	if err := r.pictures.writeSamples(r.model.Config.Epochs); err != nil {
		return err
	}
	return r.pictures.writeInterpolations()
}

// report reports metrics, if there are any.
func (r *run) report(step int64, metrics map[string]float64) error {
	if len(metrics) == 0 {
		return nil
	}
	return r.history.Report(step, metrics)
}

// tally adds up the results of steps.
type tally struct {
	steps, timedSteps int // timedSteps counts the steps of this attempt only
	sum               Result
	took              time.Duration
}

func (t *tally) add(r Result, took time.Duration) {
	t.steps++
	t.timedSteps++
	t.took += took
	t.sum.LossD += r.LossD
	t.sum.LossG += r.LossG
	t.sum.DX += r.DX
	t.sum.DGZ1 += r.DGZ1
	t.sum.DGZ2 += r.DGZ2
}

// metrics returns the means over the steps.
func (t *tally) metrics(batch int) map[string]float64 {
	n := float64(t.steps)
	return map[string]float64{
		"loss_d": t.sum.LossD / n, "loss_g": t.sum.LossG / n,
		"d_x": t.sum.DX / n, "d_g_z1": t.sum.DGZ1 / n, "d_g_z2": t.sum.DGZ2 / n,
		"images_per_second": float64(t.timedSteps*batch) / max(t.took.Seconds(), 1e-9),
	}
}
