package dcgan

import (
	"fmt"

	"swath/trainer"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// Model is a generator and a discriminator, as graphs that share their weights. They also
// share memory, because no two of them run at the same time.
//
// A training step runs three graphs:
//
//   - the generator;
//   - the discriminator with the gradients of its weights, once on real and once on
//     generated images, because batch norms need separate batches;
//   - the generator's step: the generator, with the results of its first run reused,
//     followed by the discriminator with frozen weights.
type Model struct {
	Config Config
	Params *nn.Params

	clock *nn.Clock

	generator     graph // z to images
	discriminator graph // images and targets to a loss
	generatorStep graph // z to a loss

	g generatorLearners // the generator's weights and optimizers
	d trainer.Learner   // the discriminator's

	deviceStep *nn.Sequence // a step on a device; nil if the CPU computes

	// mapping and synthesis are the two halves of the generator for evaluation. With the
	// plain generator, mapping has no program, and w is z.
	mapping, synthesis graph
}

// graph is one compiled graph with its inputs and outputs.
type graph struct {
	*nn.Program
	in, targets       *nn.Tensor
	out, logits, loss *nn.Tensor
}

// input returns the memory of the graph's input.
func (g *graph) input() []float32 { return g.InputBuffer(g.in) }

// NewModel builds the model with its initial weights, which depend only on the seed.
func NewModel(c Config) (*Model, error) { return NewModelOn(nil, c) }

// NewModelOn builds the model on a device; nil means the CPU.
func NewModelOn(d nn.Device, c Config) (*Model, error) {
	m := &Model{Config: c, Params: nn.NewParams(c.Seed), clock: &nn.Clock{Seed: c.Seed}}
	space := nn.NewWorkspace()
	space.Device = d
	for _, g := range []struct {
		name  string
		graph *graph
		build func(n *nn.Net, g *graph) error
		clock *nn.Clock // nil for evaluation
	}{
		{"generator", &m.generator, m.buildGenerator, m.clock},
		{"discriminator", &m.discriminator, m.buildDiscriminator, m.clock},
		{"generator's step", &m.generatorStep, m.buildGeneratorStep, m.clock},
		{"mapping network for evaluation", &m.mapping, m.buildMapping, nil},
		{"generator for evaluation", &m.synthesis, m.buildSynthesis, nil},
	} {
		n := nn.NewNet(m.Params, space, g.clock)
		err := g.build(n, g.graph)
		if err == nil && g.graph.in != nil {
			g.graph.Program, err = n.Compile()
		}
		if err != nil {
			return nil, fmt.Errorf("building the graph of the %s: %w", g.name, err)
		}
	}
	fill(m.generatorStep.InputBuffer(m.generatorStep.targets), 1) // the generator is rewarded if its images are taken for real
	if d != nil {
		m.deviceStep = nn.NewSequence(d)
	}
	return m, nil
}

// newOptimizer returns Adam with the settings of the DCGAN paper.
func (c *Config) newOptimizer() *nn.Adam {
	a := nn.NewAdam(c.LearningRate)
	a.Beta1 = c.Beta1
	return a
}

// addLatentInput adds an input of latent vectors. Except for the style generator, each is an image of one pixel.
func (c *Config) addLatentInput(n *nn.Net, name string, length int) *nn.Tensor {
	if c.Generator == styleGenerator {
		return n.Input(name, c.BatchSize, length)
	}
	return n.Input(name, c.BatchSize, 1, 1, length)
}

// addMapping adds the first half of the generator, from z to w.
func (c *Config) addMapping(n *nn.Net, z *nn.Tensor, reuse bool) *nn.Tensor {
	switch c.Generator {
	case styleGenerator:
		return c.addStyleMapping(n, z)
	case adainGenerator:
		return c.addAdaINMapping(n, z, reuse)
	default:
		return z
	}
}

// addSynthesis adds the second half of the generator, from w to images.
func (c *Config) addSynthesis(n *nn.Net, w *nn.Tensor, reuse bool) *nn.Tensor {
	switch c.Generator {
	case styleGenerator:
		return c.addStyleSynthesis(n, w, reuse)
	case adainGenerator:
		return c.addAdaINSynthesis(n, w, reuse)
	default:
		return c.addDCGANGenerator(n, w, reuse)
	}
}

// addGenerator adds the generator that the parameters choose. reuse says that layers may take their results from the preceding run of
// the generator's own graph.
func (c *Config) addGenerator(n *nn.Net, z *nn.Tensor, reuse bool) *nn.Tensor {
	return c.addSynthesis(n, c.addMapping(n, z, reuse), reuse)
}

func (m *Model) buildGenerator(n *nn.Net, g *graph) error {
	g.in = m.Config.addLatentInput(n, "z", m.Config.LatentDim)
	g.out = m.Config.addGenerator(n, g.in, false)
	return nil
}

func (m *Model) buildDiscriminator(n *nn.Net, g *graph) (err error) {
	c := &m.Config
	g.in = n.Input("images", c.BatchSize, c.ImageSize, c.ImageSize, channels)
	g.targets = n.Input("targets", c.BatchSize)
	g.logits = c.addDiscriminator(n, g.in, false)
	g.loss = n.BinaryCrossEntropy(g.logits, g.targets, "discriminator.loss")
	m.d.Optimizer = c.newOptimizer()
	m.d.Weights, err = n.Differentiate(g.loss)
	return err
}

func (m *Model) buildGeneratorStep(n *nn.Net, g *graph) error {
	c := &m.Config
	g.in = c.addLatentInput(n, "z", c.LatentDim)
	g.targets = n.Input("targets", c.BatchSize)
	g.out = c.addGenerator(n, g.in, true)
	g.logits = c.addDiscriminator(n, g.out, true)
	g.loss = n.BinaryCrossEntropy(g.logits, g.targets, "generator.loss")
	weights, err := n.Differentiate(g.loss)
	m.g = c.generatorLearners(weights)
	return err
}

func (m *Model) buildMapping(n *nn.Net, g *graph) error {
	if c := &m.Config; c.hasMapping() {
		g.in = c.addLatentInput(n, "z", c.LatentDim)
		g.out = c.addMapping(n, g.in, false)
	}
	return nil
}

func (m *Model) buildSynthesis(n *nn.Net, g *graph) error {
	g.in = m.Config.addLatentInput(n, "w", m.MappedLatentDim())
	g.out = m.Config.addSynthesis(n, g.in, false)
	return nil
}

func fill(x []float32, v float32) {
	for i := range x {
		x[i] = v
	}
}

// MappedLatentDim returns the length of the vectors w that [Model.Synthesise] takes.
func (m *Model) MappedLatentDim() int {
	if m.Config.hasMapping() {
		return m.Config.MappingWidth
	}
	return m.Config.LatentDim
}

// MapLatents runs the mapping network on latents, in rows of latent_dim, and appends the rows of
// w to dst. The adain generator standardizes w with its running statistics. Without a mapping network, w is z.
func (m *Model) MapLatents(dst, z []float32) ([]float32, error) {
	if m.mapping.Program == nil {
		return append(dst, z...), nil
	}
	return m.mapping.runInBatches(dst, z, m.Config.LatentDim, m.Config.MappingWidth)
}

// Synthesise makes an image from each row of w, and appends the images to dst: NHWC, in
// [-1, 1]. Batch norms use their running statistics, and noise is fixed. So an image
// depends only on its own w. If images are not finite, the error wraps protocol.ErrDiverged.
func (m *Model) Synthesise(dst, w []float32) ([]float32, error) {
	return m.synthesis.runInBatches(dst, w, m.MappedLatentDim(), m.Config.ImageSize*m.Config.ImageSize*channels)
}

// runInBatches runs a graph on all rows of x, a batch at a time, and appends the results.
func (g *graph) runInBatches(dst, x []float32, inWidth, outWidth int) ([]float32, error) {
	batch := g.input()
	for len(x) > 0 {
		n := copy(batch, x)
		clear(batch[n:])
		if err := g.Run(); err != nil {
			return nil, fmt.Errorf("running the generator: %w", err)
		}
		results := g.Read(g.out)[:n/inWidth*outWidth]
		if !nn.IsFinite(results) {
			return nil, fmt.Errorf("%w: the generated images are not finite; %s", protocol.ErrDiverged, g.describeFirstNonFinite())
		}
		dst = append(dst, results...)
		x = x[n:]
	}
	return dst, nil
}
