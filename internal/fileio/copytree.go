package fileio

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"
)

// CopyDurably copies a file or a tree with its times, and syncs the copy. Absolute links into the tree become relative. Sockets and pipes
// have no content, and are left out. The caller syncs the parent of the copy.
func CopyDurably(from, to string) error { return copyEntry(from, from, to) }

func copyEntry(root, from, to string) error {
	info, err := os.Lstat(from)
	switch {
	case err != nil:
	case info.Mode()&fs.ModeSymlink != 0:
		return copyLink(root, from, to)
	case info.IsDir():
		err = copyDir(root, from, to)
	case info.Mode().IsRegular():
		err = CopyFile(from, to, true)
	default:
		return nil
	}
	if err != nil {
		return err
	}
	return os.Chtimes(to, AccessTime(info), info.ModTime())
}

func copyLink(root, from, to string) error {
	target, err := os.Readlink(from)
	if err == nil && filepath.IsAbs(target) && Contains(root, target) {
		target, err = filepath.Rel(filepath.Dir(from), target)
	}
	if err != nil {
		return err
	}
	return Symlink(target, to)
}

func copyDir(root, from, to string) error {
	entries, err := os.ReadDir(from)
	if err = errors.Join(err, os.MkdirAll(to, 0o755)); err != nil {
		return err
	}
	for _, e := range entries {
		if err := copyEntry(root, filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return SyncDir(to)
}

// CopyFile copies a file to a new path with its permissions and modification time. It removes an incomplete copy.
func CopyFile(from, to string, durable bool) error {
	if !durable && runtime.GOOS == "darwin" && Clone(from, to) == nil { // on Linux, io.Copy shares the blocks
		return nil
	}
	return copyWith(from, to, func(in, out *os.File) error {
		_, err := io.Copy(out, in)
		if durable {
			return errors.Join(err, out.Sync())
		}
		return err
	})
}

func copyWith(from, to string, copyContent func(in, out *os.File) error) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // opened for reading
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, info.Mode().Perm())
	if err != nil {
		return err
	}
	if err := errors.Join(copyContent(in, out), out.Close(), os.Chtimes(to, time.Time{}, info.ModTime())); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	return nil
}
