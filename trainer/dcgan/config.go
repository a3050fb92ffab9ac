package dcgan

import (
	"fmt"

	"swath/trainer"
	"swath/trainer/data"
)

// Name is the trainer's name in sweep files.
const Name = "dcgan"

// The values of the parameter generator.
const (
	plainGenerator = "dcgan"
	adainGenerator = "adain"
	styleGenerator = "style"
)

// channels is the number of channels of an image: red, green and blue.
const channels = 3

// Params returns the trainer's hyperparameters.
func Params() []trainer.Param {
	return []trainer.Param{
		{Name: "dataset", Default: "folder:afhq", Help: "dataset: folder:PATH (AFHQ's layout or any directory of JPEG and PNG images), cifar10, shapes"},
		{Name: "image_class", Default: "", Help: "use only images of this class, for instance dog; empty: all classes"},
		{Name: "train_images", Default: 0, Help: "number of training images to use; 0: all"},
		{Name: "image_size", Default: 64, Min: 16, Max: 256, Help: "height and width of images, in pixels: a power of two"},
		{Name: "crop", Default: string(data.CropCenter), Choices: []string{string(data.CropCenter), string(data.CropNone)}, Help: "how the images of a folder:PATH dataset are made square: center crops the largest centered square; none resizes the whole image"},

		{Name: "generator", Default: plainGenerator, Choices: []string{plainGenerator, adainGenerator, styleGenerator}, Help: "dcgan (transposed convolutions), adain (the same with a mapping network, noise and AdaIN) or style (StyleGAN's generator)"},
		{Name: "latent_dim", Abbreviation: "nz", Default: 100, Min: 1, Max: 65536, Help: "dimension of the latent vector z (NZ)"},
		{Name: "generator_features", Abbreviation: "ngf", Default: 64, Min: 2, Max: 4096, Help: "feature maps of the generator (NGF) at half the image's size; each halving of the size doubles them; must be even"},
		{Name: "discriminator_features", Abbreviation: "ndf", Default: 64, Min: 1, Max: 4096, Help: "feature maps of the discriminator (NDF) at half the image's size; each halving of the size doubles them"},
		{Name: "mapping_depth", Default: 8, Min: 1, Max: 64, Help: "style and adain: layers of the mapping network from z to w; the default for adain is 4"},
		{Name: "mapping_width", Default: 512, Min: 1, Max: 65536, Help: "style and adain: units of a layer of the mapping network, and length of w; the default for adain is 100"},

		{Name: "learning_rate", Default: 2e-4, Open: trainer.OpenMin, Adjustable: true, Help: "learning rate of Adam, for both networks; a mapping network uses a hundredth, and the style generator scales it for each layer, as StyleGAN does"},
		{Name: "beta1", Default: 0.5, Max: 1, Open: trainer.OpenMax, Adjustable: true, Help: "Adam's decay rate for the mean of the gradient"},
		{Name: "batch_size", Default: 128, Min: 2, Max: 65536, Help: "images per step, at most the size of the training set; an incomplete last batch is dropped"},
		{Name: "epochs", Default: 80, Min: 1, Max: 1_000_000, Help: "passes over the training images"},
		{Name: "seed", Default: 0, Min: -(1 << 53), Max: 1 << 53, Help: "random seed of initial weights, order of images, latents and noise; the subset of images does not depend on it"},
		{Name: "threads", Default: 0, Max: 4096, Help: "number of CPU threads; 0: the trial's share of the CPUs. Results do not depend on it"},
		trainer.DeviceParam(),
		trainer.PrecisionParam(),

		{Name: "report_every", Default: 10, Max: 1 << 31, Help: "steps between reports of losses and scores, which are means since the previous report; 0: no reports"},
		{Name: "sample_every", Default: 5, Max: 1_000_000, Help: "epochs between sample grids, which are saved as artifacts; 0: only after the last epoch"},
		{Name: "swd_images", Default: 512, Max: 1_000_000, Help: "number of held-out images, and of generated images, that swd and diversity compare; at most all held-out images; 0: neither metric"},
	}
}

// Config is a trial's checked hyperparameters.
type Config struct {
	Dataset, ImageClass string // ImageClass "": all classes
	TrainImages         int    // 0: all
	ImageSize           int
	Crop                data.Crop

	Generator                                string // dcgan, adain or style
	LatentDim                                int
	GeneratorFeatures, DiscriminatorFeatures int
	MappingDepth, MappingWidth               int

	LearningRate, Beta1 float64
	BatchSize, Epochs   int
	Seed                uint64
	Precision           string

	ReportEvery, SampleEvery, SWDImages int
}

// NewConfig checks a trial's parameters and returns their configuration. It opens no file.
func NewConfig(params map[string]any) (Config, error) { return steps.Config(Trainer(), params) }

