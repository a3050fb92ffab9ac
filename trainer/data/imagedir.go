package data

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"swath/internal/plural"
)

const (
	defaultImageSize = 64 // default height and width of the images
	imageDirChannels = 3

	maxDecodeCheckBytes = 32 << 20 // if the images have at most this size together, noteUnreadableImages decodes them all
	maxHeaderChecks     = 5_000    // if there are at most this many images, it reads at least their headers
)

// openImageDir reads a directory of images; see [Open] for the layouts. Each image is made square as opts.Crop says, and
// resized. Only the requested images are decoded, so Mean and Std are computed from these.
func openImageDir(ctx context.Context, root string, opts Options) (*Dataset, error) {
	listing, err := scanImageDir(root)
	if err != nil {
		return nil, err
	}
	size := cmp.Or(opts.Size, defaultImageSize)
	d := &Dataset{Name: imageDirPrefix + root, Classes: listing.classes, Channels: imageDirChannels, Height: size, Width: size, Notes: listing.notes, class: opts.Class}
	if opts.Class != "" {
		if err := listing.filterClass(opts.Class); err != nil {
			return nil, err
		}
	}
	for i, part := range []struct {
		kind splitName
		from fileList
		n    int
		to   *Split
	}{{trainImages, listing.train, opts.Train, &d.Train}, {testImages, listing.test, opts.Test, &d.Test}} {
		files := part.from
		if part.n > len(files.paths) {
			return nil, tooFewImagesError(d.Name, part.kind, opts.Class, part.n, len(files.paths))
		}
		if part.n > 0 && part.n < len(files.paths) {
			files = files.subset(pickBalanced(files.labels, len(listing.classes), part.n, opts.Seed, uint64(i)))
		}
		if *part.to, err = readImages(ctx, files, size, opts.Crop); err != nil {
			return nil, fmt.Errorf("read image directory: %w", err)
		}
	}
	if err := d.check(); err != nil {
		return nil, fmt.Errorf("read image directory: %w", err)
	}
	d.computeStats()
	return d, nil
}

func readImages(ctx context.Context, files fileList, size int, crop Crop) (Split, error) {
	if err := checkMemory("these images", len(files.paths), 3, size); err != nil {
		return Split{}, err
	}
	n := 3 * size * size
	s := Split{Images: make([]uint8, len(files.paths)*n), Labels: files.labels}
	return s, parallel(ctx, len(files.paths), func(i int) error {
		return ReadImage(s.Images[i*n:(i+1)*n], files.paths[i], size, crop)
	})
}

// noteUnreadableImages adds notes about images that cannot be read, if finding them is fast. They are not an error: a trial that does
// not use them can run.
func (f *imageDir) noteUnreadableImages(ctx context.Context) error {
	paths := slices.Concat(f.train.paths, f.test.paths)
	read := func(name string) error {
		_, err := decodeImage(name)
		return err
	}
	if totalSize(paths) > maxDecodeCheckBytes {
		if len(paths) > maxHeaderChecks {
			return nil
		}
		read = func(name string) error {
			file, err := os.Open(name)
			if err != nil {
				return err
			}
			defer func() { _ = file.Close() }() // opened for reading: closing loses nothing
			return checkImageHeader(file, name)
		}
	}
	broken := make([]error, len(paths))
	if err := parallel(ctx, len(paths), func(i int) error {
		broken[i] = read(paths[i])
		return nil
	}); err != nil {
		return err
	}
	const few = 5
	count := 0
	for _, err := range broken {
		if err == nil {
			continue
		}
		count++
		if count <= few {
			f.notes = append(f.notes, fmt.Sprintf("%v; a trial that uses this image will fail", err))
		}
	}
	if count > few {
		f.notes = append(f.notes, fmt.Sprintf("%s more images cannot be read either", plural.Thousands(count-few)))
	}
	return nil
}
