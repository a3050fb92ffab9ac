//go:build system && unix

package system_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"swath/internal/testutil"
	swathlaunch "swath/launch"
	"swath/test/harness"
)

// boxes are machines of the test's own, "box" and "crate", with a real sshd each, which lets nobody in but the test. They
// share the user's home.
type boxes struct {
	t       *testing.T
	home    string // of the user there
	path    string // PATH with an ssh that knows the machines
	answers func(machine string) bool
	boot    func(machine string)  // starts the machine's sshd
	crate   func()                // boots the crate; nil if there can be no second machine
	set     func(settings string) // adds to the user's settings of ssh
}

// place is where a machine is: the command that runs another one there, and the address.
type place struct {
	enter   []string
	address string
}

// named runs a command on a machine with another host name.
func named(machine string) []string {
	return []string{"unshare", "--uts", "sh", "-c", `hostname "$0" && exec "$@"`, machine}
}

func newBoxes(t *testing.T) *boxes {
	t.Helper()
	return newBoxesAt(t, map[string]place{"box": {nil, "127.0.0.1"}, "crate": {named("crate"), "127.0.0.1"}})
}

func newBoxesAt(t *testing.T, at map[string]place) *boxes {
	t.Helper()
	sshd, err := exec.LookPath("/usr/sbin/sshd")
	if err != nil {
		t.Skip("no sshd here: Debian has it in openssh-server")
	}
	ssh, err := exec.LookPath("ssh")
	if err != nil {
		t.Skip("no ssh here")
	}
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "up") // a socket's path is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if os.Geteuid() == 0 {
		if err := os.MkdirAll("/run/sshd", 0o755); err != nil { // where sshd of root goes before anybody is known
			t.Fatal(err)
		}
	}
	b := &boxes{t: t, home: filepath.Join(dir, "home"), path: filepath.Join(dir, "bin") + ":" + os.Getenv("PATH")}
	for _, dir := range []string{b.home, filepath.Join(dir, "bin")} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{"host", "user"} {
		if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(dir, key)).CombinedOutput(); err != nil {
			t.Fatalf("ssh-keygen: %v: %s", err, out)
		}
	}
	ports := map[string]int{"box": freePort(t), "crate": freePort(t)}
	for name, text := range map[string]string{
		"sshd_config": fmt.Sprintf("HostKey %s/host\nAuthorizedKeysFile %s/user.pub\nStrictModes no\nUsePAM no\nPidFile none\nSetEnv HOME=%s %s=1\n",
			dir, dir, b.home, harness.AsProgram),
		"config": fmt.Sprintf("Host box\n Port %d\n HostName %s\nHost crate\n Port %d\n HostName %s\nHost box crate\n User %s\n IdentityFile %s/user\n StrictHostKeyChecking no\n UserKnownHostsFile %s/known\nHost *\n ConnectTimeout 2\n",
			ports["box"], at["box"].address, ports["crate"], at["crate"].address, me.Username, dir, dir),
		"bin/ssh": fmt.Sprintf("#!/bin/sh\nexec %s -F %s/config \"$@\"\n", ssh, dir),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	b.boot = func(machine string) {
		command := append(slices.Clone(at[machine].enter), sshd, "-D", "-f", filepath.Join(dir, "sshd_config"),
			"-o", fmt.Sprintf("ListenAddress=%s:%d", at[machine].address, ports[machine]), "-E", filepath.Join(dir, "sshd.log"))
		daemon := exec.Command(command[0], command[1:]...)
		if err := daemon.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = daemon.Process.Kill() // it is the test's
			_ = daemon.Wait()
		})
	}
	b.answers = func(machine string) bool {
		return exec.Command(filepath.Join(dir, "bin", "ssh"), machine, "true").Run() == nil
	}
	b.set = func(settings string) {
		f, err := os.OpenFile(filepath.Join(dir, "config"), os.O_APPEND|os.O_WRONLY, 0)
		if err == nil {
			_, err = f.WriteString(settings)
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	b.boot("box")
	// The crate has another host name, where the system allows that.
	if exec.Command("unshare", "--uts", "hostname", "crate").Run() == nil {
		b.crate = func() {
			b.boot("crate")
			testutil.WaitUntil(t, "the crate's sshd to answer", func() bool { return b.answers("crate") })
		}
	}
	testutil.WaitUntil(t, "sshd to answer", func() bool { return b.answers("box") })
	return b
}

// swath runs a command line in a process, with the ssh that knows the machines.
func (b *boxes) swath(args ...string) harness.Outcome {
	b.t.Helper()
	return harness.StartCommand(b.t, exec.Command("env", append([]string{"PATH=" + b.path, harness.TestBinary(b.t)}, args...)...), args).Wait()
}

// hasProgram puts the program where up would bring it, which takes longer than all else that up does.
func (b *boxes) hasProgram() {
	b.t.Helper()
	p, err := swathlaunch.ReadProgram(harness.TestBinary(b.t))
	if err != nil {
		b.t.Fatal(err)
	}
	place := strings.Replace(swathlaunch.SSH{}.Path(p), "$HOME", b.home, 1)
	if err := os.MkdirAll(filepath.Dir(place), 0o700); err != nil {
		b.t.Fatal(err)
	}
	if err := os.Symlink(p.File, place); err != nil {
		b.t.Fatal(err)
	}
}

func TestUp(t *testing.T) {
	t.Parallel()
	b, home := newBoxes(t), t.TempDir()
	t.Cleanup(func() { b.swath("down", "--home", home) })
	b.swath("up", "--status", "--home", home).Want(t, 0).WantStderr(t, "no host has a worker")
	b.swath("down", "--home", home).Want(t, 0).WantStderr(t, "nothing that swath up started is running")

	o := b.swath("up", "box", "nowhere.invalid", "--slots", "1", "--label", "kind=a b", "--home", home).Want(t, 1)
	o.WantStdout(t, "box: worker ", "1 slot, through ssh").WantStderr(t, "coordinator ready", "nowhere.invalid: cannot start a worker: no ssh connection to the host")

	// A trial keeps running while its worker is replaced by one with different flags, and while the connection is down.
	free, began := filepath.Join(b.home, "free"), filepath.Join(b.home, "began")
	script := fmt.Sprintf("touch '%s'; while ! test -e '%s'; do sleep 0.05; done; echo loss=1", began, free)
	file := harness.WriteTempFile(t, "remote.yaml", fmt.Sprintf("name: remote\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, %q]\nparameters: {x: {values: [1]}}\n", script))
	b.swath("submit", file, "--home", home).Want(t, 0)
	runs := func() bool {
		return strings.Contains(b.swath("up", "--status", "--home", home).Out, "busy")
	}
	testutil.WaitUntil(t, "the trial to begin", func() bool { _, err := os.Stat(began); return err == nil })
	testutil.WaitUntil(t, "the trial to be busy", runs)
	b.swath("up", "box", "--slots", "2", "--home", home).Want(t, 0).WantStdout(t, "2 slots")
	testutil.WaitUntil(t, "the trial to be taken over", runs)

	connection := strings.Fields(string(harness.Output(t, "pgrep", "-P", fmt.Sprint(recorded(t, filepath.Join(home, "up", "box.link.json"))))))
	if len(connection) != 1 {
		t.Fatalf("the link has processes %v, want one ssh", connection)
	}
	harness.Output(t, "kill", "-9", connection[0])
	if err := os.WriteFile(free, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	b.swath("watch", "remote", "--home", home).Want(t, 0)
	rows := harness.ParseRows(t, b.swath("results", "remote", "--home", home, "--format", "jsonl").Want(t, 0))
	if len(rows) != 1 || rows[0].State != "finished" || rows[0].Attempts != 1 {
		t.Errorf("want one trial that finished in its first attempt, got %+v", rows)
	}

	b.swath("up", "--status", "--home", home).Want(t, 0).WantStdout(t, "box", "idle", "ssh")
	b.swath("down", "crate", "--home", home).Want(t, 2).WantStderr(t, "crate")
	b.swath("down", "--home", home).Want(t, 0).WantStdout(t, "box: stopped", "coordinator: stopped")
	if out, err := exec.Command("pgrep", "-f", b.home+"/.swath/bin").Output(); err == nil {
		t.Errorf("processes %s are left on the machine", out)
	}
}

// The user's settings forward a port that another session has, and run a command in each session. Neither is in the way.
func TestUpWithOtherForwardings(t *testing.T) {
	t.Parallel()
	b, home := newBoxes(t), t.TempDir()
	b.hasProgram()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }() // nobody connected
	b.set(fmt.Sprintf("LocalForward %s 127.0.0.1:1\nExitOnForwardFailure yes\nRemoteCommand exit 7\n", l.Addr()))
	t.Cleanup(func() { b.swath("down", "--home", home) })
	b.swath("up", "box", "--slots", "1", "--home", home).Want(t, 0).WantStdout(t, "through ssh")
	b.swath("up", "--status", "--home", home).Want(t, 0).WantStdout(t, "idle")
}

// Machines that share the user's home have a worker each, and none ends a process of another one.
func TestUpWithASharedHome(t *testing.T) {
	t.Parallel()
	b, home := newBoxes(t), t.TempDir()
	if b.crate == nil {
		t.Skip("a second host name is not allowed here")
	}
	b.crate()
	b.hasProgram()
	t.Cleanup(func() { b.swath("down", "--home", home) })
	for range 2 { // the second time nothing is to do
		b.swath("up", "box", "crate", "--slots", "1", "--home", home).Want(t, 0).WantStdout(t, "box: worker ", "crate: worker ")
	}
	status := b.swath("up", "--status", "--home", home).Want(t, 0).Out
	if strings.Count(status, "idle") != 2 {
		t.Errorf("the workers are\n%s", status)
	}
	b.swath("down", "crate", "--home", home).Want(t, 0)
	if status := b.swath("up", "--status", "--home", home).Want(t, 0).Out; strings.Count(status, "idle") != 1 {
		t.Errorf("the crate's worker was stopped, and the workers are\n%s", status)
	}
}

// A worker whose machine was rebooted restarts automatically, with the same flags.
func TestUpRepairs(t *testing.T) {
	t.Parallel()
	b, home := newBoxes(t), t.TempDir()
	b.hasProgram()
	t.Cleanup(func() { b.swath("down", "--home", home) })
	b.swath("up", "box", "--slots", "3", "--home", home).Want(t, 0)
	kill := func() {
		t.Helper()
		records, err := filepath.Glob(filepath.Join(b.home, ".swath/up/*/on/*/worker.json"))
		if err != nil || len(records) != 1 {
			t.Fatalf("records of workers: %v, %v", records, err)
		}
		harness.Output(t, "kill", "-9", fmt.Sprint(recorded(t, records[0])))
	}
	kill()
	testutil.WaitUntil(t, "the worker to be away", func() bool { return strings.Contains(b.swath("up", "--status", "--home", home).Out, "away") })
	args := []string{"launch", "repair", "--every", "100ms", "--home", home} // as up does, but more often
	repair := harness.StartCommand(t, exec.Command("env", append([]string{"PATH=" + b.path, harness.TestBinary(t)}, args...)...), args)
	testutil.WaitUntil(t, "the worker to be back", func() bool { return strings.Contains(b.swath("up", "--status", "--home", home).Out, "idle") })
	repair.Kill()

	kill()
	b.swath("up", "--home", home).Want(t, 0).WantStdout(t, "box: worker ", "3 slots")
	b.swath("down", "--home", home).Want(t, 0)
	b.swath("up", "--home", home).Want(t, 2).WantStderr(t, "needs at least one SSH host")
}

// The machine of the coordinator is lost. From a restored home, up takes over the workers that the lost one had started.
func TestUpFromABackup(t *testing.T) {
	t.Parallel()
	b, lost, restored, file := newBoxes(t), t.TempDir(), filepath.Join(t.TempDir(), "restored"), filepath.Join(t.TempDir(), "backup.tar")
	b.hasProgram()
	t.Cleanup(func() { b.swath("down", "--home", restored) })
	g := harness.NewGatedSweep(t, "saved", 1, "")
	b.swath("up", "box", "--slots", "1", "--home", lost).Want(t, 0)
	b.swath("submit", g.File, "--home", lost).Want(t, 0)
	g.AwaitAttempts(1)
	harness.RunInProcess(t, "backup", file, "--home", lost).Want(t, 0)
	records, err := filepath.Glob(filepath.Join(lost, "up", "*.json"))
	if err != nil || len(records) != 3 {
		t.Fatalf("want records of the coordinator, the connection and the repairer, got %v, %v", records, err)
	}
	for _, record := range records {
		harness.Output(t, "kill", "-9", fmt.Sprint(recorded(t, record)))
	}

	harness.RunInProcess(t, "restore", file, "--home", restored).Want(t, 0)
	b.swath("up", "--home", restored).Want(t, 0).WantStdout(t, "box: worker ", "1 slot")
	if list := harness.RunInProcess(t, "workers", "--home", restored).Out; strings.Count(list, "box") != 1 {
		t.Errorf("the workers are\n%s", list)
	}
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "saved", "--home", restored).Want(t, 0)
	if n := g.StartCounts(); len(n) != 1 || n[0] != 1 {
		t.Errorf("the trials began %v times", n)
	}
}

