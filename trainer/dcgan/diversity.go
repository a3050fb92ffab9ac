package dcgan

import (
	"math"

	"swath/trainer/nn/kernel"
)

// thumbnailSize is the size at which images are compared for diversity. It keeps their layout, and averages out the
// per-pixel noise that the style generator adds even after it has collapsed.
const thumbnailSize = 16

// thumbnail is the brightness of a reduced image, with mean 0 and length 1. Color and contrast are removed, because a
// collapsed generator often repeats one image in many colors.
type thumbnail [thumbnailSize * thumbnailSize]float64

// meanNeighborDistance returns the mean Euclidean distance from each thumbnail to the nearest other one, or 0 for fewer than two images.
// Unlike the mean distance between all pairs, it is also small if the images fall into several tight clusters.
func meanNeighborDistance(images []float32, size int) float64 {
	small := thumbnails(images, size)
	if len(small) < 2 {
		return 0
	}
	nearest := make([]float64, len(small))
	kernel.Parallel(len(small), 1, func(i, _ int) {
		nearest[i] = math.Inf(1)
		for j := range small {
			if j == i {
				continue
			}
			squares := 0.0
			for k := range small[j] {
				d := small[i][k] - small[j][k]
				squares += d * d
			}
			nearest[i] = min(nearest[i], squares)
		}
	})
	sum := 0.0
	for _, squares := range nearest {
		sum += math.Sqrt(squares)
	}
	return sum / float64(len(nearest))
}

// thumbnails reduces images, whose size is a multiple of thumbnailSize.
func thumbnails(images []float32, size int) []thumbnail {
	length, block := size*size*channels, size/thumbnailSize
	all := make([]thumbnail, len(images)/length)
	for i := range all {
		t := all[i][:]
		for at, v := range images[i*length:][:length] {
			y, x := at/channels/size, at/channels%size
			t[y/block*thumbnailSize+x/block] += float64(v)
		}
		mean, squares := 0.0, 0.0
		for _, v := range t {
			mean += v / float64(len(t))
		}
		for _, v := range t {
			squares += (v - mean) * (v - mean)
		}
		for j, v := range t {
			t[j] = (v - mean) / max(math.Sqrt(squares), 1e-6) // a flat image stays 0
		}
	}
	return all
}
