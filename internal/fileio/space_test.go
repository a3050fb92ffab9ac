package fileio

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestDiskSpace(t *testing.T) {
	if runtime.GOOS != "linux" && runtime.GOOS != "darwin" {
		t.Skip("not known on this system")
	}
	dir := t.TempDir()
	free, total, known := DiskSpace(dir)
	if !known || free < 0 || total <= 0 || free > total {
		t.Errorf("%d of %d bytes are free, known %v", free, total, known)
	}
	if _, _, known := DiskSpace(filepath.Join(dir, "missing")); known {
		t.Error("a folder that is not there has room")
	}
	if _, err := os.Stat("/proc/self"); err == nil {
		if free, total, known := DiskSpace("/proc"); known {
			t.Errorf("/proc has %d of %d bytes free", free, total)
		}
	}
}
