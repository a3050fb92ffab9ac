package dcgan

import (
	"fmt"
	"math"

	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// Result is the result of a step: the losses before its updates, and the discriminator's verdicts.
type Result struct {
	// LossD is the sum of the discriminator's losses on real and on generated images. LossG is the
	// generator's loss.
	LossD, LossG float64
	// DX is the mean of the verdicts D(x) on real images, from 0 to 1. DGZ1 is the mean of D(G(z)) on
	// generated images, and DGZ2 the same after the discriminator's update.
	DX, DGZ1, DGZ2 float64
}

// RealBatch returns the batch of real images for the next [Model.Step]. The caller fills it: batch × size
// × size × channels, in [-1, 1]. The step overwrites it.
func (m *Model) RealBatch() []float32 { return m.discriminator.input() }

// Step trains one step on the batch in [Model.RealBatch]. It is algorithm 1 of Goodfellow et al. 2014 with
// k = 1, and with the non-saturating loss for the generator. If a loss or a gradient is not finite,
// the weights of that network are not updated. The error then wraps protocol.ErrDiverged and names the
// first tensor that was not finite.
func (m *Model) Step() (Result, error) { return m.startStep(func() error { return nil })() }

// startStep starts [Model.Step] on the real images that fill writes. A device computes it while the caller continues, and the next
// step may start before wait is called. After a divergence, no later step on a device updates the weights.
func (m *Model) startStep(fill func() error) (wait func() (Result, error)) {
	step := m.clock.Step + 1
	prepare := func() error {
		m.clock.Step = step
		drawLatents(m.generator.input(), m.Config.Seed, purposeStep, step)
		return fill()
	}
	var r Result
	err := prepare()
	if err == nil && m.deviceStep != nil {
		return m.startOnDevice(prepare)
	}
	if err == nil {
		r, err = m.updateNetworks()
	}
	return func() (Result, error) { return r, err }
}

// updateNetworks does a step with the latents in the generator's input.
func (m *Model) updateNetworks() (r Result, err error) {
	if err := m.generator.Run(); err != nil {
		return r, fmt.Errorf("running the generator: %w", err)
	}
	if err := m.differentiateDiscriminator(&r); err != nil {
		return r, err
	}
	if err := m.d.Optimizer.Step(m.d.Weights); err != nil {
		return r, fmt.Errorf("updating the discriminator: %w", err)
	}
	if err := m.differentiateGenerator(&r); err != nil {
		return r, err
	}
	for _, l := range m.g.learners {
		if err := l.Optimizer.Step(l.Weights); err != nil {
			return r, fmt.Errorf("updating the generator: %w", err)
		}
	}
	return r, nil
}

// differentiateDiscriminator computes the discriminator's gradients and its part of r, after a run of the generator.
func (m *Model) differentiateDiscriminator(r *Result) error {
	onReal, err := m.runDiscriminator(1, "on real images", &r.DX)
	if err != nil {
		return err
	}
	m.discriminator.CopyToInput(m.discriminator.in, m.generator.out, m.generator.Program)
	onGenerated, err := m.runDiscriminator(0, "on generated images", &r.DGZ1)
	r.LossD = onReal + onGenerated
	return err
}

// differentiateGenerator computes the generator's gradients and its part of r, after a run of the generator.
func (m *Model) differentiateGenerator(r *Result) (err error) {
	copy(m.generatorStep.input(), m.generator.input())
	if err := m.generatorStep.Run(); err != nil {
		return fmt.Errorf("running the generator's step: %w", err)
	}
	if r.LossG, err = m.generatorStep.Scalar(m.generatorStep.loss); err != nil {
		return err
	}
	r.DGZ2 = meanProbability(m.generatorStep.Read(m.generatorStep.logits))
	return m.generatorStep.checkFinite("the generator's loss", r.LossG, m.g.Weights)
}

// runDiscriminator runs the discriminator on its input, with the target 1 for real and 0 for generated images.
// It accumulates the gradients of both runs, so it must run on real images first.
func (m *Model) runDiscriminator(target float32, what string, verdict *float64) (loss float64, err error) {
	d := &m.discriminator
	fill(d.InputBuffer(d.targets), target)
	if err := d.Run(); err != nil {
		return 0, fmt.Errorf("running the discriminator %s: %w", what, err)
	}
	if loss, err = d.Scalar(d.loss); err != nil {
		return 0, err
	}
	if err := d.checkFinite("the discriminator's loss "+what, loss, m.d.Weights); err != nil {
		return 0, err
	}
	if err := accumulateGradients(m.d.Weights, target == 1); err != nil {
		return 0, err
	}
	*verdict = meanProbability(d.Read(d.logits))
	return loss, nil
}

func accumulateGradients(weights []*nn.Trainable, reset bool) error {
	for _, w := range weights {
		if err := w.Accumulate(reset); err != nil {
			return err
		}
	}
	return nil
}

// meanProbability returns the mean of the probabilities that the logits represent.
func meanProbability(logits []float32) float64 {
	sum := 0.0
	for _, x := range logits {
		sum += nn.Sigmoid(float64(x))
	}
	return sum / float64(len(logits))
}

// checkFinite returns an error if a loss, or a gradient of the last run, is NaN or infinite.
func (g *graph) checkFinite(what string, loss float64, weights []*nn.Trainable) error {
	ok, err := nn.FiniteGradients(weights)
	allFinite := ok && !math.IsNaN(loss) && !math.IsInf(loss, 0)
	if err != nil || allFinite {
		return err
	}
	return fmt.Errorf("%w: %s is %v; %s", protocol.ErrDiverged, what, loss, g.describeFirstNonFinite())
}

// describeFirstNonFinite describes the first tensor of the last run that was not finite, for a message.
func (g *graph) describeFirstNonFinite() string {
	const remedy = " (a smaller learning rate may help)"
	if first := g.DescribeFirstNonFinite(); first != "" {
		return "first, " + first + remedy
	}
	return "every tensor is finite" + remedy // the tensors are finite, but their sum is not
}

// FLOPs returns the floating-point operations of one training step. By convention, only the matrix
// products that define the layers count, with two operations for each multiplication and addition.
// Package nn computes some of them with fewer multiplications.
//
// The generator does a forward pass, and a backward pass with all gradients but that of z. The
// discriminator does two forward and backward passes, without the gradient of the images. For the
// generator's step it does a forward pass, and a backward pass to the images.
func (c *Config) FLOPs() float64 {
	// layerMultiplications returns the number of multiplications for one image in a layer between one size and the
	// next.
	layerMultiplications := func(features, size int) float64 {
		outer := channels
		if 2*size < c.ImageSize {
			outer = c.featuresAt(2*size, features)
		}
		return float64(size * size * 16 * c.featuresAt(size, features) * outer)
	}
	var d, g float64
	for size := minMapSize; size < c.ImageSize; size *= 2 {
		d += layerMultiplications(c.DiscriminatorFeatures, size)
		g += layerMultiplications(c.GeneratorFeatures, size)
	}
	d += float64(minMapSize * minMapSize * c.featuresAt(minMapSize, c.DiscriminatorFeatures))
	products := 2*(3*d-layerMultiplications(c.DiscriminatorFeatures, c.ImageSize/2)) + 2*d

	switch c.Generator {
	case styleGenerator:
		products += c.styleMultiplications()
	case adainGenerator:
		products += 3*g + c.adainMultiplications()
	default:
		project := float64(c.LatentDim * minMapSize * minMapSize * c.featuresAt(minMapSize, c.GeneratorFeatures))
		products += 3*g + 2*project
	}
	return 2 * float64(c.BatchSize) * products
}

// styleMultiplications returns the number of multiplications of the style generator for one image.
func (c *Config) styleMultiplications() float64 {
	sum, in := 0, 0
	for size := minMapSize; size <= c.ImageSize; size *= 2 {
		out := c.featuresAt(size, c.GeneratorFeatures)
		sum += 9*size*size*(in+out)*out + 2*c.MappingWidth*2*out // the constant has no layer before it: in is 0
		in = out
	}
	sum += c.ImageSize * c.ImageSize * in * channels
	sum += (c.MappingDepth - 1) * c.MappingWidth * c.MappingWidth
	return 3*float64(sum) + 2*float64(c.LatentDim*c.MappingWidth)
}
