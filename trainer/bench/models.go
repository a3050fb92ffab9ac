package bench

import (
	"cmp"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"

	"swath/trainer"
	"swath/trainer/dcgan"
	"swath/trainer/nn"
	"swath/trainer/vit"
)

// model is a trainer's model that trains on the same batch of noise in every step.
type model struct {
	step  func() (loss float64, err error)
	flops float64 // a step's work
}

// models has a function for each trainer that can be measured. It builds the trainer's model on the device
// that the options ask for.
var models = map[string]func(o Options, on *trainer.Options) (model, error){
	dcgan.Name: newGAN,
	vit.Name:   newViT,
}

// Models returns the names of the models that can be measured, sorted.
func Models() []string { return slices.Sorted(maps.Keys(models)) }

func newViT(o Options, trainerOptions *trainer.Options) (model, error) {
	c, err := vit.NewConfig(o.Params)
	if err != nil {
		return model{}, err
	}
	c.AllTokens = o.AllTokens
	if err := trainerOptions.OpenDevice(cmp.Or(o.Device, "cpu"), c.Precision, c.Miniature); err != nil {
		return model{}, err
	}
	return newViTOnDevice(trainerOptions.Device, c)
}

func newViTOnDevice(d nn.Device, c vit.Config) (model, error) {
	m, err := vit.NewModelOn(d, c)
	if err != nil {
		return model{}, err
	}
	r := newImageRand()
	batch := m.TrainBatch()
	fillWithNoise(batch.Images, r)
	for i := range batch.Labels {
		batch.Labels[i] = int32(r.IntN(c.Classes))
	}
	return model{
		step: func() (float64, error) {
			result, err := m.Step()
			return result.Loss, err
		},
		flops: c.FLOPs(),
	}, nil
}

// newGAN builds the networks of the GAN. A step updates both; its loss is their sum.
func newGAN(o Options, trainerOptions *trainer.Options) (model, error) {
	if o.AllTokens {
		return model{}, errors.New("it has no tokens; hint: use --all-tokens only with vit")
	}
	c, err := dcgan.NewConfig(o.Params)
	if err != nil {
		return model{}, err
	}
	if err := trainerOptions.OpenDevice(cmp.Or(o.Device, "cpu"), c.Precision, c.Miniature); err != nil {
		return model{}, err
	}
	m, err := dcgan.NewModelOn(trainerOptions.Device, c)
	if err != nil {
		return model{}, err
	}
	// The step overwrites its batch with generated images.
	images := make([]float32, len(m.RealBatch()))
	fillWithNoise(images, newImageRand())
	return model{
		step: func() (float64, error) {
			copy(m.RealBatch(), images)
			result, err := m.Step()
			return result.LossD + result.LossG, err
		},
		flops: c.FLOPs(),
	}, nil
}

// newImageRand returns the random generator for images, always with the same seed.
func newImageRand() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// fillWithNoise draws pixels from the standard normal distribution, which normalised images have, too.
func fillWithNoise(pixels []float32, r *rand.Rand) {
	for i := range pixels {
		pixels[i] = float32(r.NormFloat64())
	}
}
