//go:build system

package system_test

import (
	"context"
	"encoding/json"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"swath/internal/testutil"
	"swath/test/harness"
)

// account is a user account on a shared machine. As on many machines, other users can enter its directories.
type account struct {
	t    *testing.T
	id   int
	dir  string
	self string // the program, where everybody finds it
}

// accounts returns two accounts. The system needs no names for them.
func accounts(t *testing.T) (anna, ben account) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can act as two accounts")
	}
	machine := t.TempDir()
	program := filepath.Join(machine, "swath")
	if out, err := exec.Command("cp", harness.TestBinary(t), program).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	open := func(path string) {
		if err := os.Chmod(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	open(filepath.Dir(machine))
	open(program)
	newAccount := func(name string, id int) account {
		dir := filepath.Join(machine, name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(dir, id, id); err != nil {
			t.Fatal(err)
		}
		open(dir)
		return account{t, id, dir, program}
	}
	return newAccount("anna", 54321), newAccount("ben", 54322)
}

// start starts swath in the account's directory.
func (a account) start(args ...string) *harness.Process {
	a.t.Helper()
	ownHome := "SWATH_HOME=" + filepath.Join(a.dir, "default-home") // another test's backup may create the harness's, which is private
	cmd := exec.Command("env", append([]string{"HOME=" + a.dir, ownHome, "ANNAS_KEY=sk-" + strconv.Itoa(a.id), a.self}, args...)...)
	cmd.Dir = a.dir
	cmd.SysProcAttr = a.credential()
	return harness.StartCommand(a.t, cmd, args)
}

func (a account) credential() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(a.id), Gid: uint32(a.id)}}
}

func (a account) swath(args ...string) harness.Outcome {
	a.t.Helper()
	return a.start(args...).Wait()
}

// writes makes a file of the account, and returns its name.
func (a account) writes(name, text string) string {
	a.t.Helper()
	path := filepath.Join(a.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		a.t.Fatal(err)
	}
	if err := os.Chown(path, a.id, a.id); err != nil {
		a.t.Fatal(err)
	}
	return name
}

// asks sends a request, as the account's browser or curl would. A body makes it a POST.
func (a account) asks(url, body, cookie string) (status int, answer string, set []*http.Cookie) {
	a.t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(_ context.Context, network, addr string) (net.Conn, error) {
		runtime.LockOSThread() // a socket belongs to the user of the thread that makes it
		defer runtime.UnlockOSThread()
		if _, err := unix.SetfsuidRetUid(a.id); err != nil {
			return nil, err
		}
		defer func() { _, _ = unix.SetfsuidRetUid(0) }() // root may always return to itself
		return net.Dial(network, addr)
	}}}
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(a.t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		a.t.Fatal(err)
	}
	if cookie != "" {
		r.Header.Set("Cookie", cookie)
	}
	got, err := client.Do(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer func() { _ = got.Body.Close() }() // it was read
	b, err := io.ReadAll(got.Body)
	if err != nil {
		a.t.Fatal(err)
	}
	return got.StatusCode, string(b), got.Cookies()
}

// closed fails the test for each file below a directory that every account can read.
func closed(t *testing.T, dir string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if d.IsDir() && info.Mode()&1 == 0 {
			files++
			return filepath.SkipDir
		}
		if !d.IsDir() {
			files++
			if info.Mode()&4 != 0 {
				t.Errorf("every account can read %s", path)
			}
		}
		return nil
	})
	if err != nil || files == 0 {
		t.Errorf("%s has nothing in it, error %v", dir, err)
	}
}

const waiting = `name: hers
method: grid
metric: {name: loss, goal: minimize}
command: [sh, -c, "echo $WANDB_BASE_URL > wandb; until [ -e free ]; do sleep 0.1; done; echo loss=1"]
parameters: {x: {value: 1}}
`

const curious = `name: his
method: grid
metric: {name: loss, goal: minimize}
command: [sh, -c, "echo I am $(id -u) and know $ANNAS_KEY; echo loss=1"]
parameters: {x: {value: 1}}
`

