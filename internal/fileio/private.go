package fileio

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// privateMarker is in a directory that was closed to other accounts. If the directory was opened up later, that was deliberate.
const privateMarker = "private"

// MakePrivate makes a directory that only its owner can enter, unless there is one with something in it.
func MakePrivate(dir string) error {
	if within, _ := os.ReadDir(dir); len(within) > 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	_, err := RestrictToOwner(dir)
	return err
}

// RestrictToOwner closes a directory to other accounts, if it has the mode that directories get by default. It does so once, and leaves every
// other mode. It reports whether others could read what is in the directory.
func RestrictToOwner(dir string) (wasOpen bool, err error) {
	info, err := os.Stat(dir)
	if err != nil {
		return false, err
	}
	within, err := os.ReadDir(dir)
	if err != nil {
		return false, err
	}
	mark, err := os.OpenFile(filepath.Join(dir, privateMarker), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	_, err = mark.WriteString("swath has made this directory private to your account. It does this only once, so later changes to the permissions are kept.\n")
	if err = errors.Join(err, mark.Close()); err != nil {
		return false, errors.Join(err, os.Remove(mark.Name()))
	}
	if info.Mode() != fs.ModeDir|0o755 {
		return false, nil
	}
	return len(within) > 0, os.Chmod(dir, 0o700)
}
