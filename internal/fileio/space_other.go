//go:build !linux && !darwin

package fileio

// DiskSpace is not known here: a disk shows that it is full when something fails to be written.
func DiskSpace(string) (free, total int64, known bool) { return 0, 0, false }
