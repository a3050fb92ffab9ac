//go:build linux || darwin

package fileio

import "syscall"

// DiskSpace returns how many bytes a user may still write to the disk that holds a directory, and
// the size of the disk. known is false if the directory does not exist, if the disk is
// read-only, or if there is no disk, as for /proc.
func DiskSpace(dir string) (free, total int64, known bool) {
	var s syscall.Statfs_t
	const readOnly = 1 // of the flags, on either system
	if err := syscall.Statfs(dir, &s); err != nil || s.Blocks == 0 || uint64(s.Flags)&readOnly != 0 {
		return 0, 0, false
	}
	block := blockSize(&s)
	return int64(s.Bavail) * block, int64(s.Blocks) * block, true
}

// IsNetworkDisk reports whether a directory is known to be on a network file system.
func IsNetworkDisk(dir string) bool {
	var s syscall.Statfs_t
	return syscall.Statfs(dir, &s) == nil && isNetwork(&s)
}
