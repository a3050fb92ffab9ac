//go:build !unix

package fileio

// Writable reports whether this process may make files in a directory, as far as the system tells.
func Writable(string) bool { return true }
