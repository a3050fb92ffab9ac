package vit

import (
	"slices"

	"swath/trainer/data"
	"swath/trainer/nn"
	"swath/trainer/nn/kernel"
)

// cropPadding is the width in pixels of the black border around an image, before an image of the
// original size is cropped.
const cropPadding = 4

// augmentStream separates the random numbers of augmentation from others with the same seed.
const augmentStream = 0xa09

// augmentation changes training images before the model sees them. It is the usual recipe for CIFAR-10
// (He et al. 2016, section 4.2): a horizontal flip, and a crop of the image with a black border of four
// pixels. The change of an image depends only on the seed, the epoch, and the image's index in the
// split.
type augmentation struct {
	crop                    bool
	seed                    uint64
	channels, height, width int
	black                   []float32 // the normalised value of black in each channel
}

// newAugmentation returns the augmentation of a configuration; nil for none.
func newAugmentation(c *Config, d *data.Dataset) (*augmentation, error) {
	if c.Augment == "none" {
		return nil, nil
	}
	a := &augmentation{crop: c.Augment == "flip_crop", seed: c.Seed, channels: d.Channels, height: d.Height, width: d.Width}
	// Normalise a black image like any other image.
	n, plane := d.ImageLen(), d.Height*d.Width
	pixels := make([]float32, n)
	if err := d.FillNormalizedBatch(pixels, data.Split{Images: make([]uint8, n), Labels: []int{0}}, []int{0}); err != nil {
		return nil, err
	}
	for ch := range d.Channels {
		a.black = append(a.black, pixels[ch*plane])
	}
	return a, nil
}

// apply changes the images of a batch in an epoch. idx are their indices in the split.
func (a *augmentation) apply(images []float32, idx []int, epoch int) {
	if a == nil {
		return
	}
	plane := a.height * a.width
	n := a.channels * plane
	kernel.Parallel(len(idx), 16, func(lo, hi int) {
		source := make([]float32, plane)
		for k := lo; k < hi; k++ {
			r := nn.NewRand(a.seed, augmentStream, uint64(epoch), uint64(idx[k]))
			flip := r.Uint64()>>63 == 1
			dx, dy := 0, 0
			if a.crop {
				dx, dy = r.Intn(2*cropPadding+1)-cropPadding, r.Intn(2*cropPadding+1)-cropPadding
			}
			for ch := range a.channels {
				at := images[k*n+ch*plane:][:plane]
				copy(source, at)
				a.flipAndShiftPlane(at, source, flip, dx, dy, a.black[ch])
			}
		}
	})
}

// flipAndShiftPlane copies src to dst, mirrored if flip is true, through a window that is shifted by dx and dy.
// It may change src.
func (a *augmentation) flipAndShiftPlane(dst, src []float32, flip bool, dx, dy int, black float32) {
	for y := range a.height {
		row := dst[y*a.width : (y+1)*a.width]
		from := y + dy
		if from < 0 || from >= a.height {
			fill(row, black)
			continue
		}
		// The columns from lo to hi show the image, and the others its border.
		lo := min(max(-dx, 0), a.width)
		hi := max(min(a.width-dx, a.width), lo)
		line := src[from*a.width : (from+1)*a.width]
		if flip {
			slices.Reverse(line)
		}
		fill(row[:lo], black)
		if lo < hi {
			copy(row[lo:hi], line[lo+dx:])
		}
		fill(row[hi:], black)
	}
}

func fill(x []float32, v float32) {
	for i := range x {
		x[i] = v
	}
}
