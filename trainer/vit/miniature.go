package vit

import (
	"slices"

	"swath/trainer"
	"swath/trainer/nn"
)

// Miniature builds a small model with the operations and the optimizer of c, for the self-check of a GPU.
func (c Config) Miniature(d nn.Device) (trainer.Miniature, error) {
	m, err := NewModelOn(d, Config{
		ImageSize: 8, PatchSize: 2, Channels: 3, Classes: 5, BatchSize: 4, // 68 rows: more than one tile of a product
		EmbedDim: 12, Heads: 2, MLPDim: 20, EncoderLayers: 2, ClassTokenLayer: 2, AllTokens: c.AllTokens, // the last layer is special
		Dropout: 0.1, Optimizer: c.Optimizer, LearningRate: 0.01, WeightDecay: 0.1,
	})
	if err != nil {
		return trainer.Miniature{}, err
	}
	draw := func(b Batch, r *nn.Rand) {
		nn.Normal(1)(b.Images, r)
		for i := range b.Labels {
			b.Labels[i] = int32(i - 1) // the first is ignored, like the rest of an incomplete batch
		}
	}
	return trainer.Miniature{
		Params: m.Params, Learners: []trainer.Learner{m.learner},
		Step: func(r *nn.Rand) ([]float32, error) {
			draw(m.TrainBatch(), r)
			result, err := m.Step()
			return []float32{float32(result.Loss)}, err
		},
		Evaluate: func(r *nn.Rand) ([]float32, error) {
			draw(m.EvalBatch(), r)
			result, err := m.Evaluate()
			if err != nil {
				return nil, err
			}
			return append(slices.Clone(m.eval.program.Read(m.eval.logits)), float32(result.Loss)), nil
		},
	}, nil
}
