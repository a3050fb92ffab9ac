package fileio

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// TryLock locks the file until f is closed; ErrLocked if another handle has the lock. The system
// releases the lock of a process that dies, however it dies.
func TryLock(f *os.File) error {
	const exclusive = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err := windows.LockFileEx(windows.Handle(f.Fd()), exclusive, 0, 1, 0, lockOffset())
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return ErrLocked
	}
	return err
}

// Lock waits until nobody else has the lock, and locks the file until f is closed.
func Lock(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK, 0, 1, 0, lockOffset())
}

// lockOffset is the offset of the byte that is locked. It is beyond the end of the file,
// because nobody else could read a locked byte.
func lockOffset() *windows.Overlapped { return &windows.Overlapped{OffsetHigh: 1 << 30} }

// inode is not known here.
func inode(os.FileInfo) (device, node uint64) { return 0, 0 }

// Unlock releases the file's lock, if it has one, and closes the file.
func Unlock(f *os.File) {
	_ = f.Close() // a lock file has no unsaved data
}
