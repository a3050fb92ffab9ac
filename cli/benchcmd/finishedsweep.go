package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/coordinator/boltstore"
	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// finishedSweep is the name of the sweep that the questions are about.
const finishedSweep = "finished"

// finishedFile is its file: eight parameters, as a typical search over a Vision Transformer has.
const finishedFile = `name: %s
command: ["true"]
method: random
run_cap: %d
metric: {name: test_accuracy, goal: maximize}
metrics: [test_loss, train_accuracy, train_loss]
parameters:
  learning_rate: {distribution: log_uniform_values, min: 0.00001, max: 0.01}
  weight_decay: {distribution: uniform, min: 0, max: 0.3}
  dropout: {values: [0, 0.1, 0.2, 0.3]}
  batch_size: {values: [32, 64, 128, 256]}
  patch_size: {values: [2, 4, 8, 16]}
  depth: {values: [2, 4, 6, 8, 12]}
  heads: {values: [1, 2, 4, 8]}
  optimizer: {values: [adam, adamw, sgd]}
`

const (
	finishedEpochs = 10
	// defaultTrialsWithSeries is the number of trials whose series are recorded too. The other trials have only their summaries.
	defaultTrialsWithSeries = 1000
)

// finishedCommand makes the home in a process of its own. Otherwise the system would count the memory for it in the
// benchmark's other processes, too, because a process begins with the memory of the one that starts it.
func (a *commands) finishedCommand() *cobra.Command {
	var opt finishedOptions
	cmd := &cobra.Command{
		Use:   "finished",
		Short: "Create a swath home with a finished sweep",
		Args:  app.ExactArgs(0, "no arguments"),
		RunE:  func(cmd *cobra.Command, _ []string) error { return a.createFinishedSweep(cmd.Context(), opt) },
	}
	cmd.Flags().IntVar(&opt.trials, "trials", 0, "trials of the sweep")
	cmd.Flags().IntVar(&opt.trialsWithSeries, "series", defaultTrialsWithSeries, "trials whose series are recorded")
	cmd.Flags().IntVar(&opt.epochs, "epochs", finishedEpochs, "points of each series")
	return cmd
}

// createFinishedSweep creates a home directory with a finished sweep, and reports the resources used.
func (a *commands) createFinishedSweep(ctx context.Context, opt finishedOptions) error {
	if err := opt.createHome(ctx, a.Config.Home); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- a.serveUsageRequests("made", nil) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done(): // the input may be a terminal, whose end nobody sends
		return nil
	}
}

// finishedOptions describe a sweep to create: its number of trials, how many of the first ones have their series recorded, and the
// number of epochs of each.
type finishedOptions struct{ trials, trialsWithSeries, epochs int }

// createHome makes a home with a sweep of trials that have finished, as the store keeps them.
func (opt finishedOptions) createHome(ctx context.Context, home string) (err error) {
	stores, err := boltstore.Open(home, boltstore.Options{NoSync: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stores.Close()) }()
	if sw, err := stores.State.Sweep(finishedSweep); err == nil && sw.DispatchedTrials == int64(opt.trials) {
		return nil // an earlier run made the home and kept it
	}
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	sweep := &sweeps.Sweep{
		ID: finishedSweep, Name: finishedSweep, File: finishedSweep + ".yaml", Source: fmt.Appendf(nil, finishedFile, finishedSweep, opt.trials),
		State: sweeps.SweepFinished, Created: began, Ended: began.Add(time.Duration(opt.trials) * time.Minute),
	}
	var changes dispatch.Changes
	const page = 5000
	for i := range opt.trials {
		t, points := randomFinishedTrial(int64(i), opt.epochs, began.Add(time.Duration(i)*time.Minute))
		changes.Trials = append(changes.Trials, t)
		if len(changes.Trials) == page || i == opt.trials-1 {
			if err := ctx.Err(); err != nil {
				return fmt.Errorf("create the home %s: %w", home, err)
			}
			n := int64(i + 1) // so an unfinished home has the number of trials that it really has
			sweep.Next = n
			sweep.DispatchedTrials = n
			sweep.Counts.Finished = n
			changes.Sweeps = []*sweeps.Sweep{sweep}
			if err := stores.State.Commit(changes); err != nil {
				return err
			}
			changes = dispatch.Changes{}
		}
		if i >= opt.trialsWithSeries {
			continue
		}
		if _, err := stores.Metrics.Append([]curves.Batch{{Ref: t.LatestAttempt(), Points: points}}); err != nil {
			return err
		}
	}
	return nil
}

// randomFinishedTrial draws a trial that trained for some epochs.
func randomFinishedTrial(index int64, epochs int, began time.Time) (*sweeps.Trial, []sweeps.Point) {
	r := rand.New(rand.NewPCG(7, uint64(index)))
	rate := math.Exp(math.Log(1e-5) + r.Float64()*math.Log(1e3))
	patch := int64(2 << r.IntN(4))
	t := &sweeps.Trial{
		TrialKey: sweeps.TrialKey{Sweep: finishedSweep, Index: index}, ID: sweeps.TrialID(fmt.Sprintf("%016x", r.Uint64())),
		Params: sweeps.Params{
			"learning_rate": rate, "weight_decay": 0.3 * r.Float64(), "dropout": float64(r.IntN(4)) / 10, "batch_size": int64(32 << r.IntN(4)),
			"patch_size": patch, "depth": []int64{2, 4, 6, 8, 12}[r.IntN(5)], "heads": int64(1 << r.IntN(4)),
			"optimizer": []string{"adam", "adamw", "sgd"}[r.IntN(3)],
		},
		State: sweeps.TrialFinished, Attempt: 1, Worker: "w-1", WorkerName: fmt.Sprintf("gpu-%d", r.IntN(8)),
		Assigned: began, Started: began.Add(time.Millisecond), Ended: began.Add(time.Duration(60+r.IntN(600)) * time.Second),
		Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Metrics: map[string]sweeps.Summary{},
	}
	best := 0.9 - 0.05*math.Abs(math.Log10(rate)+3.5) - 0.02*math.Abs(math.Log2(float64(patch))-2) + 0.01*r.NormFloat64()
	var points []sweeps.Point
	for epoch := range epochs {
		learned := 1 - math.Exp(-10*float64(epoch+1)/float64(3*epochs))
		accuracy := math.Round((best*learned+0.005*r.NormFloat64())*1e4) / 1e4
		for name, v := range map[string]float64{
			"test_accuracy": accuracy, "test_loss": float64(float32(2.3 * (1 - accuracy))),
			"train_accuracy": math.Round((accuracy+0.05*learned)*1e4) / 1e4, "train_loss": float64(float32(2.3 * (1 - accuracy - 0.05*learned))),
		} {
			p := sweeps.Point{Metric: name, Step: int64(epoch + 1), Value: v, Time: t.Started.Add(time.Duration(epoch+1) * 5 * time.Second)}
			t.Metrics[name] = t.Metrics[name].Add(p)
			points = append(points, p)
		}
	}
	return t, points
}
