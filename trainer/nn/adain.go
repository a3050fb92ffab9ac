package nn

import (
	"cmp"
	"fmt"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"

	"swath/trainer/nn/kernel"
)

// adainEpsilon keeps the normalisation of a constant channel finite; that of StyleGAN's authors.
const adainEpsilon = 1e-8

// AdaINSpec describes an adaptive instance normalisation.
type AdaINSpec struct {
	Activation Activation // of the result: none, ReLU or leaky ReLU
	Epsilon    float64    // added to the variance; 1e-8 by default
	Reuse      bool       // see [ConvSpec]
}

// AdaIN is adaptive instance normalisation, equation 1 of StyleGAN (Karras, Laine and
// Aila 2019): each channel i of each image of x, batch × height × width × channels, is
// normalised over its pixels and then scaled and shifted by the image's style,
//
//	AdaIN(x_i, y) = y_s,i · (x_i - μ(x_i))/σ(x_i) + y_b,i
//
// The style is a matrix of batch × 2·channels, or images of one pixel: y_s - 1 and beside it y_b. The scale is
// counted from 1, as in the authors' code, so that a style of zeros only normalises.
func (n *Net) AdaIN(x, style *Tensor, name string, spec AdaINSpec) *Tensor {
	if n.err != nil {
		return nil
	}
	label := "AdaIN " + name
	s := x.node.Shape()
	if len(s) != 4 {
		return n.fail(label, fmt.Errorf("input has shape %v, want batch × height × width × channels", s))
	}
	if y := style.node.Shape(); len(y) < 2 || y[0] != s[0] || y[len(y)-1] != 2*s[3] || y.TotalSize() != 2*s[0]*s[3] {
		return n.fail(label, fmt.Errorf("style has shape %v, want (%d, %d): a scale and a shift for each of %d channels", y, s[0], 2*s[3], s[3]))
	}
	if err := spec.Activation.checkForNorm(); err != nil {
		return n.fail(label, err)
	}
	op := &adain{forwardOp: n.newForwardOp(label, name, s.Clone(), x.node, style.node), batch: s[0], pixels: s[1] * s[2], channels: s[3],
		epsilon: cmp.Or(spec.Epsilon, adainEpsilon), slope: spec.Activation.slope(), reuse: spec.Reuse,
		norms: make([]channelNorm, s[0]), y: n.space.tensor(name+".out", s...)}
	mean, rstd := n.space.floats(name+".mean", s[0]*s[3]), n.space.floats(name+".rstd", s[0]*s[3])
	for i := range op.norms {
		at, end := i*op.channels, (i+1)*op.channels
		op.norms[i] = newChannelNorm(mean[at:end], rstd[at:end], op.slope)
	}
	return n.apply(label, op, x.node, style.node)
}

// adain keeps the statistics of each image for the backward pass.
type adain struct {
	forwardOp
	batch, pixels, channels int
	epsilon                 float64
	slope                   float32 // of the activation
	reuse                   bool
	norms                   []channelNorm // of each image
	device                  *deviceNorm   // the same on a device
	y                       *tensor.Dense
}

// eachImage calls f in parallel for every image, with its first and last element in x.
func (a *adain) eachImage(f func(i, at, end int)) {
	n := a.pixels * a.channels
	kernel.Parallel(a.batch, 1, func(i, _ int) { f(i, i*n, (i+1)*n) })
}

// Do normalises image by image.
func (a *adain) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	in := inputs{values: values}
	x, style := in.at(0, a.batch*a.pixels*a.channels), in.at(1, 2*a.batch*a.channels)
	if in.err != nil {
		return nil, a.errMismatch(in.err)
	}
	y := a.y.Data().([]float32)
	a.eachImage(func(i, at, end int) {
		norm, c := &a.norms[i], a.channels
		row := style[2*i*c : 2*(i+1)*c]
		scale := make([]float32, c)
		for j, s := range row[:c] {
			scale[j] = 1 + s
		}
		if a.reuse {
			norm.setScaleAndShift(scale, row[c:])
			return
		}
		a.moments(norm, x[at:end])
		norm.setScaleAndShift(scale, row[c:])
		norm.rows.Apply(y[at:end], x[at:end])
	})
	return a.y, nil
}

// moments sets the statistics of one image.
func (a *adain) moments(norm *channelNorm, x []float32) {
	c, n := a.channels, rowBlockCount(a.pixels)
	scratch := a.net.space.acquire(2*n*c + momentsScratchLen(c))
	defer a.net.space.release(scratch)
	means, m2s := scratch[:n*c], scratch[n*c:2*n*c]
	for b := range n {
		rows := x[b*rowBlock*c : min((b+1)*rowBlock, a.pixels)*c]
		blockMoments(rows, means[b*c:(b+1)*c], m2s[b*c:(b+1)*c], scratch[2*n*c:])
	}
	mean, variance := make([]float64, c), make([]float64, c)
	mergeMoments(a.pixels, c, means, m2s, mean, variance)
	norm.setMoments(mean, variance, a.epsilon)
}

// SymDiff adds the backward operation and the pick of the style's gradient.
func (a *adain) SymDiff(in gorgonia.Nodes, output, grad *gorgonia.Node) (gorgonia.Nodes, error) {
	op := &adainGrad{fwd: a, dx: a.tensor(".dx", in[0].Shape()...), dstyle: a.tensor(".dstyle", in[1].Shape()...)}
	return a.addBackwardOp(op, []gradient{{"dx", op.dx}, {"dstyle", op.dstyle}}, grad, in[0], output)
}

// adainGrad computes dx and fills the style's gradient. Its last input is the forward
// result, which only makes it run after the forward operation.
type adainGrad struct {
	baseOp
	fwd        *adain
	dx, dstyle *tensor.Dense
}

// Do computes both gradients image by image. A row of the style's gradient has the
// gradients of that image's scale and shift.
func (g *adainGrad) Do(values ...gorgonia.Value) (gorgonia.Value, error) {
	a, in := g.fwd, inputs{values: values}
	n := a.batch * a.pixels * a.channels
	dy, x := in.at(0, n), in.at(1, n)
	if in.err != nil {
		return nil, g.errMismatch(in.err)
	}
	dx, dstyle := g.dx.Data().([]float32), g.dstyle.Data().([]float32)
	a.eachImage(func(i, at, end int) {
		c := a.channels
		row := dstyle[2*i*c : 2*(i+1)*c]
		clear(row)
		norm := &a.norms[i]
		dscale := row[:c]
		dshift := row[c:]
		norm.rows.SumGradients(dshift, dscale, x[at:end], dy[at:end])
		norm.finishScaleGrad(dscale)
		offset, tilt := norm.inputGradTerms(dscale, dshift, a.pixels)
		norm.rows.InputGrad(dx[at:end], x[at:end], dy[at:end], offset, tilt)
	})
	return g.dx, nil
}
