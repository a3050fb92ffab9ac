package fileio

import "syscall"

// blockSize is the unit in which a disk counts its blocks: Frsize. Bsize is the best length of
// a write, which differs on some file systems. It is the unit only if there is no Frsize.
func blockSize(s *syscall.Statfs_t) int64 {
	if s.Frsize > 0 {
		return int64(s.Frsize)
	}
	return int64(s.Bsize)
}
