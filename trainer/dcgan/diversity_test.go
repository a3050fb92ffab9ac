package dcgan

import (
	"math"
	"slices"
	"testing"

	"swath/trainer/nn"
)

func TestSpacingDetectsCollapse(t *testing.T) {
	const size, count = 16, 40
	const length = size * size * channels
	draw := func(modes int, noise float64) float64 {
		r := nn.NewRand(1)
		images := make([]float32, count*length)
		nn.Normal(0.5)(images[:modes*length], r)
		for at := modes * length; at < len(images); at++ {
			images[at] = images[at%(modes*length)] + float32(noise*r.Normal())
		}
		return meanNeighborDistance(images, size)
	}
	// The mean distance between all pairs would be 0.8 of the diverse images' with 5 modes.
	if ratio := draw(5, 0.02) / draw(count, 0); ratio > 0.1 {
		t.Errorf("5 modes have %.2f of the spacing of distinct images", ratio)
	}
	// An image whose upper half is brighter by the contrast, with a tint in its first channel.
	halves := func(contrast, tint float32) []float32 {
		image := slices.Concat(slices.Repeat([]float32{contrast}, length/2), make([]float32, length/2))
		for at := 0; at < length; at += channels {
			image[at] += tint
		}
		return image
	}
	for _, c := range []struct {
		name   string
		images []float32
		want   float64
	}{
		{"one image", halves(1, 0), 0},
		{"one layout in two colors", slices.Concat(halves(1, 0), halves(0.25, -0.5)), 0},
		{"two of a layout, and its negative", slices.Concat(halves(1, 0), halves(0.5, 0), halves(-1, 0)), 2.0 / 3},
		{"a layout and a flat image", slices.Concat(halves(1, 0), halves(0, 0.5)), 1},
	} {
		if got := meanNeighborDistance(c.images, size); !(math.Abs(got-c.want) < 1e-6) {
			t.Errorf("%s: the spacing is %v, want %v", c.name, got, c.want)
		}
	}
}
