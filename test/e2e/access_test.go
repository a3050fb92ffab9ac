//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

func TestJoin(t *testing.T) {
	t.Parallel()
	home, box, userHome, guest := t.TempDir(), harness.WorkerHome(t), t.TempDir(), t.TempDir()
	c, addr, secret := harness.StartTLSCoordinator(t, home)
	file := harness.WriteFakeSweep(t, "joined", "method: grid\nparameters: {x: {values: [1, 2]}}")

	// Who never joined learns how.
	harness.RunInProcess(t, "ls", "--coordinator", addr, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "not encrypted", "swath token create")
	harness.RunInProcess(t, "worker", "--coordinator", addr, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "swath token create")
	bad := strings.Repeat("x", 32) + secret[32:]
	harness.RunInProcess(t, "worker", "--join", addr+"/"+bad, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "no such token")
	harness.RunInProcess(t, "worker", "--join", addr, "--home", t.TempDir()).Want(t, 2).WantStderr(t, "HOST:PORT/TOKEN")
	other := secret[:len(secret)-1] + map[bool]string{true: "b", false: "a"}[strings.HasSuffix(secret, "a")]
	harness.RunInProcess(t, "worker", "--join", addr+"/"+other, "--home", t.TempDir()).Want(t, 3).
		WantStderr(t, "the coordinator at this address is not the one that created the token")

	worker := func() *harness.Process {
		w := harness.Start(t, "worker", "--join", addr+"/"+secret, "--home", box, "--name", "box", "--slots", "1")
		w.AwaitStdout("worker .* ready")
		shown, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", w.Cmd.Process.Pid)) // only Linux has it
		if err == nil && (strings.Contains(string(shown), secret[:32]) || !strings.Contains(string(shown), addr)) {
			t.Errorf("the list of processes shows %q", shown)
		}
		return w
	}
	w := worker()
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "user", "--name", "anna"), "--home", userHome).Want(t, 0).WantStdout(t, "anna is a researcher")
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "viewer"), "--home", guest).Want(t, 0).WantStdout(t, "is a viewer")
	harness.RunInProcess(t, "submit", file, "--home", guest).Want(t, 2).WantStderr(t, "joined as viewer")
	harness.RunInProcess(t, "submit", file, "--home", userHome).Want(t, 0)
	harness.RunInProcess(t, "watch", "joined", "--home", guest).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
	harness.RunInProcess(t, "status", "joined", "--home", home).Want(t, 0).WantStdout(t, "anna")
	harness.RunInProcess(t, "token", "ls", "--home", userHome).Want(t, 2).WantStderr(t, "joined as researcher")

	harness.RunInProcess(t, "worker", "--join", addr+"/"+secret, "--home", t.TempDir(), "--name", "spare", "--idle-exit", "1ms").Want(t, 0)
	harness.RunInProcess(t, "token", "revoke", "spare", "--home", home).Want(t, 0).WantStdout(t, "worker spare").WantStderr(t, "can join again with the token "+tokenID(t, home))

	harness.RunInProcess(t, "worker", "--home", home, "--idle-exit", "1ms").Want(t, 0).WantStderr(t, "can become admin")

	// Whoever is revoked while she watches is told so.
	slow := harness.WriteFakeSweep(t, "slow", "method: grid\nparameters: {x: {values: [1]}}\nresources: {gpus: 99}")
	harness.RunInProcess(t, "submit", slow, "--home", userHome).Want(t, 0)
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "viewer", "--name", "carl"), "--home", guest).Want(t, 0)
	watching := harness.Start(t, "watch", "slow", "--home", guest)
	testutil.WaitUntil(t, "the watch to begin", func() bool { return strings.Contains(watching.Stdout()+watching.Stderr(), "slow") })
	harness.RunInProcess(t, "token", "revoke", "carl", "--home", home).Want(t, 0)
	watching.Wait().Want(t, 2).WantStderr(t, "the access of carl was revoked")
	harness.RunInProcess(t, "cancel", "slow", "--home", home, "--yes").Want(t, 0)

	// After the coordinator is killed and restarted, all keep working at the same address and without a new token.
	c.Kill()
	w.Stop().Want(t, 0)
	if tokens := harness.RunInProcess(t, "ls", "--home", home).Want(t, 0); !strings.Contains(tokens.Out, "joined") {
		t.Errorf("the home is not read without a coordinator:\n%s", tokens.Out)
	}
	c = harness.Start(t, "coordinator", "--home", home, "--listen", "0.0.0.0:"+addr[strings.LastIndex(addr, ":")+1:])
	c.AwaitStdout("coordinator ready")
	harness.RunInProcess(t, "token", "revoke", tokenID(t, home), "--home", home).Want(t, 0)
	w = worker()

	harness.RunInProcess(t, "token", "revoke", "box", "--home", home).Want(t, 0).WantStdout(t, "worker box")
	testutil.WaitUntil(t, "the revoked worker to be told", func() bool { return strings.Contains(w.Stderr(), "revoked") })
	harness.RunInProcess(t, "workers", "--home", userHome).Want(t, 0)
	w.Stop()

	// What is secret is the owner's alone.
	for _, dir := range []string{filepath.Join(home, "access"), filepath.Join(box, "identities")} {
		err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
			if err == nil && info.Mode().Perm()&0o077 != 0 && filepath.Base(path) != "login" {
				err = fmt.Errorf("%s has mode %v", path, info.Mode())
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}
}

// tokenPattern matches a token, or the key of a dashboard.
var tokenPattern = regexp.MustCompile(`[a-z2-7]{32}\.[a-z2-7]{32}`)

// tokenID is the id of the token with which workers joined first.
func tokenID(t *testing.T, home string) string {
	t.Helper()
	o := harness.RunInProcess(t, "token", "ls", "--home", home).Want(t, 0)
	m := regexp.MustCompile(`(?m)^(t-\S+) .*worker .*used [12] times`).FindStringSubmatch(o.Out)
	if m == nil {
		t.Fatalf("no token that a worker joined with:\n%s", o.Out)
	}
	return m[1]
}

// A coordinator that was restored on another machine knows its members.
func TestRestoredMembers(t *testing.T) {
	t.Parallel()
	home, userHome, restored, file := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "home"), filepath.Join(t.TempDir(), "b.tar")
	c, addr, _ := harness.StartTLSCoordinator(t, home)
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "admin", "--name", "anna", "--uses", "1"), "--home", userHome).Want(t, 0)
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "viewer", "--name", "ben"), "--home", t.TempDir()).Want(t, 0)
	harness.RunInProcess(t, "token", "revoke", "ben", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "backup", file, "--home", userHome).Want(t, 0)
	harness.RunInProcess(t, "log", "--home", home).Want(t, 0).WantStdout(t, "backup")
	c.Stop().Want(t, 0)
	o := harness.RunInProcess(t, "restore", file, "--home", restored).Want(t, 0).WantStderr(t, "revoked after 20", "swath token ls")
	if !regexp.MustCompile(`: admin anna, token t-\w+ for a worker, clients that joined`).MatchString(o.Err) {
		t.Errorf("the restore does not list exactly the clients and tokens that work:\n%s", o.Err)
	}
	harness.Start(t, "coordinator", "--home", restored, "--listen", "0.0.0.0:"+addr[strings.LastIndex(addr, ":")+1:]).AwaitStdout("coordinator ready")
	harness.RunInProcess(t, "ls", "--home", userHome).Want(t, 0).WantStderr(t, "no sweeps")
}
