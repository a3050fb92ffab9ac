package nn

import (
	"math"
	"slices"
)

// sample collects what a device computes, and what the CPU computes from the same numbers.
type sample struct {
	device   Device
	random   *Rand
	launches []func()
	got      [][]float32
	want     []float32
}

func (s *sample) noise(size int) []float32 {
	x := make([]float32, size)
	Normal(1)(x, s.random)
	return x
}

// rounded returns factors as the device multiplies them.
func (s *sample) rounded(x []float32) []float32 {
	x = slices.Clone(x)
	for i := range x {
		x[i] = roundTo(s.device.Arithmetic().Precision, x[i])
	}
	return x
}

func (s *sample) add(got, want []float32, launch func()) {
	s.launches, s.got, s.want = append(s.launches, launch), append(s.got, got), append(s.want, want...)
}

func (s *sample) compute() (got, want []float32, err error) {
	err = s.device.Run(s, func() error {
		for _, launch := range s.launches {
			launch()
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	results, err := s.device.Fetch(s.got...)()
	return slices.Concat(results...), s.want, err
}

// SampleProducts computes a fixed sample of matrix products on a device, and on the CPU with factors rounded to the device's
// precision. Both round the same factors in the same way, so the results differ only by the order of the sums in any precision.
// The sample has each kernel for products that the device uses in that precision, whole and partial tiles, and sums in parts.
func SampleProducts(d Device) (got, want []float32, err error) {
	s := &sample{device: d, random: NewRand(1)}
	for transposed := range 4 {
		s.addMatrices(generalTile, product{transA: transposed&1 != 0, transB: transposed&2 != 0, m: generalTile.rows + 3, n: generalTile.cols + 1, k: 21})
	}
	if a := d.Arithmetic(); a.TensorCores {
		for _, size := range tensorTiles[a.Precision] {
			for transposed := range 3 { // the first part of the sum has more strips than local memory holds
				s.addMatrices(size, product{transA: transposed == 1, transB: transposed == 2, m: size.rows + 4, n: size.cols - 4, k: 5*stripDepth + 4})
			}
			s.addConvolutions(size)
		}
	}
	return s.compute()
}

// addMatrices adds a product of noise with the sizes of p. The last strip of its sum is a part of its own.
func (s *sample) addMatrices(size tile, p product) {
	p.alpha, p.beta = 0.5, 0.25
	p.a, p.b, p.c = matrices{x: s.noise(p.m * p.k), rowStride: p.k}, matrices{x: s.noise(p.k * p.n), rowStride: p.n}, matrices{x: s.noise(p.m * p.n), rowStride: p.n}
	if p.transA {
		p.a.rowStride = p.m
	}
	if p.transB {
		p.b.rowStride = p.k
	}
	a, b := p.a, p.b
	a.x, b.x = s.rounded(a.x), s.rounded(b.x)
	want := make([]float32, p.m*p.n)
	for i := range want {
		sum := 0.0
		for l := range p.k {
			sum += float64(a.element(p.transA, i/p.n, l)) * float64(b.element(p.transB, l, i%p.n))
		}
		want[i] = p.alpha*float32(sum) + p.beta*p.c.x[i]
	}
	s.add(p.c.x, want, func() { p.launchAs(s.device, NewWorkspace(), tiling{size, p.k / stripDepth * stripDepth}) })
}

// addConvolutions adds the products of a window that unfolds its images in them.
func (s *sample) addConvolutions(size tile) {
	w := &window{batch: 3, fineH: 4, fineW: 8, fineC: stripDepth, coarseH: 2, coarseW: 4, coarseC: stripDepth, kernel: 4, stride: 2, pad: 1}
	fine, coarse, weights := s.noise(w.batch*w.fineLen()), s.noise(w.batch*w.coarseLen()), s.noise(w.taps()*w.coarseC)
	down, up, dw := make([]float32, len(coarse)), make([]float32, len(fine)), make([]float32, len(weights))
	space := NewWorkspace()
	w.convolve(down, s.rounded(fine), s.rounded(weights), space, nil)
	w.convolveTransposed(up, s.rounded(coarse), s.rounded(weights), space, nil)
	w.weightGrad(dw, s.rounded(fine), s.rounded(coarse), space)
	add := func(want []float32, p product, depth int) {
		s.add(p.c.x, want, func() { p.launchAs(s.device, space, tiling{size, min(depth, p.k)}) })
	}
	add(down, w.downProduct(s.noise(len(down)), fine, weights), 9*stripDepth)
	add(up, w.upProduct(s.noise(len(up)), coarse, weights), math.MaxInt)
	add(dw, w.weightGradProduct(s.noise(len(dw)), fine, coarse), stripDepth)
}

// SampleLongSums computes fixed column sums on a device and on the CPU. They have more blocks of rows than a group has members for,
// which a small model never reaches.
func SampleLongSums(d Device) (got, want []float32, err error) {
	const rows, cols = 17*minBlockRows + 3, 4
	s := &sample{device: d, random: NewRand(1)}
	x, sums, wantSums := s.noise(rows*cols), make([]float32, cols), make([]float32, cols)
	for i, v := range x {
		wantSums[i%cols] += v
	}
	s.add(sums, wantSums, func() { NewWorkspace().columnSums(d, "sample", sums, x, 0, rows, 0, 1) })
	return s.compute()
}

func (m matrices) element(transposed bool, row, col int) float32 {
	if transposed {
		row, col = col, row
	}
	return m.x[m.offset+row*m.rowStride+col]
}

// roundTo rounds a finite factor as product.cl does: ties go away from 0 in tf32, and to even in bf16.
func roundTo(precision string, x float32) float32 {
	b := math.Float32bits(x)
	switch precision {
	case "tf32":
		b = (b + 0x1000) & 0xffffe000
	case "bf16":
		b = (b + 0x7fff + b>>16&1) & 0xffff0000
	}
	return math.Float32frombits(b)
}
