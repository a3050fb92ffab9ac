package dcgan

import (
	"swath/trainer/dcgan/swd"
	"swath/trainer/nn"
)

// deviceQuality computes swd and meanNeighborDistance of sets of images on a device.
type deviceQuality struct {
	device      nn.Device
	swd         *swd.DeviceMeter
	size, batch int       // of an image, in pixels; of a batch, in images
	thumbnails  []float32 // one in each column
	nearest     []float32 // for each image of a set, the distance to its nearest neighbor
}

func newDeviceQuality(d nn.Device, images, size, batch int, o swd.Options) *deviceQuality {
	batch = min(batch, images)
	return &deviceQuality{device: d, swd: swd.NewDeviceMeter(d, images, size, batch, o), size: size, batch: batch,
		thumbnails: make([]float32, images*len(thumbnail{})), nearest: make([]float32, images)}
}

// groupPerImage is the grid of the kernels for thumbnails.
func groupPerImage(n int) nn.Grid { return nn.Grid{X: n, Members: len(thumbnail{}) / 2} }

// add makes the batch in the device's copy of images the images of the set from number first on. It ignores those beyond the set's end.
func (q *deviceQuality) add(images []float32, first int) {
	n := min(q.batch, len(q.nearest)-first)
	q.swd.Add(images, first, n)
	q.device.Launch("make_thumbnails", groupPerImage(n), q.thumbnails, images, q.size, first, len(q.nearest))
}

// upload adds a whole set from the host's memory.
func (q *deviceQuality) upload(images []float32) error {
	length := q.size * q.size * channels
	batch := make([]float32, q.batch*length)
	for first := 0; first < len(q.nearest); first += q.batch {
		copy(batch, images[first*length:])
		if err := q.device.Upload(batch); err != nil {
			return err
		}
		q.add(batch, first)
	}
	return nil
}

// setReference prepares the images with which later sets are compared, and returns their meanNeighborDistance.
func (q *deviceQuality) setReference(images []float32) (neighborDistance float64, err error) {
	if err := q.upload(images); err != nil {
		return 0, err
	}
	q.swd.SetReference()
	return q.downloadNeighborDistance()
}

// compare returns the distances between the added set and the reference, and the set's meanNeighborDistance. The latter is NaN
// if an image is not finite.
func (q *deviceQuality) compare() (levels []swd.Level, neighborDistance float64, err error) {
	neighborDistance, err = q.downloadNeighborDistance(q.swd.Compare()...)
	return q.swd.Distance(), neighborDistance, err
}

// downloadNeighborDistance returns the added set's meanNeighborDistance. It downloads other results in the same wait.
func (q *deviceQuality) downloadNeighborDistance(others ...any) (float64, error) {
	q.device.Launch("nearest_thumbnail", groupPerImage(len(q.nearest)), q.nearest, q.thumbnails, len(q.nearest))
	err := q.device.Download(append(others, q.nearest)...)
	sum := 0.0
	for _, distance := range q.nearest {
		sum += float64(distance)
	}
	return sum / float64(len(q.nearest)), err
}

// generateOnDevice makes a batch of images from the first rows of z, and returns the slice that stands for them on the device.
// It does not wait for them.
func (m *Model) generateOnDevice(z []float32) ([]float32, error) {
	g := &m.synthesis
	if m.mapping.Program == nil {
		copy(g.input(), z)
	} else {
		copy(m.mapping.input(), z)
		if err := m.mapping.Run(); err != nil {
			return nil, err
		}
		g.CopyToInput(g.in, m.mapping.out, m.mapping.Program)
	}
	if err := g.Run(); err != nil {
		return nil, err
	}
	return g.DeviceSlice(g.out), nil
}

// compareImages is compareOnCPU for two sets in the host's memory. It computes on a device, or on the CPU if d is nil.
func compareImages(d nn.Device, reference, images []float32, size, batch int, o swd.Options) ([]swd.Level, float64, error) {
	if d == nil {
		r, err := swd.NewReference(swd.Images{Pixels: reference, Size: size, Channels: channels}, o)
		if err != nil {
			return nil, 0, err
		}
		return compareOnCPU(r, images, size)
	}
	q := newDeviceQuality(d, len(images)/(size*size*channels), size, batch, o)
	if _, err := q.setReference(reference); err != nil {
		return nil, 0, err
	}
	if err := q.upload(images); err != nil {
		return nil, 0, err
	}
	return q.compare()
}

// sampleQuality compares two small sets of noise, for the self-check of a GPU. The sample has two levels, an incomplete batch, and
// rows of projections that are no power of two long. The results are scaled to about 1, so that they are checked equally strictly.
func sampleQuality(d nn.Device, r *nn.Rand) ([]float32, error) {
	const count, size, batch = 3, 32, 2
	const length = count * size * size * channels
	noise := make([]float32, 2*length)
	nn.Normal(0.5)(noise, r)
	levels, neighborDistance, err := compareImages(d, noise[:length], noise[length:], size, batch, swd.Options{Patches: 15, Directions: 4})
	results := []float32{float32(neighborDistance)}
	for _, l := range levels {
		results = append(results, float32(l.Distance/250))
	}
	return results, err
}