func configFromValues(v trainer.Values) (Config, error) {
	c := Config{
		Dataset:               v.String("dataset"),
		ImageClass:            v.String("image_class"),
		TrainImages:           v.Int("train_images"),
		ImageSize:             v.Int("image_size"),
		Crop:                  data.Crop(v.String("crop")),
		Generator:             v.String("generator"),
		LatentDim:             v.Int("latent_dim"),
		GeneratorFeatures:     v.Int("generator_features"),
		DiscriminatorFeatures: v.Int("discriminator_features"),
		MappingDepth:          v.Int("mapping_depth"),
		MappingWidth:          v.Int("mapping_width"),
		LearningRate:          v.Float("learning_rate"),
		Beta1:                 v.Float("beta1"),
		BatchSize:             v.Int("batch_size"),
		Epochs:                v.Int("epochs"),
		Seed:                  uint64(v.Int("seed")),
		Precision:             v.String("precision"),
		ReportEvery:           v.Int("report_every"),
		SampleEvery:           v.Int("sample_every"),
		SWDImages:             v.Int("swd_images"),
	}
	if c.Generator == adainGenerator && !v.IsSet("mapping_depth") {
		c.MappingDepth = 4
	}
	if c.Generator == adainGenerator && !v.IsSet("mapping_width") {
		c.MappingWidth = 100
	}
	var errs []error
	add := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if set, err := data.Lookup(c.Dataset); err != nil {
		add("dataset: %w", err)
	} else {
		errs = append(errs, c.checkData(set)...)
	}
	if c.ImageSize&(c.ImageSize-1) != 0 {
		add("image_size: %d is not a power of two (use 32, 64 or 128)", c.ImageSize)
	}
	if c.GeneratorFeatures%2 != 0 {
		add("generator_features: %d is odd (use an even number)", c.GeneratorFeatures)
	}
	if c.TrainImages > 0 && c.TrainImages < 2 {
		add("train_images: %d is too few for batch statistics (use at least 2, or 0 for all)", c.TrainImages)
	}
	if len(errs) == 0 { // checkFitsInMemory needs sizes that are powers of two
		errs = append(errs, c.checkFitsInMemory())
	}
	return c, trainer.Join(errs...)
}

// hasMapping reports whether the generator has a mapping network.
func (c *Config) hasMapping() bool { return c.Generator != plainGenerator }

// dataOptions returns what the configuration asks of its dataset.
func (c *Config) dataOptions() data.Options {
	return data.Options{Train: c.TrainImages, Size: c.ImageSize, Crop: c.Crop, Class: c.ImageClass}
}

// checkData returns an error for each request that the dataset cannot meet.
func (c *Config) checkData(set data.Set) []error {
	errs := trainer.CheckData(set, c.dataOptions(), c.BatchSize)
	if set.Channels == 1 {
		errs = append(errs, fmt.Errorf("dataset: %s has one channel, but dcgan needs three (use a dataset of color images)", set.Name))
	}
	if len(errs) > 0 || set.Classes == nil {
		return errs
	}
	if err := c.checkImageCounts(set.ImageCounts(c.dataOptions())); err != nil {
		return []error{err}
	}
	return nil
}

// checkImageCounts returns an error if there are too few images to train on.
func (c *Config) checkImageCounts(train, test int) error {
	switch {
	case train < 2:
		return fmt.Errorf("dataset: %s has %d training images, want at least 2", c.Dataset, train)
	case c.SWDImages > 0 && test == 0:
		return fmt.Errorf("dataset: %s has no held-out images to compute swd from (add a directory named test, or set swd_images to 0)", c.Dataset)
	}
	return trainer.CheckBatch(c.BatchSize, train)
}

const (
	// maxWeights is the largest number of elements in a weight: 1 GiB. With its gradient and
	// the optimiser's state it takes five times as much.
	maxWeights = 1 << 28
	// maxActivations is the largest number of elements in the result of a layer: 8 GiB.
	maxActivations = 1 << 31
)

// checkFitsInMemory returns an error for networks that could not fit into memory.
func (c *Config) checkFitsInMemory() error {
	var errs []error
	for _, n := range []struct {
		param    string
		features int
	}{{"generator_features", c.GeneratorFeatures}, {"discriminator_features", c.DiscriminatorFeatures}} {
		inner, outer := c.featuresAt(minMapSize, n.features), c.featuresAt(2*minMapSize, n.features)
		weights := float64(minMapSize*minMapSize*inner) * float64(max(outer, c.LatentDim))
		if weights > maxWeights {
			errs = append(errs, fmt.Errorf("%s: %d maps at %d pixels make a layer of %.3g weights, more than %d (use fewer)", n.param, n.features, c.ImageSize, weights, maxWeights))
		}
		activations := float64(c.BatchSize) * float64(c.ImageSize*c.ImageSize) * float64(n.features)
		if activations > maxActivations {
			errs = append(errs, fmt.Errorf("%s: %d maps of a batch of %d images of %d pixels take %.3g numbers, more than %d (use a smaller batch_size or fewer maps)", n.param, n.features,
				c.BatchSize, c.ImageSize, activations, maxActivations))
		}
	}
	widest := max(c.MappingWidth, c.LatentDim)
	if c.Generator == adainGenerator { // its first layer projects w
		widest = max(widest, minMapSize*minMapSize*c.featuresAt(minMapSize, c.GeneratorFeatures))
	}
	if weights := float64(c.MappingWidth) * float64(widest); c.hasMapping() && weights > maxWeights {
		errs = append(errs, fmt.Errorf("mapping_width: %d makes a layer of %.3g weights, more than %d (use a smaller width)", c.MappingWidth, weights, maxWeights))
	}
	return trainer.Join(errs...)
}

// featuresAt returns the number of feature maps of a network at an image size. features is
// the number at half the final size; each halving of the size doubles it.
func (c *Config) featuresAt(size, features int) int { return features * c.ImageSize / 2 / size }

// minMapSize is the size of the smallest feature maps. There the latent vector enters the
// generator, and the discriminator ends.
const minMapSize = 4