// recorded is the PID in the record of a process in the background.
func recorded(t *testing.T, record string) int {
	t.Helper()
	process := struct{ PID int }{}
	text, err := os.ReadFile(record)
	if err == nil {
		err = json.Unmarshal(text, &process)
	}
	if err != nil {
		t.Fatal(err)
	}
	return process.PID
}

// A coordinator that other machines reach is reached without ssh, encrypted.
func TestUpDirectly(t *testing.T) {
	t.Parallel()
	b, home := newBoxes(t), t.TempDir()
	b.hasProgram() // TestUp brings it
	c := harness.Start(t, "coordinator", "--home", home, "--listen", "0.0.0.0:0", "--http", "off")
	if addr := c.AwaitStdout(`swath worker --join (\S+)/`); strings.HasPrefix(addr, "127.") {
		t.Skip("this machine has no address but loopback")
	}
	t.Cleanup(func() { b.swath("down", "--home", home) })
	o := b.swath("up", "box", "--home", home).Want(t, 0)
	if strings.Contains(o.Out, "through ssh") {
		t.Errorf("the worker does not reach the coordinator directly: %s", o.Out)
	}
	b.swath("token", "ls", "--home", home).Want(t, 0).WantStdout(t, "box", "member")
	b.swath("down", "box", "--home", home).Want(t, 0)
	if err := c.Cmd.Process.Signal(syscall.Signal(0)); err != nil {
		t.Errorf("down stopped a coordinator that up had not started: %v", err)
	}
}

// freePort is a port of loopback on which nobody listens.
func freePort(t *testing.T) int {
	t.Helper()
	return int(netip.MustParseAddrPort(harness.ReserveAddress(t)).Port())
}
