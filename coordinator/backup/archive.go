package backup

import (
	"archive/tar"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"swath/sweeps"
)

// Snapshot calls add for each file of a home, as they were at one moment, in the order in which they belong into an archive.
type Snapshot func(add func(name string, f fs.File) error) error

// WriteArchive writes an archive.
func WriteArchive(w io.Writer, files Snapshot) error {
	out := tar.NewWriter(w)
	err := files(func(name string, f fs.File) error {
		h, _, err := writeTarHeader(out, name, f)
		if err == nil {
			_, err = io.CopyN(out, f, h.Size)
		}
		return err
	})
	if err != nil {
		return err
	}
	return out.Close()
}

// writeTarHeader writes the header of a file. The archive gets the file up to its present length, since the file may grow.
func writeTarHeader(out *tar.Writer, name string, f fs.File) (h *tar.Header, modified int64, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, 0, fmt.Errorf("%w: read %s: %w", sweeps.ErrStorage, name, err)
	}
	h = &tar.Header{Name: filepath.ToSlash(name), Mode: 0o644, Size: info.Size(), ModTime: info.ModTime().Truncate(time.Second)}
	return h, info.ModTime().UnixNano(), out.WriteHeader(h)
}
