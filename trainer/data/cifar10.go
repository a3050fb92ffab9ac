package data

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/internal/plural"
)

// CIFAR10Archive is the file name under which the authors publish the binary version of CIFAR-10.
const CIFAR10Archive = "cifar-10-binary.tar.gz"

const (
	cifarDir     = "cifar-10-batches-bin" // the directory inside the archive
	cifarSide    = 32
	cifarImage   = 3 * cifarSide * cifarSide
	cifarRecord  = 1 + cifarImage // a label, then the planes of red, green and blue
	cifarRecords = 10_000         // records in each file
)

// cifarFiles are the files of the binary version: five of training images, one of test images.
var cifarFiles = []string{
	"data_batch_1.bin", "data_batch_2.bin", "data_batch_3.bin", "data_batch_4.bin", "data_batch_5.bin",
	"test_batch.bin",
}

var cifarClasses = []string{"airplane", "automobile", "bird", "cat", "deer", "dog", "frog", "horse", "ship", "truck"}

// openCIFAR10 reads CIFAR-10 (Krizhevsky 2009; https://www.cs.toronto.edu/~kriz/cifar.html).
func openCIFAR10(ctx context.Context, dir string, _ Options) (*Dataset, error) {
	return cifarReader{records: cifarRecords}.open(ctx, dir)
}

// cifarReader reads the format with any number of records in each file; the tests use small files.
type cifarReader struct{ records int }

func (c cifarReader) open(ctx context.Context, dir string) (*Dataset, error) {
	source, err := locateCIFAR10(dir)
	if err != nil {
		return nil, err
	}
	train, test := (len(cifarFiles)-1)*c.records, c.records
	d := &Dataset{
		Name: "cifar10", Classes: cifarClasses, Channels: 3, Height: cifarSide, Width: cifarSide,
		Train: Split{make([]uint8, train*cifarImage), make([]int, train)},
		Test:  Split{make([]uint8, test*cifarImage), make([]int, test)},
	}
	if strings.HasSuffix(source, ".tar.gz") {
		if err = c.readArchive(ctx, source, d); err == nil && source != dir {
			c.cacheUnpackedFiles(d, dir)
		}
	} else {
		err = parallel(ctx, len(cifarFiles), func(i int) error { return c.readFile(ctx, filepath.Join(source, cifarFiles[i]), d, i) })
	}
	if err != nil {
		return nil, err
	}
	d.computeStats()
	return d, d.check()
}

// locateCIFAR10 returns the directory with the binary files, or the archive. It looks in this order: dir itself (which
// may also be the archive), the archive's directory below dir, the archive in dir. A directory that lacks some of the files
// is an error only if there is no complete place.
func locateCIFAR10(dir string) (string, error) {
	missing := &MissingError{Set: "cifar10", Fetchable: true}
	if dir == "" {
		return "", missing
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() && strings.HasSuffix(dir, ".tar.gz") {
		return dir, nil
	}
	var incompleteErr error
	for _, candidate := range []string{dir, filepath.Join(dir, cifarDir)} {
		var absent []string
		for _, name := range cifarFiles {
			_, err := os.Stat(filepath.Join(candidate, name))
			switch {
			case errors.Is(err, fs.ErrNotExist):
				absent = append(absent, name)
			case err != nil:
				return "", fmt.Errorf("look for cifar10: %w", err)
			}
		}
		switch {
		case len(absent) == 0:
			return candidate, nil
		case len(absent) < len(cifarFiles) && incompleteErr == nil:
			incompleteErr = fmt.Errorf("dataset cifar10 is incomplete: %s is missing %s; hint: add it, or remove the rest and run `swath data fetch cifar10`", candidate, joinList(absent, "and"))
		}
	}
	archive := filepath.Join(dir, CIFAR10Archive)
	if _, err := os.Stat(archive); err == nil {
		return archive, nil
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("look for cifar10: %w", err)
	}
	if incompleteErr != nil {
		return "", incompleteErr
	}
	missing.SearchedPaths = []string{
		"data_batch_1.bin to data_batch_5.bin and test_batch.bin in " + dir,
		"the same in " + filepath.Join(dir, cifarDir),
		archive,
	}
	if part := archive + ".part"; fileio.Exists(part) {
		missing.PartialDownload = part
	}
	return "", missing
}

func (c cifarReader) readFile(ctx context.Context, name string, d *Dataset, file int) error {
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("read cifar10: %w", err)
	}
	defer func() { _ = f.Close() }() // opened for reading: closing loses nothing
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("read cifar10: %w", err)
	}
	return c.readRecords(ctx, f, name, info.Size(), d, file)
}

