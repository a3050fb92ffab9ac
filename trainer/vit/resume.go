package vit

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"strconv"

	"swath/trainer"
	"swath/trainer/checkpoint"
	"swath/trainer/data"
)

// identity returns the identity of a training: the parameters and data that decide its
// weights and metrics. Threads and checkpoint_every are not among them. Under a constant
// learning rate epochs is not either, so a finished training can resume with more epochs.
func identity(c *Config, d *data.Dataset) checkpoint.Identity {
	number := func(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) }
	params := map[string]string{
		"dataset":           c.Dataset,
		"images":            fmt.Sprintf("%d and %d (%08x)", d.Train.Len(), d.Test.Len(), fingerprint(d)),
		"image_size":        strconv.Itoa(c.ImageSize),
		"classes":           strconv.Itoa(c.Classes),
		"patch_size":        strconv.Itoa(c.PatchSize),
		"embed_dim":         strconv.Itoa(c.EmbedDim),
		"heads":             strconv.Itoa(c.Heads),
		"encoder_layers":    strconv.Itoa(c.EncoderLayers),
		"class_token_layer": strconv.Itoa(c.ClassTokenLayer),
		"mlp_dim":           strconv.Itoa(c.MLPDim),
		"dropout":           number(c.Dropout),
		"learning_rate":     number(c.LearningRate),
		"weight_decay":      number(c.WeightDecay),
		"schedule":          c.Schedule,
		"warmup_epochs":     number(c.WarmupEpochs),
		"optimizer":         c.Optimizer,
		"batch_size":        strconv.Itoa(c.BatchSize),
		"augment":           c.Augment,
		"seed":              strconv.FormatUint(c.Seed, 10),
		"probe_layers":      strconv.FormatBool(c.ProbeLayers),
		"report_every":      strconv.Itoa(c.ReportEvery),
	}
	if c.Schedule != "constant" {
		params["epochs"] = strconv.Itoa(c.Epochs)
	}
	if c.Crop != data.CropCenter { // older checkpoints lack crop, and have this value
		params["crop"] = string(c.Crop)
	}
	if c.ValFraction != 0 { // the same holds for val_fraction
		params["val_fraction"] = number(c.ValFraction)
	}
	trainer.AddPrecisionToIdentity(params, c.Precision)
	return checkpoint.Identity{Trainer: Name, Params: params}
}

// fingerprint returns a checksum of all pixels and labels, in stored order.
func fingerprint(d *data.Dataset) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	var sum uint32
	for _, s := range []data.Split{d.Train, d.Validation, d.Test} {
		sum = crc32.Update(sum, table, s.Images)
		var labels []byte
		for _, l := range s.Labels {
			labels = binary.AppendUvarint(labels, uint64(l))
		}
		sum = crc32.Update(sum, table, labels)
	}
	return sum
}

// state is the part of a checkpoint that is not tensors: the position of the training,
// and the sums since the last reports. The order of images, augmentation and dropout are
// functions of seed and position. So no state of a random generator needs to be saved.
type state struct {
	Position   trainer.Position `json:"position"`
	SolverStep int              `json:"solver_step"`
	Sum        tally            `json:"sum"`    // over the current epoch
	Recent     tally            `json:"recent"` // since loss was last reported
}

// checkpoint returns the state of the training. Its tensors share the memory of the model and
// the optimiser.
func (r *run) checkpoint(at trainer.Position) (*checkpoint.Checkpoint, error) {
	m := r.model
	c := &checkpoint.Checkpoint{Step: at.Steps(r.perEpoch), Reports: r.history.Reports()}
	c.Dataset = &checkpoint.Dataset{Classes: r.data.Classes, Mean: r.data.Mean, Std: r.data.Std}
	steps, err := trainer.SaveWeights(c, m.Params, m.learner)
	if err != nil {
		return nil, err
	}
	if c.State, err = json.Marshal(state{Position: at, SolverStep: steps[0], Sum: r.sum, Recent: r.recent}); err != nil {
		return nil, fmt.Errorf("encoding the training state: %w", err)
	}
	return c, nil
}

// restore loads the state of a checkpoint into the training, and reports the metrics in
// it again.
func (r *run) restore(c *checkpoint.Checkpoint) (trainer.Position, error) {
	var s state
	if err := json.Unmarshal(c.State, &s); err != nil {
		return s.Position, fmt.Errorf("reading the training state: %w", err)
	}
	m := r.model
	if err := s.Position.Check(c, r.perEpoch, m.Config.Epochs); err != nil {
		return s.Position, err
	}
	if err := trainer.RestoreWeights(c, m.Params, []int{s.SolverStep}, m.learner); err != nil {
		return s.Position, err
	}
	m.clock.Step = uint64(c.Step)
	r.sum, r.recent = s.Sum, s.Recent
	return s.Position, r.history.Replay(c.Reports)
}
