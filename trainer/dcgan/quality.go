package dcgan

import (
	"context"
	"fmt"

	"swath/trainer/data"
	"swath/trainer/dcgan/swd"
)

// qualityMeter compares generated images with held-out ones.
type qualityMeter struct {
	model            *Model
	reference        *swd.Reference
	neighborDistance float64   // of the held-out images
	latents          []float32 // the same in every epoch, so that epochs are comparable
	batch            int       // length of a batch of latents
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
	l := loader{data: d}
	if err := l.fill(images, d.Test, d.BalancedIndices(d.Test, n)); err != nil {
		return nil, err
	}
	reference, err := swd.NewReference(swd.Images{Pixels: images, Size: c.ImageSize, Channels: channels}, swd.Options{})
	if err != nil {
		return nil, fmt.Errorf("preparing swd: %w", err)
	}
	q := &qualityMeter{model: m, reference: reference, latents: make([]float32, n*c.LatentDim), batch: c.BatchSize * c.LatentDim}
	q.neighborDistance = meanNeighborDistance(images, c.ImageSize)
	drawLatents(q.latents, c.Seed, purposeQuality)
	return q, nil
}

// measure returns the metrics swd, the mean sliced Wasserstein distance over the levels of the pyramid, and diversity, the
// spacing of generated images relative to that of held-out ones. swd compares small patches, so it misses a generator that
// repeats a few good images.
func (q *qualityMeter) measure(ctx context.Context) (map[string]float64, error) {
	var images []float32
	for z := q.latents; len(z) > 0; {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		n := min(q.batch, len(z))
		w, err := q.model.MapLatents(nil, z[:n])
		if err != nil {
			return nil, err
		}
		if images, err = q.model.Synthesise(images, w); err != nil {
			return nil, err
		}
		z = z[n:]
	}
	levels, err := q.reference.Distance(swd.Images{Pixels: images, Size: q.model.Config.ImageSize, Channels: channels})
	if err != nil {
		return nil, err
	}
	metrics := map[string]float64{"swd": swd.Mean(levels)}
	if q.neighborDistance > 0 {
		metrics["diversity"] = meanNeighborDistance(images, q.model.Config.ImageSize) / q.neighborDistance
	}
	return metrics, nil
}
