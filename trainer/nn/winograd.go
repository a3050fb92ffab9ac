package nn

import (
	"swath/trainer/nn/kernel"
	"swath/trainer/nn/winograd"
)

// winogradWindow computes the three products of a window by Winograd's minimal filtering (see package winograd). It
// handles two kinds of convolution, both with a padding of 1:
//
//	kernel   stride   phases   tile         patch        matrix products, against the definition's
//	3×3      1        1        3×3          5×5          25 against 81
//	4×4      2        4        2×2 or 4×4   3×3 or 5×5   9 against 16, or 25 against 64
//
// The second is a sum of four 2×2 convolutions with stride 1, one for each phase of the fine grid. A phase is the pixels in
// even or odd rows and even or odd columns. A tile is a square of coarse pixels, and under it lies a patch of each phase.
// The transforms turn patches, weights and squares into points, which are matrices: V_p of the patches, tiles × (phase, fine
// channel); U_p of the weights, (phase, fine channel) × coarse channels; and Y_p of the coarse squares, tiles × coarse channels:
//
//	down     coarse = toBlock(V_p·U_p)
//	up       fine   = toPatch(Y_p·U_pᵀ)
//	wgrad    dW     = toFilter(V_pᵀ·Y_p)
//
// Points exist only for a few tiles at a time, so that they stay in a cache.
type winogradWindow struct {
	*window
	space          *Workspace
	tile           winograd.Tile
	tilesH, tilesW int // of an image
}

// minWinogradChannels is the least number of fine and of coarse channels with which it is faster. The time for the
// transforms grows with the sum of the two numbers, and the time saved in the products with their product.
const minWinogradChannels = 16

// usesWinograd reports whether winogradWindow computes the products of w. It depends on the shape only, because winogradWindow rounds
// differently.
func (w *window) usesWinograd() bool {
	if w.pad != 1 || min(w.fineC, w.coarseC) < minWinogradChannels {
		return false
	}
	keepsSize := w.kernel == 3 && w.stride == 1
	halvesSize := w.kernel == 4 && w.stride == 2 && w.fineH == 2*w.coarseH && w.fineW == 2*w.coarseW
	return keepsSize || halvesSize
}

// asWinograd takes large tiles where they save products. At the edges of small images a part of a large tile is wasted.
func (w *window) asWinograd(space *Workspace) *winogradWindow {
	if w.kernel == 3 {
		return w.withTileSize(space, winograd.Medium)
	}
	large, small := w.withTileSize(space, winograd.Large), w.withTileSize(space, winograd.Small)
	if large.tiles() < minLargeTiles || 5*large.tiles()*large.tile.Points() > 4*small.tiles()*small.tile.Points() {
		return small
	}
	return large
}

func (w *window) withTileSize(space *Workspace, t winograd.Tile) *winogradWindow {
	return &winogradWindow{window: w, space: space, tile: t, tilesH: ceilDiv(w.coarseH, int(t)), tilesW: ceilDiv(w.coarseW, int(t))}
}

const (
	// minLargeTiles is the least number of tiles for which large ones pay. Large tiles have more points, and so more weights
	// to read, however few tiles there are.
	minLargeTiles = 128
	// unitTiles is the number of tiles whose points a goroutine makes at a time: enough rows of a matrix for a product,
	// and few enough that their points fit a second-level cache, or nearly.
	unitTiles = 126
	// minUnits is the least number of units with which each goroutine takes whole units. Deep layers of many channels
	// have fewer. Then all goroutines share the products of sharedTiles at a time.
	minUnits    = 16
	sharedTiles = 512
	// rowUnit divides the number of rows of a product, so that they fill the tiles of every kernel set.
	rowUnit = 18
	// tileGrain is how many tiles a goroutine transforms at a time.
	tileGrain = 16
	// gradRows is how many rows of the weights' gradient one task computes.
	gradRows = 256
	// packRows is how many rows of the weights' points a goroutine makes at a time.
	packRows = 32
	// rowPad is the number of unused elements behind each row of points. Without them, rows whose distance is a power
	// of two would fall on the same few sets of a cache.
	rowPad = 16
)

func (w *winogradWindow) imageTiles() int    { return w.tilesH * w.tilesW }
func (w *winogradWindow) tiles() int         { return w.batch * w.imageTiles() }
func (w *winogradWindow) phases() int        { return w.stride * w.stride }
func (w *winogradWindow) phaseChannels() int { return w.phases() * w.fineC } // channels of all phases

