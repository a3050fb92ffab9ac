// Command go trains a small image classifier with Gorgonia, as a trial of a swath sweep. It needs no dataset. Without swath, it trains with
// the default hyperparameters, and prints its metrics. See docs/guides/go.md.
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"

	"swath/trainer/protocol"
)

// params are the hyperparameters, under their names in the sweep file.
type params struct {
	LearningRate float64 `json:"lr"`
	Hidden       int     `json:"hidden"`
	Epochs       int     `json:"epochs"`
	Seed         int64   `json:"seed"`
}

// random returns a stream of random numbers that depends only on the seed and the epoch, so a checkpoint needs no state of a generator.
// Epoch 0 draws the initial weights.
func (p params) random(epoch int) *rand.Rand {
	return rand.New(rand.NewPCG(uint64(p.Seed), uint64(epoch)))
}

func main() {
	log.SetFlags(0)
	session, err := protocol.FromEnv()
	if err != nil {
		log.Fatal(err)
	}
	// swath sends SIGTERM to prune a trial, or to move it to another worker.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = train(ctx, session)
	stop()
	if err != nil {
		log.Print(err)
	}
	os.Exit(session.Finish(err))
}

func train(ctx context.Context, session *protocol.Session) error {
	p := params{LearningRate: 0.1, Hidden: 32, Epochs: 12}
	if err := session.Decode(&p); err != nil {
		return err
	}
	if p.Hidden < 1 || p.Epochs < 1 {
		return fmt.Errorf("%w: hidden and epochs must be positive", protocol.ErrSpec)
	}
	m, err := newModel(p)
	if err != nil {
		return err
	}
	epochsDone, err := loadCheckpoint(session, m)
	if err != nil {
		return fmt.Errorf("load the checkpoint: %w", err)
	}
	training, validation := drawBatches(40, 1), drawBatches(10, 2)

	for epoch := epochsDone + 1; epoch <= p.Epochs; epoch++ {
		var loss, accuracy float64
		for _, i := range p.random(epoch).Perm(len(training)) {
			if ctx.Err() != nil {
				return context.Cause(ctx) // the previous epoch's checkpoint is complete
			}
			batchLoss, err := m.step(training[i])
			if err != nil {
				return err
			}
			loss += batchLoss / float64(len(training))
		}
		if math.IsNaN(loss) || math.IsInf(loss, 0) {
			return fmt.Errorf("%w: the loss is %v in epoch %d", protocol.ErrDiverged, loss, epoch)
		}
		if accuracy, err = m.accuracy(validation); err != nil {
			return err
		}
		// The metrics come first, because a resumed trial keeps only those before its checkpoint.
		if err := session.Report(int64(epoch), map[string]float64{"train_loss": loss, "val_acc": accuracy}); err != nil {
			return err
		}
		if err := saveCheckpoint(session, m, epoch); err != nil {
			return fmt.Errorf("save a checkpoint: %w", err)
		}
	}
	return nil
}
