package nn

const (
	summedColumns = 32  // of a group, 4·SUMMED in device.h
	minBlockRows  = 64  // below which a block is not worth its partial sum
	maxBlocks     = 256 // of a set; one group adds them
)

// blockSums are up to two sums over the rows of a matrix, for each column and each set of rows. A kernel first sums blocks of rows
// into partial; device.h describes how.
type blockSums struct {
	partial                         []float32
	sets, rows, cols, block, blocks int
}

// newBlockSums plans sums over sets of so many rows each. Sums of different names can run side by side.
func (w *Workspace) newBlockSums(name string, sets, rows, cols int) blockSums {
	s := blockSums{sets: sets, rows: rows, cols: cols, block: max(minBlockRows, ceilDiv(rows, max(1, maxBlocks/sets)))}
	s.blocks = ceilDiv(rows, s.block)
	s.partial = w.floats(name+".blocks", 2*sets*s.blocks*cols)
	return s
}

// sumBlocks launches a kernel that takes partial, the given arguments, and BLOCKS.
func (s blockSums) sumBlocks(d Recorder, kernel string, args ...any) {
	d.Launch(kernel, s.grid(s.sets*s.blocks), append(append([]any{s.partial}, args...), s.launchArgs()...)...)
}

// addBlocks sets a to the first sums, and b from element b0 on to the second, unless b is nil. Those of the next set are setStride
// elements further.
func (s blockSums) addBlocks(d Recorder, a, b []float32, b0, setStride int) {
	grid := s.grid(s.sets)
	grid.Z = 1 + boolToInt(b != nil)
	d.Launch("add_blocks", grid, a, b, b0, setStride, s.partial, s.blocks, s.cols)
}

func (s blockSums) launchArgs() []any { return []any{s.rows, s.cols, s.block, s.blocks} }

func (s blockSums) grid(rows int) Grid {
	return Grid{X: rows, Y: ceilDiv(s.cols, summedColumns), Members: groupSize}
}

// columnSums sets sums to the sums of the columns of x, from row at on. Columns before first are summed only over the rows whose
// number is a multiple of every.
func (w *Workspace) columnSums(d Recorder, name string, sums, x []float32, at, rows, first, every int) {
	s := w.newBlockSums(name, 1, rows, len(sums))
	s.sumBlocks(d, "column_sums", x, at, first, every)
	s.addBlocks(d, sums, nil, 0, 0)
}
