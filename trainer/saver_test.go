package trainer

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/trainer/checkpoint"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// largeModel is a number of weights whose checkpoint is expected to take 38 ms.
const largeModel = 1 << 20

// timedTraining has epochs of two steps, and its own clock. Its first weight counts its steps.
type timedTraining struct {
	weights             int
	scores              []float64 // of each epoch
	epochTime, saveTime time.Duration
	goal                *string // nil: the best epoch is not needed
	checkpointEvery     int
	stopAt              string // "step N", "evaluation N", or "kill N" once that step is saved

	now   time.Time
	saves []string // the steps of the checkpoints, with a question mark for those without a score
	best  string   // the step and the score of the best epoch's file
}

func (r *timedTraining) run(t *testing.T) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	reach := func(what string, n int) {
		if r.stopAt == fmt.Sprint(what, " ", n) {
			stop()
		}
	}
	params := nn.NewParams(1)
	w, err := params.Get("w", nn.Zeros, r.weights)
	if err != nil {
		t.Fatal(err)
	}
	l := Loop{
		Epochs: len(r.scores), StepsPerEpoch: 2, CheckpointEvery: r.checkpointEvery,
		StartStep: atOnce(func(int, int) (float64, error) {
			w.Data()[0]++
			r.now = r.now.Add(r.epochTime / 2)
			reach("step", int(w.Data()[0]))
			return 0, nil
		}),
		Epoch: func(epoch int, _ time.Duration) (map[string]float64, error) {
			if reach("evaluation", epoch); strings.HasPrefix(r.stopAt, "evaluation") && ctx.Err() != nil {
				return nil, ctx.Err()
			}
			return map[string]float64{"score": r.scores[epoch-1]}, nil
		},
		Report: func(int64, map[string]float64) error { return nil },
	}
	o := Options{CheckpointDir: t.TempDir(), Now: func() time.Time { return r.now }}
	o.OnCheckpoint = func(_ string, step int64, hasScore bool) error {
		if r.stopAt == fmt.Sprint("kill ", step) {
			return context.Canceled
		}
		r.saves = append(r.saves, fmt.Sprint(step)+map[bool]string{false: "?"}[hasScore])
		return nil
	}
	bestDir := filepath.Join(t.TempDir(), "best")
	if r.goal != nil {
		o.BestEpoch = &protocol.BestEpochRequest{Metric: "score", Goal: *r.goal, Dir: bestDir}
	}
	describe := func(at Position) (*checkpoint.Checkpoint, error) {
		r.now = r.now.Add(r.saveTime)
		return &checkpoint.Checkpoint{Step: at.Steps(2)}, nil
	}
	if err := l.EnableCheckpoints(o, checkpoint.Identity{Trainer: "test"}, params, nil, describe); err != nil {
		t.Fatal(err)
	}
	if err := l.Run(ctx); err != nil && !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	var best protocol.BestEpoch
	if fileio.ReadJSON(filepath.Join(bestDir, protocol.BestEpochFile), &best) != nil {
		return
	}
	r.best = fmt.Sprint(best.Step, ": ", best.Value)
	c, err := checkpoint.ReadLatest(bestDir)
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Tensors[0].Data[0]; got != float32(best.Step) || best.Name != checkpoint.FileName(c.Step) || c.Identity.Trainer != "test" {
		t.Errorf("the best epoch is %+v, but its file has the weights of step %v and the identity %v", best, got, c.Identity)
	}
}

func TestWhichEpochsAreSaved(t *testing.T) {
	highest, lowest, derived := "maximize", "minimize", ""
	for name, c := range map[string]struct {
		timedTraining
		wantSaves, wantBest string
	}{
		"short epochs":               {timedTraining{}, "8", ""},
		"long epochs":                {timedTraining{epochTime: time.Minute, saveTime: time.Second, goal: &highest}, "2 4 6 8", ""},
		"a small model":              {timedTraining{weights: 10, saveTime: time.Second, goal: &highest}, "2 4 6 8", ""},
		"checkpoint_every":           {timedTraining{checkpointEvery: 3, goal: &highest}, "2 3? 4 6 8", "2: 3"},
		"a derived objective":        {timedTraining{goal: &derived}, "2 4 6 8", ""},
		"the first of equal epochs":  {timedTraining{goal: &highest}, "8", "4: 5"},
		"the last epoch is the best": {timedTraining{goal: &lowest}, "8", ""},
		"a stop within an epoch":     {timedTraining{goal: &lowest, stopAt: "step 5"}, "5?", "2: 3"},
		"a stop of a small model":    {timedTraining{weights: 10, goal: &highest, stopAt: "step 5"}, "2 4 5?", "4: 5"},
		"a stop after an epoch":      {timedTraining{goal: &highest, stopAt: "step 6"}, "6", "4: 5"},
		"a kill after a checkpoint":  {timedTraining{goal: &highest, stopAt: "kill 8"}, "", "4: 5"},
		"a stop after the best one":  {timedTraining{goal: &highest, stopAt: "step 4"}, "4", ""},
		"a stop in an evaluation":    {timedTraining{goal: &highest, stopAt: "evaluation 3"}, "6?", "4: 5"},
		"the best one is saved late": {timedTraining{goal: &highest, epochTime: time.Second / 2, saveTime: time.Second}, "4 8", "4: 5"},
	} {
		t.Run(name, func(t *testing.T) {
			r := c.timedTraining
			r.scores = []float64{3, 5, 5, 1}
			if r.weights == 0 {
				r.weights = largeModel
			}
			r.run(t)
			if got := strings.Join(r.saves, " "); got != c.wantSaves || r.best != c.wantBest {
				t.Errorf("checkpoints %q and best epoch %q, want %q and %q", got, r.best, c.wantSaves, c.wantBest)
			}
		})
	}
}

func TestSavingTakesAtMostATenth(t *testing.T) {
	r := timedTraining{weights: largeModel, scores: slices.Repeat([]float64{1}, 200), epochTime: time.Second, saveTime: 3 * time.Second}
	r.run(t)
	spent, total := time.Duration(len(r.saves))*r.saveTime, r.now.Sub(time.Time{})
	if spent > total/10 || spent < total/15 {
		t.Errorf("the checkpoints %v take %v of %v", r.saves, spent, total)
	}
}
