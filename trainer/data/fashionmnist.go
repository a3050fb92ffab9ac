package data

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/plural"
)

// FashionMNISTDir is the directory below the data directory that holds Fashion-MNIST. The files may also lie in
// the data directory itself.
const FashionMNISTDir = "fashion-mnist"

// fashionFiles are the set's files, each with or without .gz: images and labels for training, then for test.
var fashionFiles = [4]string{
	"train-images-idx3-ubyte", "train-labels-idx1-ubyte",
	"t10k-images-idx3-ubyte", "t10k-labels-idx1-ubyte",
}

var fashionClasses = []string{
	"t-shirt", "trouser", "pullover", "dress", "coat", "sandal", "shirt", "sneaker", "bag", "ankle-boot",
}

// openFashionMNIST reads Fashion-MNIST (Xiao, Rasul and Vollgraf 2017): 28x28 pixels in one channel. The files
// decide the number and size of the images. So any set with ten classes in MNIST's layout can be read whole.
// How many images a trial may ask for is decided by the published numbers (Set.Check).
func openFashionMNIST(ctx context.Context, dir string, _ Options) (*Dataset, error) {
	paths, err := locateFashionMNIST(dir)
	if err != nil {
		return nil, err
	}
	d := &Dataset{Name: "fashion-mnist", Classes: fashionClasses, Channels: 1}
	var arrays [4]idxArray
	err = parallel(ctx, len(paths), func(i int) (err error) {
		arrays[i], err = readIDXFile(paths[i], 3-2*(i%2)) // images have 3 dimensions, labels 1
		return err
	})
	if err != nil {
		return nil, err
	}
	d.Height, d.Width = arrays[0].dims[1], arrays[0].dims[2]
	for i, s := range []*Split{&d.Train, &d.Test} {
		images, labels := arrays[2*i], arrays[2*i+1]
		if images.dims[0] != labels.dims[0] {
			return nil, fmt.Errorf("read fashion-mnist: %s has %s images, %s has %s labels", paths[2*i], plural.Thousands(int64(images.dims[0])), paths[2*i+1], plural.Thousands(int64(labels.dims[0])))
		}
		if images.dims[1] != d.Height || images.dims[2] != d.Width {
			return nil, fmt.Errorf("read fashion-mnist: %s has images of %dx%d, %s of %dx%d", paths[2*i], images.dims[1], images.dims[2], paths[0], d.Height, d.Width)
		}
		s.Images, s.Labels = images.data, make([]int, len(labels.data))
		for k, l := range labels.data {
			s.Labels[k] = int(l)
		}
	}
	if err := d.check(); err != nil {
		return nil, fmt.Errorf("read fashion-mnist from %s: %w", filepath.Dir(paths[0]), err)
	}
	d.computeStats()
	return d, nil
}

// locateFashionMNIST returns the paths of the four files, all in dir or all in its subdirectory.
func locateFashionMNIST(dir string) (paths [4]string, err error) {
	missing := &MissingError{Set: "fashion-mnist", Fetchable: true}
	if dir == "" {
		return paths, missing
	}
	for _, candidate := range []string{dir, filepath.Join(dir, FashionMNISTDir)} {
		found := 0
		for i, name := range fashionFiles {
			for _, p := range []string{filepath.Join(candidate, name), filepath.Join(candidate, name+".gz")} {
				if _, err := os.Stat(p); err == nil {
					paths[i] = p
					found++
					break
				} else if !errors.Is(err, fs.ErrNotExist) {
					return paths, fmt.Errorf("look for fashion-mnist: %w", err)
				}
			}
		}
		if found == len(fashionFiles) {
			return paths, nil
		}
		missing.SearchedPaths = append(missing.SearchedPaths, fmt.Sprintf("%s (each perhaps with .gz) in %s", joinList(fashionFiles[:], "and"), candidate))
	}
	missing.SearchedPaths[1] = "the same in " + filepath.Join(dir, FashionMNISTDir)
	return paths, missing
}

// readIDXFile reads an idx file of bytes with the given number of dimensions.
func readIDXFile(name string, dims int) (idxArray, error) {
	f, err := os.Open(name)
	if err != nil {
		return idxArray{}, fmt.Errorf("read idx file: %w", err)
	}
	defer func() { _ = f.Close() }() // opened for reading: closing loses nothing
	var r io.Reader = f
	if strings.HasSuffix(name, ".gz") {
		if r, err = gzip.NewReader(bufio.NewReaderSize(f, 1<<20)); err != nil {
			return idxArray{}, fmt.Errorf("read idx file %s: %w", name, toUnexpectedEOF(err))
		}
	}
	a, err := readIDX(r, dims)
	if err != nil {
		return idxArray{}, fmt.Errorf("read idx file %s: %w", name, err)
	}
	return a, nil
}
