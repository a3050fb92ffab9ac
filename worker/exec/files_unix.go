//go:build unix

package exec

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// openPlain is os.OpenFile for regular files. os.OpenFile tries to register every file with
// the runtime's poller, as if it were a pipe, which takes five more system calls.
func openPlain(path string, flags int) (*os.File, error) {
	for {
		fd, err := syscall.Open(path, flags|syscall.O_CLOEXEC, 0o644)
		switch err {
		case nil:
			return os.NewFile(uintptr(fd), path), nil
		case syscall.EINTR: // retry
		default:
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
	}
}

// overwrite is os.WriteFile, but does not truncate the file first: some file systems would then
// flush it to the disk at once. If an earlier attempt linked the file or changed its
// permissions, a new file replaces it.
func overwrite(path string, data []byte) error {
	if rewriteInPlace(path, data) {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, data, 0o644)
}

// rewriteInPlace makes data the content of a file, in place, and reports whether it succeeded.
func rewriteInPlace(path string, data []byte) bool {
	fd, err := syscall.Open(path, syscall.O_CREAT|syscall.O_WRONLY|syscall.O_NOFOLLOW|syscall.O_CLOEXEC, 0o644)
	if err != nil {
		return false
	}
	var st syscall.Stat_t
	ok := syscall.Fstat(fd, &st) == nil && st.Nlink == 1 && st.Mode&0o600 == 0o600
	if ok {
		n, err := syscall.Write(fd, data)
		ok = err == nil && n == len(data) && (st.Size <= int64(n) || syscall.Ftruncate(fd, int64(n)) == nil)
	}
	return syscall.Close(fd) == nil && ok
}
