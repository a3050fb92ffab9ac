//go:build e2e && unix

package e2e_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// After a login, changes and answers are about that coordinator, whatever ran on this machine. What only the home has is found, too.
func TestTheHomeAndTheLogin(t *testing.T) {
	t.Parallel()
	lab, user, dir := t.TempDir(), t.TempDir(), t.TempDir()
	as := func(args ...string) harness.Outcome {
		t.Helper()
		cmd := exec.Command(harness.TestBinary(t), args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), harness.AsProgram+"=1", "SWATH_HOME="+user)
		var out, errs strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &errs
		_ = cmd.Run() // the exit code says it
		return harness.Outcome{Args: args, Code: cmd.ProcessState.ExitCode(), Out: out.String(), Err: errs.String()}
	}
	file := harness.WriteFakeSweep(t, "both", "method: grid\nparameters: {steps: {value: 1}}")
	as("run", file, "--name", "here").Want(t, 0)
	if o := as("results").Want(t, 0).WantStderr(t, "here, the latest sweep of this directory:"); strings.Contains(o.Err, "coordinator") {
		t.Errorf("nobody logged in, but the answer mentions a coordinator:\n%s", o.Err)
	}

	c, addr, _ := harness.StartTLSCoordinator(t, lab)
	as("login", harness.CreateToken(t, lab, addr, "--role", "user", "--name", "anna")).Want(t, 0)
	as("run", file).Want(t, 0)
	as("submit", file, "--name", "there").Want(t, 0)
	as("status", "there").Want(t, 0).WantStdout(t, "there")
	as("status").Want(t, 0).WantStderr(t, "there, the latest sweep of this directory, at the coordinator "+addr)
	if o := as("ls").Want(t, 0).WantStderr(t, addr, "--home "+user); strings.Contains(o.Out, "both") || !strings.Contains(o.Out, "there") {
		t.Errorf("ls lists\n%s\nwant the sweeps of the coordinator", o.Out)
	}
	if o := as("ls", "--home", user).Want(t, 0); strings.Contains(o.Out, "there") || !strings.Contains(o.Out, "both") {
		t.Errorf("ls --home lists\n%s\nwant the sweeps of the home", o.Out)
	}
	for _, subject := range []string{"results both", "results bot*", "logs both/0", "tag both/0 good"} {
		as(strings.Fields(subject)...).Want(t, 0)
	}
	as("status", "neither").Want(t, 2).WantStderr(t, "neither")

	as("submit", file).Want(t, 0)
	as("status", "both").Want(t, 0).WantStdout(t, "0/1").WantStderr(t, "both at the coordinator of the last login, "+addr, "--home "+user)
	as("cancel", "both").Want(t, 0).WantStdout(t, "both is cancelled").WantStderr(t, addr)
	as("status", "both", "--home", user).Want(t, 0).WantStdout(t, "finished")
	as("run", file, "--name", "later").Want(t, 0)
	as("results").Want(t, 0).WantStderr(t, "later, the latest sweep of this directory, in the home "+user)
	as("rm", "both", "--yes").Want(t, 0).WantStdout(t, "both is removed")
	as("status", "both").Want(t, 0).WantStdout(t, "finished")

	// A local run keeps running while the user works with the coordinator.
	free := filepath.Join(dir, "free")
	waits := harness.WriteTempFile(t, "waits.yaml", "name: waits\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, \"until [ -e '"+free+"' ]; do sleep 0.1; done; echo loss=1\"]\nparameters: {x: {value: 1}}\n")
	run := harness.Start(t, "run", waits, "--home", user, "--gpus", "none")
	testutil.WaitUntil(t, "the run to begin", func() bool { return as("status", "waits").Code == 0 })
	as("submit", file, "--name", "meanwhile").Want(t, 0)
	if o := as("ls").Want(t, 0); strings.Contains(o.Out, "waits") || !strings.Contains(o.Out, "meanwhile") {
		t.Errorf("during a run, ls lists\n%s\nwant the sweeps of the coordinator", o.Out)
	}
	as("stop", "waits/0").Want(t, 0)
	run.Wait().Want(t, 1) // its only trial has no result

	// The coordinator is off: the home still answers, and says so.
	c.Stop()
	as("results", "both").Want(t, 0).WantStderr(t, addr+", does not respond", "using the home "+user)
	as("results").Want(t, 0).WantStderr(t, "does not respond", "later, the latest sweep")
	as("status", "there").Want(t, 3).WantStderr(t, "does not respond")

	// A machine that accepts connections and is silent does not hold up the home for long.
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Skip("the port is taken: ", err)
	}
	defer func() { _ = l.Close() }()
	began := time.Now()
	as("results", "both").Want(t, 0).WantStderr(t, "does not respond")
	t.Log("with a silent coordinator, the home answered after", time.Since(began))
	if _, err := os.Stat(filepath.Join(user, "state.db")); err != nil {
		t.Error(err)
	}
}

// A sweep moves to a server by backup and restore, and gets another winner there.
func TestAMovedSweepDoesNotAnswerFromItsOldCopy(t *testing.T) {
	t.Parallel()
	laptop, server, backup := t.TempDir(), filepath.Join(t.TempDir(), "home"), filepath.Join(t.TempDir(), "all.tar")
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\ncommand: [echo, 'loss=${x}']\nparameters: {x: {values: [5, 6]}}\n")
	onLaptop := func(args ...string) harness.Outcome {
		t.Helper()
		cmd := exec.Command("env", append([]string{"SWATH_HOME=" + laptop, harness.TestBinary(t)}, args...)...)
		cmd.Dir = filepath.Dir(file)
		return harness.StartCommand(t, cmd, args).Wait().Want(t, 0)
	}
	onLaptop("run", file)
	onLaptop("backup", backup)
	onLaptop("restore", backup, "--home", server)
	onLaptop("extend", "s", "--best", "1", "x=3", "--home", server)
	c, addr, _ := harness.StartTLSCoordinator(t, server)
	onLaptop("login", harness.CreateToken(t, server, addr, "--role", "user", "--name", "anna"))
	for _, args := range [][]string{{"best", "s"}, {"best"}} {
		onLaptop(args...).WantStdout(t, "x: 3").WantStderr(t, addr)
	}
	onLaptop("best", "s.yaml").WantStdout(t, "x: 3")
	onLaptop("best", "s", "--home", laptop).WantStdout(t, "x: 5")

	own, _ := harness.StartCoordinator(t, laptop)
	onLaptop("best", "s").WantStdout(t, "x: 5").WantStderr(t, "using s in the home")
	own.Stop()
	c.Stop()
	onLaptop("best", "s").WantStdout(t, "x: 5").WantStderr(t, "warning: using the home")
}
