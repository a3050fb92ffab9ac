//go:build unix

package fileio

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// TryLock locks the file until f is closed; ErrLocked if another descriptor has the lock. The
// kernel releases the lock of a process that dies, however it dies. The file must be open for writing: NFS demands that, and so
// mistakes show on every file system.
func TryLock(f *os.File) error {
	if mode, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0); err == nil && mode&unix.O_ACCMODE == unix.O_RDONLY {
		return unix.EBADF
	}
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}

// Lock waits until nobody else has the lock, and locks the file until f is closed.
func Lock(f *os.File) error {
	for {
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX)
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// inode returns what identifies a file on this machine: its device, and its number there.
func inode(info os.FileInfo) (device, node uint64) {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(st.Dev), st.Ino // the type of Dev differs between systems
	}
	return 0, 0
}

// Unlock releases the file's lock, if it has one, and closes the file. Closing alone is not enough: a child process that another goroutine
// is starting shares the descriptor until it calls exec, and keeps the lock for that long.
func Unlock(f *os.File) {
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // some file systems have no locks
	_ = f.Close()                             // a lock file has no unsaved data
}
