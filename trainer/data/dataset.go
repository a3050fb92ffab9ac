package data

import (
	"fmt"

	"swath/internal/plural"
)

// Dataset is an image-classification set held in memory.
//
// [Open] sets the fields. They must not be changed afterwards, except Mean and Std. A trainer that wants another
// scaling, such as [-1, 1] (mean and standard deviation 0.5), assigns them before it takes batches.
type Dataset struct {
	Name    string   // the name that the set was opened by
	Classes []string // class names; a label is an index into it

	Channels, Height, Width int // the shape of every image

	// Mean and Std are the mean and the population standard deviation of the training pixels of each channel, with
	// pixels scaled to [0, 1]. A subset or a resized set keeps the values of the whole training split as stored. So
	// runs on different parts of a set see equal inputs. For shapes and image directories, only the requested images exist
	// in memory, so the values are those of these images.
	Mean, Std []float64

	Train, Test Split
	// Validation is empty until [Dataset.HoldOutValidation] fills it.
	Validation Split

	// Notes say which images of a directory were left out, and why.
	Notes []string

	class string // the only class of which Train and Test have images; empty: all classes
}

// Split is the images of one part of a [Dataset], with their labels.
type Split struct {
	Images []uint8 // NCHW: image i is Images[i*C*H*W : (i+1)*C*H*W], one plane for each channel, rows from the top
	Labels []int   // one for each image, in [0, number of classes)
}

// Len returns the number of images.
func (s Split) Len() int { return len(s.Labels) }

// ImageLen returns the number of values in one image, Channels·Height·Width.
func (d *Dataset) ImageLen() int { return d.Channels * d.Height * d.Width }

// Image returns image i of a split of this set, in CHW order. The slice is the set's own memory: do not write to it.
func (d *Dataset) Image(s Split, i int) []uint8 {
	n := d.ImageLen()
	return s.Images[i*n : (i+1)*n : (i+1)*n]
}

// FillNormalizedBatch fills dst with the images idx of a split, in NCHW order, each value normalised as
// (pixel/255 - Mean) / Std of its channel. dst must hold exactly len(idx) images.
//
// Several goroutines may take batches at once. Batch fails if dst has another length, or if an index is outside the
// split; dst may then be partly filled.
func (d *Dataset) FillNormalizedBatch(dst []float32, s Split, idx []int) error {
	plane, luts := d.Height*d.Width, d.normalizationTables()
	return d.fillBatch(dst, s, idx, func(out []float32, image []uint8) {
		for c := range luts {
			lut := &luts[c]
			in := image[c*plane : (c+1)*plane]
			o := out[c*plane:][:len(in)]
			for j, v := range in {
				o[j] = lut[v]
			}
		}
	})
}

// FillInterleavedBatch is [Dataset.FillNormalizedBatch] in NHWC order.
func (d *Dataset) FillInterleavedBatch(dst []float32, s Split, idx []int) error {
	plane, luts := d.Height*d.Width, d.normalizationTables()
	return d.fillBatch(dst, s, idx, func(out []float32, image []uint8) {
		for c := range luts {
			lut := &luts[c]
			for j, v := range image[c*plane : (c+1)*plane] {
				out[j*len(luts)+c] = lut[v]
			}
		}
	})
}

// fillBatch calls convert for each of the images idx, with its place in dst.
func (d *Dataset) fillBatch(dst []float32, s Split, idx []int, convert func(out []float32, image []uint8)) error {
	n := d.ImageLen()
	if len(dst) != len(idx)*n {
		return fmt.Errorf("batch of %d images of %s needs %d values, the destination has %d", len(idx), d.Name, len(idx)*n, len(dst))
	}
	for k, i := range idx {
		if i < 0 || i >= s.Len() {
			return fmt.Errorf("batch of %s: image %d is outside the split of %d images", d.Name, i, s.Len())
		}
		convert(dst[k*n:(k+1)*n], d.Image(s, i))
	}
	return nil
}

// normalizationTables returns a table for each channel, with the normalised value of each of the 256 pixel values. A look-up
// replaces a division for each pixel. The tables are built for each batch, because Mean and Std may be assigned until
// then; that costs little beside one image.
func (d *Dataset) normalizationTables() [][256]float32 {
	luts := make([][256]float32, d.Channels)
	for c := range luts {
		std := d.Std[c]
		if std < 1e-6 { // all pixels have one value: centre it, without dividing by nearly 0
			std = 1
		}
		for v := range luts[c] {
			luts[c][v] = float32((float64(v)/255 - d.Mean[c]) / std)
		}
	}
	return luts
}

// memoryLimit is the size in bytes of the largest split that is made in memory. Without it, a mistyped image size
// would make the machine swap.
const memoryLimit = 32 << 30

// checkMemory returns an error for a set that does not fit into memory.
func checkMemory(name string, images, channels, size int) *RequestError {
	if need := float64(images) * float64(channels) * float64(size) * float64(size); need > memoryLimit {
		return &RequestError{Option: "Size", Reason: fmt.Sprintf("%s: %s images of %dx%d would take %.0f GiB of memory (use fewer or smaller images)", name, plural.Thousands(int64(images)), size, size, need/(1<<30))}
	}
	return nil
}

// check returns an error if the set is not consistent. Every function that reads a set calls it last.
func (d *Dataset) check() error {
	for _, s := range []struct {
		name splitName
		Split
	}{{trainImages, d.Train}, {testImages, d.Test}} {
		if s.Len() == 0 && d.class == "" {
			return fmt.Errorf("%s has no %s images", d.Name, s.name)
		}
		if len(s.Images) != s.Len()*d.ImageLen() {
			return fmt.Errorf("%s has %d bytes of %s images, want %d for %d labels", d.Name, len(s.Images), s.name, s.Len()*d.ImageLen(), s.Len())
		}
		for i, l := range s.Labels {
			if l < 0 || l >= len(d.Classes) {
				return fmt.Errorf("%s: the label of %s image %d is %d, outside its %d classes", d.Name, s.name, i, l, len(d.Classes))
			}
		}
	}
	return nil
}
