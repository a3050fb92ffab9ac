package vit

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"swath/trainer/data"
)

func TestValidationImagesAreTheSameForEverySeed(t *testing.T) {
	open := func(seed int) *data.Dataset {
		c := tiny(t, map[string]any{"val_fraction": 0.2, "seed": seed})
		d, err := Open(t.Context(), &c, "")
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	first := open(1)
	if first.Train.Len() != 40 || first.Validation.Len() != 10 || first.Test.Len() != 20 {
		t.Errorf("there are %d training, %d validation and %d test images", first.Train.Len(), first.Validation.Len(), first.Test.Len())
	}
	if !reflect.DeepEqual(first, open(2)) {
		t.Error("another seed has other images")
	}
}

// A training without a validation split scores the held-out images as its test images. It must have the same weights and scores.
func TestValidationMetricsScoreTheHeldOutImages(t *testing.T) {
	c := tiny(t, map[string]any{"val_fraction": 0.2, "epochs": 2, "dropout": 0.2, "report_every": 0})
	d, err := Open(t.Context(), &c, "")
	if err != nil {
		t.Fatal(err)
	}
	train := func(d *data.Dataset) ([]uint32, map[string]float64) {
		m, err := NewModel(c)
		if err != nil {
			t.Fatal(err)
		}
		rec := &recorder{}
		if err := Train(t.Context(), m, d, rec, Options{}); err != nil {
			t.Fatal(err)
		}
		return weightBits(m), rec.metrics[len(rec.metrics)-1]
	}
	plain := *d
	plain.Test, plain.Validation = d.Validation, data.Split{}
	weights, got := train(d)
	wantWeights, want := train(&plain)
	if !slices.Equal(weights, wantWeights) {
		t.Error("validating changes the weights")
	}
	if got["val_loss"] != want["test_loss"] || got["val_accuracy"] != want["test_accuracy"] || got["val_loss"] == got["test_loss"] {
		t.Errorf("the metrics are %v, and %v with the validation images as test images", got, want)
	}
	trainer := Trainer()
	for fraction, reported := range map[float64]map[string]float64{0.2: got, 0: want} {
		names, err := trainer.MetricNames(map[string]any{"val_fraction": fraction, "report_every": 0})
		if slices.Sort(names); err != nil || !slices.Equal(names, slices.Sorted(maps.Keys(reported))) {
			t.Errorf("val_fraction %v announces %v (error %v), but reports %v", fraction, names, err, reported)
		}
	}
}

func TestImpossibleValidationSplitsAreRefused(t *testing.T) {
	for want, params := range map[string]map[string]any{
		"val_fraction: 0.1 is less than one image of each class": {"val_fraction": 0.1, "train_images": 90, "batch_size": 10},
		"batch_size: 100 is more than the 90 training images":    {"val_fraction": 0.1, "train_images": 100},
		"val_fraction: 1 is out of range":                        {"val_fraction": 1},
	} {
		if err := Trainer().Validate(params); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v gives %v, want %q", params, err, want)
		}
	}
}
