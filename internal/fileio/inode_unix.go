//go:build unix

package fileio

import (
	"io/fs"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Inode returns the number of a file or directory in its file system.
func Inode(path string) (uint64, error) {
	var st unix.Stat_t
	err := unix.Stat(path, &st)
	return st.Ino, err
}

// InodeOf is [Inode] for the result of os.Stat.
func InodeOf(info fs.FileInfo) uint64 {
	if st, is := info.Sys().(*syscall.Stat_t); is {
		return st.Ino
	}
	return 0
}

// ChangeTime returns when a file, a directory or a link was last written, replaced or renamed. Unlike its modification time, no copy preserves that.
func ChangeTime(path string) (time.Time, error) {
	var st unix.Stat_t
	err := unix.Lstat(path, &st)
	return time.Unix(st.Ctim.Unix()), err
}

// SameDevice reports whether two directories are on one file system.
func SameDevice(a, b string) bool {
	var first, second unix.Stat_t
	return unix.Stat(a, &first) == nil && unix.Stat(b, &second) == nil && first.Dev == second.Dev
}
