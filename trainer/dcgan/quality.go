package dcgan

import (
	"context"
	"fmt"
	"math"
	"slices"

	"swath/trainer"
	"swath/trainer/data"
	"swath/trainer/dcgan/swd"
)

// qualityMeter compares generated images with held-out ones.
type qualityMeter struct {
	model            *Model
	reference        *swd.Reference // nil if a device computes
	device           *deviceQuality // nil if the CPU computes
	neighborDistance float64        // of the held-out images
	latents          []float32      // the same in every epoch, so that epochs are comparable
	batch            int            // length of a batch of latents
}

// newQualityMeter prepares the comparison with images of the test split, evenly from all
// classes. It returns nil if the configuration asks for no swd. Images, patches and
// directions do not depend on the trial's seed, so trials with different seeds are
// comparable.
func newQualityMeter(m *Model, d *data.Dataset) (*qualityMeter, error) {
	c := &m.Config
	n := min(c.SWDImages, d.Test.Len())
	if n == 0 {
		return nil, nil
	}
	images := make([]float32, n*d.ImageLen())
	if err := fillImages(images, d, d.Test, d.BalancedIndices(d.Test, n)); err != nil {
		return nil, err
	}
	q := &qualityMeter{model: m, latents: make([]float32, n*c.LatentDim), batch: c.BatchSize * c.LatentDim}
	drawLatents(q.latents, c.Seed, purposeQuality)
	var err error
	if device := m.synthesis.Device(); device != nil {
		q.device = newDeviceQuality(device, n, c.ImageSize, c.BatchSize, swd.Options{})
		q.neighborDistance, err = q.device.setReference(images)
	} else {
		q.reference, err = swd.NewReference(swd.Images{Pixels: images, Size: c.ImageSize, Channels: channels}, swd.Options{})
		q.neighborDistance = meanNeighborDistance(images, c.ImageSize)
	}
	if err != nil {
		return nil, fmt.Errorf("preparing swd: %w", err)
	}
	return q, nil
}

// measure returns the metrics swd, the mean sliced Wasserstein distance over the levels of the pyramid, and diversity, the
// spacing of generated images relative to that of held-out ones. swd compares small patches, so it misses a generator that
// repeats a few good images.
func (q *qualityMeter) measure(ctx context.Context) (map[string]float64, error) {
	compare := q.measureOnCPU
	if q.device != nil {
		compare = q.measureOnDevice
	}
	levels, neighborDistance, err := compare(ctx)
	if err != nil {
		return nil, err
	}
	metrics := map[string]float64{"swd": swd.Mean(levels)}
	if q.neighborDistance > 0 {
		metrics["diversity"] = neighborDistance / q.neighborDistance
	}
	return metrics, nil
}

// measureOnCPU generates images, and compares them with the held-out ones.
func (q *qualityMeter) measureOnCPU(ctx context.Context) (levels []swd.Level, neighborDistance float64, err error) {
	images, err := q.generate(ctx)
	if err != nil {
		return nil, 0, err
	}
	return compareOnCPU(q.reference, images, q.model.Config.ImageSize)
}

// compareOnCPU returns the distances between images and a reference, and the images' meanNeighborDistance.
func compareOnCPU(reference *swd.Reference, images []float32, size int) (levels []swd.Level, neighborDistance float64, err error) {
	levels, err = reference.Distance(swd.Images{Pixels: images, Size: size, Channels: channels})
	return levels, meanNeighborDistance(images, size), err
}

// measureOnDevice is measureOnCPU for a device. The images stay there, and the host waits for it once.
func (q *qualityMeter) measureOnDevice(ctx context.Context) (levels []swd.Level, neighborDistance float64, err error) {
	width := q.model.Config.LatentDim
	for at := 0; at < len(q.latents); at += q.batch {
		if err := ctx.Err(); err != nil {
			return nil, 0, err
		}
		images, err := q.model.generateOnDevice(q.latents[at:])
		if err != nil {
			return nil, 0, fmt.Errorf("running the generator: %w", err)
		}
		q.device.add(images, at/width)
	}
	levels, neighborDistance, err = q.device.compare()
	if err != nil || !math.IsNaN(neighborDistance) {
		return levels, neighborDistance, err
	}
	// An image is not finite. Generating the images again for the host names the tensor in which that began.
	if _, err := q.generate(ctx); err != nil {
		return nil, 0, err
	}
	return nil, 0, fmt.Errorf("%w: the GPU found no distance between finite images", trainer.ErrWrongResults)
}

// generate returns the images of all latents.
func (q *qualityMeter) generate(ctx context.Context) (images []float32, err error) {
	for z := range slices.Chunk(q.latents, q.batch) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		w, err := q.model.MapLatents(nil, z)
		if err != nil {
			return nil, err
		}
		if images, err = q.model.Synthesise(images, w); err != nil {
			return nil, err
		}
	}
	return images, nil
}
