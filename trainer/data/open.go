package data

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
)

// Options says how many images of a set to open, and in which shape. The zero value opens a whole set as it is stored.
type Options struct {
	// Train and Test are the numbers of images to take, evenly from all classes. 0 means all images. Shapes can draw
	// any number; there 0 means 10,000 and 2,000.
	Train, Test int
	// Size is the height and width to which images are resized. 0 keeps the stored size. Shapes are then drawn at 32
	// pixels, and image directories read at 64.
	Size int
	// Crop says how images of a directory are made square. The images of the known sets are square already.
	Crop Crop
	// Class is the only class of which to take images; empty: all classes. The set keeps its list of classes. Its test
	// split is empty if it has no images of this class. Of an image directory, only images of this class are read.
	Class string
	// Seed decides which images a subset has, and which shapes are drawn.
	Seed uint64
}

// Crop says how an image is made square.
type Crop string

// The values of Crop.
const (
	CropCenter Crop = "center" // take the largest square in the middle; the default
	CropNone   Crop = "none"   // take the whole image, and squeeze its longer side
)

// builtinSet is one set of the registry.
type builtinSet struct {
	Set
	description string
	// open reads the whole set, or handles some of the Options itself.
	open func(ctx context.Context, dir string, opts Options) (*Dataset, error)
	// locate returns the files that open would read. It is nil for a set without files.
	locate func(dir string) ([]string, error)
}

var registry = []builtinSet{
	{
		Set: Set{Name: "shapes", Classes: shapesClasses(), Channels: 3, Train: equalClassCounts(shapesTrain), Test: equalClassCounts(shapesTest),
			MinSize: shapesMinSize, MaxSize: shapesMaxSize, synthetic: true},
		description: "synthetic shapes on random colors, 32x32 in color, 10 classes; generated on use",
		open:        openShapes,
	},
	{
		Set:         Set{Name: "cifar10", Classes: cifarClasses, Channels: 3, Train: equalClassCounts(50_000), Test: equalClassCounts(10_000), MinSize: 1, MaxSize: maxSize},
		description: "CIFAR-10, 32x32 in color, 10 classes",
		open:        openCIFAR10, locate: cifar10Files,
	},
	{
		Set:         Set{Name: "fashion-mnist", Classes: fashionClasses, Channels: 1, Train: equalClassCounts(60_000), Test: equalClassCounts(10_000), MinSize: 1, MaxSize: maxSize},
		description: "Fashion-MNIST, 28x28 in grayscale, 10 classes",
		open:        openFashionMNIST,
		locate: func(dir string) ([]string, error) {
			paths, err := locateFashionMNIST(dir)
			return paths[:], err
		},
	},
}

// equalClassCounts divides a number of images between ten classes.
func equalClassCounts(images int) []int { return slices.Repeat([]int{images / 10}, 10) }

const imageDirPrefix = "folder:"

// maxSize is the largest size in pixels to which images can be resized.
const maxSize = 1024

// Names returns the names of the known sets. It leaves out image directories, which are opened by path.
func Names() []string {
	names := make([]string, len(registry))
	for i, k := range registry {
		names[i] = k.Name
	}
	return names
}

// Open reads the dataset called name, whose files are in the directory dir, into memory.
//
// A name is one of [Names], or "folder:PATH", or a path with a separator in it ("./dogs"). A relative PATH is looked
// up below dir first, and then below the working directory. A directory of images has one of these layouts:
//
//   - train/CLASS/*.jpg, and the same below test/ or val/ (test if both exist);
//   - CLASS/*.jpg;
//   - *.jpg, as a single class.
//
// Other image formats will do, too. If there is no directory of test images, every tenth image of a class is held out as
// a test image.
//
// If files are missing, the error is a [*MissingError]. If a file is broken, the error names it and says what is
// wrong. If the options ask for something that the set does not have, the error is a [*RequestError].
func Open(ctx context.Context, name, dir string, opts Options) (*Dataset, error) {
	set, root, err := resolveName(name, dir)
	if err != nil {
		return nil, err
	}
	opts.Class = normalizeClassName(opts.Class)
	if opts.Train < 0 || opts.Test < 0 || opts.Size < 0 {
		return nil, fmt.Errorf("open dataset %s: numbers of images and image size must not be negative (train %d, test %d, size %d)", name, opts.Train, opts.Test, opts.Size)
	}
	if opts.Crop != "" && opts.Crop != CropCenter && opts.Crop != CropNone {
		return nil, fmt.Errorf("open dataset %s: crop %q is neither %s nor %s", name, opts.Crop, CropCenter, CropNone)
	}
	if opts.Size > maxSize {
		return nil, unsupportedSizeError(name, opts.Size, 1, maxSize)
	}
	if set == nil {
		if root, err = locateImageDir(name, root, dir, ""); err != nil {
			return nil, err
		}
		return openImageDir(ctx, root, opts)
	}
	if set.synthetic && opts.Class == "" {
		return set.open(ctx, dir, opts)
	}
	d, err := set.open(ctx, dir, Options{Size: opts.Size, Seed: opts.Seed})
	if err != nil {
		return nil, err
	}
	if opts.Class != "" {
		if d, err = d.filterClass(opts.Class); err != nil {
			return nil, err
		}
	}
	if d, err = d.Subset(opts.Train, opts.Test, opts.Seed); err != nil {
		return nil, err
	}
	if opts.Size > 0 {
		if err := d.resize(ctx, opts.Size); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// ImageDirPath returns the path in the name of an image directory; empty for any other name.
func ImageDirPath(name string) string {
	_, path, _ := resolveName(name, "") // an invalid name has no path
	return path
}

// resolveName returns the known set with a name, or else the path of an image directory.
func resolveName(name, dir string) (set *builtinSet, root string, err error) {
	for i := range registry {
		if registry[i].Name == name {
			return &registry[i], "", nil
		}
	}
	root, explicit := strings.CutPrefix(name, imageDirPrefix)
	if explicit && root == "" {
		return nil, "", fmt.Errorf("dataset %q has no path; hint: write folder:PATH", name)
	}
	if explicit || strings.ContainsAny(name, `/\`) || name == "." || name == ".." {
		return nil, root, nil
	}
	hint := ""
	if dir != "" && fileio.IsDir(filepath.Join(dir, name)) {
		hint = fmt.Sprintf("for the directory, write %q; ", imageDirPrefix+name)
	} else if near := nearestName(name, Names()); near != "" {
		hint = fmt.Sprintf("did you mean %q? ", near)
	}
	return nil, "", fmt.Errorf("unknown dataset %q; hint: %sthe built-in datasets are %s, and folder:PATH reads a directory of images", name, hint, strings.Join(Names(), ", "))
}

func cifar10Files(dir string) ([]string, error) {
	at, err := locateCIFAR10(dir)
	if err != nil || strings.HasSuffix(at, ".tar.gz") {
		return []string{at}, err
	}
	paths := make([]string, len(cifarFiles))
	for i, name := range cifarFiles {
		paths[i] = filepath.Join(at, name)
	}
	return paths, nil
}
