package swd

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"swath/trainer/nn"
	"swath/trainer/nn/kernel"
)

// Images is a set of square images.
type Images struct {
	Pixels         []float32 // by image, row, pixel and channel (NHWC)
	Size, Channels int
}

func (s Images) imageLen() int                   { return s.Size * s.Size * s.Channels }
func (s Images) count() int                      { return len(s.Pixels) / s.imageLen() }
func (s Images) image(i int) []float32           { return s.Pixels[i*s.imageLen() : (i+1)*s.imageLen()] }
func (s Images) pixelIndex(x, y int) (index int) { return (y*s.Size + x) * s.Channels }

func (s Images) check() error {
	switch {
	case s.Channels < 1 || s.Size < patchSize:
		return fmt.Errorf("images of %d×%d with %d channels: want at least %d×%d and 1 channel", s.Size, s.Size, s.Channels, patchSize, patchSize)
	case len(s.Pixels) == 0 || len(s.Pixels)%s.imageLen() != 0:
		return fmt.Errorf("%d values are not a multiple of an image of %d×%d with %d channels", len(s.Pixels), s.Size, s.Size, s.Channels)
	}
	return nil
}

// Options says how precisely to measure. The zero value takes 64 patches from each image,
// and 128 directions. That is a quarter of the paper's precision in a twentieth of its
// time.
type Options struct {
	Patches    int // for each level of an image
	Directions int
	Seed       uint64 // decides the places of patches, and the directions
}

func (o Options) withDefaults() Options {
	o.Patches = cmp.Or(o.Patches, 64)
	o.Directions = cmp.Or(o.Directions, 128)
	return o
}

// Level is the distance at one level of the pyramid.
type Level struct {
	Size     int // of the level, in pixels
	Distance float64
}

// Mean returns the mean distance over the levels.
func Mean(levels []Level) float64 {
	sum := 0.0
	for _, l := range levels {
		sum += l.Distance
	}
	return sum / float64(len(levels))
}

// patchSize is the height and width of a descriptor.
const patchSize = 7

// Reference is a prepared set of images with which other sets are compared. It is safe
// for concurrent use.
type Reference struct {
	options        Options
	images         int
	size, channels int
	projections    [][]float32 // for each level, sorted within each direction
}

// NewReference prepares a set of images. They must not be smaller than a patch.
func NewReference(images Images, o Options) (*Reference, error) {
	o = o.withDefaults()
	if o.Patches < 0 || o.Directions < 0 {
		return nil, fmt.Errorf("%d patches and %d directions: want at least 1 each", o.Patches, o.Directions)
	}
	if err := images.check(); err != nil {
		return nil, err
	}
	r := &Reference{options: o, images: images.count(), size: images.Size, channels: images.Channels}
	r.projections = r.project(images)
	return r, nil
}

// Distance returns the distance between the reference and another set for each level,
// largest level first. Both sets must have the same number of images, of the same shape.
func (r *Reference) Distance(images Images) ([]Level, error) {
	if err := images.check(); err != nil {
		return nil, err
	}
	if images.Size != r.size || images.Channels != r.channels || images.count() != r.images {
		return nil, fmt.Errorf("cannot compare %d images of %d×%d with %d channels with %d images of %d×%d with %d channels", images.count(), images.Size, images.Size, images.Channels,
			r.images, r.size, r.size, r.channels)
	}
	var out []Level
	sizes := levelSizes(r.size)
	for l, projections := range r.project(images) {
		sum := 0.0
		for i, v := range projections {
			sum += math.Abs(float64(v) - float64(r.projections[l][i]))
		}
		out = append(out, Level{Size: sizes[l], Distance: 1000 * sum / float64(len(projections))})
	}
	return out, nil
}

// Purposes of random numbers, which keep them independent.
const (
	purposePlaces uint64 = iota + 1
	purposeDirections
)

// project returns the projections of all descriptors for each level of the images'
// pyramid. They are in one sorted row for each direction.
func (r *Reference) project(images Images) [][]float32 {
	var out [][]float32
	width := patchSize * patchSize * r.channels
	directions := r.options.randomDirections(width)
	for _, level := range laplacianPyramid(images) {
		descriptors := r.samplePatches(level)
		normalise(descriptors, r.channels)
		count := len(descriptors) / width
		rows := make([]float32, r.options.Directions*count)
		kernel.Gemm(false, true, r.options.Directions, count, width, 1, directions, width, descriptors, width, 0, rows, count)
		kernel.Parallel(r.options.Directions, 1, func(i, _ int) { slices.Sort(rows[i*count : (i+1)*count]) })
		out = append(out, rows)
	}
	return out
}

// randomDirections returns random unit vectors, one in each row.
func (o Options) randomDirections(width int) []float32 {
	d := make([]float32, o.Directions*width)
	nn.Normal(1)(d, nn.NewRand(o.Seed, purposeDirections))
	for at := 0; at < len(d); at += width {
		row := d[at : at+width]
		kernel.Scale(row, float32(1/math.Sqrt(kernel.Dot(row, row))), row)
	}
	return d
}

// randomPlaces returns the top left pixel of each patch of a level, as y·size + x, image by image.
func (o Options) randomPlaces(images, size int) []int32 {
	places := make([]int32, 0, images*o.Patches)
	for i := range images {
		random := nn.NewRand(o.Seed, purposePlaces, uint64(size), uint64(i))
		for range o.Patches {
			x, y := random.Intn(size-patchSize+1), random.Intn(size-patchSize+1)
			places = append(places, int32(y*size+x))
		}
	}
	return places
}

// samplePatches returns patches of a level at random places, one in each row.
func (r *Reference) samplePatches(level Images) []float32 {
	line := patchSize * r.channels
	width := patchSize * line
	out := make([]float32, level.count()*r.options.Patches*width)
	for p, place := range r.options.randomPlaces(level.count(), level.Size) {
		patch, row := level.image(p / r.options.Patches)[int(place)*r.channels:], out[p*width:]
		for dy := range patchSize {
			copy(row[dy*line:(dy+1)*line], patch[level.pixelIndex(0, dy):])
		}
	}
	return out
}

// normalise scales each channel over all descriptors to mean 0 and standard deviation 1.
// A constant channel becomes 0.
func normalise(descriptors []float32, channels int) {
	n := float64(len(descriptors) / channels)
	for c := range channels {
		mean, variance := 0.0, 0.0
		for i := c; i < len(descriptors); i += channels {
			mean += float64(descriptors[i]) / n
		}
		for i := c; i < len(descriptors); i += channels {
			d := float64(descriptors[i]) - mean
			variance += d * d / n
		}
		scale := 0.0
		if variance > 1e-12 {
			scale = 1 / math.Sqrt(variance)
		} else if math.IsNaN(variance) {
			scale = variance // images that are not finite have no distance: the result is NaN
		}
		for i := c; i < len(descriptors); i += channels {
			descriptors[i] = float32((float64(descriptors[i]) - mean) * scale)
		}
	}
}
