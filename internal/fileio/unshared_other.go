//go:build !linux

package fileio

// IsUnshared returns false: only Linux can tell that no process has a file open for writing.
func IsUnshared(string) bool { return false }
