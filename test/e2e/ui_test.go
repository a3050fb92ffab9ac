//go:build e2e

package e2e_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// pageOf asks a dashboard what it shows.
func pageOf(t *testing.T, address string) (home struct {
	Running bool
	Sweeps  []struct{ Name, State string }
}) {
	t.Helper()
	r, err := http.Get(address + "/api/home") //nolint:noctx // of this test's own server
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }() // it was read
	if err := json.NewDecoder(r.Body).Decode(&home); err != nil {
		t.Fatal(err)
	}
	return home
}

// The dashboard of a home on which nothing runs shows its records, lets a coordinator begin there, and
// shows that one from then on.
func TestUIOfRecords(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "past", "method: grid\nparameters: {steps: {value: 2}}"), "--home", home, "--http", "off").Want(t, 0)
	ui := harness.Start(t, "ui", "past", "--no-browser", "--home", home, "--http", "127.0.0.1:0")
	address := strings.TrimSuffix(ui.AwaitStdout(`(http://\S+)`), "/sweep/past")
	if got := pageOf(t, address); got.Running || len(got.Sweeps) != 1 || got.Sweeps[0].State != "finished" {
		t.Errorf("the records are shown as %+v", got)
	}

	c, _ := harness.StartCoordinator(t, home, "--http", "127.0.0.1:0")
	testutil.WaitUntil(t, "the page to show the coordinator", func() bool { return pageOf(t, address).Running })
	other := strings.TrimSpace(harness.RunInProcess(t, "ui", "--no-browser", "--home", home).Want(t, 0).Out)
	if !strings.HasPrefix(other, "http://127.0.0.1:") || other == address+"/" {
		t.Errorf("ui printed %q", other)
	}
	testutil.WaitUntil(t, "the coordinator to print the same address", func() bool { return strings.Contains(c.Stderr(), strings.TrimSuffix(other, "/")) })
	c.Stop()
	if got := pageOf(t, address); got.Running {
		t.Error("the coordinator has ended, and the page shows it as running")
	}
	if code := ui.Stop().Code; code != 0 && code != 130 {
		t.Errorf("ui ended with exit code %d", code)
	}
}

// A coordinator that was killed leaves the address of its page. Nobody is sent there, and a page that got the same port
// shows the records.
func TestPageOfAKilledCoordinator(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "past", "method: grid\nparameters: {steps: {value: 2}}"), "--home", home, "--http", "off").Want(t, 0)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := free.Addr().String()
	_ = free.Close() // the port is for the page
	left := filepath.Join(home, "page.addr")
	leave := func() {
		t.Helper()
		if err := os.WriteFile(left, []byte("http://"+address+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	leave()
	ui := harness.Start(t, "ui", "--no-browser", "--home", home, "--http", address)
	if got := pageOf(t, strings.TrimSuffix(ui.AwaitStdout(`(http://\S+)`), "/")); got.Running || len(got.Sweeps) != 1 {
		t.Errorf("the records are shown as %+v", got)
	}
	ui.Stop()

	leave()
	harness.StartCoordinator(t, home, "--http", "off")
	harness.RunInProcess(t, "ui", "--no-browser", "--home", home).Want(t, 3).WantStderr(t, "serves no dashboard")
}

// A port that is taken stops no coordinator.
func TestPageOnATakenPort(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }() // nobody came
	c, _ := harness.StartCoordinator(t, t.TempDir(), "--http", taken.Addr().String())
	testutil.WaitUntil(t, "the dashboard's address", func() bool { return strings.Contains(c.Stderr(), "dashboard: http://") })
	_, after, _ := strings.Cut(c.Stderr(), "dashboard: ")
	if !pageOf(t, strings.TrimSpace(after)).Running || !strings.Contains(c.Stderr(), "cannot serve the dashboard on "+taken.Addr().String()) {
		t.Errorf("the coordinator said %s", c.Stderr())
	}
}

// Unlike submit, the dashboard uploads no copy of the script's directory, and warns about that before a sweep is submitted.
func TestPageDescribesTheDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "train.sh"), []byte("true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _ := harness.StartCoordinator(t, t.TempDir(), "--http", "127.0.0.1:0")
	testutil.WaitUntil(t, "the dashboard's address", func() bool { return strings.Contains(c.Stderr(), "dashboard: http://") })
	_, address, _ := strings.Cut(c.Stderr(), "dashboard: ")
	for _, x := range []struct{ source, note, mistake string }{
		{`command: [sh, train.sh]`, "Only machines that have the directory " + dir, ""},
		{`command: [sh, -c, "true"]`, "", ""},
		{"command: [sh, train.sh]\ncode: snapshot", "", "use `swath submit FILE`"},
	} {
		in, err := json.Marshal(map[string]string{"source": x.source + "\nmethod: grid\nparameters: {a: {values: [1, 2]}}", "work_dir": dir})
		if err != nil {
			t.Fatal(err)
		}
		r, err := http.Post(strings.Fields(address)[0]+"/api/plan", "application/json", bytes.NewReader(in)) //nolint:noctx // of this test's own server
		if err != nil {
			t.Fatal(err)
		}
		var plan struct {
			Notes    []string
			Mistakes []struct{ Message string }
		}
		err = json.NewDecoder(r.Body).Decode(&plan)
		_ = r.Body.Close() // it was read
		got := fmt.Sprint(plan.Notes, plan.Mistakes)
		if err != nil || !strings.Contains(got, x.note+x.mistake) || (x.note == "") != (len(plan.Notes) == 0) || (x.mistake == "") != (len(plan.Mistakes) == 0) {
			t.Errorf("%s: the page is told %s (%v)", x.source, got, err)
		}
	}
}

