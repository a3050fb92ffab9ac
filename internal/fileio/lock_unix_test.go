//go:build unix

package fileio

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestUnlockWithSharedDescriptor(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "lock"))
	if err != nil {
		t.Fatal(err)
	}
	if err := TryLock(f); err != nil {
		t.Fatal(err)
	}
	shared, err := syscall.Dup(int(f.Fd())) // as a child has it between fork and exec
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(shared)
	if !IsLocked(f.Name()) {
		t.Error("the file is not locked")
	}
	if Unlock(f); IsLocked(f.Name()) {
		t.Error("the file is still locked")
	}
}
