package nn

import (
	"fmt"

	"swath/trainer/nn/kernel"
)

// window is the geometry that a convolution and its transpose share: a square kernel
// slides over a fine grid of pixels, and each of its places is one pixel of a coarse
// grid. Images are NHWC: pixel by pixel, the channels of a pixel side by side. The
// weights are a matrix of taps × coarse channels, where a tap is (ky, kx, fine channel).
//
// Three products serve both layers in both directions. For short, down is convolve, up is convolveTransposed, and
// wgrad is weightGrad:
//
//	            convolution   transposed convolution
//	forward     down          up
//	dx          up            down
//	dW          wgrad         wgrad
//
// down is columns·W for columns = unfold(fine), a row of taps for each coarse pixel
// ("im2col"); up, its transpose, is fold(coarse·Wᵀ); wgrad is columnsᵀ·coarse.
// Columns exist only for a few images at a time, so that they stay in a cache. Where there are few weights they exist
// only for a few rows of an image, see [bandedWindow]. Windows of 3×3 with stride 1, or of 4×4 with stride 2, need no
// columns if they have many channels, see [winogradWindow].
type window struct {
	batch                     int
	fineH, fineW, fineC       int
	coarseH, coarseW, coarseC int
	kernel, stride, pad       int
}

// convWindow is the window of a convolution: x is its fine grid.
func convWindow(batch, height, width, channels, out, kernel, stride, pad int) (window, error) {
	w := window{batch: batch, fineH: height, fineW: width, fineC: channels, coarseC: out, kernel: kernel, stride: stride, pad: pad}
	if err := w.check(); err != nil {
		return w, err
	}
	if height+2*pad < kernel || width+2*pad < kernel {
		return w, fmt.Errorf("a kernel of %d×%d does not fit images of %d×%d with a border of %d", kernel, kernel, height, width, pad)
	}
	w.coarseH, w.coarseW = (height+2*pad-kernel)/stride+1, (width+2*pad-kernel)/stride+1
	return w, nil
}

// transposedWindow is the window of a transposed convolution: x is its coarse grid.
func transposedWindow(batch, height, width, channels, out, kernel, stride, pad int) (window, error) {
	w := window{batch: batch, coarseH: height, coarseW: width, coarseC: channels, fineC: out, kernel: kernel, stride: stride, pad: pad}
	if err := w.check(); err != nil {
		return w, err
	}
	w.fineH, w.fineW = (height-1)*stride-2*pad+kernel, (width-1)*stride-2*pad+kernel
	if w.fineH <= 0 || w.fineW <= 0 {
		return w, fmt.Errorf("images of %d×%d have no pixels left after a border of %d is cut off", height, width, pad)
	}
	return w, nil
}

func (w *window) check() error {
	if w.kernel <= 0 || w.stride <= 0 || w.pad < 0 || w.pad >= w.kernel {
		return fmt.Errorf("kernel %d, stride %d and padding %d cannot be combined: want kernel > padding >= 0 and stride >= 1", w.kernel, w.stride, w.pad)
	}
	if w.fineC <= 0 || w.coarseC <= 0 {
		return fmt.Errorf("%d and %d channels, want at least 1 each", w.fineC, w.coarseC)
	}
	return nil
}

// taps is the length of a row of columns.
func (w *window) taps() int { return w.kernel * w.kernel * w.fineC }

// coarsePixels and the lengths are of one image.
func (w *window) coarsePixels() int { return w.coarseH * w.coarseW }
func (w *window) coarseLen() int    { return w.coarsePixels() * w.coarseC }
func (w *window) fineLen() int      { return w.fineH * w.fineW * w.fineC }

// isPlainProduct reports whether the fine images already are the columns: the kernel covers an
// image exactly, or is a single pixel. The layer is a plain matrix product then.
func (w *window) isPlainProduct() bool {
	covers := w.pad == 0 && w.kernel == w.fineH && w.kernel == w.fineW
	return covers || (w.kernel == 1 && w.stride == 1)
}

// Columns are made for as many images at a time as fill columnElements. But each matrix
// product gets at least columnRows rows, because it packs the weights anew.
const (
	columnElements = 1 << 20
	columnRows     = 2048
)

// imagesPerChunk is the number of images whose columns are made at a time. It depends on the
// shape only, because the sum over each chunk is rounded.
func (w *window) imagesPerChunk() int {
	if w.isPlainProduct() {
		return w.batch
	}
	images := max((columnRows+w.coarsePixels()-1)/w.coarsePixels(), columnElements/(w.coarsePixels()*w.taps()))
	return min(images, w.batch)
}

