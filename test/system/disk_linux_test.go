//go:build system

package system_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// mount mounts a small file system of its own, where this user may.
func mount(t *testing.T, options string) string {
	t.Helper()
	dir := t.TempDir()
	if os.Getuid() != 0 {
		t.Skip("only root can mount the small disk that this test is about")
	}
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", options, "none", dir).CombinedOutput(); err != nil {
		t.Skipf("the small disk that this test is about cannot be mounted: %v: %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "-l", dir).CombinedOutput(); err != nil {
			t.Errorf("umount: %v: %s", err, out)
		}
	})
	return dir
}

// A home on a disk that is full, or that cannot be written, is one line of error, and
// nothing is left half-written.
func TestHomeOnABadDisk(t *testing.T) {
	t.Parallel()
	fine := "../smoke/testdata/bad/fine.yaml"
	full := mount(t, "size=2m")
	if err := os.WriteFile(filepath.Join(full, "fill"), make([]byte, 2<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	readOnly := mount(t, "ro")
	for _, c := range []struct{ home, says string }{
		{full, "no space left"},
		{filepath.Join(full, "below"), "no space left"},
		{readOnly, "read-only file system"},
		{filepath.Join(readOnly, "below"), "read-only file system"},
	} {
		for _, args := range [][]string{{"run", fine}, {"coordinator", "--listen", "127.0.0.1:0"}} {
			o := harness.RunInProcess(t, append(args, "--home", c.home)...).Want(t, 2).WantStderr(t, c.says, "--home")
			if strings.Count(o.Err, "\n")-strings.Count(o.Err, "\nhint: ") != 1 || o.Out != "" {
				t.Errorf("want one error line, and only hints after it:\n%s%s", o.Out, o.Err)
			}
		}
	}
	if list, err := os.ReadDir(full); err != nil || len(list) != 1 {
		t.Errorf("left on the full disk: %v, %v", list, err)
	}
	_, addr := harness.StartCoordinator(t, t.TempDir())
	for _, home := range []string{full, readOnly} {
		o := harness.RunInProcess(t, "worker", "--coordinator", addr, "--home", home).Want(t, 2)
		if strings.Count(o.Err, "\n")-strings.Count(o.Err, "\nhint: ") != 1 || o.Out != "" {
			t.Errorf("want one error line, and only hints after it:\n%s%s", o.Out, o.Err)
		}
	}
}

// A home that can no longer be written can still be read.
func TestReadOnlyHomeCanBeRead(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "kept", "method: grid\nparameters: {x: {value: 0.5}}"), "--home", home).Want(t, 0)
	dir := mount(t, "size=2m")
	if out, err := exec.Command("cp", "-r", home+"/.", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if out, err := exec.Command("mount", "-o", "remount,ro", dir).CombinedOutput(); err != nil {
		t.Skipf("remount: %v: %s", err, out)
	}
	harness.RunInProcess(t, "results", "kept", "--home", dir).Want(t, 0).WantStdout(t, "finished")
	harness.RunInProcess(t, "series", "kept", "--metric", "loss", "--home", dir).Want(t, 0)
	harness.RunInProcess(t, "ls", "--home", dir).Want(t, 0).WantStdout(t, "kept")
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "more", "method: grid\nparameters: {x: {value: 0.5}}"), "--home", dir).Want(t, 2).
		WantStderr(t, "read-only file system")
}

// The project has more data than its home can hold. The backup takes the small results, names the large model, and lets the sweep run.
func TestBackupOfAProjectInASmallHome(t *testing.T) {
	t.Parallel()
	home := filepath.Join(mount(t, "size=32m"), "home")
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [1, 2]}}
command: [sh, -c, 'echo $0 >scores.csv; echo $0 >small.pt; echo $0 >large.pt; echo loss=$0', "${x}"]
`)
	project := filepath.Dir(file)
	create := func(name string, size int) {
		if err := os.WriteFile(filepath.Join(project, name), bytes.Repeat([]byte("u"), size), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const smallSize = 5000
	create("scores.csv", smallSize)
	create("small.pt", smallSize)
	create("large.pt", 8<<20)
	for i := range 40 { // these are newer than the results, and so come before them
		create(fmt.Sprintf("features%d.dat", i), 1<<20)
	}

	args := []string{"run", file, "--home", home, "--slots", "1", "--disk-reserve", "8MiB"}
	cmd := exec.Command(harness.TestBinary(t), args...)
	cmd.Dir = project
	o := harness.StartCommand(t, cmd, args).Wait().Want(t, 0).WantStdout(t, "2 finished")
	o.Err = harness.JoinWrappedLines(o.Err)
	o.WantStderr(t, "lacks 1 model that trials can reach: large.pt", "large.pt was replaced", "(small.pt, scores.csv)")
	copies, err := filepath.Glob(filepath.Join(home, "originals", "*", "files", "*"))
	if err != nil || len(copies) != 2 {
		t.Fatalf("want copies of the two small files, got %v, %v", copies, err)
	}
	for _, path := range copies {
		if text, err := os.ReadFile(path); err != nil || string(text) != strings.Repeat("u", smallSize) {
			t.Errorf("%s is not the user's file: %.20q, %v", path, text, err)
		}
	}
}
