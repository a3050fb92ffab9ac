// Package dcgan trains generative adversarial networks for images. The default is the DCGAN
// of Radford, Metz and Chintala (2016, "Unsupervised representation learning with deep
// convolutional generative adversarial networks"). Its generator can get a mapping network, noise and AdaIN
// from StyleGAN (Karras, Laine and Aila 2019, "A style-based generator architecture for
// generative adversarial networks"), or be replaced by StyleGAN's whole generator.
//
// # Vocabulary, as in the papers
//
//   - The generator G makes an image from a latent vector z.
//   - The discriminator D returns the probability that an image is real.
//   - In the generators adain and style, the mapping network turns z into the intermediate
//     latent w. The synthesis network makes the image from w.
//   - swd is the sliced Wasserstein distance of package swd.
//
// # Use
//
// [Params] lists the hyperparameters with their defaults. [NewConfig] checks the parameters of
// a trial without opening a file. [Trainer] returns the trainer, which runs a trial through the
// trainer protocol. Within it, [NewModel] builds the graphs and [Train] runs the epochs.
//
// # Rules
//
//   - The same parameters give the same weights, bit for bit, with any number of threads (on
//     one kind of CPU).
//   - Every random number is a function of the seed and of its purpose: training latents also
//     of the step, noise also of step, layer and pixel.
//   - The images in a subset do not depend on the seed.
package dcgan

import (
	"fmt"

	"swath/trainer"
)

// steps are the parts of this trainer. See [Train] for what it reports.
var steps = trainer.Steps[Config, *Model]{Configure: configFromValues, CheckData: (*Config).checkData, Open: Open, Model: NewModelOn, Train: Train}

// Trainer describes this trainer for the registry of built-in trainers.
func Trainer() trainer.Trainer {
	return steps.BuildTrainer(trainer.Trainer{
		Name: Name, Summary: "generative adversarial network for images: DCGAN, or a style-based generator",
		Params: Params(), Metrics: Metrics(), Continues: checkContinuation,
	})
}

// checkContinuation allows more epochs, because no step depends on the number of epochs.
func checkContinuation(param string, _ map[string]any) error {
	if param != "epochs" {
		return fmt.Errorf("a trial can continue another one with more epochs, but not with another %s", param)
	}
	return nil
}