// TestAccessToALocalRun: Anna runs a sweep on a machine where Ben has an account, too. He tries each door. Nothing changes for her.
func TestAccessToALocalRun(t *testing.T) {
	t.Parallel()
	anna, ben := accounts(t)
	run := anna.start("run", anna.writes("s.yaml", waiting), "--home", "h", "--http", "127.0.0.1:0", "--slots", "2")
	testutil.WaitUntil(t, "Anna's trial to run", func() bool {
		return strings.Contains(anna.swath("status", "hers", "--home", "h", "--json").Out, `"running":1`)
	})
	testutil.WaitUntil(t, "the dashboard's address", func() bool { return strings.Contains(run.Stderr(), "dashboard: ") })
	_, page, _ := strings.Cut(run.Stderr(), "dashboard: ")
	page, _, _ = strings.Cut(page, "/sweep/")
	address, err := os.ReadFile(filepath.Join(anna.dir, "h", "coordinator.addr"))
	if err != nil {
		t.Fatal(err)
	}
	addr := strings.TrimSpace(string(address))

	sweep := ben.writes("b.yaml", curious)
	for _, line := range [][]string{
		{"submit", sweep}, {"ls"}, {"logs", "hers/0"}, {"cancel", "hers", "--yes"}, {"backup", "b.tar"}, {"worker", "--home", "w"},
	} {
		if o := ben.swath(append(line, "--coordinator", addr)...); o.Code == 0 {
			t.Errorf("Ben may: swath %s\n%s", strings.Join(line, " "), o.Out)
		} else {
			o.WantStderr(t, "belongs to the user with ID 54321", "--listen", "--insecure")
		}
	}
	if o := ben.swath("ls", "--home", filepath.Join(anna.dir, "h")); o.Code == 0 {
		t.Errorf("Ben reads Anna's home:\n%s", o.Out)
	}
	closed(t, filepath.Join(anna.dir, "h"))

	plan, err := json.Marshal(map[string]string{"source": curious, "work_dir": "/"})
	if err != nil {
		t.Fatal(err)
	}
	for _, request := range [][2]string{{"/api/sweeps", ""}, {"/api/sweeps/hers/log/0", ""}, {"/api/events", ""}, {"/api/sweeps", string(plan)}, {"/api/sweeps/hers/cancel", "{}"}} {
		if code, answer, _ := ben.asks(page+request[0], request[1], ""); code != 403 || !strings.Contains(answer, "belongs to") {
			t.Errorf("Ben asks for %s, and is told %d %s", request[0], code, answer)
		}
	}
	if code, answer, _ := ben.asks(page+"/metrics", "", ""); code != 200 || !strings.Contains(answer, "swath_trials") {
		t.Errorf("Prometheus runs in an account of its own, and is told %d %s", code, answer)
	}

	// The worker's server for W&B's client tells trials by a secret, which is the last part of their address.
	base, err := os.ReadFile(filepath.Join(anna.dir, "wandb"))
	if err != nil {
		t.Fatal(err)
	}
	known := string(base[:strings.LastIndex(string(base), "-")])
	better := `{"files": {"wandb-history.jsonl": {"offset": 0, "content": ["{\"_step\": 1, \"loss\": -99}"]}}}`
	if _, answer, _ := ben.asks(known+"/files/e/p/r/file_stream", better, ""); !strings.Contains(answer, "stopped") {
		t.Errorf("Ben reports a value for Anna's trial, and is told %s", answer)
	}

	// Her programs need no key, and root's neither.
	root := account{t: t}
	for _, who := range []account{anna, root} {
		if code, answer, _ := who.asks(page+"/api/sweeps", "", ""); code != 200 || !strings.Contains(answer, "hers") || strings.Contains(answer, "his") {
			t.Errorf("the account %d is told %d %s", who.id, code, answer)
		}
	}
	harness.RunInProcess(t, "ls", "--coordinator", addr).Want(t, 0).WantStdout(t, "hers")
	anna.swath("submit", anna.writes("more.yaml", strings.Replace(waiting, "hers", "more", 1)), "--coordinator", addr).Want(t, 0)
	anna.writes("free", "")
	run.Wait().Want(t, 0).WantStdout(t, "best trial", "loss 1")
}

// TestAccessToASharedCoordinator: beside a coordinator with members, the page on loopback answers the coordinator's account, and members.
func TestAccessToASharedCoordinator(t *testing.T) {
	t.Parallel()
	anna, ben := accounts(t)
	c := anna.start("coordinator", "--home", "lab", "--listen", "0.0.0.0:0", "--http", "127.0.0.1:0")
	addr := "127.0.0.1:" + c.AwaitStdout(`coordinator ready at \S+:(\d+)`)
	testutil.WaitUntil(t, "the page", func() bool { return strings.Contains(c.Stderr(), "dashboard: ") })
	_, page, _ := strings.Cut(c.Stderr(), "dashboard: ")
	page, _, _ = strings.Cut(page, "\n")

	ben.swath("submit", ben.writes("b.yaml", curious), "--coordinator", addr).WantStderr(t, "requires authentication")
	if code, answer, _ := ben.asks(page+"/api/sweeps", "", ""); code != 401 {
		t.Errorf("Ben is told %d %s", code, answer)
	}
	if code, answer, _ := anna.asks(page+"/api/sweeps", "", ""); code != 200 {
		t.Errorf("Anna is told %d %s", code, answer)
	}
	o := anna.swath("token", "create", "--home", "lab", "--role", "viewer", "--name", "ben").Want(t, 0).
		WantStderr(t, "or in a browser on this machine: "+page+"/#key=")
	_, key, _ := strings.Cut(strings.TrimSpace(o.Out), "/")
	code, answer, set := ben.asks(page+"/api/login", `{"key": "`+key+`"}`, "")
	if code != 200 || len(set) != 1 {
		t.Fatalf("Ben joins with a token, and is told %d %s", code, answer)
	}
	cookie := set[0].Name + "=" + set[0].Value
	if code, answer, _ := ben.asks(page+"/api/sweeps", "", cookie); code != 200 {
		t.Errorf("Ben is a viewer, and is told %d %s", code, answer)
	}
	if code, answer, _ := ben.asks(page+"/api/plan", `{"source": ""}`, cookie); code != 403 {
		t.Errorf("Ben is a viewer, and is told %d %s", code, answer)
	}
	anna.swath("backup", "lab.tar", "--home", "lab").Want(t, 0)
	closed(t, filepath.Join(anna.dir, "lab"))
	if info, err := os.Stat(filepath.Join(anna.dir, "lab.tar")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the backup is open to others: %v, error %v", info, err)
	}
}

