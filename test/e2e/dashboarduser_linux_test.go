//go:build e2e

package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"swath/cli/home"
	"swath/test/harness"
)

// TestLogNamesUsersOfTheDashboard: the audit log records dashboard actions with the user's name, even without authentication.
func TestLogNamesUsersOfTheDashboard(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := harness.Start(t, "coordinator", "--home", dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0")
	addr := c.AwaitStdout(`coordinator ready at (\S+)`)
	harness.RunInProcess(t, "submit", harness.WriteFakeSweep(t, "a", "method: grid\nparameters: {x: {values: [1, 2]}}"), "--coordinator", addr).Want(t, 0)
	r, err := http.Post(strings.TrimSuffix(home.DashboardAddress(dir), "/")+"/api/sweeps/a/pause", "application/json", nil) //nolint:noctx // of this test's own server
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Body.Close(); err != nil || r.StatusCode != http.StatusOK {
		t.Errorf("%s, %v", r.Status, err)
	}
	if o := harness.RunInProcess(t, "log", "a", "--coordinator", addr).Want(t, 0); strings.Count(o.Out, home.UserName()) != 2 {
		t.Errorf("want %s for both acts:\n%s", home.UserName(), o.Out)
	}
}
