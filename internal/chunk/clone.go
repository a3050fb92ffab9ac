package chunk

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"swath/internal/fileio"
)

// Clone gives dir the entries of a copy that [Manifest.Write] made. Its files are read-only hard links, and its directories are
// writable. Other files in dir stay, so Clone also repairs a clone.
func (m *Manifest) Clone(ctx context.Context, original, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := m.removeConflicts(dir); err != nil {
		return err
	}
	for _, e := range m.Entries {
		from, to := filepath.Join(original, filepath.FromSlash(e.Path)), filepath.Join(dir, filepath.FromSlash(e.Path))
		err := ctx.Err()
		switch {
		case err != nil: // returned below
		case e.Mode.IsDir():
			err = os.Mkdir(to, 0o755)
		case e.isFile():
			err = hardLink(from, to)
		default:
			err = fileio.Symlink(filepath.FromSlash(e.To), to)
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// RemoveSharedFiles removes the files that a clone shares with its original, so that removing the original frees their space.
func (m *Manifest) RemoveSharedFiles(original, dir string) error {
	for _, e := range m.Entries {
		name := filepath.FromSlash(e.Path)
		if e.isFile() && sameFile(filepath.Join(original, name), filepath.Join(dir, name)) {
			if err := os.Remove(filepath.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// hardLink is [os.Link], but replaces another file.
func hardLink(from, to string) error {
	err := os.Link(from, to)
	switch {
	case !errors.Is(err, fs.ErrExist):
		return err
	case sameFile(from, to):
		return nil
	}
	if err := os.Remove(to); err != nil {
		return err
	}
	return os.Link(from, to)
}

func sameFile(a, b string) bool {
	x, errX := os.Lstat(a)
	y, errY := os.Lstat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
