package fileio

import (
	"slices"
	"syscall"
)

// blockSize is the unit in which a disk counts its blocks: Frsize. Bsize is the best length of
// a write, which differs on some file systems. It is the unit only if there is no Frsize.
func blockSize(s *syscall.Statfs_t) int64 {
	if s.Frsize > 0 {
		return int64(s.Frsize)
	}
	return int64(s.Bsize)
}

// networkFileSystems are the magic numbers of NFS, SMB, CIFS, SMB2, AFS, kAFS, Ceph, Lustre, GPFS, BeeGFS, PanFS, Weka, 9P, and of FUSE,
// which mounts SSH servers and buckets.
var networkFileSystems = []uint32{
	0x6969, 0x517b, 0xff534d42, 0xfe534d42, 0x5346414f, 0x6b414653, 0x00c36400,
	0x0bd00bd0, 0x47504653, 0x19830326, 0xaad7aaea, 0x18031977, 0x01021997, 0x65735546,
}

func isNetwork(s *syscall.Statfs_t) bool { return slices.Contains(networkFileSystems, uint32(s.Type)) }
