package nn

import (
	"errors"
	"fmt"

	"gorgonia.org/gorgonia"
)

// deviceNorm is what [channelNorm] is for the CPU: it normalises channels on a device, over groups of rows. Each group
// has its own mean and variance. Its gains are scaleOffset + scale, and its shifts begin at element shiftFrom of shift. Both are
// groupStride elements further for the next group.
type deviceNorm struct {
	space                       *Workspace
	groups, rows, cols          int
	mean, rstd                  []float32
	scale, shift                []float32
	scaleOffset, slope, epsilon float32
	shiftFrom, groupStride      int
}

// moments computes mean and rstd of x. It also returns the sums that they are computed from.
func (n *deviceNorm) moments(d Recorder, x []float32) (sums, squares []float32) {
	statsLen, blocks := n.groups*n.cols, n.groups*rowBlockCount(n.rows)
	partial := n.space.floats("norm.partial", 2*blocks*n.cols)
	sums, squares = n.space.floats("norm.sums", statsLen), n.space.floats("norm.squares", statsLen)
	d.Launch("moment_sums", matrixGrid(blocks, n.cols), partial, x, []float32(nil), n.rows, n.cols)
	n.space.addBlocks(d, sums, partial, rowBlockCount(n.rows), n.cols)
	d.Launch("moment_sums", matrixGrid(blocks, n.cols), partial, x, sums, n.rows, n.cols)
	n.space.addBlocks(d, squares, partial, rowBlockCount(n.rows), n.cols)
	n.finishMoments(d, sums, squares, n.rows)
	return sums, squares
}

// finishMoments computes mean and rstd from sums over the given number of rows.
func (n *deviceNorm) finishMoments(d Recorder, sums, squares []float32, rows int) {
	all := n.groups * n.cols
	d.Launch("moments", elementGrid(all), n.mean, n.rstd, sums, squares, rows, n.epsilon, all)
}

func (n *deviceNorm) launchArgs(x []float32) []any {
	return []any{x, n.mean, n.rstd, n.scale, n.scaleOffset, n.shift, n.shiftFrom, n.groupStride, n.rows, n.cols, n.slope}
}

func (n *deviceNorm) forward(d Recorder, y, x []float32) {
	d.Launch("normalise", elementGrid(len(y)), append(append([]any{y}, n.launchArgs(x)...), len(y))...)
}

// backward sets dw to the gradients of each group's scale and shift, one beside the other. It sets dx to the gradient of
// x, unless dx is nil.
func (n *deviceNorm) backward(d Recorder, dx, dw, dy, x []float32) {
	blocks := n.groups * rowBlockCount(n.rows)
	partial := n.space.floats("norm.partial", 2*blocks*n.cols)
	d.Launch("norm_dw", matrixGrid(blocks, n.cols), append([]any{partial, dy}, n.launchArgs(x)...)...)
	n.space.addBlocks(d, dw, partial, rowBlockCount(n.rows), 2*n.cols)
	if dx != nil {
		d.Launch("norm_dx", elementGrid(len(dx)), append(append([]any{dx, dy, dw}, n.launchArgs(x)...), len(dx))...)
	}
}

// sumPairedBlocks sets a and b to the sums of partial. Each of its blocks has the elements of a, and beside them those of b.
func (w *Workspace) sumPairedBlocks(d Recorder, a, b, partial []float32, blocks int) {
	both := w.floats("pairs", 2*len(a))
	w.addBlocks(d, both, partial, blocks, len(both))
	d.Launch("split", elementGrid(len(a)), a, b, both, len(a))
}

func (b *batchNorm) launch(d Recorder, in *inputs) gorgonia.Value {
	x, c := in.at(0, b.rows*b.channels), b.channels
	b.device = &deviceNorm{space: b.net.space, groups: 1, rows: b.rows, cols: c, mean: b.norm.mean, rstd: b.norm.rstd,
		scale: in.at(1, c), shift: in.at(2, c), slope: b.norm.rows.Slope, epsilon: batchNormEpsilon}
	if b.reuse {
		return b.y
	}
	mean, variance := b.runningStats[0].Data(), b.runningStats[1].Data()
	if b.net.clock != nil {
		sums, squares := b.device.moments(d, x)
		d.Launch("remember", elementGrid(c), mean, variance, sums, squares, b.rows, float32(batchNormMomentum), c)
	} else {
		b.device.finishMoments(d, mean, variance, 1) // the running statistics, as sums over one row
	}
	b.device.forward(d, b.y.Data().([]float32), x)
	return b.y
}

func (g *batchNormGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	b, n := g.fwd, g.fwd.rows*g.fwd.channels
	both := b.net.space.floats("pairs", 2*b.channels)
	b.device.backward(d, elementsOrNil(g.dx), both, in.at(0, n), in.at(1, n))
	d.Launch("split", elementGrid(b.channels), g.dgamma.Data(), g.dbeta.Data(), both, b.channels)
	return g.returns
}

func (a *adain) launch(d Recorder, in *inputs) gorgonia.Value {
	x := in.at(0, a.batch*a.pixels*a.channels)
	style := in.at(1, 2*a.batch*a.channels)
	all := a.batch * a.channels
	a.device = &deviceNorm{space: a.net.space, groups: a.batch, rows: a.pixels, cols: a.channels,
		mean: a.floats(".mean", all), rstd: a.floats(".rstd", all),
		scale: style, scaleOffset: 1, shift: style, shiftFrom: a.channels, groupStride: 2 * a.channels, slope: a.slope, epsilon: float32(a.epsilon)}
	if a.reuse {
		return a.y
	}
	a.device.moments(d, x)
	a.device.forward(d, a.y.Data().([]float32), x)
	return a.y
}

func (g *adainGrad) launch(d Recorder, in *inputs) gorgonia.Value {
	n := g.dx.Shape().TotalSize()
	g.fwd.device.backward(d, elementsOrNil(g.dx), elementsOrNil(g.dstyle), in.at(0, n), in.at(1, n))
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
	loss := b.floats(".loss", 1)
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
