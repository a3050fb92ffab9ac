package bundle

import (
	"archive/tar"
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// Unpack unpacks a bundle: the checkpoint into the empty directory dir, and the report's lines into the file report, or nowhere if
// that is empty.
func Unpack(r io.Reader, dir, report string) error {
	times := map[string]time.Time{}
	var links []tar.Header // created last, so that no file is written through one
	err := unpack(r, dir, "a checkpoint", func(root *os.Root, t io.Reader, h *tar.Header) (err error) {
		rel, ours := strings.CutPrefix(h.Name, checkpointPrefix)
		switch {
		case h.Name == reportEntry && report == "":
			return nil
		case h.Name == reportEntry:
			if root, err = os.OpenRoot(filepath.Dir(report)); err != nil {
				return err
			}
			defer func() { err = errors.Join(err, root.Close()) }()
			rel = filepath.Base(report)
		case !ours:
			return fmt.Errorf("%.80q is not part of a checkpoint", h.Name)
		case h.Typeflag == tar.TypeSymlink:
			links = append(links, tar.Header{Name: rel, Linkname: h.Linkname})
			return nil
		// Compatibility: needed for data of releases up to 6eb4e9f4.
		case h.ModTime.Unix() > 0: // bundles of earlier versions have no times
			times[filepath.FromSlash(strings.TrimSuffix(rel, "/"))] = h.ModTime
		}
		h.Name = rel
		return unpackEntry(root, t, h, os.O_TRUNC)
	})
	if err == nil && len(links) > 0 {
		err = createLinks(dir, links)
	}
	if err == nil {
		restoreTimes(dir, times)
	}
	return err
}

// minAge is the minimum age of an unpacked file, which tells it from the files that the next attempt writes.
const minAge = 5 * time.Second

// restoreTimes sets the modification times of unpacked entries. If some are too recent, perhaps by another machine's clock, all are shifted.
func restoreTimes(dir string, times map[string]time.Time) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer func() { _ = root.Close() }() // nothing is buffered
	var shift time.Duration
	for _, at := range times {
		shift = max(shift, minAge-time.Since(at))
	}
	for name, at := range times {
		_ = root.Chtimes(name, time.Time{}, at.Add(-shift)) // a checkpoint is usable without its times
	}
}

// unpack calls do for each entry of a tar file. The root is the directory dir, so that nothing is written outside of it, whatever the file
// holds.
func unpack(r io.Reader, dir, what string, do func(root *os.Root, t io.Reader, h *tar.Header) error) (err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	for t := tar.NewReader(bufio.NewReaderSize(r, 1<<20)); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = do(root, t, h)
		}
		if err != nil {
			return fmt.Errorf("unpack %s: %w", what, err)
		}
	}
}

// unpackEntry makes a file or a directory. openFlags decides what happens to a file that is there.
func unpackEntry(root *os.Root, r io.Reader, h *tar.Header, openFlags int) error {
	name := filepath.FromSlash(strings.TrimSuffix(h.Name, "/"))
	if h.Typeflag == tar.TypeDir {
		return root.MkdirAll(name, 0o755)
	}
	if h.Typeflag != tar.TypeReg {
		return fmt.Errorf("%.200q is neither a file nor a directory", h.Name)
	}
	if err := root.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	f, err := root.OpenFile(name, os.O_CREATE|os.O_WRONLY|openFlags, fs.FileMode(0o644|h.Mode&0o111))
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Close())
}

// ErrCorrupt says that a bundle does not have the content that its digest names.
var ErrCorrupt = errors.New("the checkpoint is damaged")

// ErrOtherDigest is the [ErrCorrupt] of a bundle that was unpacked in full.
var ErrOtherDigest = fmt.Errorf("%w", ErrCorrupt)

// Extract is [Unpack] for a bundle that read writes, and verifies its digest. It unpacks while the bundle arrives, so a large model
// needs its space only once. After an error, dir may have a part of the files.
func Extract(read func(io.Writer) error, digest, dir, report string) error {
	r, w := io.Pipe()
	hash := sha256.New()
	var reading sync.WaitGroup
	var readErr error
	reading.Go(func() {
		readErr = read(io.MultiWriter(hash, w))
		w.CloseWithError(readErr)
	})
	err := Unpack(r, dir, report)
	// Unless writing a file failed, a broken transfer or a wrong digest explains more than the error of Unpack.
	var pathErr *fs.PathError
	var linkErr *os.LinkError
	if !errors.As(err, &pathErr) && !errors.As(err, &linkErr) {
		_, _ = io.Copy(io.Discard, r) // the padding, or the rest of a malformed archive; readErr has any error
		reading.Wait()
		if readErr != nil {
			return readErr
		}
		if got := hex.EncodeToString(hash.Sum(nil)); got != digest {
			kind := ErrCorrupt
			if err == nil {
				kind = ErrOtherDigest
			}
			return fmt.Errorf("%w: its SHA-256 is %.12s, and not %.12s", kind, got, digest)
		}
	}
	r.CloseWithError(err)
	reading.Wait()
	return err
}
