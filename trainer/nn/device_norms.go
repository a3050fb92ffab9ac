package nn

import (
	"errors"
	"fmt"

	"gorgonia.org/gorgonia"
)

// deviceNorm is what [channelNorm] is for the CPU: it normalises channels on a device. Each set of rows has its own mean and
// variance. Its gains are scaleOffset + scale, and its shifts begin at element shiftFrom of shift. Both are setStride elements further
// for the next set.
type deviceNorm struct {
	blockSums
	mean, rstd                  []float32
	scale, shift                []float32
	scaleOffset, slope, epsilon float32
	shiftFrom, setStride        int
}

// moments computes mean and rstd of x, and updates the running statistics unless they are nil.
func (n *deviceNorm) moments(d Recorder, x, runningMean, runningVariance []float32) {
	n.sumBlocks(d, "block_moments", x)
	args := []any{n.mean, n.rstd, runningMean, runningVariance, n.partial, n.epsilon, float32(batchNormMomentum)}
	d.Launch("moments", n.grid(n.sets), append(args, n.launchArgs()...)...)
}

// normArgs are the given arguments, and NORM of norms.cl behind them.
func (n *deviceNorm) normArgs(x []float32, before ...any) []any {
	return append(before, x, n.mean, n.rstd, n.scale, n.scaleOffset, n.shift, n.shiftFrom, n.setStride, n.slope)
}

func (n *deviceNorm) launchOnQuads(d Recorder, kernel string, args []any) {
	d.Launch(kernel, quadGrid(n.sets*n.rows, n.cols), append(args, n.rows, n.sets*n.rows, n.cols)...)
}

func (n *deviceNorm) forward(d Recorder, y, x []float32) {
	n.launchOnQuads(d, "normalise", n.normArgs(x, y))
}

// backward computes the gradients of scale and shift, which lie in memory as these do, and that of x unless dx is nil.
func (n *deviceNorm) backward(d Recorder, dx, dscale, dshift, dy, x []float32) {
	n.sumBlocks(d, "norm_dw", n.normArgs(x, dy)...)
	n.addBlocks(d, dscale, dshift, n.shiftFrom, n.setStride)
	if dx != nil {
		n.launchOnQuads(d, "norm_dx", n.normArgs(x, dx, dy, dscale, dshift))
	}
}

func (b *batchNorm) launch(d Recorder, in *inputs) gorgonia.Value {
	x, c := in.at(0, b.rows*b.channels), b.channels
	b.device = &deviceNorm{blockSums: b.net.space.newBlockSums(b.name, 1, b.rows, c), mean: b.norm.mean, rstd: b.norm.rstd,
		scale: in.at(1, c), shift: in.at(2, c), slope: b.norm.rows.Slope, epsilon: batchNormEpsilon}
	if b.reuse {
		return b.y
	}
	mean, variance := b.runningStats[0].Data(), b.runningStats[1].Data()
	if b.net.clock != nil {
		b.device.moments(d, x, mean, variance)
	} else {
		d.Launch("running_moments", elementGrid(c), b.device.mean, b.device.rstd, mean, variance, b.device.epsilon, c)
	}
	b.device.forward(d, b.y.Data().([]float32), x)
	return b.y
}

func (g *batchNormGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	b, n := g.fwd, g.fwd.rows*g.fwd.channels
	b.device.backward(d, elementsOrNil(g.dx), elementsOrNil(g.dgamma), elementsOrNil(g.dbeta), in.at(0, n), in.at(1, n))
	return g.returns
}

func (a *adain) launch(d Recorder, in *inputs) gorgonia.Value {
	x := in.at(0, a.batch*a.pixels*a.channels)
	style := in.at(1, 2*a.batch*a.channels)
	all := a.batch * a.channels
	a.device = &deviceNorm{blockSums: a.net.space.newBlockSums(a.name, a.batch, a.pixels, a.channels),
		mean: a.net.space.floats(a.name+".mean", all), rstd: a.net.space.floats(a.name+".rstd", all),
		scale: style, scaleOffset: 1, shift: style, shiftFrom: a.channels, setStride: 2 * a.channels, slope: a.slope, epsilon: float32(a.epsilon)}
	if a.reuse {
		return a.y
	}
	a.device.moments(d, x, nil, nil)
	a.device.forward(d, a.y.Data().([]float32), x)
	return a.y
}

func (g *adainGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	n := g.dx.Shape().TotalSize()
	g.fwd.device.backward(d, elementsOrNil(g.dx), elementsOrNil(g.dstyle), elementsOrNil(g.dstyle), in.at(0, n), in.at(1, n))
	return g.dx
}

func (p *pixelNorm) launch(d Recorder, in *inputs) gorgonia.Value {
	d.Launch("pixel_norm", groupPerRowGrid(p.rows), p.y.Data(), in.at(0, p.rows*p.cols), p.cols, float32(pixelNormEpsilon))
	return p.y
}

func (g *pixelNormGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	p, n := g.fwd, g.fwd.rows*g.fwd.cols
	d.Launch("pixel_norm_dx", groupPerRowGrid(p.rows), g.dx.Data(), in.at(0, n), in.at(1, n), in.at(2, n), p.cols, float32(pixelNormEpsilon))
	return g.dx
}

func (b *binaryCrossEntropy) launch(d Recorder, in *inputs) gorgonia.Value {
	loss := b.net.space.floats(b.name+".loss", 1)
	d.Launch("binary_cross_entropy", groupPerRowGrid(1), loss, in.at(0, b.size), in.at(1, b.size), b.size)
	return scalarValue(loss)
}

func (g *binaryCrossEntropyGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	b := g.fwd
	grad, err := scalar(in.values[2])
	if err != nil {
		in.err = errors.Join(in.err, fmt.Errorf("input 2: %w", err))
	}
	d.Launch("binary_cross_entropy_dx", elementGrid(b.size), g.dx.Data(), in.at(0, b.size), in.at(1, b.size), grad, b.size)
	return g.dx
}
