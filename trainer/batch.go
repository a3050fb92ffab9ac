package trainer

import (
	"cmp"

	"swath/trainer/data"
	"swath/trainer/nn/kernel"
)

// valuesPerPart is about how many values of a batch one thread fills at a time. Fewer would not pay for waking the thread.
const valuesPerPart = 1 << 15

// FillInParallel calls fill, a method of a dataset such as [data.Dataset.FillNormalizedBatch], for parts of a batch on several
// threads. One thread can take longer to prepare a batch than a GPU takes to train on it.
func FillInParallel(fill func(dst []float32, s data.Split, idx []int) error, dst []float32, s data.Split, idx []int) error {
	imageLen := len(dst) / max(len(idx), 1)
	errs := make([]error, len(idx))
	kernel.Parallel(len(idx), valuesPerPart/max(imageLen, 1), func(lo, hi int) {
		errs[lo] = fill(dst[lo*imageLen:hi*imageLen], s, idx[lo:hi])
	})
	return cmp.Or(errs...)
}
