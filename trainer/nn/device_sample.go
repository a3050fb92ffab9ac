package nn

import "math"

// SampleProducts computes a fixed sample of matrix products on a device, and on the CPU with factors rounded to the device's
// precision: float32, tf32 or bf16. Both round the same factors in the same way, so the results differ only by the order
// of the sums in any precision. The sample has each kind of transposition, and whole and partial tiles.
func SampleProducts(d Device, precision string) (got, want []float32, err error) {
	const m, n, k, alpha, beta = tile + 3, tile + 1, 21, 0.5, 0.25
	r := NewRand(1)
	noise := func(size int) []float32 {
		x := make([]float32, size)
		Normal(1)(x, r)
		return x
	}
	a, b := noise(m*k), noise(k*n)
	got = noise(4 * m * n)
	var products []product
	for at := range 4 {
		p := product{transA: at&1 != 0, transB: at&2 != 0, m: m, n: n, k: k, alpha: alpha, beta: beta,
			a: matrices{x: a, rowStride: k}, b: matrices{x: b, rowStride: n}, c: matrices{x: got, offset: at * m * n, rowStride: n}}
		if p.transA {
			p.a.rowStride = m
		}
		if p.transB {
			p.b.rowStride = k
		}
		products = append(products, p)
		for i := range m * n {
			sum := 0.0
			for l := range k {
				sum += roundTo(precision, p.a.element(p.transA, i/n, l)) * roundTo(precision, p.b.element(p.transB, l, i%n))
			}
			want = append(want, float32(alpha*sum)+beta*got[p.c.offset+i])
		}
	}
	err = d.Run(&got[0], func() error {
		for _, p := range products {
			p.launch(d)
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return got, want, d.Download(got)
}

// SampleLongSums computes fixed column sums on a device and on the CPU. They take the path of sums over thousands of rows,
// which a small model never reaches.
func SampleLongSums(d Device) (got, want []float32, err error) {
	const n, cols = rowBlock + 3, 5
	x := make([]float32, n*cols)
	Normal(1)(x, NewRand(1))
	got, want = make([]float32, cols), make([]float32, cols)
	for i, v := range x {
		want[i%cols] += v
	}
	err = d.Run(&got[0], func() error {
		NewWorkspace().addBlocks(d, got, x, n, cols)
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return got, want, d.Download(got)
}

func (m matrices) element(transposed bool, row, col int) float32 {
	if transposed {
		row, col = col, row
	}
	return m.x[m.offset+row*m.rowStride+col]
}

// roundTo rounds a finite factor as product.cl does: ties go away from 0 in tf32, and to even in bf16.
func roundTo(precision string, x float32) float64 {
	b := math.Float32bits(x)
	switch precision {
	case "tf32":
		b = (b + 0x1000) & 0xffffe000
	case "bf16":
		b = (b + 0x7fff + b>>16&1) & 0xffff0000
	}
	return float64(math.Float32frombits(b))
}
