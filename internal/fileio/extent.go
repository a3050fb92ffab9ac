package fileio

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// Extent is a part of some content that is also the whole of a file, so that a hard link can replace a copy.
type Extent struct {
	Offset, Size int64
	Path         string
	ModTime      time.Time // of the file when it had this content
}

// LinkDurably gives the file another name, and syncs its content. It fails if the file has changed. The caller syncs the name, and
// removes it after an error.
func (e Extent) LinkDurably(to string) error {
	if err := os.Link(e.Path, to); err != nil {
		return err
	}
	info, err := os.Lstat(to)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Size() != e.Size || !info.ModTime().Equal(e.ModTime) {
		return fmt.Errorf("%s has changed", e.Path)
	}
	f, err := os.OpenFile(to, os.O_WRONLY, 0) // Windows syncs only files that are open for writing
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
