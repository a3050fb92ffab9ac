package swd

import (
	"math/bits"

	"swath/trainer/nn"
)

// Sizes that the kernels of quality.cl have, too.
const (
	groupSize     = 128
	colors        = 3
	descriptorLen = patchSize * patchSize * colors
	projected     = 16   // descriptors that a group projects
	longestRun    = 4096 // elements that a group can sort
)

// DeviceMeter measures distances between sets of color images on a device. It takes a set batch by batch, and keeps only its
// descriptors, so its memory hardly depends on the size of the images. No method waits for the device.
type DeviceMeter struct {
	device     nn.Device
	options    Options
	images     int       // in a set
	directions []float32 // one in each column
	levels     []deviceLevel

	imageMeans, imageVariances []float32 // of each color in each image's descriptors
	means, variances           []float32 // of each color in all descriptors
	rows, spare                []float32 // projections; each pass of the sort merges from one into the other
}

// deviceLevel is the memory of one level of the pyramid.
type deviceLevel struct {
	size        int
	places      []int32
	reduced     []float32 // a batch at half the size; nil in the smallest level
	descriptors []float32
	reference   []float32 // sorted projections
	sums        []float32 // of the differences from the reference, for each direction
}

// NewDeviceMeter returns a meter for sets of a number of images of a size, which come in batches of at most batch images.
func NewDeviceMeter(d nn.Device, images, size, batch int, o Options) *DeviceMeter {
	o = o.withDefaults()
	projections := images * o.Patches * o.Directions
	m := &DeviceMeter{
		device: d, options: o, images: images, directions: make([]float32, o.Directions*descriptorLen),
		imageMeans: deviceOnly(images * colors), imageVariances: deviceOnly(images * colors),
		means: deviceOnly(colors), variances: deviceOnly(colors),
		rows: deviceOnly(projections), spare: deviceOnly(projections),
	}
	for i, v := range o.randomDirections(descriptorLen) {
		m.directions[i%descriptorLen*o.Directions+i/descriptorLen] = v
	}
	sizes := levelSizes(size)
	for i, size := range sizes {
		l := deviceLevel{size: size, places: o.randomPlaces(images, size), descriptors: deviceOnly(images * o.Patches * descriptorLen),
			reference: deviceOnly(projections), sums: make([]float32, o.Directions)}
		if i+1 < len(sizes) {
			l.reduced = deviceOnly(batch * size * size / 4 * colors)
		}
		m.levels = append(m.levels, l)
	}
	return m
}

// deviceOnly returns a slice that stands for n elements on a device. It is empty, so nothing is uploaded, and the host never
// touches its memory.
func deviceOnly(n int) []float32 { return make([]float32, 0, n) }

// groups returns how many groups take n elements, if each takes so many.
func groups(n, each int) int { return (n + each - 1) / each }

func (m *DeviceMeter) launch(kernel string, x, y int, args ...any) {
	m.device.Launch(kernel, nn.Grid{X: x, Y: y, Members: groupSize}, args...)
}

// Add makes n images in the device's copy of pixels the images of the set from number first on.
func (m *DeviceMeter) Add(pixels []float32, first, n int) {
	for _, l := range m.levels {
		if l.reduced != nil {
			m.launch("swd_reduce", n, groups(l.size*l.size/4*colors, groupSize), l.reduced, pixels, l.size)
		}
		m.launch("swd_patches", n, groups(m.options.Patches*descriptorLen, groupSize),
			l.descriptors, pixels, l.reduced, l.places, l.size, m.options.Patches, first)
		pixels = l.reduced
	}
}

// SetReference makes the added set the one with which later sets are compared.
func (m *DeviceMeter) SetReference() {
	for _, l := range m.levels {
		m.project(l, l.reference)
	}
}

// Compare compares the added set with the reference. [DeviceMeter.Distance] has the result after the caller has downloaded the
// returned slices, which it can do together with its own.
func (m *DeviceMeter) Compare() (results []any) {
	for _, l := range m.levels {
		m.project(l, m.rows)
		m.launch("swd_differences", m.options.Directions, 1, l.sums, m.rows, l.reference, m.images*m.options.Patches)
		results = append(results, l.sums)
	}
	return results
}

// Distance returns the distance for each level, largest level first. It is meaningless if an image was not finite.
func (m *DeviceMeter) Distance() (levels []Level) {
	for _, l := range m.levels {
		sum := 0.0
		for _, v := range l.sums {
			sum += float64(v)
		}
		levels = append(levels, Level{Size: l.size, Distance: 1000 * sum / float64(cap(l.reference))})
	}
	return levels
}

// project computes the projections of a level's descriptors, in one sorted row of dst for each direction.
func (m *DeviceMeter) project(l deviceLevel, dst []float32) {
	n, directions := m.images*m.options.Patches, m.options.Directions
	m.launch("swd_moments", m.images, colors, m.imageMeans, m.imageVariances, l.descriptors, []float32(nil), m.options.Patches*patchSize*patchSize)
	m.launch("swd_moments", 1, colors, m.means, m.variances, m.imageMeans, m.imageVariances, m.images)

	// Even a short row has several runs, so that the self-check's small sample covers merging.
	run := min(longestRun, 1<<bits.Len(uint(n/4)))
	rows, other := dst, m.spare
	if merges := bits.Len(uint(groups(n, run) - 1)); merges%2 == 1 { // the last merge must end in dst
		rows, other = other, rows
	}
	m.launch("swd_project", groups(n, projected), groups(directions, groupSize), rows, l.descriptors, m.means, m.variances, m.directions, directions, n)
	m.launch("swd_sort", groups(n, run), directions, rows, n, run)
	for ; run < n; run *= 2 {
		m.launch("swd_merge", groups(n, groupSize), directions, other, rows, n, run)
		rows, other = other, rows
	}
}
