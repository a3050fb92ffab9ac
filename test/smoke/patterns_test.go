package smoke_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// TestCommandsTakePatterns: a pattern stands for the sweeps that the command can change. Others are left as they are.
func TestCommandsTakePatterns(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\ncommand: [sleep, '600']\nparameters: {i: {min: 1, max: 9}}\n")
	for _, name := range []string{"vit-1", "vit-2", "gan"} {
		do("submit", file, "--name", name).Want(t, 0)
	}
	listed := func(want string, args ...string) {
		t.Helper()
		var names []string
		for _, line := range strings.Split(strings.TrimSpace(do(append([]string{"ls"}, args...)...).Want(t, 0).Out), "\n")[1:] {
			names = append(names, strings.Fields(line)[0])
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("ls %s lists %q, want %q", args, got, want)
		}
	}
	do("pause", "vit-*").Want(t, 0).WantStdout(t, "vit-1 is paused", "vit-2 is paused")
	listed("vit-2 vit-1", "--state", "paused")
	listed("gan vit-1", "gan", "*1")
	do("resume", "*").Want(t, 0)
	listed("gan vit-2 vit-1", "--state", "running")
	do("cancel", "vit-2").Want(t, 0)
	if o := do("cancel", "vit-?", "gan").Want(t, 0); strings.Contains(o.Out, "vit-2") || !strings.Contains(o.Out, "vit-1 is cancelled") || !strings.Contains(o.Out, "gan is cancelled") {
		t.Errorf("cancel says\n%s", o.Out)
	}
	if o := do("resume", "vit-*").Want(t, 0).WantStderr(t, "cancelled or interrupted sweeps: vit-1, vit-2"); strings.Contains(o.Err, "is left") || o.Out != "" {
		t.Errorf("resume says\n%s%s", o.Out, o.Err)
	}
	do("rm", "vit-*", "--yes").Want(t, 0).WantStdout(t, "vit-1 is removed", "vit-2 is removed")
	listed("gan")
	if o := do("cancel", "dcgan-*"); o.Code != 2 || !strings.Contains(o.Err, "no sweep matches dcgan-*") {
		t.Errorf("exit code %d, %s", o.Code, o.Err)
	}
	if o := do("ls", "--state", "asleep"); o.Code != 2 || !strings.Contains(o.Err, "asleep") {
		t.Errorf("exit code %d, %s", o.Code, o.Err)
	}
}
