//go:build unix

package testutil

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// onUsersMachine gives the test an environment that is not isolated, and restores all variables when it ends.
func onUsersMachine(t *testing.T, settings ...string) {
	t.Helper()
	before := os.Environ()
	t.Cleanup(func() {
		os.Clearenv()
		for _, setting := range before {
			name, value, _ := strings.Cut(setting, "=")
			if err := os.Setenv(name, value); err != nil {
				t.Error(err)
			}
		}
	})
	t.Setenv(EnvIsolated, "")
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, value)
	}
}

func TestIsolateHidesSettingsAndTheHome(t *testing.T) {
	home := t.TempDir()
	onUsersMachine(t, "HOME="+home, "PATH=", "PYTHONUSERBASE=", "SWATH_COORDINATOR=lab:7420", "SLURM_JOB_ID=1", "CUDA_VISIBLE_DEVICES=1", "SWATH_DATA=images")
	cleanup := Isolate()
	want := map[string]string{
		"SWATH_COORDINATOR": "", "SLURM_JOB_ID": "", "CUDA_VISIBLE_DEVICES": "", "SWATH_DATA": "images", "PYTHONUSERBASE": filepath.Join(home, ".local"),
	}
	for name, value := range want {
		if got := os.Getenv(name); got != value {
			t.Errorf("%s is %q, want %q", name, got, value)
		}
	}
	newHome := os.Getenv("HOME")
	if _, err := os.Stat(newHome); err != nil || newHome == home {
		t.Fatalf("the home directory is %s: %v", newHome, err)
	}
	cleanup()
	if _, err := os.Stat(newHome); err == nil {
		t.Errorf("%s remains", newHome)
	}
}

func TestIsolateHidesGPUToolsButNotTheirNeighbors(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"nvidia-smi", "python3"} {
		if err := os.WriteFile(filepath.Join(bin, name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	onUsersMachine(t, "PATH="+bin)
	defer Isolate()()
	if path, err := exec.LookPath("nvidia-smi"); err == nil {
		t.Errorf("found %s", path)
	}
	if _, err := exec.LookPath("python3"); err != nil {
		t.Error(err)
	}
}

func TestIsolateKeepsWhatATestGivesItsChild(t *testing.T) {
	onUsersMachine(t, "PATH=")
	defer Isolate()()
	t.Setenv("SWATH_SLOTS", "3")
	defer Isolate()()
	if got := os.Getenv("SWATH_SLOTS"); got != "3" {
		t.Errorf("SWATH_SLOTS is %q, want 3", got)
	}
}
