package vit

import (
	"fmt"
	"math"
	"strconv"

	"swath/trainer"
	"swath/trainer/data"
	"swath/trainer/nn"
)

// Name is the trainer's name in sweep files.
const Name = "vit"

// maxTokens bounds the number of tokens of an image. Attention needs a matrix of tokens²
// for each thread: 1 GiB at this limit.
const maxTokens = 16384

const (
	colorChannels = 3
	embedFactor   = 5 // see defaultEmbedDim
)

// Params returns the trainer's hyperparameters.
func Params() []trainer.Param {
	return []trainer.Param{
		{Name: "dataset", Default: "cifar10", Help: "dataset: cifar10, fashion-mnist, shapes, or folder:PATH"},
		{Name: "train_images", Default: 0, Help: "number of training images to use, balanced across classes; 0: all"},
		{Name: "val_fraction", Default: 0.0, Max: 1, Open: trainer.OpenMax, Help: "fraction of each class's training images to hold out for val_loss and val_accuracy; the same images for every seed; 0: none"},
		{Name: "test_images", Default: 0, Help: "number of test images to use, balanced across classes; 0: all"},
		{Name: "image_size", Default: 32, Min: 1, Max: 1024, Help: "height and width to which images are resized, in pixels"},
		{Name: "crop", Default: string(data.CropCenter), Choices: []string{string(data.CropCenter), string(data.CropNone)}, Help: "how the images of a folder:PATH dataset are made square: center crops the largest centered square; none resizes the whole image"},
		{Name: "classes", Default: 10, Min: 1, Max: 100_000, Help: "number of classes; at least as many as the dataset has"},

		{Name: "patch_size", Default: 4, Min: 1, Max: 1024, Help: "height and width of a patch, in pixels; must divide image_size"},
		{Name: "embed_dim", Default: 0, Max: maxEmbedDim, Help: "embedding dimension; divisible by heads; 0: patch_size * patch_size * channels * 5"},
		{Name: "heads", Default: 12, Min: 1, Max: 65536, Help: "number of attention heads; must divide embed_dim"},
		{Name: "encoder_layers", Default: 4, Min: 1, Max: 256, Help: "number of encoder layers"},
		{Name: "class_token_layer", Default: 0, Max: 256, Help: "encoder layer after which the class token is classified, from 1; later layers are not computed; 0: the last layer"},
		{Name: "mlp_dim", Default: 1024, Min: 1, Max: 262144, Help: "hidden units of an encoder layer's MLP"},
		{Name: "dropout", Default: 0.1, Max: 1, Open: trainer.OpenMax, Adjustable: true, Help: "dropout after the embedding, the attention's projection and both layers of the MLP"},

		{Name: "learning_rate", Default: 1e-4, Open: trainer.OpenMin, Adjustable: true, Help: "learning rate; with a schedule, its peak value"},
		{Name: "schedule", Default: "constant", Choices: []string{"constant", "cosine"}, Help: "learning rate after warm-up: constant, or cosine down to 0 at the end of training"},
		{Name: "warmup_epochs", Default: 0.0, Max: 1_000_000, Help: "epochs of linear warm-up of the learning rate; may be a fraction; at most epochs"},
		{Name: "batch_size", Default: 100, Min: 1, Max: 65536, Help: "images per step, at most the size of the training set; the last step of an epoch takes the remaining images"},
		{Name: "epochs", Default: 10, Min: 1, Max: 1_000_000, Help: "passes over the training images"},
		{Name: "optimizer", Default: "adam", Choices: []string{"adam", "adamw", "sgd"}, Help: "adam, adamw (decoupled weight decay) or sgd (momentum 0.9)"},
		{Name: "weight_decay", Default: 0.0, Adjustable: true, Help: "adamw: decoupled weight decay, multiplied by learning_rate in each step; sgd: L2 penalty, added to the gradient; adam: must be 0"},
		{Name: "augment", Default: "none", Choices: []string{"none", "flip", "flip_crop"}, Help: "augmentation of training images: none; flip: mirror half of the images; flip_crop: also shift by up to 4 pixels, filled with black"},
		{Name: "seed", Default: 0, Min: -(1 << 53), Max: 1 << 53, Help: "random seed of initial weights, order of images, augmentation and dropout; the subset of images does not depend on it"},
		{Name: "probe_layers", Default: false, Help: "also report test_accuracy_layer_k for each encoder layer k: the model's head classifies the class token after this layer"},
		{Name: "report_every", Default: 50, Max: 1 << 31, Help: "steps between reports of the metric loss, which is a mean since the previous report; its step counts optimizer steps; 0: no reports"},
		{Name: "checkpoint_every", Default: 0, Max: 1 << 31, Help: "steps between checkpoints within an epoch; 0: only after epochs, as long as saving takes at most a tenth of the time"},
		{Name: "threads", Default: 0, Max: 4096, Help: "number of CPU threads; 0: the trial's share of the CPUs. Results do not depend on it"},
		trainer.DeviceParam(),
		trainer.PrecisionParam(),
	}
}