// readArchive reads the files from the gzipped tar, without writing them to disk. It reads the archive to its end,
// because gzip's checksum is there.
func (c cifarReader) readArchive(ctx context.Context, name string, d *Dataset) error {
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("read cifar10: %w", err)
	}
	defer func() { _ = f.Close() }() // opened for reading: closing loses nothing
	broken := func(err error) error {
		size := "?"
		if info, statErr := f.Stat(); statErr == nil {
			size = plural.Thousands(info.Size())
		}
		return fmt.Errorf("read cifar10: %s (%s bytes) is truncated or damaged: %w; hint: remove it and run `swath data fetch cifar10`", name, size, err)
	}
	unzipped, err := gzip.NewReader(bufio.NewReaderSize(f, 1<<20))
	if err != nil {
		return broken(toUnexpectedEOF(err))
	}
	seen := make([]bool, len(cifarFiles))
	for members := tar.NewReader(unzipped); ; {
		header, err := members.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return broken(err)
		}
		for i, want := range cifarFiles {
			if path.Base(header.Name) != want || header.Typeflag != tar.TypeReg {
				continue
			}
			if err := c.readRecords(ctx, members, name+": "+header.Name, header.Size, d, i); err != nil {
				return err
			}
			seen[i] = true
		}
	}
	if _, err := io.Copy(io.Discard, unzipped); err != nil {
		return broken(err)
	}
	for i, ok := range seen {
		if !ok {
			return fmt.Errorf("read cifar10: %s holds no %s: it is not CIFAR-10's binary version; hint: remove it and run `swath data fetch cifar10`", name, cifarFiles[i])
		}
	}
	return nil
}

// readRecords reads one file of size bytes into its place in the set. name is only for errors.
func (c cifarReader) readRecords(ctx context.Context, r io.Reader, name string, size int64, d *Dataset, file int) error {
	if want := int64(c.records * cifarRecord); size != want {
		return fmt.Errorf("read cifar10: %s has %s bytes, want %s (%s records of %s): it is truncated or not CIFAR-10's binary version; "+
			"hint: remove it and run `swath data fetch cifar10`",
			name, plural.Thousands(size), plural.Thousands(want), plural.Thousands(c.records), plural.Thousands(cifarRecord))
	}
	split, first := c.splitAndOffset(d, file)
	buf := make([]byte, min(100, c.records)*cifarRecord)
	for done := 0; done < c.records; {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("read cifar10: %s: %w", name, err)
		}
		part := buf[:min(len(buf), (c.records-done)*cifarRecord)]
		if n, err := io.ReadFull(r, part); err != nil {
			return fmt.Errorf("read cifar10: %s ends after %s of %s bytes: %w; it is truncated or damaged; hint: remove it and run `swath data fetch cifar10`", name, plural.Thousands(int64(done*cifarRecord+n)), plural.Thousands(size), toUnexpectedEOF(err))
		}
		for ; len(part) > 0; part = part[cifarRecord:] {
			if part[0] >= 10 {
				return fmt.Errorf("read cifar10: %s: record %s has label %d, want 0 to 9: the file is damaged or not CIFAR-10's binary version", name, plural.Thousands(int64(done)), part[0])
			}
			split.Labels[first+done] = int(part[0])
			copy(split.Images[(first+done)*cifarImage:], part[1:cifarRecord])
			done++
		}
	}
	return nil
}

// splitAndOffset returns the split to which a file belongs, and the index of the file's first image in it. The last file is
// the test split.
func (c cifarReader) splitAndOffset(d *Dataset, file int) (Split, int) {
	if file == len(cifarFiles)-1 {
		return d.Test, 0
	}
	return d.Train, file * c.records
}

// toUnexpectedEOF turns io.EOF into io.ErrUnexpectedEOF, for a place where more data had to follow.
func toUnexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
