//go:build !linux && !darwin

package fileio

import "strings"

// DiskSpace is not known here: a disk shows that it is full when something fails to be written.
func DiskSpace(string) (free, total int64, known bool) { return 0, 0, false }

// IsNetworkDisk reports whether a directory is known to be on a network file system. Here only a UNC path tells.
func IsNetworkDisk(dir string) bool { return strings.HasPrefix(dir, `\\`) }
