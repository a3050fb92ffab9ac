//go:build unix

package cli_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestCoordinatorWithANewAddress: its members know it there, without another token.
func TestCoordinatorWithANewAddress(t *testing.T) {
	t.Parallel()
	home, box, person := t.TempDir(), workerHome(t), t.TempDir()
	c, old, secret := encrypted(t, home)
	swath(t, "login", token(t, home, old, "--role", "user", "--name", "anna"), "--home", person).want(t, 0)
	w := start(t, "worker", "--join", old+"/"+secret, "--home", box, "--name", "box")
	w.printed("worker .* ready")
	w.stop().want(t, 0)
	swath(t, "token", "revoke", tokenID(t, home), "--home", home).want(t, 0)
	c.stop()

	// While it is away, nobody reads that there are no sweeps.
	swath(t, "ls", "--home", person).want(t, 3).says(t, old, "does not answer")

	c, addr, _ := encrypted(t, home)
	if addr == old {
		t.Skip("the coordinator got its old port again")
	}
	swath(t, "ls", "--home", person, "--coordinator", addr).want(t, 0)
	swath(t, "login", addr, "--home", person).want(t, 0).says(t, "anna is logged in")
	swath(t, "ls", "--home", person).want(t, 0)
	for _, args := range [][]string{{"--coordinator", addr}, {"--join", addr + "/" + secret}} {
		w = start(t, append([]string{"worker", "--home", box, "--name", "box"}, args...)...)
		w.printed("worker .* ready")
		w.stop().want(t, 0)
	}
	swath(t, "login", addr, "--home", t.TempDir()).want(t, 2)

	// A running worker follows when its home knows the new address.
	w = start(t, "worker", "--home", box, "--name", "box", "--coordinator", addr)
	w.printed("worker .* ready")
	c.stop()
	before := addr
	c, addr, _ = encrypted(t, home)
	swath(t, "login", addr, "--home", box).want(t, 0)
	until(t, "the worker to be at "+addr+" instead of "+before, func() bool {
		return strings.Contains(swath(t, "workers", "--home", home).out, "idle")
	})
	w.stop().want(t, 0)

	// So does one that starts again, although its service still has the token with an old address.
	for _, join := range []string{old, before} {
		w = start(t, "worker", "--home", box, "--name", "box", "--join", join+"/"+secret)
		w.printed("worker .* ready")
		w.stop().want(t, 0)
	}

	// Another coordinator is none of theirs.
	_, other, _ := encrypted(t, t.TempDir())
	_, open := coordinator(t, t.TempDir())
	if other == old || other == before || open == old || open == before {
		t.Skip("another coordinator got a port at which anna has logged in")
	}
	swath(t, "ls", "--home", person, "--coordinator", other).want(t, 2).says(t, "swath token create")
	swath(t, "ls", "--home", person, "--coordinator", open).want(t, 0)
	swath(t, "login", open, "--home", person).want(t, 2).says(t, "has not joined")
	c.stop()
}

// TestWorkerOnTheCoordinatorsHome: it finds the home's next coordinator, whatever its port.
func TestWorkerOnTheCoordinatorsHome(t *testing.T) {
	t.Parallel()
	home := workerHome(t)
	c, _ := coordinator(t, home)
	w := start(t, "worker", "--home", home)
	w.printed("worker .* ready")
	c.stop().want(t, 0)
	coordinator(t, home)
	until(t, "the worker to be back", func() bool { return strings.Contains(swath(t, "workers", "--home", home).out, "idle") })
	w.stop().want(t, 0)
}

// TestLsWhereTheCoordinatorDoesNotAnswer: a home with sweeps is never said to have none.
func TestLsWhereTheCoordinatorDoesNotAnswer(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	coordinator(t, home)
	if err := os.Remove(filepath.Join(home, "coordinator.addr")); err != nil {
		t.Fatal(err)
	}
	swath(t, "ls", "--home", home).want(t, 3).says(t, "no coordinator answers there")
	swath(t, "ls", "--home", t.TempDir()).says(t, "no sweeps yet")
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
	c := launch(t, exec.Command("env", append([]string{"NOTIFY_SOCKET=" + socket, self(t)}, args...)...), args)
	message := make([]byte, 100)
	n, _, err := l.ReadFrom(message)
	if err != nil || string(message[:n]) != "READY=1" {
		t.Errorf("systemd was told %q, %v", message[:n], err)
	}
	until(t, "the addresses", func() bool {
		return strings.Contains(c.stderr(), "https://") && strings.Contains(c.stdout()+c.stderr(), "`swath token create`")
	})
	if said := c.stdout() + c.stderr(); regexp.MustCompile(`[a-z2-7]{32}`).MatchString(said) {
		t.Errorf("the journal has a token:\n%s", said)
	}
	swath(t, "workers", "--home", home).want(t, 0)
}
