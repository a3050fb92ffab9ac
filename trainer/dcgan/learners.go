package dcgan

import (
	"strings"

	"swath/trainer"
	"swath/trainer/nn"
)

const (
	// mappingPrefix starts the names of the mapping network's weights.
	mappingPrefix = "generator.mapping."
	// mappingRate is the mapping network's share of the learning rate, as in StyleGAN (appendix C). At the full rate, the
	// network soon maps all latents to nearly the same w.
	mappingRate = 0.01
)

// generatorLearners are the generator's weights and their optimizers. A mapping network has its own optimizer.
type generatorLearners struct {
	Weights     []*nn.Trainable
	learners    []trainer.Learner // the mapping network's is the second
	mappingRate float64           // 0 without a mapping network
}

func (c *Config) generatorLearners(weights []*nn.Trainable) generatorLearners {
	var mapping, rest []*nn.Trainable
	for _, w := range weights {
		if strings.HasPrefix(w.Name(), mappingPrefix) {
			mapping = append(mapping, w)
		} else {
			rest = append(rest, w)
		}
	}
	g := generatorLearners{Weights: weights, learners: []trainer.Learner{{Weights: rest, Optimizer: c.solver()}}}
	if mapping != nil {
		g.learners = append(g.learners, trainer.Learner{Weights: mapping, Optimizer: c.solver()})
		g.setMappingRate(mappingRate, c.LearningRate)
	}
	return g
}

func (g *generatorLearners) setMappingRate(share, learningRate float64) {
	g.mappingRate = share
	g.learners[1].Optimizer.SetLearningRate(share * learningRate)
}

// learners returns all optimizers with their weights, the discriminator's first.
func (m *Model) learners() []trainer.Learner { return append([]trainer.Learner{m.d}, m.g.learners...) }
