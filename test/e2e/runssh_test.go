//go:build e2e && unix

package e2e_test

import (
	"os"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// logInOverSSH logs a shell in to a coordinator with a worker, through a stand-in for ssh. The file offline cuts off new connections,
// and the file sessions has the process of the last one.
func logInOverSSH(t *testing.T, sh *shell) (serverHome string) {
	t.Helper()
	account := t.TempDir()
	_, addr := harness.StartCoordinator(t, account+"/.swath")
	harness.StartWorker(t, addr, "--slots", "1")
	sh.write("ssh", `#!/bin/sh
for last; do case $last in -G|-O) exit;; esac; done
[ ! -e "$WORK/offline" ] || { echo 'ssh: connect to host server port 22: Network is unreachable' >&2; exit 255; }
echo $$ > "$WORK/sessions"
unset SWATH_HOME; export HOME='`+account+`'; cd; eval "exec $last"
`)
	sh.env = append(sh.env, strings.Replace(sh.env[0], "PATH=", "PATH="+sh.dir+":", 1))
	sh.run("swath login ssh://server").Want(t, 0)
	return account + "/.swath"
}

func TestRunFollowsAnSSHLogin(t *testing.T) {
	t.Parallel()
	sh, g := newShell(t), harness.NewGatedSweep(t, "s", 2, "")
	server := logInOverSSH(t, sh)
	sh.run("touch offline; swath run "+g.File).Want(t, 3).WantStderr(t, "--home")

	run := sh.launch("rm offline; exec swath run " + g.File)
	g.AwaitAttempts(1)
	testutil.WaitUntil(t, "the plan", func() bool { return strings.Contains(run.Stderr(), "2 trials") })
	sh.run("touch offline; kill -9 $(cat sessions)").Want(t, 0)
	testutil.WaitUntil(t, "the outage", func() bool { return strings.Contains(run.Stderr(), "lost the connection") })
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "s", "--home", server).Want(t, 0)
	sh.run("rm offline")
	run.Wait().Want(t, 0).WantStderr(t, "s runs on ssh://server; --home", "under `env`").WantStdout(t, "2 trials: 2 finished")
	if n := len(g.StartedAttempts()); n != 2 {
		t.Errorf("%d attempts began", n)
	}
}

func TestAnUnfinishedSweepStaysLocalAfterAnSSHLogin(t *testing.T) {
	t.Parallel()
	sh, g := newShell(t), harness.NewGatedSweep(t, "s", 2, "")
	run := sh.launch("exec swath run --slots 1 " + g.File)
	g.AwaitAttempts(1)
	run.Signal(os.Interrupt)
	run.Wait()
	server := logInOverSSH(t, sh)
	g.ReleaseTrials()
	sh.run("swath run "+g.File).Want(t, 0).WantStderr(t, "so it continues here").WantStdout(t, "2 trials: 2 finished")
	harness.RunInProcess(t, "status", "s", "--home", server).Want(t, 2)
}
