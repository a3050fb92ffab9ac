package fileio

import (
	"os"
	"path/filepath"
	"syscall"
)

// Inode returns the number of a file or directory in its file system.
func Inode(path string) (uint64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // it was only read
	var info syscall.ByHandleFileInformation
	err = syscall.GetFileInformationByHandle(syscall.Handle(f.Fd()), &info)
	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow), err
}

// InodeOf returns 0, because the result of os.Stat has no such number on Windows.
func InodeOf(os.FileInfo) uint64 { return 0 }

// SameDevice reports whether two directories are on one file system.
func SameDevice(a, b string) bool { return filepath.VolumeName(a) == filepath.VolumeName(b) }
