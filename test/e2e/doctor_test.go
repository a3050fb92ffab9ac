//go:build e2e && unix

package e2e_test

import (
	"net"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestDoctor(t *testing.T) {
	t.Parallel()
	settings := harness.WriteTempFile(t, "settings.yaml", "listen: 127.0.0.1:0\ngpus: none\n")
	home := filepath.Join(t.TempDir(), "a", "home")
	harness.RunInProcess(t, "doctor", "--config", settings, "--home", home, "--json").Want(t, 0).
		WantStdout(t, `{"check":"home","ok":true,`, `{"check":"coordinator","ok":true,`)

	// What is wrong is said with what to do, and the other checks are made as well.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	taken := l.Addr().String()
	t.Cleanup(func() { _ = l.Close() }) // nobody was served
	file := harness.WriteTempFile(t, "file", "")
	o := harness.RunInProcess(t, "doctor", "--config", harness.WriteTempFile(t, "settings.yaml", "gpus: none\nlisten: "+taken+"\n"), "--home", filepath.Join(file, "home")).
		Want(t, 1)
	o.WantStdout(t, "error    home ", "choose another home with --home DIR", "error    coordinator ", "address already in use", "ok       machine ")

	_, addr := harness.StartCoordinator(t, t.TempDir())
	o = harness.RunInProcess(t, "doctor", "--config", settings, "--home", home, "--coordinator", addr).Want(t, 0).WantStdout(t, "a coordinator responds at "+addr)
	if strings.Contains("\n"+o.Out, "\nerror ") {
		t.Error(o.Out)
	}
}

// Most users never run the built-in trainers, so a GPU that these cannot use does not change the exit code.
func TestDoctorChecksEachGPU(t *testing.T) {
	standInGPUs(t)
	settings := harness.WriteTempFile(t, "settings.yaml", "listen: 127.0.0.1:0\n")
	harness.RunInProcess(t, "doctor", "--config", settings, "--home", t.TempDir(), "--json").Want(t, 0).
		WantStdout(t, `{"check":"self-check","ok":true,`, `"gpu":{"index":0,"id":"GPU-aaaa",`, `"gpu":{"index":1,"id":"GPU-bbbb",`)
}