// firstTap is the first row and column of the kernel that lie on pixels of a phase. The others follow at intervals of the stride.
func (w *winogradWindow) firstTap(phase int) (ky, kx int) {
	return w.stride - 1 - phase/w.stride, w.stride - 1 - phase%w.stride
}

// tilePosition is a tile's image, row and column.
func (w *winogradWindow) tilePosition(tile int) (image, y, x int) {
	return tile / w.imageTiles(), tile / w.tilesW % w.tilesH, tile % w.tilesW
}

// ceilDiv returns n/m, rounded up.
func ceilDiv(n, m int) int { return (n + m - 1) / m }

// rangeRunner runs f for parts of [0,n), as kernel.Parallel does, or for all of it at once.
type rangeRunner func(n, grain int, f func(lo, hi int))

// eachTileRange calls f for consecutive tiles [lo, hi), and for those of whole images if wanted. With many tiles the calls
// run in parallel. With few they run one after the other, and f gets a rangeRunner that is parallel.
func (w *winogradWindow) eachTileRange(wholeImages bool, f func(lo, hi int, s rangeRunner)) {
	align := 1
	if wholeImages {
		align = w.imageTiles()
	}
	if unit := ceilDiv(unitTiles, align) * align; w.tiles() >= minUnits*unitTiles {
		runSerially := func(n, _ int, f func(lo, hi int)) { f(0, n) }
		kernel.Parallel(w.tiles(), unit, func(lo, hi int) { f(lo, hi, runSerially) })
		return
	}
	unit := ceilDiv(sharedTiles, align) * align
	for lo := 0; lo < w.tiles(); lo += unit {
		f(lo, min(lo+unit, w.tiles()), kernel.Parallel)
	}
}

// multiply sets the points c to the points a times the packed matrices b. Each matrix of b is k×n, and they are size
// elements apart.
func (w *winogradWindow) multiply(runRanges rangeRunner, n, k, rows int, c []float32, cLayout pointLayout, a []float32, aLayout pointLayout, b []float32, size int) {
	block := ceilDiv(ceilDiv(rows, rowUnit), max(1, rows/unitTiles)) * rowUnit
	blocks := ceilDiv(rows, block)
	runRanges(w.tile.Points()*blocks, 1, func(from, to int) {
		for task := from; task < to; task++ {
			p, r := task/blocks, task%blocks*block
			kernel.GemmPacked(min(block, rows-r), n, k, a[p*aLayout.step()+r*aLayout.ld:], aLayout.ld, b[p*size:], c[p*cLayout.step()+r*cLayout.ld:], cLayout.ld)
		}
	})
}

// convolve sets coarse to the convolution of fine.
func (w *winogradWindow) convolve(coarse, fine, weights []float32) {
	k, n := w.phaseChannels(), w.coarseC
	packed, size := w.packWeights(weights, false)
	w.eachTileRange(false, func(lo, hi int, runRanges rangeRunner) {
		tiles := hi - lo
		patchLayout, productLayout := w.layoutFor(tiles, k), w.layoutFor(tiles, n)
		memory := w.space.acquire(patchLayout.len() + productLayout.len())
		defer w.space.release(memory)
		patchPoints, productPoints := memory[:patchLayout.len()], memory[patchLayout.len():][:productLayout.len()]
		runRanges(tiles, tileGrain, func(from, to int) {
			w.patchesToPoints(patchPoints[from*patchLayout.ld:], patchLayout, fine, lo+from, lo+to)
		})
		w.multiply(runRanges, n, k, tiles, productPoints, productLayout, patchPoints, patchLayout, packed, size)
		runRanges(tiles, tileGrain, func(from, to int) {
			w.pointsToSquares(coarse, productPoints[from*productLayout.ld:], productLayout, lo+from, lo+to)
		})
	})
}

// convolveTransposed sets fine to the transposed convolution of coarse.
func (w *winogradWindow) convolveTransposed(fine, coarse, weights []float32) {
	k, n := w.coarseC, w.phaseChannels()
	packed, size := w.packWeights(weights, true)
	w.eachTileRange(true, func(lo, hi int, runRanges rangeRunner) { // a patch overlaps others of its image
		tiles := hi - lo
		squareLayout, productLayout := w.layoutFor(tiles, k), w.layoutFor(tiles, n)
		memory := w.space.acquire(squareLayout.len() + productLayout.len())
		defer w.space.release(memory)
		squarePoints, productPoints := memory[:squareLayout.len()], memory[squareLayout.len():][:productLayout.len()]
		runRanges(tiles, tileGrain, func(from, to int) {
			w.squaresToPoints(squarePoints[from*squareLayout.ld:], squareLayout, coarse, lo+from, lo+to)
		})
		w.multiply(runRanges, n, k, tiles, productPoints, productLayout, squarePoints, squareLayout, packed, size)
		tilesPerImage := w.imageTiles()
		runRanges(tiles/tilesPerImage, ceilDiv(tileGrain, tilesPerImage), func(from, to int) {
			w.pointsToPatches(fine, productPoints[from*tilesPerImage*productLayout.ld:], productLayout, lo+from*tilesPerImage, lo+to*tilesPerImage)
		})
	})
}