// columnScratch is the scratch memory that the products need, which all layers of a net share.
func (w *window) columnScratch(space *Workspace) []float32 {
	if w.isPlainProduct() {
		return nil
	}
	return space.floats("conv.columns", w.imagesPerChunk()*w.coarsePixels()*w.taps())
}

// eachChunk calls f for consecutive images [lo, hi) with their columns.
func (w *window) eachChunk(fine, columns []float32, f func(lo, hi int, columns []float32)) {
	if w.isPlainProduct() {
		f(0, w.batch, fine)
		return
	}
	for lo := 0; lo < w.batch; lo += w.imagesPerChunk() {
		hi := min(lo+w.imagesPerChunk(), w.batch)
		w.unfold(columns, fine, lo, hi)
		f(lo, hi, columns)
	}
}

// convolve sets coarse to the convolution of fine. If then is not nil, it is called for ranges [lo, hi) of coarse pixels that
// are done. Together the ranges are all pixels. Calls may run at the same time.
func (w *window) convolve(coarse, fine, weights []float32, space *Workspace, then func(lo, hi int)) {
	switch {
	case w.isBanded():
		w.asBanded(space).convolve(coarse, fine, weights, then)
		return
	case w.usesWinograd():
		w.asWinograd(space).convolve(coarse, fine, weights)
	default:
		w.eachChunk(fine, w.columnScratch(space), func(lo, hi int, columns []float32) { w.convolveColumns(coarse, columns, weights, lo, hi) })
	}
	eachPixel(w.batch*w.coarsePixels(), then)
}

// eachPixel calls then, unless it is nil, in parallel for ranges of all pixels.
func eachPixel(pixels int, then func(lo, hi int)) {
	if then != nil {
		kernel.Parallel(pixels, rowBlock, then)
	}
}

// weightGrad sets dw to the gradient of the weights for the gradient of coarse.
func (w *window) weightGrad(dw, fine, coarse []float32, space *Workspace) {
	switch {
	case w.isBanded():
		w.asBanded(space).weightGrad(dw, fine, coarse)
	case w.usesWinograd():
		w.asWinograd(space).weightGrad(dw, fine, coarse)
	default:
		w.eachChunk(fine, w.columnScratch(space), func(lo, hi int, columns []float32) { w.weightGradColumns(dw, columns, coarse, lo, hi) })
	}
}

// convolveAndWeightGrad computes both with the same columns, where there are any. It leaves out a result that is nil.
func (w *window) convolveAndWeightGrad(dcoarse, dw, fine, coarse, weights []float32, space *Workspace) {
	switch {
	case dcoarse == nil && dw == nil: // neither result is wanted
	case dw == nil:
		w.convolve(dcoarse, fine, weights, space, nil)
	case dcoarse == nil:
		w.weightGrad(dw, fine, coarse, space)
	case w.isBanded(), w.usesWinograd():
		w.convolve(dcoarse, fine, weights, space, nil)
		w.weightGrad(dw, fine, coarse, space)
	default:
		w.eachChunk(fine, w.columnScratch(space), func(lo, hi int, columns []float32) {
			w.convolveColumns(dcoarse, columns, weights, lo, hi)
			w.weightGradColumns(dw, columns, coarse, lo, hi)
		})
	}
}

// convolveTransposed sets fine to the transposed convolution of coarse. It calls then for fine pixels as convolve does for coarse ones.
func (w *window) convolveTransposed(fine, coarse, weights []float32, space *Workspace, then func(lo, hi int)) {
	switch {
	case w.isBanded():
		w.asBanded(space).convolveTransposed(fine, coarse, weights, then)
		return
	case w.usesWinograd():
		w.asWinograd(space).convolveTransposed(fine, coarse, weights)
	default:
		w.convolveTransposedColumns(fine, coarse, weights, w.columnScratch(space))
	}
	eachPixel(w.batch*w.fineH*w.fineW, then)
}

// convolveColumns sets coarse, for the images [lo, hi), to columns·W.
func (w *window) convolveColumns(coarse, columns, weights []float32, lo, hi int) {
	kernel.Gemm(false, false, (hi-lo)*w.coarsePixels(), w.coarseC, w.taps(), 1, columns, w.taps(), weights, w.coarseC, 0,
		coarse[lo*w.coarseLen():], w.coarseC)
}

// weightGradColumns adds columnsᵀ·coarse, for the images [lo, hi), to dw, or sets dw to it if
// these are the first.
func (w *window) weightGradColumns(dw, columns, coarse []float32, lo, hi int) {
	beta := float32(1)
	if lo == 0 {
		beta = 0
	}
	kernel.Gemm(true, false, w.taps(), w.coarseC, (hi-lo)*w.coarsePixels(), 1, columns, w.taps(), coarse[lo*w.coarseLen():], w.coarseC, beta, dw, w.coarseC)
}

