//go:build unix

package fileio

import (
	"io/fs"
	"syscall"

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

// SameDevice reports whether two directories are on one file system.
func SameDevice(a, b string) bool {
	var first, second unix.Stat_t
	return unix.Stat(a, &first) == nil && unix.Stat(b, &second) == nil && first.Dev == second.Dev
}
