package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"swath/internal/fileio"
	"swath/sweeps"
)

// Writer is a coordinator whose records a directory holds. The directory records it, so that a coordinator that was replaced notices that.
type Writer struct {
	Home       string `json:"home"`     // the identity of its records
	RestoredAt int64  `json:"restored"` // when they were restored from a backup, in ms since 1970; 0 if never
	Machine    string `json:"machine"`
	Address    string `json:"address"`
}

// ReplacedError says that the records were restored elsewhere, and another coordinator now serves them.
type ReplacedError struct{ By Writer }

func (e *ReplacedError) Error() string {
	return fmt.Sprintf("%v: this coordinator was replaced by the one on %s (%s), which restored its sweeps from a backup\nhint: use that coordinator; to move back, stop it and restore its latest backup into a new home on this machine",
		sweeps.ErrUnavailable, e.By.Machine, e.By.Address)
}

// Unwrap returns the class of the error.
func (e *ReplacedError) Unwrap() error { return sweeps.ErrUnavailable }

// loadFrom loads the writer of a directory; the zero value if none is recorded.
func (w *Writer) loadFrom(dir string) error {
	err := fileio.ReadJSON(filepath.Join(dir, writerFile), w)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

const writerFile = "writer.json"

// WriterOf returns the coordinator whose records a directory has; the zero value if that is not known.
func WriterOf(dir string) (w Writer) {
	_ = w.loadFrom(dir) // an archive, or a directory of an earlier version, names none
	return w
}

// Claim names the writer in a directory, if there is one. The error is a ReplacedError if the directory names a later restore of the same
// records.
func (w Writer) Claim(dir string) error {
	var current Writer
	if !fileio.IsDir(dir) {
		return nil // the directory may be made, or mounted, later
	}
	if err := current.loadFrom(dir); err != nil {
		return err
	}
	switch {
	case current.Home == w.Home && current.RestoredAt > w.RestoredAt:
		return &ReplacedError{current}
	case current == w:
		return nil
	}
	return fileio.ReplaceJSON(filepath.Join(dir, writerFile), w)
}
