//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// Linux routes 127.0.0.2 to this machine, but not to a listener on 127.0.0.1, so it stands for the server's network address.
func TestARestartOnLoopbackWarnsOfStrandedMembers(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	c, local, _ := harness.StartTLSCoordinator(t, home)
	remote := strings.Replace(local, "127.0.0.1", "127.0.0.2", 1)
	for name, addr := range map[string]string{"anna": remote, "ben": local, "cleo": remote} {
		harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "user", "--name", name), "--home", t.TempDir()).Want(t, 0)
	}
	harness.RunInProcess(t, "token", "revoke", "cleo", "--home", home).Want(t, 0)
	c.Kill()

	c, _ = harness.StartCoordinator(t, home)
	c.Stop().Want(t, 0).WantStderr(t, "but anna last connected to it at "+remote, "--listen "+strings.Replace(local, "127.0.0.1", "0.0.0.0", 1))

	// That start had --listen, which confirms local use.
	c, _ = harness.StartCoordinator(t, home)
	if o := c.Stop().Want(t, 0); strings.Contains(o.Err, "last connected") {
		t.Errorf("the warning is repeated:\n%s", o.Err)
	}
}

func TestTheCoordinatorSaysHowToOpenTheDashboard(t *testing.T) {
	t.Parallel()
	for http, want := range map[string]string{
		"off":         "restart the coordinator and add --http 0.0.0.0:7421",
		"127.0.0.1:0": "restart the coordinator and add --http 0.0.0.0:7421",
		"0.0.0.0:0":   "after that login, `swath ui` opens the dashboard",
	} {
		c, _, _ := harness.StartTLSCoordinator(t, t.TempDir(), "--http", http)
		c.AwaitStdout("(swath ui)")
		c.Stop().Want(t, 0).WantStdout(t, want)
	}
}

func TestARefusalNamesTheRole(t *testing.T) {
	t.Parallel()
	home, laptop := t.TempDir(), t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, home)
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "user"), "--home", laptop).Want(t, 0)
	harness.RunInProcess(t, "token", "ls", "--home", laptop).Want(t, 2).WantStderr(t, "requires the role admin", "`swath token create --role admin` on the coordinator's machine")
	harness.RunInProcess(t, "login", harness.CreateToken(t, home, addr, "--role", "admin"), "--home", laptop).Want(t, 0)
	harness.RunInProcess(t, "token", "ls", "--home", laptop).Want(t, 0)
}
