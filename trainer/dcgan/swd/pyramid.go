package swd

import "swath/trainer/nn/kernel"

// smallestLevel is the smallest size in pixels of a pyramid's levels.
const smallestLevel = 16

// taps is the binomial filter for reducing and enlarging.
var taps = [5]float32{1. / 16, 4. / 16, 6. / 16, 4. / 16, 1. / 16}

// levelSizes returns the sizes of the levels of a pyramid over images of a size, largest first.
func levelSizes(size int) []int {
	sizes := []int{size}
	for size%2 == 0 && size/2 >= smallestLevel {
		size /= 2
		sizes = append(sizes, size)
	}
	return sizes
}

// laplacianPyramid returns the levels of the Laplacian pyramid of all images. Each level is the difference
// between an image and its copy that was reduced and enlarged again. The last level is the smallest
// copy.
func laplacianPyramid(images Images) []Images {
	var out []Images
	current := images
	for _, size := range levelSizes(images.Size)[1:] {
		smaller := Images{Size: size, Channels: images.Channels, Pixels: make([]float32, len(current.Pixels)/4)}
		details := Images{Size: current.Size, Channels: images.Channels, Pixels: make([]float32, len(current.Pixels))}
		kernel.Parallel(images.count(), 1, func(i, _ int) {
			downsample(smaller.image(i), current.image(i), current.Size, images.Channels)
			upsample(details.image(i), smaller.image(i), size, images.Channels)
			for j, v := range current.image(i) {
				details.image(i)[j] = v - details.image(i)[j]
			}
		})
		out = append(out, details)
		current = smaller
	}
	return append(out, current)
}

// reflectIndex reflects a position outside 0..size-1 at the pixel on the border.
func reflectIndex(i, size int) int {
	switch {
	case i < 0:
		return -i
	case i >= size:
		return 2*size - 2 - i
	}
	return i
}

// downsample filters an image of size × size and halves its height and width.
func downsample(dst, src []float32, size, channels int) {
	half, line := size/2, size*channels
	row := make([]float32, line)
	for y := range half {
		clear(row)
		for k, t := range taps {
			from := src[reflectIndex(2*y+k-2, size)*line:][:line]
			for i, v := range from {
				row[i] += t * v
			}
		}
		for x := range half {
			for c := range channels {
				sum := float32(0)
				for k, t := range taps {
					sum += t * row[reflectIndex(2*x+k-2, size)*channels+c]
				}
				dst[(y*half+x)*channels+c] = sum
			}
		}
	}
}

// upsample doubles the height and width of an image of size × size. It inserts zeros between the pixels
// and filters the result, times 4 to keep the brightness.
func upsample(dst, src []float32, size, channels int) {
	double, line := 2*size, size*channels
	row := make([]float32, line)
	for y := range double {
		clear(row)
		for k, t := range taps {
			if from := reflectIndex(y+k-2, double); from%2 == 0 {
				for i, v := range src[from/2*line:][:line] {
					row[i] += 2 * t * v
				}
			}
		}
		for x := range double {
			for c := range channels {
				sum := float32(0)
				for k, t := range taps {
					if from := reflectIndex(x+k-2, double); from%2 == 0 {
						sum += 2 * t * row[from/2*channels+c]
					}
				}
				dst[(y*double+x)*channels+c] = sum
			}
		}
	}
}
