package dcgan

import "swath/trainer"

// Metrics returns the metrics that [Train] reports.
func Metrics() []trainer.Metric {
	var metrics []trainer.Metric
	for _, m := range []struct{ name, help string }{
		{"loss_d", "the discriminator's loss, on real and generated images"},
		{"loss_g", "the generator's loss"},
		{"d_x", "the discriminator's output for real images, from 0 to 1"},
		{"d_g_z1", "the discriminator's output for generated images, before its update"},
		{"d_g_z2", "the discriminator's output for generated images, after its update"},
		{"images_per_second", "training speed"},
	} {
		metrics = append(metrics, trainer.Metric{Name: m.name, Help: m.help + "; every report_every steps; not if report_every is 0",
			Names: trainer.ReportedIf(m.name, func(v trainer.Values) bool { return v.Int("report_every") > 0 })})
	}
	return append(metrics, trainer.Metric{Name: "swd", ByEpoch: true, Help: "sliced Wasserstein distance between generated and held-out images, after each epoch; not if swd_images is 0",
		Names: trainer.ReportedIf("swd", func(v trainer.Values) bool { return v.Int("swd_images") > 0 })},
		trainer.Metric{Name: "diversity", ByEpoch: true, Help: "mean distance from a generated image to the nearest other one, ignoring color and contrast, relative to that of held-out images: " +
			"about 1 if they vary as much, and near 0 after mode collapse; after each epoch; not if swd_images is below 2",
			Names: trainer.ReportedIf("diversity", func(v trainer.Values) bool { return v.Int("swd_images") > 1 })})
}
