package gpu

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"swath/sweeps"
)

// Vendor is the maker of a device, whose tool reported it.
type Vendor string

// The vendors.
const (
	NVIDIA Vendor = "nvidia"
	AMD    Vendor = "amd"
)

// Device is a GPU, or a part of one that programs see as a device.
type Device struct {
	sweeps.GPU        // Busy is empty: a reading does not know whose the processes are
	Used       int64  // bytes of its memory, whoever uses them; 0 if it is not known
	Parent     string // the ID of the GPU that it is a part of; empty for a whole one
	Bus        string // its address on the PCI bus, in a form whose texts sort like the addresses; empty if it is not known
	Unified    bool   // it has no memory of its own, and uses the machine's
	// Use is the percentage of the time that it computes, and Power is the watts that it draws; nil if they are not known.
	Use, Power *float64
}

// Process is a program that computes on a device.
type Process struct {
	GPU    string // the device's ID
	PID    int
	Name   string
	Memory int64 // bytes; 0 if it is not known
}

// Reading is a snapshot of the machine's GPUs and their processes, as the vendor's tool reported them.
type Reading struct {
	Vendor             Vendor // of all devices
	Devices            []Device
	Processes          []Process
	Partial            bool     // a device did not answer, and is missing
	UnavailableReasons []string // why other devices are left out: no program can use them
}

// Timeout is how long a tool may take. A driver that has to be loaded first takes
// seconds; one that hangs never answers.
const Timeout = 20 * time.Second

// ErrNoTool is what Read returns where there is no tool to ask: a machine without GPUs.
var ErrNoTool = errors.New("none of nvidia-smi, rocm-smi and amd-smi is installed")

// Read asks the tools for the devices, in the order of the PCI bus, and for the processes
// on them. An error says that an installed tool does not answer, or is [ErrNoTool].
func Read(ctx context.Context) (Reading, error) {
	r, err := readNVIDIA(ctx)
	if err == nil && len(r.Devices)+len(r.UnavailableReasons) > 0 {
		return r, nil
	}
	amd, amdErr := readAMD(ctx)
	switch {
	case amdErr == nil && len(amd.Devices) > 0:
		return amd, nil
	case !errors.Is(err, ErrNoTool):
		return r, err
	default:
		return amd, amdErr
	}
}

// parseMeasurement reads a number that a tool measured; nil if it is unavailable.
func parseMeasurement(text string) *float64 {
	v, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(v >= 0 && v < 1e6) {
		return nil
	}
	return &v
}

// wslTools is where WSL puts nvidia-smi. The directory is not in the PATH of root, services and SSH sessions.
const wslTools = "/usr/lib/wsl/lib"

// envRoot is set by tests, so that they do not find the machine's GPUs.
const envRoot = "SWATH_TEST_GPU_ROOT"

// SystemPath returns where to look for a file that a GPU's driver installs at a fixed path.
func SystemPath(path string) string { return os.Getenv(envRoot) + path }

// runTool runs a tool and returns what it prints. It returns even if the tool never does.
func runTool(ctx context.Context, tool string, args ...string) (string, error) {
	path, err := exec.LookPath(tool)
	if err != nil {
		path, err = exec.LookPath(filepath.Join(SystemPath(wslTools), tool))
	}
	if err != nil {
		return "", ErrNoTool
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	cmd.WaitDelay = time.Second // for children that keep its pipes open
	var stdout, stderr limitedBuffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	ended := make(chan error, 1)
	go func() { ended <- cmd.Run() }()
	select {
	case err = <-ended:
	case <-ctx.Done():
		select {
		case err = <-ended:
		case <-time.After(time.Second): // a process that hangs in the kernel cannot be killed
		}
	}
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("%s does not respond: the driver hangs, or takes longer than %s", tool, Timeout)
	case err != nil:
		return "", fmt.Errorf("%s: %s (%w)", tool, firstLine(string(stdout.b)+"\n"+string(stderr.b)), err)
	}
	return string(stdout.b), nil
}

// limitedBuffer keeps the beginning of what is written to it.
type limitedBuffer struct{ b []byte }

func (h *limitedBuffer) Write(p []byte) (int, error) {
	const enough = 1 << 20
	h.b = append(h.b, p[:min(len(p), enough-len(h.b))]...)
	return len(p), nil
}

// firstLine returns the first line that is not blank, for messages.
func firstLine(s string) string {
	for line := range strings.Lines(s) {
		line = strings.TrimSpace(line)
		if line != "" {
			return line[:min(len(line), 200)]
		}
	}
	return "it printed nothing"
}
