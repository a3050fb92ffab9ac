package home

import (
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
		{fileio.Machine(), "127.0.0.1:7420", "127.0.0.1:7420", ""},
		{"", "127.0.0.1:7420", "127.0.0.1:7420", ""}, // of an earlier version
		{"", "", "", ""},
	} {
		dir := t.TempDir()
		for file, line := range map[string]string{machineFile(dir): c.machine, addressFile(dir): c.addr} {
			if err := writeLine(file, line, "write"); err != nil {
				t.Fatal(err)
			}
		}
		got, err := Reach(dir)
		if got != c.want || (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s on %q: %q, %v", c.addr, c.machine, got, err)
		}
	}
}
