package fileio

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// blockSize is the unit in which a disk counts its blocks.
func blockSize(s *syscall.Statfs_t) int64 { return int64(s.Bsize) }

func isNetwork(s *syscall.Statfs_t) bool { return s.Flags&unix.MNT_LOCAL == 0 }
