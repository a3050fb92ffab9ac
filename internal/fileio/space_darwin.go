package fileio

import "syscall"

// blockSize is the unit in which a disk counts its blocks.
func blockSize(s *syscall.Statfs_t) int64 { return int64(s.Bsize) }
