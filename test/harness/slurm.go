package harness

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Slurm runs Slurm's commands for a user whose jobs get an empty environment.
type Slurm struct {
	T   *testing.T
	Env []string
}

// Run runs one of Slurm's commands, and returns its output.
func (s Slurm) Run(name string, args ...string) string {
	s.T.Helper()
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), s.Env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.T.Fatalf("%s %s: %v: %s", name, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// Launch starts swath launch slurm.
func (s Slurm) Launch(args ...string) *Process {
	s.T.Helper()
	args = append([]string{"launch", "slurm", "--idle-exit", "1s"}, args...)
	return StartCommand(s.T, exec.Command("env", append(append(slices.Clone(s.Env), TestBinary(s.T)), args...)...), args)
}

// Output runs a program, and returns its standard output.
func Output(t *testing.T, name string, args ...string) []byte {
	t.Helper()
	out, err := exec.Command(name, args...).Output()
	if err != nil {
		t.Fatalf("%s %s: %v", name, strings.Join(args, " "), err)
	}
	return out
}
