//go:build e2e && unix

package e2e_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// TestCoordinatorWithANewAddress: its members know it there, without another token.
func TestCoordinatorWithANewAddress(t *testing.T) {
	t.Parallel()
	home, box, userHome := t.TempDir(), harness.WorkerHome(t), t.TempDir()
	c, old, secret := harness.StartTLSCoordinator(t, home)
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, old, "--role", "user", "--name", "anna"), "--home", userHome).Want(t, 0)
	w := harness.Start(t, "worker", "--join", old+"/"+secret, "--home", box, "--name", "box")
	w.AwaitStdout("worker .* ready")
	w.Stop().Want(t, 0)
	harness.RunInProcess(t, "token", "revoke", tokenID(t, home), "--home", home).Want(t, 0)
	c.Stop()

	// While it is away, nobody reads that there are no sweeps.
	harness.RunInProcess(t, "ls", "--home", userHome).Want(t, 3).WantStderr(t, old, "does not respond")

	c, addr, _ := harness.StartTLSCoordinator(t, home)
	if addr == old {
		t.Skip("the coordinator got its old port again")
	}
	harness.RunInProcess(t, "ls", "--home", userHome, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "login", addr, "--home", userHome).Want(t, 0).WantStdout(t, "anna is logged in")
	harness.RunInProcess(t, "ls", "--home", userHome).Want(t, 0)
	for _, args := range [][]string{{"--coordinator", addr}, {"--join", addr + "/" + secret}} {
		w = harness.Start(t, append([]string{"worker", "--home", box, "--name", "box"}, args...)...)
		w.AwaitStdout("worker .* ready")
		w.Stop().Want(t, 0)
	}
	harness.RunInProcess(t, "login", addr, "--home", t.TempDir()).Want(t, 2)

	// A running worker follows when its home knows the new address.
	w = harness.Start(t, "worker", "--home", box, "--name", "box", "--coordinator", addr)
	w.AwaitStdout("worker .* ready")
	c.Stop()
	before := addr
	c, addr, _ = harness.StartTLSCoordinator(t, home)
	harness.RunInProcess(t, "login", addr, "--home", box).Want(t, 0)
	testutil.WaitUntil(t, "the worker to be at "+addr+" instead of "+before, func() bool {
		return strings.Contains(harness.RunInProcess(t, "workers", "--home", home).Out, "idle")
	})
	w.Stop().Want(t, 0)

	// So does one that starts again, although its service still has the token with an old address.
	for _, join := range []string{old, before} {
		w = harness.Start(t, "worker", "--home", box, "--name", "box", "--join", join+"/"+secret)
		w.AwaitStdout("worker .* ready")
		w.Stop().Want(t, 0)
	}

	// Another coordinator is none of theirs.
	_, other, _ := harness.StartTLSCoordinator(t, t.TempDir())
	_, open := harness.StartCoordinator(t, t.TempDir())
	if other == old || other == before || open == old || open == before {
		t.Skip("another coordinator got a port at which anna has logged in")
	}
	harness.RunInProcess(t, "ls", "--home", userHome, "--coordinator", other).Want(t, 2).WantStderr(t, "swath token create")
	harness.RunInProcess(t, "ls", "--home", userHome, "--coordinator", open).Want(t, 0)
	harness.RunInProcess(t, "login", open, "--home", userHome).Want(t, 2).WantStderr(t, "accepts you without a login")
	c.Stop()
}

// TestWorkerOnTheCoordinatorsHome: it finds the home's next coordinator, whatever its port.
func TestWorkerOnTheCoordinatorsHome(t *testing.T) {
	t.Parallel()
	home := harness.WorkerHome(t)
	c, _ := harness.StartCoordinator(t, home)
	w := harness.Start(t, "worker", "--home", home)
	w.AwaitStdout("worker .* ready")
	c.Stop().Want(t, 0)
	harness.StartCoordinator(t, home)
	testutil.WaitUntil(t, "the worker to be back", func() bool { return strings.Contains(harness.RunInProcess(t, "workers", "--home", home).Out, "idle") })
	w.Stop().Want(t, 0)
}

// TestLsWhereTheCoordinatorDoesNotAnswer: a home with sweeps is never said to have none.
func TestLsWhereTheCoordinatorDoesNotAnswer(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.StartCoordinator(t, home)
	if err := os.Remove(filepath.Join(home, "coordinator.addr")); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "ls", "--home", home).Want(t, 3).WantStderr(t, "no coordinator responds there")
	harness.RunInProcess(t, "ls", "--home", t.TempDir()).WantStderr(t, "no sweeps yet")
}

// TestCoordinatorTellsSystemd: a service of Type=notify has started when commands reach the coordinator. Its journal has no tokens.
func TestCoordinatorTellsSystemd(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "notify") // a socket's path is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "socket")
	l, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	home := t.TempDir()
	args := []string{"coordinator", "--home", home, "--listen", "0.0.0.0:0", "--http", "0.0.0.0:0"}
	c := harness.StartCommandPrivately(t, exec.Command("env", append([]string{"NOTIFY_SOCKET=" + socket, harness.TestBinary(t)}, args...)...), args)
	message := make([]byte, 100)
	n, _, err := l.ReadFrom(message)
	if err != nil || string(message[:n]) != "READY=1" {
		t.Errorf("systemd was told %q, %v", message[:n], err)
	}
	testutil.WaitUntil(t, "the addresses", func() bool {
		return strings.Contains(c.Stderr(), "https://") && strings.Contains(c.Stdout()+c.Stderr(), "`swath token create --home ")
	})
	if said := c.Stdout() + c.Stderr(); regexp.MustCompile(`[a-z2-7]{32}`).MatchString(said) {
		t.Errorf("the journal has a token:\n%s", said)
	}
	harness.RunInProcess(t, "workers", "--home", home).Want(t, 0)
}
