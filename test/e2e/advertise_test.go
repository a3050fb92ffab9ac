//go:build e2e && unix

package e2e_test

import (
	"net"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestAdvertise(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for _, bad := range []string{"swath", ":7420", "0.0.0.0:7420", "swath:0", "swath:http"} {
		harness.RunInProcess(t, "coordinator", "--home", home, "--advertise", bad).Want(t, 2).WantStderr(t, "--advertise "+bad+": expected")
	}
	const name = "swath.invalid:443" // nothing dials it
	c := harness.StartPrivately(t, "coordinator", "--home", home, "--listen", "127.0.0.1:0", "--http", "0.0.0.0:0", "--advertise", name, "--hide-tokens")
	_, port, err := net.SplitHostPort(c.AwaitStdout(`coordinator ready at (\S+)`))
	if err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "submit", harness.WriteFakeSweep(t, "s", "method: grid\nparameters: {x: {values: [1]}}"), "--home", home).Want(t, 0)
	for _, route := range [][]string{{"--home", home}, {"--home", home, "--coordinator", "localhost:" + port}} {
		harness.RunInProcess(t, append([]string{"token", "create"}, route...)...).Want(t, 0).WantStdout(t, "--join "+name+"/")
		harness.RunInProcess(t, append([]string{"launch", "kubernetes", "--image", "train:1", "--dry-run"}, route...)...).Want(t, 0).WantStdout(t, `"`+name+`"`)
	}
	if log := c.Stop().WantStdout(t, "--join "+name+"/TOKEN").Transcript(); tokenPattern.MatchString(log) {
		t.Errorf("the log has a token:\n%s", log)
	}

	// The next coordinator advertises only its own address. Its home's key also works under another name, but only for it.
	_, addr, _ := harness.StartTLSCoordinator(t, home)
	alias := strings.Replace(addr, "127.0.0.1", "localhost", 1)
	harness.RunInProcess(t, "token", "create", "--home", home, "--coordinator", alias).Want(t, 0).WantStdout(t, "--join "+alias+"/")
	_, other, _ := harness.StartTLSCoordinator(t, t.TempDir())
	if o := harness.RunInProcess(t, "ls", "--home", home, "--coordinator", other); o.Code == 0 || !strings.Contains(o.Err, "swath token create") {
		t.Errorf("another coordinator should ask for a token:\n%s", o.Transcript())
	}
}

func TestLoginWithUsedToken(t *testing.T) {
	t.Parallel()
	home, anna := t.TempDir(), t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, home)
	token := harness.CreateToken(t, home, addr, "--role", "researcher", "--name", "anna", "--uses", "1")
	harness.RunInProcess(t, "login", token, "--home", anna).Want(t, 0)
	harness.RunInProcess(t, "login", token, "--home", anna).Want(t, 0).WantStdout(t, "anna is a researcher").WantStderr(t, "the existing login is kept")
	rejected := func(home string) {
		t.Helper()
		if o := harness.RunInProcess(t, "login", token, "--home", home); o.Code == 0 || !strings.Contains(o.Err, "for a new token") {
			t.Errorf("the login should fail:\n%s", o.Transcript())
		}
	}
	rejected(t.TempDir())
	rejected(home)
	harness.RunInProcess(t, "token", "revoke", "anna", "--home", home).Want(t, 0)
	rejected(anna)
}