// convolveTransposedColumns sets fine to fold(coarse·Wᵀ).
func (w *window) convolveTransposedColumns(fine, coarse, weights, columns []float32) {
	product := func(dst []float32, lo, hi int) {
		kernel.Gemm(false, true, (hi-lo)*w.coarsePixels(), w.taps(), w.coarseC, 1, coarse[lo*w.coarseLen():], w.coarseC, weights, w.coarseC, 0, dst, w.taps())
	}
	if w.isPlainProduct() {
		product(fine, 0, w.batch)
		return
	}
	for lo := 0; lo < w.batch; lo += w.imagesPerChunk() {
		hi := min(lo+w.imagesPerChunk(), w.batch)
		product(columns, lo, hi)
		w.fold(fine, columns, lo, hi)
	}
}

// kernelSpanInImage returns which of the kernel's columns (or rows) lie inside an image of size
// pixels when the kernel stands at the given place: [lo, hi), and the pixel under lo.
func (w *window) kernelSpanInImage(place, size int) (lo, hi, pixel int) {
	first := place*w.stride - w.pad
	lo, hi = max(0, -first), min(w.kernel, size-first)
	return lo, max(lo, hi), first + lo
}

// unfold copies the pixels under the kernel at each place of the images [lo, hi) into a
// row of columns. Pixels outside of the image are zeros.
func (w *window) unfold(columns, fine []float32, lo, hi int) {
	row := w.coarseW * w.taps()
	kernel.Parallel((hi-lo)*w.coarseH, max(1, elementGrain/row), func(from, to int) {
		w.unfoldRows(columns[from*row:], fine, lo*w.coarseH+from, lo*w.coarseH+to)
	})
}

// unfoldRows is unfold for the rows [from, to) of coarse pixels, counted through the batch.
func (w *window) unfoldRows(columns, fine []float32, from, to int) {
	c, line := w.fineC, w.kernel*w.fineC
	for r := from; r < to; r++ {
		image := fine[r/w.coarseH*w.fineLen():][:w.fineLen()]
		y0, y1, y := w.kernelSpanInImage(r%w.coarseH, w.fineH)
		for ox := range w.coarseW {
			dst := columns[((r-from)*w.coarseW+ox)*w.taps():][:w.taps()]
			x0, x1, x := w.kernelSpanInImage(ox, w.fineW)
			clear(dst[:y0*line])
			clear(dst[y1*line:])
			for ky := y0; ky < y1; ky++ {
				taps, src := dst[ky*line:(ky+1)*line], ((y+ky-y0)*w.fineW+x)*c
				if x1-x0 == w.kernel && line == 12 {
					// Four pixels of three colours: a call that copies them takes longer than the copying.
					*(*[12]float32)(taps) = *(*[12]float32)(image[src:])
					continue
				}
				clear(taps[:x0*c])
				copy(taps[x0*c:x1*c], image[src:])
				clear(taps[x1*c:])
			}
		}
	}
}

// fold is the transpose of unfold: each fine pixel of the images [lo, hi) becomes the
// sum of the taps that lie on it. One goroutine sums a row of pixels, always in the
// same order, so that no two goroutines add to the same pixel.
func (w *window) fold(fine, columns []float32, lo, hi int) {
	kernel.Parallel((hi-lo)*w.fineH, max(1, elementGrain/(w.fineW*w.fineC)), func(from, to int) {
		w.foldRows(fine, columns, lo*w.coarseH, lo*w.fineH+from, lo*w.fineH+to)
	})
}

// foldRows is fold for the rows [from, to) of fine pixels. columns begins with row first of the coarse pixels. All rows are
// counted through the batch.
func (w *window) foldRows(fine, columns []float32, first, from, to int) {
	c, line := w.fineC, w.kernel*w.fineC
	row := w.fineW * c
	for r := from; r < to; r++ {
		image, y := r/w.fineH, r%w.fineH
		dst := fine[r*row:][:row]
		clear(dst)
		for ky := (y + w.pad) % w.stride; ky < w.kernel && ky <= y+w.pad; ky += w.stride {
			oy := (y + w.pad - ky) / w.stride
			if oy >= w.coarseH {
				continue
			}
			for ox := range w.coarseW {
				x0, x1, x := w.kernelSpanInImage(ox, w.fineW)
				taps := columns[((image*w.coarseH+oy-first)*w.coarseW+ox)*w.taps()+ky*line:]
				add(dst[x*c:(x+x1-x0)*c], taps[x0*c:x1*c])
			}
		}
	}
}

// add adds src to dst.
func add(dst, src []float32) {
	if len(dst) >= 16 {
		kernel.Add(dst, dst, src)
		return
	}
	for i, v := range src[:len(dst)] {
		dst[i] += v
	}
}
