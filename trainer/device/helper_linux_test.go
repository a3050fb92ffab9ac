package device

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"swath/trainer/nn"
)

// useStandIn is devicetest.UseCUDAEmulator, which imports this package. On a real GPU, it changes nothing unless always is set.
func useStandIn(t *testing.T, always bool) {
	t.Helper()
	switch api := os.Getenv("SWATH_DEVICE_TESTS"); {
	case api == "":
		t.Skip("set SWATH_DEVICE_TESTS=1 to test with the stand-in for CUDA's driver")
	case api == CUDA && !always:
		return
	}
	lib := t.TempDir()
	if out, err := exec.Command("testdata/build.sh", lib).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Setenv("LD_LIBRARY_PATH", lib)
}

func openCUDA(t *testing.T) *Device {
	t.Helper()
	d, err := Open(CUDA)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

func fill(d *Device, x []float32, value float32) {
	d.Launch("fill", nn.Grid{Members: 128}, x, value, len(x))
}

func TestTheHelperOutlivesASignalToItsGroup(t *testing.T) {
	useStandIn(t, false)
	d, x := openCUDA(t), make([]float32, 3)
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP} {
		fill(d, x, float32(signal))
		if err := d.helper.process.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		if err := d.Download(x); err != nil || x[2] != float32(signal) {
			t.Errorf("after %v: got %v and %v", signal, x, err)
		}
	}
}

func TestAFullDeviceSaysSo(t *testing.T) {
	useStandIn(t, true)
	t.Setenv("SWATH_CUDA_FULL", "context")
	if _, err := Open(CUDA); !errors.Is(err, ErrOutOfMemory) {
		t.Errorf("opening: got %v", err)
	}
	t.Setenv("SWATH_CUDA_FULL", "memory")
	d := openCUDA(t)
	fill(d, make([]float32, 3), 1)
	if err := d.Download(); !errors.Is(err, ErrOutOfMemory) {
		t.Errorf("allocating: got %v", err)
	}
}

// More fetches are outstanding than there are sections, and the large slice takes several turns in each direction.
func TestFetchReturnsTheValuesOfItsMoment(t *testing.T) {
	useStandIn(t, false)
	d, small, large := openCUDA(t), make([]float32, 3), make([]float32, sharedSize/4+sectionSize/8)
	d.Launch("fill", nn.Grid{Members: 128}, large, float32(0), 1)
	var waits []func() ([][]float32, error)
	for round := range 5 {
		for i := range large {
			large[i] = float32(i%1000 + round)
		}
		if err := d.Upload(large); err != nil {
			t.Fatal(err)
		}
		fill(d, small, float32(round))
		waits = append(waits, d.Fetch(small), d.Fetch(large))
	}
	for i, wait := range waits {
		got, err := wait()
		if err != nil {
			t.Fatal(err)
		}
		want := slices.Repeat([]float32{float32(i / 2)}, len(got[0]))
		for j := 0; i%2 == 1 && j < len(want); j++ {
			want[j] += float32(j % 1000)
		}
		if len(want) == 0 || !slices.Equal(got[0], want) {
			t.Errorf("fetch %d has other values than its round", i)
		}
	}
}
