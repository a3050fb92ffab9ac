//go:build system

package system_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// slackOf returns the timer slack of a process, in nanoseconds. Others than root may not ask
// for that of another process.
func slackOf(t *testing.T, pid int) string {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/timerslack_ns", pid))
	if errors.Is(err, fs.ErrPermission) {
		t.Skip("only root may look")
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(b))
}

// What serves may be late by a moment, and what it trains may not.
func TestTheTimersOfTrainersAreNotLate(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "slack.yaml")
	sweep := "name: slack\nmethod: grid\ncommand: [sh, -c, 'cat /proc/self/timerslack_ns; cat /proc/$PPID/timerslack_ns']\nparameters: {x: {value: 1}}\n"
	if err := os.WriteFile(file, []byte(sweep), 0o644); err != nil {
		t.Fatal(err)
	}
	c, addr := harness.StartCoordinator(t, filepath.Join(dir, "home"))
	w := harness.StartWorker(t, addr)
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "watch", "slack", "--coordinator", addr).Want(t, 0)
	log := harness.RunInProcess(t, "logs", "slack/0", "--coordinator", addr).Want(t, 0).Out
	if mine, _, _ := strings.Cut(log, "\n"); mine != "50000" {
		t.Errorf("the trainer's timers may be late by %q ns", mine)
	}
	for name, p := range map[string]*harness.Process{"coordinator": c, "worker": w} {
		if got := slackOf(t, p.Cmd.Process.Pid); got != "2000000" {
			t.Errorf("the %s's timers may be late by %s ns", name, got)
		}
	}
	if !strings.Contains(log, "2000000") {
		t.Errorf("the keeper's timers are punctual: %q", log)
	}
}
