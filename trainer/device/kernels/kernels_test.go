package kernels

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestPTXIsOfTheSource: whoever changes a kernel compiles it for CUDA, too.
func TestPTXIsOfTheSource(t *testing.T) {
	want := fmt.Sprintf("%x", sha256.Sum256([]byte(Source())))
	for name, packed := range map[string][]byte{"ptx-60.gz": ptx60, "ptx-80.gz": ptx80} {
		z, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			t.Fatal(err)
		}
		if z.Name != want {
			t.Errorf("%s was made of another source: run trainer/device/kernels/build.sh and commit its files", name)
		}
	}
}

// TestPTX: the committed PTX is what NVIDIA's compiler makes of the source, and each kind of GPU has enough
// registers for it.
func TestPTX(t *testing.T) {
	if os.Getenv("SWATH_DEVICE_TESTS") == "" {
		t.Skip("set SWATH_DEVICE_TESTS to compile the kernels by NVIDIA's compiler, which comes from PyPI")
	}
	outDir := t.TempDir()
	build := exec.Command("./build.sh", outDir, "--assemble")
	out, err := build.CombinedOutput()
	if build.ProcessState != nil && build.ProcessState.ExitCode() == 3 {
		t.Skipf("%s", out)
	}
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	all, err := PTX()
	if err != nil {
		t.Fatal(err)
	}
	for capability, committed := range all {
		packed, err := os.ReadFile(filepath.Join(outDir, fmt.Sprintf("ptx-%d.gz", capability)))
		if err != nil {
			t.Fatal(err)
		}
		if fresh, err := unpack(packed); err != nil || fresh != committed {
			t.Errorf("the PTX for capability %d is not what the source compiles to: run trainer/device/kernels/build.sh and commit its files (%v)", capability, err)
		}
	}
}
