package trainer

import (
	"slices"
	"strings"
	"testing"

	"swath/trainer/data"
	"swath/trainer/nn"
)

// noiseDataset has 128 random color images.
func noiseDataset(size int) *data.Dataset {
	d := &data.Dataset{Name: "noise", Channels: 3, Height: size, Width: size, Mean: []float64{0.4, 0.5, 0.6}, Std: []float64{0.1, 0.2, 0.3}}
	d.Train = data.Split{Images: make([]uint8, 128*d.ImageLen()), Labels: make([]int, 128)}
	r := nn.NewRand(1)
	for i := range d.Train.Images {
		d.Train.Images[i] = uint8(r.Uint64())
	}
	return d
}

func TestFillInParallel(t *testing.T) {
	d := noiseDataset(32)
	idx := data.ShuffledOrder(128, 1, 1)[:101] // the last part is incomplete
	want := make([]float32, len(idx)*d.ImageLen())
	if err := d.FillNormalizedBatch(want, d.Train, idx); err != nil {
		t.Fatal(err)
	}
	got := make([]float32, len(want))
	if err := FillInParallel(d.FillNormalizedBatch, got, d.Train, idx); err != nil || !slices.Equal(got, want) {
		t.Errorf("the parts differ from the whole batch (error %v)", err)
	}
	if err := FillInParallel(d.FillInterleavedBatch, got, d.Train, idx); err != nil {
		t.Fatal(err)
	}
	const plane = 32 * 32
	for i, w := range want {
		image, channel, pixel := i/d.ImageLen(), i/plane%3, i%plane
		if g := got[image*d.ImageLen()+pixel*3+channel]; g != w {
			t.Fatalf("interleaved image %d, pixel %d, channel %d is %v, want %v", image, pixel, channel, g, w)
		}
	}
	idx[100] = 128
	if err := FillInParallel(d.FillNormalizedBatch, got, d.Train, idx); err == nil || !strings.Contains(err.Error(), "image 128 is outside") {
		t.Errorf("an image outside the split gives the error %v", err)
	}
}

func BenchmarkFillInParallel(b *testing.B) {
	run := func(name string, d *data.Dataset, fill func([]float32, data.Split, []int) error) {
		b.Run(name, func(b *testing.B) {
			dst, idx := make([]float32, len(d.Train.Images)), data.ShuffledOrder(128, 1, 1)
			for b.Loop() {
				if err := FillInParallel(fill, dst, d.Train, idx); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	small, large := noiseDataset(32), noiseDataset(64)
	run("planes of 32", small, small.FillNormalizedBatch)
	run("interleaved of 64", large, large.FillInterleavedBatch)
}