// weightGrad sets dw to the gradient of the weights for the gradient coarse.
func (w *winogradWindow) weightGrad(dw, fine, coarse []float32) {
	k, n := w.phaseChannels(), w.coarseC
	chunk := min(sharedTiles, w.tiles())
	patchLayout, squareLayout := w.layoutFor(chunk, k), w.layoutFor(chunk, n)
	memory := w.space.acquire(patchLayout.len() + squareLayout.len())
	defer w.space.release(memory)
	patchPoints, squarePoints := memory[:patchLayout.len()], memory[patchLayout.len():][:squareLayout.len()]
	du := w.space.floats("conv.dU", w.tile.Points()*k*n)
	rows := min(k/2, gradRows)
	blocks := ceilDiv(k, rows)
	for lo := 0; lo < w.tiles(); lo += chunk {
		hi := min(lo+chunk, w.tiles())
		kernel.Parallel(hi-lo, tileGrain, func(from, to int) {
			w.patchesToPoints(patchPoints[from*patchLayout.ld:], patchLayout, fine, lo+from, lo+to)
			w.squaresToPoints(squarePoints[from*squareLayout.ld:], squareLayout, coarse, lo+from, lo+to)
		})
		beta := float32(1)
		if lo == 0 {
			beta = 0
		}
		kernel.Parallel(w.tile.Points()*blocks, 1, func(from, to int) {
			for task := from; task < to; task++ {
				p, r := task/blocks, task%blocks*rows
				kernel.GemmSerial(true, false, min(rows, k-r), n, hi-lo, 1, patchPoints[p*patchLayout.step()+r:], patchLayout.ld, squarePoints[p*squareLayout.step():], squareLayout.ld, beta, du[(p*k+r)*n:], n)
			}
		})
	}
	kernel.Parallel(k, packRows, func(lo, hi int) {
		w.eachFilter(dw, lo, hi, func(from, _ int, g [][]float32) { w.tile.ToFilter(g, du[from*n:], k*n) })
	})
}

// pointLayout is the shape of the points of some tiles: for each point a matrix of rows that are ld apart.
type pointLayout struct{ points, rows, ld int }

func (w *winogradWindow) layoutFor(tiles, channels int) pointLayout {
	return pointLayout{w.tile.Points(), tiles, channels + rowPad}
}

func (m pointLayout) step() int { return m.rows * m.ld }
func (m pointLayout) len() int  { return m.points * m.step() }

// patchesToPoints sets dst to the points of the patches of the tiles [lo, hi).
func (w *winogradWindow) patchesToPoints(dst []float32, v pointLayout, fine []float32, lo, hi int) {
	outside := make([]float32, w.fineC)
	patch := make([][]float32, w.tile.Points())
	for tile := lo; tile < hi; tile++ {
		for phase := range w.phases() {
			w.gatherPatch(patch, fine, outside, tile, phase)
			w.tile.FromPatch(dst[(tile-lo)*v.ld+phase*w.fineC:], v.step(), patch)
		}
	}
}

// pointsToPatches sets the fine pixels of the tiles [lo, hi) from their points ms. The tiles make up whole images.
func (w *winogradWindow) pointsToPatches(fine, ms []float32, m pointLayout, lo, hi int) {
	outside := make([]float32, w.fineC)
	patch := make([][]float32, w.tile.Points())
	for tile := lo; tile < hi; tile++ {
		_, ty, tx := w.tilePosition(tile)
		for phase := range w.phases() {
			w.gatherPatch(patch, fine, outside, tile, phase)
			if ty == 0 || tx == 0 {
				w.clearOverlap(patch, ty > 0, tx > 0)
			}
			w.tile.ToPatch(patch, ms[(tile-lo)*m.ld+phase*w.fineC:], m.step())
		}
	}
}

// clearOverlap clears the pixels that ToPatch adds to, unless the tile above or the tile to the left has set them.
func (w *winogradWindow) clearOverlap(patch [][]float32, hasAbove, hasLeft bool) {
	side, overlap := w.tile.Side(), w.tile.Overlap()
	for i, pixel := range patch {
		top, left := i/side < overlap, i%side < overlap
		isSet := (top && hasAbove) || (left && hasLeft)
		if (top || left) && !isSet {
			clear(pixel)
		}
	}
}

