//go:build e2e && unix

package e2e_test

import (
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"swath/test/harness"
)

// logInWithToken starts a coordinator with the flags, and logs another home in as anna.
func logInWithToken(t *testing.T, role string, flags ...string) (server, laptop, addr string) {
	t.Helper()
	server, laptop = t.TempDir(), t.TempDir()
	_, addr, _ = harness.StartTLSCoordinator(t, server, flags...)
	harness.RunInProcess(t, "login", harness.CreateToken(t, server, addr, "--role", role, "--name", "anna"), "--home", laptop).Want(t, 0)
	return server, laptop, addr
}

func TestMemberDashboardKeepsRole(t *testing.T) {
	t.Parallel()
	server, laptop, addr := logInWithToken(t, "viewer", "--http", "0.0.0.0:0")
	ui := harness.Start(t, "ui", "--no-browser", "--http", "127.0.0.1:0", "--home", laptop, "--coordinator", addr)
	base, key, _ := strings.Cut(ui.AwaitStdout(`(http://\S+)`), "/#key=")
	jar, _ := cookiejar.New(nil) // it never fails
	browser := &http.Client{Jar: jar}
	request := func(method, path string, want int) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, base+path, strings.NewReader(`{"key": "`+key+`"}`))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		r, err := browser.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = r.Body.Close() // the status is enough
		if r.StatusCode != want {
			t.Errorf("%s %s: status %d, want %d", method, path, r.StatusCode, want)
		}
	}
	request("GET", "/api/home", 401)
	request("POST", "/api/login", 200)
	request("POST", "/api/sweeps/a/pause", 403)
	request("DELETE", "/api/login", 503)
	request("GET", "/api/home", 200)
	harness.RunInProcess(t, "ls", "--home", laptop, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "token", "revoke", "anna", "--home", server).Want(t, 0)
	request("GET", "/api/home", 401)
}

func TestMemberDashboardAddresses(t *testing.T) {
	for name, c := range map[string]struct {
		flags, token, ui string
		code             int
	}{
		"shared":   {"--http 0.0.0.0:0", "in a browser: https://lab.example:", "with --http off", 2},
		"loopback": {"--http 127.0.0.1:0", "on the coordinator's machine: http://127.0.0.1:", "only on its own machine", 3},
		"proxy":    {"--http 127.0.0.1:0 --http-url https://hub.example/x", "https://hub.example/x/#key=", "needs a key", 0},
		"off":      {"--http off", "any number of users", "serves no dashboard", 3},
	} {
		t.Run(name, func(t *testing.T) {
			_, laptop, _ := logInWithToken(t, "admin", strings.Fields(c.flags)...)
			t.Setenv("SWATH_HOME", laptop)
			harness.RunInProcess(t, "token", "create", "--role", "viewer", "--address", "lab.example:7420").Want(t, 0).WantStderr(t, c.token)
			harness.RunInProcess(t, "ui", "--no-browser", "--http", "off").Want(t, c.code).WantStderr(t, c.ui)
		})
	}
}

func TestMemberRunsLocally(t *testing.T) {
	_, laptop, addr := logInWithToken(t, "user", "--http", "off")
	t.Setenv("SWATH_HOME", laptop)
	file := harness.WriteFakeSweep(t, "mine", "method: grid\nparameters: {steps: {value: 2}}")
	harness.RunInProcess(t, "run", file, "--http", "off").Want(t, 0).WantStderr(t, "trains on this machine, not at the coordinator "+addr)
	// Only the home's dashboard rejects --http off here.
	harness.RunInProcess(t, "ui", "mine", "--no-browser", "--http", "off").Want(t, 2).WantStderr(t, "with --http off")
	harness.RunInProcess(t, "ui", "--no-browser", "--http", "off").Want(t, 2).WantStderr(t, "instead, because the coordinator")
}