// Config is a trial's checked hyperparameters, with derived values filled in.
type Config struct {
	Dataset                 string
	TrainImages, TestImages int     // 0: all
	ValFraction             float64 // of the training images
	ImageSize, Channels     int
	Crop                    data.Crop
	Classes                 int

	PatchSize, EmbedDim, Heads     int
	EncoderLayers, ClassTokenLayer int
	MLPDim                         int
	Dropout                        float64

	LearningRate, WeightDecay float64
	Schedule                  string
	WarmupEpochs              float64
	Optimizer                 string
	BatchSize, Epochs         int
	Augment                   string
	Seed                      uint64

	ProbeLayers                  bool
	ReportEvery, CheckpointEvery int // in steps; 0: never
	Precision                    string

	// AllTokens makes the last encoder layer compute every token, as its equations say.
	// Normally it computes only the class token, because the loss depends on nothing else.
	// No parameter sets AllTokens: it changes only how long a step takes.
	AllTokens bool
}

// Tokens returns the number of tokens of an image: its patches and the class token.
func (c *Config) Tokens() int { return nn.TokenCount(c.ImageSize, c.ImageSize, c.PatchSize) }

// NewConfig checks a trial's parameters and returns their configuration. It opens no file.
func NewConfig(params map[string]any) (Config, error) { return steps.Config(Trainer(), params) }

func configFromValues(v trainer.Values) (Config, error) {
	c := Config{
		Dataset:         v.String("dataset"),
		TrainImages:     v.Int("train_images"),
		TestImages:      v.Int("test_images"),
		ValFraction:     v.Float("val_fraction"),
		ImageSize:       v.Int("image_size"),
		Crop:            data.Crop(v.String("crop")),
		Classes:         v.Int("classes"),
		PatchSize:       v.Int("patch_size"),
		EmbedDim:        v.Int("embed_dim"),
		Heads:           v.Int("heads"),
		EncoderLayers:   v.Int("encoder_layers"),
		ClassTokenLayer: v.Int("class_token_layer"),
		MLPDim:          v.Int("mlp_dim"),
		Dropout:         v.Float("dropout"),
		LearningRate:    v.Float("learning_rate"),
		WeightDecay:     v.Float("weight_decay"),
		Schedule:        v.String("schedule"),
		WarmupEpochs:    v.Float("warmup_epochs"),
		Augment:         v.String("augment"),
		ProbeLayers:     v.Bool("probe_layers"),
		ReportEvery:     v.Int("report_every"),
		CheckpointEvery: v.Int("checkpoint_every"),
		Optimizer:       v.String("optimizer"),
		BatchSize:       v.Int("batch_size"),
		Epochs:          v.Int("epochs"),
		Seed:            uint64(v.Int("seed")),
		Precision:       v.String("precision"),
	}
	c.Channels = channelCount(c.Dataset)
	if c.EmbedDim == 0 {
		c.EmbedDim = c.defaultEmbedDim()
	}
	if c.ClassTokenLayer == 0 {
		c.ClassTokenLayer = c.EncoderLayers
	}
	return c, c.check(v)
}

// defaultEmbedDim returns five times the number of values in a patch, as in the report whose
// experiments the library's sweeps repeat.
func (c *Config) defaultEmbedDim() int { return c.PatchSize * c.PatchSize * c.Channels * embedFactor }

// embedDimExpression returns the embedding dimension in terms of the parameters that the trial sets. A constraint applies to the
// sweep's other trials as well, and must exclude none that can run.
func (c *Config) embedDimExpression(v trainer.Values) string {
	if v.Int("embed_dim") != 0 {
		return "embed_dim"
	}
	perPixel := strconv.Itoa(colorChannels * embedFactor)
	if c.Channels != colorChannels {
		perPixel = fmt.Sprintf("(dataset == %q ? %d : %s)", c.Dataset, c.Channels*embedFactor, perPixel)
	}
	byDefault := fmt.Sprintf("%[1]s * %[1]s * %[2]s", v.Operand("patch_size"), perPixel)
	if v.IsSet("embed_dim") {
		return "(embed_dim > 0 ? embed_dim : " + byDefault + ")"
	}
	return "(" + byDefault + ")"
}

// channelCount returns the number of channels of a dataset's images. It must not open the set,
// because the default of embed_dim depends on the number when parameters are checked.
func channelCount(dataset string) int {
	if set, err := data.Lookup(dataset); err == nil {
		return set.Channels
	}
	return colorChannels // the name of the set is wrong, which check reports
}