// gatherPatch sets p to the pixels of a phase that lie under a tile. outside stands for each pixel outside of the image.
func (w *winogradWindow) gatherPatch(p [][]float32, fine, outside []float32, tile, phase int) {
	image, ty, tx := w.tilePosition(tile)
	pixels := fine[image*w.fineLen():][:w.fineLen()]
	side := w.tile.Side()
	c := w.fineC
	ky, kx := w.firstTap(phase)
	for j := range side {
		y := w.stride*(int(w.tile)*ty+j) - w.pad + ky
		for i := range side {
			x := w.stride*(int(w.tile)*tx+i) - w.pad + kx
			p[j*side+i] = outside
			if y >= 0 && y < w.fineH && x >= 0 && x < w.fineW {
				p[j*side+i] = pixels[(y*w.fineW+x)*c:][:c]
			}
		}
	}
}

// squaresToPoints sets dst to the points of the coarse squares of the tiles [lo, hi).
func (w *winogradWindow) squaresToPoints(dst []float32, m pointLayout, coarse []float32, lo, hi int) {
	outside := make([]float32, w.coarseC)
	square := make([][]float32, w.tile*w.tile)
	for tile := lo; tile < hi; tile++ {
		w.gatherSquare(square, coarse, outside, tile)
		w.tile.FromBlock(dst[(tile-lo)*m.ld:], m.step(), square)
	}
}

// pointsToSquares sets the coarse squares of the tiles [lo, hi) from their points ms.
func (w *winogradWindow) pointsToSquares(coarse, ms []float32, m pointLayout, lo, hi int) {
	outside := make([]float32, w.coarseC)
	square := make([][]float32, w.tile*w.tile)
	for tile := lo; tile < hi; tile++ {
		w.gatherSquare(square, coarse, outside, tile)
		w.tile.ToBlock(square, ms[(tile-lo)*m.ld:], m.step())
	}
}

// gatherSquare sets s to the coarse pixels of a tile. outside stands for each pixel beyond the edge of the image.
func (w *winogradWindow) gatherSquare(s [][]float32, coarse, outside []float32, tile int) {
	c, t := w.coarseC, int(w.tile)
	image, ty, tx := w.tilePosition(tile)
	for i := range s {
		y, x := t*ty+i/t, t*tx+i%t
		s[i] = outside
		if y < w.coarseH && x < w.coarseW {
			s[i] = coarse[((image*w.coarseH+y)*w.coarseW+x)*c:][:c]
		}
	}
}

// eachFilter calls f for parts of the rows [lo, hi) of U, with the taps that these rows are made from. The taps are those
// of weights, or of their gradient.
func (w *winogradWindow) eachFilter(weights []float32, lo, hi int, f func(lo, hi int, g [][]float32)) {
	for lo < hi {
		phase, c := lo/w.fineC, lo%w.fineC
		end := min(hi, (phase+1)*w.fineC)
		g := make([][]float32, w.tile.Taps())
		top, left := w.firstTap(phase)
		for i := range g {
			ky, kx := top+i/w.tile.FilterSize()*w.stride, left+i%w.tile.FilterSize()*w.stride
			g[i] = weights[((ky*w.kernel+kx)*w.fineC+c)*w.coarseC:][:(end-lo)*w.coarseC]
		}
		f(lo, end, g)
		lo = end
	}
}

// packWeights returns the points U_p of the weights, or their transposes, packed for products and size elements apart.
func (w *winogradWindow) packWeights(weights []float32, transpose bool) (packed []float32, size int) {
	n := w.phaseChannels()
	k := w.phaseChannels()
	cols := w.coarseC
	if transpose {
		k = cols
	} else {
		n = cols
	}
	size = kernel.PackedLen(k, n)
	packed = w.space.floats("conv.packed", w.tile.Points()*size)
	unit := kernel.PackUnit()
	rows := ceilDiv(packRows, unit) * unit
	kernel.Parallel(w.phaseChannels(), rows, func(lo, hi int) {
		step := (hi - lo) * cols
		u := w.space.acquire(w.tile.Points() * step)
		defer w.space.release(u)
		w.eachFilter(weights, lo, hi, func(from, to int, g [][]float32) {
			w.tile.FromFilter(u[(from-lo)*cols:], step, g)
		})
		for p := range w.tile.Points() {
			kernel.PackB(packed[p*size:][:size], transpose, k, n, lo, hi, u[p*step:], cols)
		}
	})
	return packed, size
}
