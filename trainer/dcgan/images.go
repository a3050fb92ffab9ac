package dcgan

import (
	"context"
	"fmt"
	"slices"

	"swath/trainer"
	"swath/trainer/data"
	"swath/trainer/protocol"
)

// Open opens the dataset of the configuration, below the directory dir. It takes only the
// requested class and number of training images, and scales pixels to [-1, 1].
func Open(ctx context.Context, c *Config, dir string) (*data.Dataset, error) {
	d, err := trainer.OpenData(ctx, c.Dataset, dir, c.dataOptions())
	if err != nil {
		return nil, err
	}
	if d.Channels != channels {
		return nil, fmt.Errorf("%w: dataset: %s has images of %d channels, want %d", protocol.ErrSpec, c.Dataset, d.Channels, channels)
	}
	if err := c.checkImageCounts(d.Train.Len(), d.Test.Len()); err != nil {
		return nil, fmt.Errorf("%w: %w", protocol.ErrSpec, err)
	}
	d.Mean, d.Std = slices.Repeat([]float64{0.5}, channels), slices.Repeat([]float64{0.5}, channels)
	return d, nil
}

// fillImages copies the images idx of a split to the beginning of dst, in the order NHWC. A dataset stores them as planes.
func fillImages(dst []float32, d *data.Dataset, s data.Split, idx []int) error {
	return trainer.FillInParallel(d.FillInterleavedBatch, dst[:len(idx)*d.ImageLen()], s, idx)
}
