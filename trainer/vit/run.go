// Package vit trains Vision Transformers (Dosovitskiy et al. 2021, "An image is worth
// 16x16 words") for image classification.
//
// # Vocabulary
//
//   - A token is one patch of an image, or the class token before the patches. The last embedding of
//     the class token is classified.
//   - An encoder layer is attention and an MLP. The input of each is normalised, and its result added
//     to the residual stream.
//
// # Use
//
// [Params] lists the hyperparameters with their defaults. [NewConfig] checks the parameters of a trial
// without opening a file. [Trainer] returns the trainer, which runs a trial through the trainer protocol. Within it,
// [NewModel] builds the graphs and [Train] runs the epochs.
//
// # Rules
//
//   - The same parameters give the same weights, bit for bit, with any number of threads (on one kind
//     of CPU).
//   - The images in a subset, and the validation images, do not depend on the seed. So repeats of a
//     trial with other seeds see the same data.
package vit

import (
	"context"
	"fmt"

	"swath/trainer"
	"swath/trainer/data"
	"swath/trainer/protocol"
)

// steps are the parts of this trainer. See [Train] for what it reports.
var steps = trainer.Steps[Config, *Model]{Configure: configFromValues, CheckData: (*Config).checkData, Open: Open, Model: NewModelOn, Train: Train}

// Trainer describes this trainer for the registry of built-in trainers.
func Trainer() trainer.Trainer {
	return steps.BuildTrainer(trainer.Trainer{
		Name: Name, Summary: "Vision Transformer for image classification",
		Params: Params(), Metrics: Metrics(), Continues: checkContinuation,
	})
}

// checkContinuation allows more epochs: with a constant learning rate, no step depends on the number of
// epochs.
func checkContinuation(param string, params map[string]any) error {
	if param != "epochs" {
		return fmt.Errorf("a trial can continue another one with more epochs, but not with another %s", param)
	}
	c, err := NewConfig(params)
	if err != nil {
		return err
	}
	if c.Schedule != "constant" {
		return fmt.Errorf("under schedule %s the learning rate of every step depends on the number of epochs: use schedule constant", c.Schedule)
	}
	return nil
}

// Open opens the dataset of the configuration, below the directory dir, and checks that it fits the
// model.
func Open(ctx context.Context, c *Config, dir string) (*data.Dataset, error) {
	d, err := trainer.OpenData(ctx, c.Dataset, dir, c.dataOptions())
	if err != nil {
		return nil, err
	}
	d = d.HoldOutValidation(c.ValFraction)
	if err := trainer.Join(c.checkClasses(d.Classes), c.checkSplit(d.Train.Len(), d.Validation.Len())); err != nil {
		return nil, fmt.Errorf("%w: %w", protocol.ErrSpec, err)
	}
	if d.Channels != c.Channels || d.Height != c.ImageSize || d.Width != c.ImageSize {
		return nil, fmt.Errorf("%w: dataset %s has images of %d×%d×%d (channels, height, width), want %d×%d×%d", protocol.ErrSpec, c.Dataset,
			d.Channels, d.Height, d.Width, c.Channels, c.ImageSize, c.ImageSize)
	}
	return d, nil
}
