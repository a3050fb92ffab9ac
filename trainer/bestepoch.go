package trainer

import (
	"fmt"
	"math"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/trainer/checkpoint"
	"swath/trainer/nn"
	"swath/trainer/nn/kernel"
	"swath/trainer/protocol"
)

// bestEpoch follows the objective of an attempt, and holds the weights of its best epoch until they are written.
type bestEpoch struct {
	request *protocol.BestEpochRequest // nil: no epoch is ever the best
	weights *nn.Params

	latest, value float64     // of the objective, in the current and the best epoch; NaN for none
	kept          [][]float32 // in the CPU's memory, because the model may leave no room on its GPU
	keptStep      int64       // 0 if kept is not the best epoch, or was written
}

func newBestEpoch(request *protocol.BestEpochRequest, weights *nn.Params) bestEpoch {
	return bestEpoch{request: request, weights: weights, latest: math.NaN(), value: math.NaN()}
}

// observe takes the objective from reported metrics.
func (b *bestEpoch) observe(metrics map[string]float64) {
	if b.request == nil {
		return
	}
	if value, ok := metrics[b.request.Metric]; ok {
		b.latest = value
	}
}

// endEpoch reports whether the epoch that has just ended is the best so far. Of equal epochs, the first is the best.
func (b *bestEpoch) endEpoch() (isBest bool) {
	latest := b.latest
	b.latest = math.NaN()
	if math.IsNaN(latest) || math.IsInf(latest, 0) {
		return false
	}
	improves := latest < b.value
	if b.request.Goal == "maximize" {
		improves = latest > b.value
	}
	isBest = improves || math.IsNaN(b.value)
	if isBest {
		b.value, b.keptStep = latest, 0
	}
	return isBest
}

// keep copies the current weights, which are those of the best epoch.
func (b *bestEpoch) keep(step int64) error {
	if err := b.weights.Download(); err != nil {
		return fmt.Errorf("keeping the weights of the best epoch: %w", err)
	}
	weights := b.weights.All()
	if b.kept == nil {
		b.kept = make([][]float32, len(weights))
	}
	kernel.Parallel(len(weights), 1, func(i, _ int) { b.kept[i] = append(b.kept[i][:0], weights[i].Data()...) })
	b.keptStep = step
	return nil
}

// writeIfBefore writes the kept weights if they are older than the current state. Their score is written last and names
// their file, so a kill cannot pair it with other weights.
func (b *bestEpoch) writeIfBefore(current *checkpoint.Checkpoint, identity checkpoint.Identity) error {
	if b.keptStep == 0 || b.keptStep >= current.Step {
		return nil
	}
	c := &checkpoint.Checkpoint{Step: b.keptStep, Dataset: current.Dataset}
	for i, p := range b.weights.All() {
		c.Tensors = append(c.Tensors, checkpoint.Tensor{Name: p.Name, Shape: p.Shape(), Data: b.kept[i]})
	}
	dir := checkpoint.Dir{Path: b.request.Dir, Identity: identity}
	if err := os.MkdirAll(dir.Path, 0o755); err != nil {
		return err
	}
	if err := dir.Save(c); err != nil {
		return err
	}
	b.keptStep = 0
	return fileio.ReplaceJSON(filepath.Join(dir.Path, protocol.BestEpochFile), protocol.BestEpoch{Name: checkpoint.FileName(c.Step), Step: c.Step, Value: b.value})
}
