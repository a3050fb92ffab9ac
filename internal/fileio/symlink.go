package fileio

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// ErrNoSymlinks means that Windows does not let this process create symbolic links.
var ErrNoSymlinks = errors.New("this account cannot create symbolic links; hint: turn on Developer Mode in the Windows settings, or use WSL")

// ErrVolumeWithoutSymlinks means that a file system has no symbolic links.
var ErrVolumeWithoutSymlinks = errors.New("does not support symbolic links")

// Symlink is [os.Symlink], but returns [ErrNoSymlinks] or [ErrVolumeWithoutSymlinks] if that is why there is no link.
func Symlink(target, link string) error {
	return checkSymlink(link, os.Symlink(target, link), os.Lstat)
}

// SymlinkIn is [Symlink] for a name in a root.
func SymlinkIn(root *os.Root, target, name string) error {
	return checkSymlink(name, root.Symlink(target, name), root.Lstat)
}

func checkSymlink(link string, err error, lstat func(string) (fs.FileInfo, error)) error {
	const privilegeNotHeld = syscall.Errno(1314)
	isUnsupported := errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EPERM) // see symlink(2)
	switch {
	case runtime.GOOS != "windows" && isUnsupported:
		return fmt.Errorf("the file system of %s %w; hint: %s", filepath.Dir(link), ErrVolumeWithoutSymlinks, otherHomeHint)
	case runtime.GOOS != "windows":
		return err
	case errors.Is(err, privilegeNotHeld), errors.Is(err, errors.ErrUnsupported):
		return ErrNoSymlinks
	case err != nil:
		return err
	}
	if info, err := lstat(link); err != nil || info.Mode()&fs.ModeSymlink == 0 { // Wine reports success, and creates nothing
		return ErrNoSymlinks
	}
	return nil
}
