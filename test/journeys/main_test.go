//go:build system && linux

// Package journeys_test has black-box tests that read like a user's week. A journey starts from the README's sweep file, runs the real
// binary as the manual says, and checks values and the model. Its machines are namespaces with a real sshd and an account without root, on a
// network that reaches nothing else.
package journeys_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"swath/test/harness"
)

func TestMain(m *testing.M) {
	harness.Inputs = []string{"testdata", "../../README.md", "../../docs/guides"}
	harness.Main(m, "127.0.0.1:27429")
}

// The versions of swath that journeys install. They have the same length, so that one build serves as both.
const (
	firstVersion = "70.654.3210"
	nextVersion  = "70.654.3211"
)

var build = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "swath-journeys-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "swath")
	if out, err := exec.Command("go", "build", "-C", harness.PackageDir, "-buildvcs=false", "-ldflags=-s -w -X swath/cli.release="+firstVersion, "-o", file, "swath").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	return os.ReadFile(file)
})

// install puts a version of swath into the user's PATH.
func (m *machine) install(version string) {
	m.t.Helper()
	binary, err := build()
	must(m.t, err)
	m.write("bin/swath.new", string(bytes.ReplaceAll(binary, []byte(firstVersion), []byte(version))))
	m.ok("chmod +x ~/bin/swath.new && mv ~/bin/swath.new ~/bin/swath")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
