package winograd

import "unsafe"

// portable is the implementation in plain Go, and the one to read first.
var portable = set{
	small: transforms{
		fromPatch: newTransformToPoints(3, 3, patchSmall), fromBlock: newTransformToPoints(2, 3, blockSmall), fromFilter: newTransformToPoints(2, 3, blockSmall),
		toPatch: newTransformFromPoints(3, 3, 1, patchSmallT), toBlock: newTransformFromPoints(2, 3, 0, blockSmallT), toFilter: newTransformFromPoints(2, 3, 0, blockSmallT),
	},
	medium: transforms{
		fromPatch: newTransformToPoints(5, 5, patchLarge), fromBlock: newTransformToPoints(3, 5, blockMedium), fromFilter: newTransformToPoints(3, 5, filterMedium),
		toPatch: newTransformFromPoints(5, 5, 2, patchLargeT), toBlock: newTransformFromPoints(3, 5, 0, blockMediumT), toFilter: newTransformFromPoints(3, 5, 0, filterMediumT),
	},
	large: transforms{
		fromPatch: newTransformToPoints(5, 5, patchLarge), fromBlock: newTransformToPoints(4, 5, blockLarge), fromFilter: newTransformToPoints(2, 5, filterLarge),
		toPatch: newTransformFromPoints(5, 5, 1, patchLargeT), toBlock: newTransformFromPoints(4, 5, 0, blockLargeT), toFilter: newTransformFromPoints(2, 5, 0, filterLargeT),
	},
}

// line is a row or a column; small tiles leave the end of it unused.
type line [5]float32

// A transform is described for one axis, as the product of a line and the matrix in its comment. Products with factors
// other than powers of two are rounded by a conversion, so that it makes no difference whether Go fuses operations.

// ⎛1 -1  0⎞
// ⎜0  1  0⎟
// ⎝0 -1  1⎠
func patchSmall(d line) line { return line{d[0] - d[1], d[1], d[2] - d[1]} }

func patchSmallT(m line) line { return line{m[0], m[1] - m[0] - m[2], m[2]} }

// ⎛1 0⎞
// ⎜1 1⎟
// ⎝0 1⎠
func blockSmall(y line) line { return line{y[0], y[0] + y[1], y[1]} }

func blockSmallT(m line) line { return line{m[0] + m[1], m[1] + m[2]} }

// ⎛1 -1½ -1½   1   0⎞
// ⎜0  -1  2½  -1   0⎟
// ⎜0   1   ½  -½   0⎟
// ⎜0  -½   ½   1   0⎟
// ⎝0   1 -1½ -1½   1⎠
func patchLarge(d line) line {
	return line{
		d[0] + d[3] - float32(1.5*(d[1]+d[2])),
		float32(2.5*d[2]) - (d[1] + d[3]),
		d[1] + 0.5*(d[2]-d[3]),
		d[3] + 0.5*(d[2]-d[1]),
		d[1] + d[4] - float32(1.5*(d[2]+d[3])),
	}
}

func patchLargeT(m line) line {
	first, last := float32(1.5*m[0]), float32(1.5*m[4])
	return line{
		m[0],
		m[2] - m[1] - 0.5*m[3] + (m[4] - first),
		float32(2.5*m[1]) + 0.5*(m[2]+m[3]) - (first + last),
		m[3] - m[1] - 0.5*m[2] + (m[0] - last),
		m[4],
	}
}

// ⎛1  0  0  0⎞
// ⎜1 -1  1 -1⎟
// ⎜8  4  2  1⎟
// ⎜1  2  4  8⎟
// ⎝0  0  0  1⎠
func blockLarge(y line) line {
	return line{
		y[0],
		y[0] + y[2] - (y[1] + y[3]),
		y[3] + 2*y[2] + 4*y[1] + 8*y[0],
		y[0] + 2*y[1] + 4*y[2] + 8*y[3],
		y[3],
	}
}

func blockLargeT(m line) line {
	return line{
		m[0] + m[1] + m[3] + 8*m[2],
		2*m[3] - m[1] + 4*m[2],
		m[1] + 2*m[2] + 4*m[3],
		m[4] - m[1] + m[2] + 8*m[3],
	}
}

// ⎛1    0 ⎞
// ⎜2/9 -2/9⎟
// ⎜2/9  1/9⎟
// ⎜1/9  2/9⎟
// ⎝0    1 ⎠
func filterLarge(g line) line {
	return line{g[0], 2 * ninth * (g[0] - g[1]), ninth * (g[1] + 2*g[0]), ninth * (g[0] + 2*g[1]), g[1]}
}

func filterLargeT(m line) line {
	return line{
		m[0] + float32(ninth*(m[3]+2*(m[1]+m[2]))),
		m[4] + float32(ninth*(m[2]+2*(m[3]-m[1]))),
	}
}

// ⎛1  0 0⎞
// ⎜1 -1 1⎟
// ⎜4  2 1⎟
// ⎜1  2 4⎟
// ⎝0  0 1⎠
func blockMedium(y line) line {
	return line{y[0], y[0] + y[2] - y[1], y[2] + 2*y[1] + 4*y[0], y[0] + 2*y[1] + 4*y[2], y[2]}
}

func blockMediumT(m line) line {
	return line{m[0] + m[1] + m[3] + 4*m[2], 2*(m[2]+m[3]) - m[1], m[4] + m[1] + m[2] + 4*m[3]}
}

// filterMedium has the matrix of blockMedium, with the rows multiplied by 1, 2/9, 1/9, 1/9 and 1.
func filterMedium(g line) line { return filterScale(blockMedium(g)) }

func filterMediumT(m line) line { return blockMediumT(filterScale(m)) }

func filterScale(m line) line {
	return line{m[0], float32(2 * ninth * m[1]), float32(ninth * m[2]), float32(ninth * m[3]), m[4]}
}

const ninth float32 = 1.0 / 9

// transformRowsAndColumns applies f to the rows of a square, then to its columns. Rows from the given number on are zero.
func transformRowsAndColumns(x *[5]line, rows int, f func(line) line) {
	for r := range rows {
		x[r] = f(x[r])
	}
	for c := range x {
		var column line
		for r := range rows {
			column[r] = x[r][c]
		}
		for r, v := range f(column) {
			x[r][c] = v
		}
	}
}

// newTransformToPoints returns the transform to side×side points of squares of size×size vectors.
func newTransformToPoints(size, side int, f func(line) line) func(points []float32, step int, x *[]float32, n int) {
	return func(points []float32, step int, x *[]float32, n int) {
		vectors := unsafe.Slice(x, size*size)
		for i := range n {
			var square [5]line
			for j, v := range vectors {
				square[j/size][j%size] = v[i]
			}
			transformRowsAndColumns(&square, size, f)
			for p := range side * side {
				points[p*step+i] = square[p/side][p%side]
			}
		}
	}
}

// newTransformFromPoints returns the transform of side×side points to squares of size×size vectors. It adds to the first overlap rows
// and columns instead of setting them.
func newTransformFromPoints(size, side, overlap int, f func(line) line) func(x *[]float32, points []float32, step int, n int) {
	return func(x *[]float32, points []float32, step int, n int) {
		vectors := unsafe.Slice(x, size*size)
		for i := range n {
			var square [5]line
			for p := range side * side {
				square[p/side][p%side] = points[p*step+i]
			}
			transformRowsAndColumns(&square, side, f)
			for j, v := range vectors {
				if j/size < overlap || j%size < overlap {
					v[i] += square[j/size][j%size]
				} else {
					v[i] = square[j/size][j%size]
				}
			}
		}
	}
}