// What is no address is refused.
func TestPageAddress(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for address, says := range map[string]string{
		"7421": "expected HOST:PORT or off", "127.0.0.1:99999": "a number up to 65535",
	} {
		harness.RunInProcess(t, "coordinator", "--home", home, "--listen", "127.0.0.1:0", "--http", address).Want(t, 2).WantStderr(t, says)
	}
	harness.RunInProcess(t, "ui", "--home", home, "--no-browser").Want(t, 2).WantStderr(t, "has no sweeps yet")
}

// Other machines reach a dashboard encrypted, and with a key. The browser of the test reaches it through loopback.
func TestPageForMembers(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	c := harness.StartPrivately(t, "coordinator", "--home", home, "--listen", "127.0.0.1:0", "--http", "0.0.0.0:0")
	links := regexp.MustCompile(`https://\S+`)
	testutil.WaitUntil(t, "the dashboard's address", func() bool { return links.MatchString(c.Stderr()) })
	link := links.FindString(c.Stderr())
	browser := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} //nolint:gosec // the certificate is tested in coordinator/web
	enter := func(link string, want int) {
		t.Helper()
		address, key, ok := strings.Cut(link, "/#key=")
		_, port, err := net.SplitHostPort(strings.TrimPrefix(address, "https://"))
		if !ok || err != nil {
			t.Fatalf("the link is %s", link)
		}
		r, err := browser.Post("https://127.0.0.1:"+port+"/api/login", "application/json", strings.NewReader(fmt.Sprintf(`{"key": %q}`, key))) //nolint:noctx // of this test's own server
		if err != nil {
			t.Fatal(err)
		}
		_ = r.Body.Close() // the status is enough
		if r.StatusCode != want {
			t.Errorf("%s: %d, want %d", link, r.StatusCode, want)
		}
	}
	enter(link, 200)
	enter(strings.Replace(link, "#key=", "#key=x", 1), 401)
	once := strings.TrimSpace(harness.RunInProcess(t, "ui", "--home", home, "--no-browser").Want(t, 0).Out)
	enter(once, 200)
	enter(once, 401)
	guest := harness.RunInProcess(t, "token", "create", "--home", home, "--role", "viewer").Want(t, 0)
	enter(links.FindString(guest.Err), 200)
	harness.RunInProcess(t, "ls", "--home", home).Want(t, 0) // the commands need no key on this machine
}
