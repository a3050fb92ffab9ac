package dcgan

import (
	"math"

	"swath/trainer/nn/kernel"
)

// thumbnail is the size at which images are compared for diversity. It keeps pose, color and background, and averages
// out the per-pixel noise that the style generator adds even after it has collapsed.
const thumbnail = 8

// spacing returns the mean Euclidean distance from each image to the nearest other one, or 0 for fewer than two images.
// Unlike the mean distance between all pairs, it is also small if the images fall into several tight clusters.
func spacing(images []float32, size int) float64 {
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

// thumbnails averages square blocks of each image's pixels. size is a multiple of thumbnail.
func thumbnails(images []float32, size int) [][thumbnail * thumbnail * channels]float64 {
	length, block := size*size*channels, size/thumbnail
	small := make([][thumbnail * thumbnail * channels]float64, len(images)/length)
	for i := range small {
		for at, v := range images[i*length:][:length] {
			y, x, c := at/channels/size, at/channels%size, at%channels
			small[i][(y/block*thumbnail+x/block)*channels+c] += float64(v) / float64(block*block)
		}
	}
	return small
}
