package fileio

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// Replace replaces the content of a file, so that no process ever sees a part of it. After a
// crash of the machine the file may hold anything, or be gone: see [ReplaceDurably].
func Replace(path string, data []byte) error { return replace(path, data, 0o644, false) }

// ReplacePrivate is Replace of a file that only its owner can read.
func ReplacePrivate(path string, data []byte) error { return replace(path, data, 0o600, false) }

// ReplaceJSON is Replace with a value in JSON. [ReadJSON] reads the value.
func ReplaceJSON(path string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return Replace(path, b)
}

// ReadJSON reads a value that is in a file.
func ReadJSON(path string, v any) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%s is damaged: %w", path, err)
	}
	return nil
}

// ReplaceDurably replaces a file. After a crash the file has either the old or the new
// content; once ReplaceDurably has returned nil, it has the new content.
func ReplaceDurably(path string, data []byte) error {
	return replaceDurably(path, data, 0o644)
}

// ReplacePrivateDurably is ReplaceDurably of a file that only its owner can read.
func ReplacePrivateDurably(path string, data []byte) error { return replaceDurably(path, data, 0o600) }

func replaceDurably(path string, data []byte, mode fs.FileMode) error {
	if err := replace(path, data, mode, true); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

func replace(path string, data []byte, mode fs.FileMode, sync bool) (err error) {
	// The temporary name has the PID, because another process may replace the file at the same time.
	fresh := fmt.Sprintf("%s.%d.tmp", path, os.Getpid())
	f, err := os.OpenFile(fresh, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil && sync {
		err = f.Sync()
	}
	if e := f.Close(); err == nil {
		err = e
	}
	if err == nil {
		err = rename(fresh, path)
	}
	if err != nil {
		_ = os.Remove(fresh) // the first error tells more
	}
	return err
}

// RenameDurably renames a file durably. The content of the file must have been synced before.
func RenameDurably(from, to string) error {
	if err := rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}

// SyncDir makes the names in a directory durable. If the system or the file system cannot sync
// directories, it does nothing and returns no error.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil // a directory may be written without being read
	}
	if err != nil {
		return err
	}
	err = d.Sync()
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) || errors.Is(err, fs.ErrPermission) {
		err = nil
	}
	return errors.Join(err, d.Close())
}