// TestAccessWithoutAccounts: where the system does not tell whose program connects, as in a container without accounts and on other
// systems, the key in the home decides.
func TestAccessWithoutAccounts(t *testing.T) {
	t.Parallel()
	if err := exec.Command("unshare", "--user", "true").Run(); err != nil {
		t.Skipf("containers without accounts are not allowed here: %v", err)
	}
	dir := t.TempDir()
	home, file := filepath.Join(dir, "h"), filepath.Join(dir, "s.yaml")
	if err := os.WriteFile(file, []byte(waiting), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"run", file, "--home", home, "--http", "127.0.0.1:0", "--gpus", "none"}
	cmd := exec.Command("unshare", append([]string{"--user", harness.TestBinary(t)}, args...)...)
	cmd.Dir = dir
	run := harness.StartCommandPrivately(t, cmd, args)
	testutil.WaitUntil(t, "the trial to run", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "hers", "--home", home, "--json").Out, `"running":1`)
	})
	address, err := os.ReadFile(filepath.Join(home, "coordinator.addr"))
	if err != nil {
		t.Fatal(err)
	}
	if o := harness.RunInProcess(t, "ls", "--coordinator", strings.TrimSpace(string(address)), "--home", t.TempDir()); o.Code == 0 {
		t.Errorf("without the key, the coordinator answers\n%s", o.Out)
	}
	testutil.WaitUntil(t, "the dashboard's address", func() bool { return strings.Contains(run.Stderr(), "dashboard: ") })
	_, page, _ := strings.Cut(run.Stderr(), "dashboard: ")
	page, _, _ = strings.Cut(page, "\n")
	page, key, _ := strings.Cut(page, "/sweep/hers#key=")
	root := account{t: t}
	if code, answer, _ := root.asks(page+"/api/sweeps", "", ""); code != 401 {
		t.Errorf("without the key, the dashboard answers %d %s", code, answer)
	}
	code, answer, set := root.asks(page+"/api/login", `{"key": "`+key+`"}`, "")
	if code != 200 || len(set) != 1 {
		t.Fatalf("with the key, the dashboard answers %d %s", code, answer)
	}
	if code, answer, _ := root.asks(page+"/api/sweeps", "", set[0].Name+"="+set[0].Value); code != 200 || !strings.Contains(answer, "hers") {
		t.Errorf("with the key, the dashboard answers %d %s", code, answer)
	}
	if err := os.WriteFile(filepath.Join(dir, "free"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	run.Wait().Want(t, 0)
}

// TestOpenCoordinator: with --insecure, a coordinator on loopback answers every account. What Anna's worker may not read of Ben's is
// copied, or not needed. Her worker may not write beside his program, and his trials can.
func TestOpenCoordinator(t *testing.T) {
	t.Parallel()
	anna, ben := accounts(t)
	c := anna.start("coordinator", "--home", "open", "--listen", "127.0.0.1:0", "--http", "off", "--insecure")
	addr := c.AwaitStdout(`coordinator ready at (\S+)`)
	anna.start("worker", "--home", "w", "--coordinator", addr, "--gpus", "none").AwaitStdout(`worker \S+ ready`)
	program := filepath.Join(ben.dir, ben.writes("program.sh", "echo weights > model && echo loss=2\n"))
	for _, sweep := range []struct {
		name, command string
		private       string // has the mode of a private file or directory
		mode          os.FileMode
	}{
		{"private-file", "[sh, program.sh]", program, 0o600},
		{"unlisted-folder", "[sh, program.sh]", ben.dir, 0o711},
		{"private-folder", "[sh, program.sh]", ben.dir, 0o700},
		{"installed-program", `[sh, -c, "echo weights > model && echo loss=1"]`, ben.dir, 0o700},
		{"unwritable-folder", "[sh, program.sh]", ben.dir, 0o755},
		{"installed-program-there", `[sh, -c, "echo weights > model && echo loss=1"]`, ben.dir, 0o755},
	} {
		if err := os.Chmod(sweep.private, sweep.mode); err != nil {
			t.Fatal(err)
		}
		name := sweep.name
		text := "name: " + name + "\nmethod: grid\nmetric: {name: loss, goal: minimize}\ncommand: " + sweep.command + "\nparameters: {x: {value: 1}}\n"
		ben.swath("submit", ben.writes(name+".yaml", text), "--coordinator", addr).Want(t, 0)
		ben.swath("watch", name, "--coordinator", addr).Want(t, 0).WantStdout(t, "1 finished")
	}
	closed(t, filepath.Join(anna.dir, "w"))
}
