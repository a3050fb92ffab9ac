package nn

import "swath/trainer/nn/kernel"

// bandedWindow computes the three products of a window with few weights, such as that of a layer next to the image. A goroutine
// makes the columns of a band, which is a few rows of pixels, and multiplies them with packed weights that all goroutines
// share. It uses the result immediately, so that everything stays in its cache. More weights would not fit beside a band, and would be
// read again for each band: [window] describes how they are multiplied, and defines fine, coarse, columns and taps.
type bandedWindow struct {
	*window
	space *Workspace
}

const (
	// maxBandedWeights is the largest number of weights.
	maxBandedWeights = 1 << 15
	// maxBandElements is the largest number of elements in the columns of a band, unless a single row has more.
	maxBandElements = 1 << 16
	// bandSums is the number of parts in which rows are summed for the gradient of the weights.
	bandSums = 64
)

// isBanded reports whether bandedWindow computes the products of w. It depends on the shape only, because bandedWindow rounds differently.
func (w *window) isBanded() bool {
	return !w.isPlainProduct() && !w.usesWinograd() && w.taps()*w.coarseC <= maxBandedWeights
}

func (w *window) asBanded(space *Workspace) *bandedWindow {
	return &bandedWindow{window: w, space: space}
}

// rows is the number of coarse rows in the batch, and rowsPerBand the number of them in a band.
func (w *bandedWindow) rows() int        { return w.batch * w.coarseH }
func (w *bandedWindow) rowsPerBand() int { return max(1, maxBandElements/(w.coarseW*w.taps())) }

// pack returns the weights, or their transpose, packed for products.
func (w *bandedWindow) pack(weights []float32, transpose bool) []float32 {
	k, n := w.taps(), w.coarseC
	if transpose {
		k, n = n, k
	}
	packed := w.space.floats("conv.packed", kernel.PackedLen(k, n))
	kernel.PackB(packed, transpose, k, n, 0, w.taps(), weights, w.coarseC)
	return packed
}

// convolve sets coarse to the convolution of fine.
func (w *bandedWindow) convolve(coarse, fine, weights []float32, then func(lo, hi int)) {
	packed := w.pack(weights, false)
	kernel.Parallel(w.rows(), w.rowsPerBand(), func(lo, hi int) {
		pixels := (hi - lo) * w.coarseW
		columns := w.space.acquire(pixels * w.taps())
		defer w.space.release(columns)
		w.unfoldRows(columns, fine, lo, hi)
		kernel.GemmPacked(pixels, w.coarseC, w.taps(), columns, w.taps(), packed, coarse[lo*w.coarseW*w.coarseC:], w.coarseC)
		if then != nil {
			then(lo*w.coarseW, hi*w.coarseW)
		}
	})
}

// convolveTransposed sets fine to the transposed convolution of coarse.
func (w *bandedWindow) convolveTransposed(fine, coarse, weights []float32, then func(lo, hi int)) {
	packed := w.pack(weights, true)
	band := min(w.fineH, max(1, w.rowsPerBand()-ceilDiv(w.kernel, w.stride))*w.stride) // of an image's fine rows
	bands := ceilDiv(w.fineH, band)
	kernel.Parallel(w.batch*bands, 1, func(from, to int) {
		for task := from; task < to; task++ {
			image, y := task/bands, task%bands*band
			end := min(y+band, w.fineH)
			// The coarse rows that the band lies under.
			first := max(0, ceilDiv(max(0, y+w.pad-w.kernel+1), w.stride))
			last := max(first, min(w.coarseH, (end-1+w.pad)/w.stride+1))
			pixels, origin := (last-first)*w.coarseW, image*w.coarseH+first
			columns := w.space.acquire(pixels * w.taps())
			kernel.GemmPacked(pixels, w.taps(), w.coarseC, coarse[origin*w.coarseW*w.coarseC:], w.coarseC, packed, columns, w.taps())
			w.foldRows(fine, columns, origin, image*w.fineH+y, image*w.fineH+end)
			w.space.release(columns)
			if then != nil {
				then((image*w.fineH+y)*w.fineW, (image*w.fineH+end)*w.fineW)
			}
		}
	})
}

// weightGrad sets dw to the gradient of the weights for the gradient coarse.
func (w *bandedWindow) weightGrad(dw, fine, coarse []float32) {
	n := len(dw)
	part := ceilDiv(w.rows(), bandSums)
	partial := w.space.floats("conv.partial", ceilDiv(w.rows(), part)*n)
	kernel.Parallel(w.rows(), part, func(lo, hi int) {
		// One call may cover several parts.
		for ; lo < hi; lo += part {
			w.weightGradPart(partial[lo/part*n:][:n], fine, coarse, lo, min(lo+part, hi))
		}
	})
	sumBlocks(dw, partial)
}

// weightGradPart sets dw to the part of coarse rows [lo, hi).
func (w *bandedWindow) weightGradPart(dw, fine, coarse []float32, lo, hi int) {
	band := min(w.rowsPerBand(), hi-lo)
	columns := w.space.acquire(band * w.coarseW * w.taps())
	defer w.space.release(columns)
	beta := float32(0)
	for ; lo < hi; lo += band {
		end := min(lo+band, hi)
		w.unfoldRows(columns, fine, lo, end)
		kernel.GemmSerial(true, false, w.taps(), w.coarseC, (end-lo)*w.coarseW, 1, columns, w.taps(), coarse[lo*w.coarseW*w.coarseC:], w.coarseC, beta, dw, w.coarseC)
		beta = 1
	}
}
