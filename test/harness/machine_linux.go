package harness

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// ProcessesOf returns the processes that belong to a worker's home: the agent, its keeper and the trainers.
func ProcessesOf(t *testing.T, home string) (pids []int) {
	t.Helper()
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		args, _ := os.ReadFile(filepath.Join(dir, "cmdline")) // it may be gone
		env, _ := os.ReadFile(filepath.Join(dir, "environ"))
		if len(args) > 0 && pid != os.Getpid() && (bytes.Contains(args, []byte(home)) || bytes.Contains(env, []byte(home))) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// KillMachine kills every process that belongs to a worker's home at once, like a power failure. All are stopped first, so that none
// can report the end of another to the coordinator.
func KillMachine(t *testing.T, home string) {
	t.Helper()
	stopped := map[int]bool{}
	for again := true; again; { // repeat for processes that were starting
		again = false
		for _, pid := range ProcessesOf(t, home) {
			if !stopped[pid] && syscall.Kill(pid, syscall.SIGSTOP) == nil {
				stopped[pid] = true
				again = true
			}
		}
	}
	for pid := range stopped {
		_ = syscall.Kill(pid, syscall.SIGKILL) // it cannot have ended
	}
	if len(stopped) < 2 {
		t.Errorf("killed %d processes of %s, want an agent and a trainer at least", len(stopped), home)
	}
}
