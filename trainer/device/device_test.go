package device_test

import (
	"math"
	"slices"
	"testing"

	"swath/trainer/device"
	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
)

// TestMatrices: products of matrices with parts of tiles, transposed or not, of a batch, in larger ones.
func TestMatrices(t *testing.T) { testMatrices(t, devicetest.Open(t)) }

func testMatrices(t *testing.T, d *device.Device) {
	t.Helper()
	const m, n, k, outer, inner, at, row = 70, 67, 19, 2, 3, 5, 72
	const matrix = row * row
	// Small integers, so that the results are exact.
	numbers := func(seed int) []float32 {
		x := make([]float32, at+outer*inner*matrix)
		for i := range x {
			x[i] = float32((i*i+seed*i)%17 - 8)
		}
		return x
	}
	for transposed := range 4 {
		ta, tb := transposed&1, transposed>>1
		a, b, c := numbers(1), numbers(2), numbers(3)
		want := slices.Clone(c)
		for of := at; of < len(c); of += matrix {
			for i := range m {
				for j := range n {
					sum := float32(0)
					for q := range k {
						x, y := i*row+q, q*row+j
						if ta == 1 {
							x = q*row + i
						}
						if tb == 1 {
							y = j*row + q
						}
						sum += a[of+x] * b[of+y]
					}
					want[of+i*row+j] = 2*sum - want[of+i*row+j]
				}
			}
		}
		args := []any{ta, tb, m, n, k, inner, float32(2), float32(-1)}
		for _, x := range [][]float32{a, b, c} {
			args = append(args, x, at, row, inner*matrix, matrix)
		}
		d.Launch("product", nn.Grid{X: 2, Y: 2, Z: outer * inner, Members: 128}, args...)
		if err := d.Download(c); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(c, want) {
			t.Errorf("transposed %d and %d: the product differs", ta, tb)
		}
	}
}

// TestBF16: OpenCL's devices round to it, too.
func TestBF16(t *testing.T) { testPrecision(t, devicetest.Open(t), "bf16", 7) }

// testPrecision: products of numbers that have so many binary digits after the first are the same, and others are rounded
// to them. NaN and infinity stay what they are.
func testPrecision(t *testing.T, d *device.Device, precision string, digits int) {
	t.Helper()
	if err := d.SetPrecision(precision); err != nil {
		t.Fatal(err)
	}
	testMatrices(t, d)
	last, inf, nan := float32(math.Pow(2, -float64(digits))), float32(math.Inf(1)), math.Float32frombits(0x7fffffff)
	x := []float32{1 + last/4, 1 + 3*last/4, -1 - 3*last/4, 1 + 3*last/2, inf, nan}
	want := []float32{1, 1 + last, -1 - last, 1 + 2*last, inf, nan}
	y := make([]float32, len(x))
	d.Launch("product", nn.Grid{Members: 128}, 0, 0, len(x), 1, 1, 1, float32(1), float32(0), x, 0, 1, 0, 0, []float32{1}, 0, 1, 0, 0, y, 0, 1, 0, 0)
	if err := d.Download(y); err != nil {
		t.Fatal(err)
	}
	for i, w := range want {
		if y[i] != w && !(w != w && y[i] != y[i]) {
			t.Errorf("%v in %s is %v, want %v", x[i], precision, y[i], w)
		}
	}
	if err := d.SetPrecision("float32"); err != nil {
		t.Fatal(err)
	}
}

// TestProduct: a recorded launch computes with what the slices hold at each run.
func TestProduct(t *testing.T) { testProduct(t, devicetest.Open(t)) }

func testProduct(t *testing.T, d *device.Device) {
	t.Helper()
	a, b, c := []float32{1, 2, 3, 4, 5, 6}, []float32{1, 0, 2, 0, 1, 3}, make([]float32, 4)
	run := func() {
		t.Helper()
		err := d.Run("product", func() error {
			d.Launch("product", nn.Grid{X: 1, Members: 128}, 0, 1, 2, 2, 3, 1, float32(2), float32(0), a, 0, 3, 0, 0, b, 0, 3, 0, 0, c, 0, 2, 0, 0)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := d.Download(c); err != nil {
			t.Fatal(err)
		}
	}
	run()
	if want := [4]float32{14, 22, 32, 46}; [4]float32(c) != want {
		t.Errorf("got %v, want %v", c, want)
	}
	a[0] = 2
	if err := d.Upload(a); err != nil {
		t.Fatal(err)
	}
	run()
	if want := [4]float32{16, 22, 32, 46}; [4]float32(c) != want {
		t.Errorf("after another upload: got %v, want %v", c, want)
	}
}
