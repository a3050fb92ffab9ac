package vit

import (
	"cmp"
	"fmt"

	"swath/trainer"
)

// layerAccuracyName returns the name of the metric of an encoder layer, counted from 1.
func layerAccuracyName(layer int) string { return fmt.Sprintf("test_accuracy_layer_%d", layer) }

// Metrics returns the metrics that [Train] reports.
func Metrics() []trainer.Metric {
	validates := func(v trainer.Values) bool { return v.Float("val_fraction") > 0 }
	return []trainer.Metric{
		{Name: "train_loss", ByEpoch: true, Help: "mean loss over the steps of an epoch, measured while training: with dropout and changing weights"},
		{Name: "train_accuracy", ByEpoch: true, Help: "fraction of training images classified correctly, measured like train_loss"},
		{Name: "val_loss", ByEpoch: true, Help: "loss on the validation images, after each epoch; not if val_fraction is 0", Names: trainer.ReportedIf("val_loss", validates)},
		{Name: "val_accuracy", ByEpoch: true, Help: "fraction of validation images classified correctly, after each epoch; not if val_fraction is 0", Names: trainer.ReportedIf("val_accuracy", validates)},
		{Name: "test_loss", ByEpoch: true, Help: "loss on the test images, after each epoch"},
		{Name: "test_accuracy", ByEpoch: true, Help: "fraction of test images classified correctly, after each epoch"},
		{Name: "test_accuracy_layer_K", ByEpoch: true, Help: "with probe_layers, after each epoch: test accuracy with the class token after encoder layer K, up to class_token_layer", Names: func(v trainer.Values) []string {
			if !v.Bool("probe_layers") {
				return nil
			}
			layers := cmp.Or(v.Int("class_token_layer"), v.Int("encoder_layers"))
			var names []string
			for l := range layers {
				names = append(names, layerAccuracyName(l+1))
			}
			return names
		}},
		{Name: "loss", Help: "mean training loss over the last report_every steps; not if report_every is 0", Names: trainer.ReportedIf("loss", func(v trainer.Values) bool { return v.Int("report_every") > 0 })},
		{Name: "images_per_second", ByEpoch: true, Help: "training speed, without evaluation, after each epoch"},
	}
}