// check returns an error for parameters that do not fit together.
func (c *Config) check(v trainer.Values) error {
	var errs []error
	add := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if set, err := data.Lookup(c.Dataset); err != nil {
		add("dataset: %w", err)
	} else {
		errs = append(errs, c.checkData(set)...)
	}
	if c.ImageSize%c.PatchSize != 0 {
		errs = append(errs, &trainer.CombinationError{
			Message:    fmt.Sprintf("patch_size: %d does not divide image_size %d (use a divisor of %[2]d)", c.PatchSize, c.ImageSize),
			Constraint: fmt.Sprintf("%s %% %s == 0", v.Operand("image_size"), v.Operand("patch_size")),
		})
	} else if n := c.Tokens(); n > maxTokens {
		add("patch_size: %d on images of %d gives %d tokens, more than the %d that fit into memory (use a larger patch_size)", c.PatchSize, c.ImageSize, n, maxTokens)
	}
	if c.EmbedDim%c.Heads != 0 {
		errs = append(errs, &trainer.CombinationError{
			Message:    fmt.Sprintf("heads: %d does not divide embed_dim %d (use a divisor of %[2]d)", c.Heads, c.EmbedDim),
			Constraint: fmt.Sprintf("%s %% %s == 0", c.embedDimExpression(v), v.Operand("heads")),
		})
	}
	if c.ClassTokenLayer > c.EncoderLayers {
		add("class_token_layer: there is no encoder layer %d to read after (use at most encoder_layers, which is %d)", c.ClassTokenLayer, c.EncoderLayers)
	}
	if c.Optimizer == "adam" && c.WeightDecay != 0 {
		add("weight_decay: adam has none (use optimizer adamw, or leave weight_decay at 0)")
	}
	if c.WarmupEpochs > float64(c.Epochs) {
		add("warmup_epochs: %v are more than the %d epochs (use at most as many)", c.WarmupEpochs, c.Epochs)
	}
	if len(errs) == 0 { // checkFitsInMemory needs an integer number of tokens
		errs = append(errs, c.checkFitsInMemory())
	}
	return trainer.Join(errs...)
}

// dataOptions returns what the configuration asks of its dataset.
func (c *Config) dataOptions() data.Options {
	return data.Options{Train: c.TrainImages, Test: c.TestImages, Size: c.ImageSize, Crop: c.Crop}
}

// checkData returns an error for each request that the dataset cannot meet.
func (c *Config) checkData(set data.Set) []error {
	errs := trainer.CheckData(set, c.dataOptions(), c.BatchSize)
	if images, _ := set.ImageCounts(c.dataOptions()); len(errs) == 0 && set.Classes != nil {
		held := set.ValidationCount(images, c.ValFraction)
		if err := c.checkSplit(images-held, held); err != nil {
			errs = append(errs, err)
		}
	}
	if err := c.checkClasses(set.Classes); err != nil {
		errs = append(errs, err)
	}
	return errs
}

// checkSplit returns an error if the hold-out leaves too few training or validation images.
func (c *Config) checkSplit(train, validation int) error {
	if c.ValFraction > 0 && validation == 0 {
		return fmt.Errorf("val_fraction: %v is less than one image of each class (use a larger fraction, or more than %d training images)", c.ValFraction, train)
	}
	return trainer.CheckBatch(c.BatchSize, train)
}

// checkClasses returns an error for a dataset with more classes than the model.
func (c *Config) checkClasses(classes []string) error {
	if n := len(classes); n > c.Classes {
		return fmt.Errorf("classes: dataset %s has %d classes, more than %d (set classes to %d)", c.Dataset, n, c.Classes, n)
	}
	return nil
}

// learningRateAt returns the learning rate of a step, counted from 0. During warm-up it rises
// linearly, and reaches the full rate in the last of these steps. Afterwards it is
// constant, or falls as lr·(1+cos(π·x))/2. There x runs from 0 after the warm-up to 1 after
// the last step of the training (Loshchilov and Hutter 2017, equation 5, without restarts).
func (c *Config) learningRateAt(step int64, perEpoch int) float64 {
	warmup := math.Round(c.WarmupEpochs * float64(perEpoch))
	if float64(step) < warmup {
		return c.LearningRate * (float64(step) + 1) / warmup
	}
	if c.Schedule != "cosine" {
		return c.LearningRate
	}
	x := (float64(step) - warmup) / (float64(c.Epochs)*float64(perEpoch) - warmup)
	return c.LearningRate * (1 + math.Cos(math.Pi*x)) / 2
}

// stepsPerEpoch returns the number of batches for n training images.
func (c *Config) stepsPerEpoch(n int) int { return (n + c.BatchSize - 1) / c.BatchSize }
