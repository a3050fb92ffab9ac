package home

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/fileio"
)

// TestACoordinatorOnAnotherMachine: its loopback address means another program here.
func TestACoordinatorOnAnotherMachine(t *testing.T) {
	for _, c := range []struct{ machine, addr, want, problem string }{
		{"gpu7", "127.0.0.1:7420", "", "runs on the machine gpu7 and accepts only local connections"},
		{"gpu7", "0.0.0.0:7420", "gpu7:7420", ""},
		{"gpu7", "[::]:7420", "gpu7:7420", ""},
		{"gpu7", "10.0.0.7:7420", "10.0.0.7:7420", ""},
		{fileio.MachineName(), "127.0.0.1:7420", "127.0.0.1:7420", ""},
		{"", "127.0.0.1:7420", "127.0.0.1:7420", ""}, // of an earlier version
		{"", "", "", ""},
	} {
		dir := t.TempDir()
		for file, line := range map[string]string{machineFile(dir): c.machine, addressFile(dir): c.addr} {
			if err := writeLine(file, line, "write"); err != nil {
				t.Fatal(err)
			}
		}
		got, err := ReachableAddress(dir)
		if got != c.want || (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s on %q: %q, %v", c.addr, c.machine, got, err)
		}
	}
}

func TestACoordinatorUnderAnEarlierHostName(t *testing.T) {
	const name, addr = "earlier-name", "127.0.0.1:7420"
	for boot, want := range map[string]string{fileio.BootID(): addr, "another boot": ""} {
		dir := t.TempDir()
		err := errors.Join(writeLine(machineFile(dir), name, "write"), writeLine(addressFile(dir), addr, "write"),
			fileio.ReplaceJSON(filepath.Join(dir, "claim-1"), fileio.Holder{Machine: name, Place: boot, PID: 1}))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ReachableAddress(dir); got != want {
			t.Errorf("with the boot %q: got %q, %v; want %q", boot, got, err, want)
		}
	}
}
