//go:build !darwin

package fileio

// clone does nothing. On Linux, [io.Copy] already shares the blocks if the file system can.
func clone(string, string) bool { return false }
