package dcgan

import (
	"swath/trainer"
	"swath/trainer/nn"
)

// Miniature builds a small model with the generator of c, for the self-check of a GPU.
func (c Config) Miniature(d nn.Device) (trainer.Miniature, error) {
	// A smaller batch would make normalization over the batch amplify rounding errors.
	m, err := NewModelOn(d, Config{
		Generator: c.Generator, ImageSize: 16, BatchSize: 4, LatentDim: 6, MappingDepth: 2, MappingWidth: 8,
		GeneratorFeatures: 4, DiscriminatorFeatures: 3, LearningRate: 0.003, Beta1: 0.5,
	})
	if err != nil {
		return trainer.Miniature{}, err
	}
	return trainer.Miniature{
		Params: m.Params, Learners: m.learners(),
		Step: func(r *nn.Rand) ([]float32, error) {
			nn.Normal(0.5)(m.RealBatch(), r)
			result, err := m.Step()
			return []float32{float32(result.LossD), float32(result.LossG)}, err
		},
		Evaluate: func(r *nn.Rand) ([]float32, error) {
			z := make([]float32, m.Config.BatchSize*m.Config.LatentDim)
			nn.Normal(1)(z, r)
			w, err := m.MapLatents(nil, z)
			if err != nil {
				return nil, err
			}
			images, err := m.Synthesise(nil, w)
			if err != nil {
				return nil, err
			}
			quality, err := sampleQuality(d, r)
			return append(images, quality...), err
		},
	}, nil
}
