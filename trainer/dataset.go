package trainer

import (
	"context"
	"errors"
	"fmt"

	"swath/trainer/data"
	"swath/trainer/protocol"
)

// CheckData returns an error for each request that a dataset cannot meet, as far as its contents are known. The
// requests are the parameters train_images, test_images, image_size and image_class, which o holds, and batch_size.
func CheckData(set data.Set, o data.Options, batch int) []error {
	var errs []error
	for _, err := range set.Check(o) {
		errs = append(errs, prefixWithParamName(err))
	}
	if images, _ := set.ImageCounts(o); len(errs) == 0 && images > 0 {
		if err := CheckBatch(batch, images); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// CheckBatch returns an error if there are fewer training images than a batch holds. A smaller batch would be no
// answer: trials with different values of batch_size would then train alike.
func CheckBatch(batch, images int) error {
	if batch <= images {
		return nil
	}
	return fmt.Errorf("batch_size: %d is more than the %d training images (use at most %d)", batch, images, images)
}

// OpenData opens a dataset below the directory dir. The error wraps protocol.ErrSpec if the dataset lacks something that
// o asks for.
func OpenData(ctx context.Context, dataset, dir string, o data.Options) (*data.Dataset, error) {
	d, err := data.Open(ctx, dataset, dir, o)
	var request *data.RequestError
	if errors.As(err, &request) {
		return nil, fmt.Errorf("%w: %w", protocol.ErrSpec, prefixWithParamName(request))
	}
	return d, err
}

// prefixWithParamName adds the name of the parameter that asks for something the dataset lacks.
func prefixWithParamName(err *data.RequestError) error {
	param := map[string]string{"Train": "train_images", "Test": "test_images", "Size": "image_size", "Class": "image_class"}[err.Option]
	return fmt.Errorf("%s: %w", param, err)
}
