package data

import (
	"slices"
	"testing"
)

// unbalanced returns a set whose classes have the given sizes. Each image is one pixel, which is its index.
func unbalanced(sizes ...int) *Dataset {
	d := &Dataset{Classes: make([]string, len(sizes)), Channels: 1, Height: 1, Width: 1}
	for class, size := range sizes {
		for range size {
			d.Train.Images = append(d.Train.Images, uint8(d.Train.Len()))
			d.Train.Labels = append(d.Train.Labels, class)
		}
	}
	return d
}

func TestHoldOutValidationTakesAFractionOfEachClass(t *testing.T) {
	whole := unbalanced(8, 3, 5)
	d := whole.HoldOutValidation(0.25)
	if !slices.Equal(d.Validation.Images, []uint8{3, 7, 14}) || !slices.Equal(d.Validation.Labels, []int{0, 0, 2}) {
		t.Errorf("the validation split is %v", d.Validation)
	}
	if want := []uint8{0, 1, 2, 4, 5, 6, 8, 9, 10, 11, 12, 13, 15}; !slices.Equal(d.Train.Images, want) {
		t.Errorf("the training images are %v, want %v", d.Train.Images, want)
	}
	if whole.Train.Len() != 16 {
		t.Errorf("the original set has %d images left", whole.Train.Len())
	}
}

func TestValidationCountAgreesWithTheHoldOut(t *testing.T) {
	sizes := []int{40, 3, 0, 17, 25}
	whole := unbalanced(sizes...)
	for images := 1; images <= whole.Train.Len(); images++ {
		d, err := whole.Subset(images, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, fraction := range []float64{0, 0.1, 0.3, 0.9} {
			if got, want := (Set{Train: sizes}).ValidationCount(images, fraction), d.HoldOutValidation(fraction).Validation.Len(); got != want {
				t.Errorf("%v of %d images are counted as %d, but %d are held out", fraction, images, got, want)
			}
		}
	}
}
