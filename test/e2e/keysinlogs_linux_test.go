//go:build e2e

package e2e_test

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/cli/home"
	"swath/internal/testutil"
	"swath/test/harness"
)

func TestKeysStayOutOfLogs(t *testing.T) {
	t.Parallel()
	sweep := harness.WriteFakeSweep(t, "s", "method: grid\nparameters: {x: {values: [1]}}")
	for _, c := range []struct {
		name, command, redirection string
		hasToken, hasKey           bool
	}{
		{"pipe", "coordinator", "", false, false},
		{"readable file", "coordinator", ">>shared 2>&1", false, false},
		{"private file", "coordinator", ">>private 2>&1", true, true},
		{"private output", "coordinator", ">>private 2>>shared", true, false},
		{"private errors", "coordinator", ">>shared 2>>private", false, true},
		{"JSON", "coordinator --json", "", true, false},
		{"run into a pipe", "run " + sweep, "", false, false},
		{"run into a private file", "run " + sweep, "2>>private", true, true},
		{"run with JSON", "run --json " + sweep, "", false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			script := fmt.Sprintf(`touch shared private; chmod 644 shared; chmod 600 private; exec "$0" %s --home home --listen 0.0.0.0:0 --http 0.0.0.0:0 %s`, c.command, c.redirection)
			cmd := exec.Command("sh", "-c", script, harness.TestBinary(t))
			cmd.Dir = dir
			p := harness.StartCommand(t, cmd, []string{c.command})
			output := func() string {
				shared, _ := os.ReadFile(filepath.Join(dir, "shared")) // the shell may not have created them yet
				private, _ := os.ReadFile(filepath.Join(dir, "private"))
				return p.Stdout() + p.Stderr() + string(shared) + string(private)
			}
			if strings.HasPrefix(c.command, "run") {
				p.Wait().Want(t, 0)
			} else {
				testutil.WaitUntil(t, "the dashboard's address", func() bool { return strings.Contains(output(), "dashboard: ") })
				p.Stop().Want(t, 0)
			}
			text := output()
			hasKey := strings.Contains(text, "#key=")
			hasToken := len(tokenPattern.FindAllString(text, -1)) > strings.Count(text, "#key=")
			if hasToken != c.hasToken || hasKey != c.hasKey {
				t.Errorf("want a token: %t, and a key: %t, in\n%s", c.hasToken, c.hasKey, text)
			}
			if !hasToken && !strings.Contains(text, "/TOKEN (`swath token create --home ") {
				t.Errorf("the output does not say how to get a token:\n%s", text)
			}
			if !hasKey && !strings.Contains(text, "(`swath ui --home ") {
				t.Errorf("the output does not say how to get a key:\n%s", text)
			}
		})
	}
}

func TestATerminalShowsTheKeys(t *testing.T) {
	t.Parallel()
	keyboard, terminal := harness.OpenTerminal(t)
	sweep := harness.WriteFakeSweep(t, "s", "method: grid\nparameters: {x: {values: [1]}}")
	script := `"$0" run "$1" --home "$2" --listen 0.0.0.0:0 --http 0.0.0.0:0 2>&3; echo the end >&3`
	cmd := exec.Command("sh", "-c", script, harness.TestBinary(t), sweep, t.TempDir())
	cmd.ExtraFiles = []*os.File{terminal}
	p := harness.StartCommand(t, cmd, []string{"run"})
	var shown strings.Builder
	for lines := bufio.NewScanner(keyboard); lines.Scan() && !strings.HasSuffix(lines.Text(), "the end"); {
		shown.WriteString(lines.Text() + "\n")
	}
	p.Wait()
	if n := len(tokenPattern.FindAllString(shown.String(), -1)); n != 2 {
		t.Errorf("the terminal shows %d tokens, want one for workers and one for the dashboard:\n%s", n, shown.String())
	}
}

// A reverse proxy may run in the user's account and replace the Host header, so the user's own requests need a key too.
func TestEveryRequestBehindAProxyNeedsAKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar}
	want := func(status int, method, address, body string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		answer, err := browser.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close() // the status is enough
		if answer.StatusCode != status {
			t.Errorf("%s %s: %d, want %d", method, address, answer.StatusCode, status)
		}
	}
	logIn := func(base, key string) {
		t.Helper()
		want(401, "GET", base+"/api/sweeps", "")
		want(200, "POST", base+"/api/login", fmt.Sprintf(`{"key": %q}`, key))
		want(200, "GET", base+"/api/sweeps", "")
	}
	const public = "http://hub.example"
	c, _ := harness.StartCoordinator(t, dir, "--http", "127.0.0.1:0", "--http-url", public)
	want(401, "GET", home.DashboardAddress(dir)+"/api/sweeps", "")
	want(200, "GET", home.DashboardAddress(dir)+"/metrics", "")

	// Without --http-url, swath ui passes requests on, as the relay of a login over SSH does.
	ui := harness.Start(t, "ui", "--home", dir, "--no-browser", "--http", "127.0.0.1:0")
	base, key, _ := strings.Cut(ui.AwaitStdout(`http://\S+`), "/#key=")
	logIn(base, key)
	c.Stop().Want(t, 0)

	// The dashboard of an idle home needs the key too, and passes requests on once a coordinator runs.
	address := harness.ReserveAddress(t)
	ui = harness.Start(t, "ui", "--home", dir, "--no-browser", "--http", address, "--http-url", public)
	key = ui.AwaitStdout(`#key=(\S+)`)
	c, _ = harness.StartCoordinator(t, dir, "--http", "127.0.0.1:0", "--http-url", public)
	logIn("http://"+address, key)
	c.Stop().Want(t, 0)

	// Without a proxy, the account is enough again.
	harness.StartCoordinator(t, dir, "--http", "127.0.0.1:0")
	harness.RunInProcess(t, "ui", "--home", dir, "--no-browser").Want(t, 0).WantStdout(t, home.DashboardAddress(dir)+"/\n")
}
