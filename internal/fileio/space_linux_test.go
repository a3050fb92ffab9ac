package fileio

import (
	"syscall"
	"testing"
)

// Some file systems count blocks of another size than they like to be written in.
func TestBlocksAreCountedInFragments(t *testing.T) {
	if n := blockSize(&syscall.Statfs_t{Bsize: 1 << 20, Frsize: 4096}); n != 4096 {
		t.Errorf("a block has %d bytes", n)
	}
	if n := blockSize(&syscall.Statfs_t{Bsize: 512}); n != 512 {
		t.Errorf("a block has %d bytes", n)
	}
}
