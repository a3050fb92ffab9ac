//go:build linux && system

package faults_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/test/harness"
)

// program is a swath binary, with flags that are added to every command line.
type program struct {
	path  string
	flags []string
}

// programs chooses the program for "coordinator", "w1", "w2" or "client". It is called at every start, so a process can be upgraded.
type programs func(name string) program

// currentBuild runs the test binary as every process.
func currentBuild(t *testing.T) programs {
	self := harness.TestBinary(t)
	return func(string) program { return program{path: self} }
}

type layout struct {
	sharedHome bool // both workers use one home directory, as on one machine
	smallDisks bool // the coordinator and the first worker have disks that can be filled
	// sharedBy is the node whose setting names a shared checkpoint directory: "coordinator", or "workers", in which case the coordinator
	// does not see the directory. It is empty for uploads.
	sharedBy string
}

// node is the coordinator or a worker.
type node struct {
	name    string
	machine string // a directory that contains home
	home    string
	isJob   bool   // it starts as the worker of a job
	listed  string // the name of a worker since its last start
	cmd     *exec.Cmd
	exited  chan struct{}
}

func (n *node) running() bool {
	select {
	case <-n.exited:
		return false
	default:
		return n.cmd != nil
	}
}

func (n *node) signal(s syscall.Signal) {
	if n.running() {
		n.cmd.Process.Signal(s)
	}
}

// cluster is the processes and directories of a run. Only the goroutine of the test uses it.
type cluster struct {
	t            *testing.T
	dir, address string
	programs     programs
	sharedBy     string
	coordinator  *node
	workers      []*node
	env          []string // added to the environment of the nodes
	mounts       []string
	history      []string
	whileWaiting func() // called repeatedly during every wait
}

func newCluster(t *testing.T, seed uint64, l layout, p programs) *cluster {
	c := &cluster{t: t, programs: p, sharedBy: l.sharedBy, address: harness.ReserveAddress(t), whileWaiting: func() {}}
	var err error
	c.dir, err = os.MkdirTemp("", fmt.Sprintf("swath-fault%d-", seed)) // t.TempDir would remove it after a failure
	c.check(err)
	newNode := func(name, machine string) *node {
		return &node{name: name, machine: c.path(machine), home: c.path(machine, "home")}
	}
	c.coordinator, c.workers = newNode("coordinator", "coordinator"), []*node{newNode("w1", "w1"), newNode("w2", "w2")}
	if l.sharedHome {
		c.workers[1] = newNode("w2", "w1")
	}
	t.Cleanup(c.close)
	for _, name := range []string{"project", "tmp", "coordinator", "w1", "w2", "shared"} {
		c.check(os.Mkdir(c.path(name), 0o755))
	}
	if l.smallDisks {
		c.mount(c.coordinator.machine)
		c.mount(c.workers[0].machine)
		if l.sharedBy != "" {
			c.mount(c.path("shared"))
		}
	}
	return c
}

func (c *cluster) path(names ...string) string { return filepath.Join(c.dir, filepath.Join(names...)) }

func (c *cluster) glob(pattern string) []string {
	paths, err := filepath.Glob(pattern)
	c.check(err)
	return paths
}

func (c *cluster) nodes() []*node { return append([]*node{c.coordinator}, c.workers...) }

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) note(format string, args ...any) {
	c.history = append(c.history, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// poll reports whether a condition became true within the test's patience.
func (c *cluster) poll(ok func() bool) bool {
	for end := time.Now().Add(*faultPatience); !ok(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
		c.whileWaiting()
	}
	return true
}

func (c *cluster) until(what string, ok func() bool) {
	c.t.Helper()
	if !c.poll(ok) {
		c.t.Fatalf("waited %s for %s", *faultPatience, what)
	}
}

func (c *cluster) sleep(d time.Duration) {
	end := time.Now().Add(d)
	c.poll(func() bool { return !time.Now().Before(end) })
}

func (c *cluster) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	p := c.programs(name)
	cmd := exec.CommandContext(ctx, p.path, slices.Concat(args, p.flags)...)
	cmd.Dir = c.path("project")
	cmd.Env = append(os.Environ(), harness.AsProgram+"=1", "TMPDIR="+c.path("tmp"))
	return cmd
}

// marker is an environment variable that all descendants of a machine's nodes inherit. It identifies them after their parent has died.
func marker(machine string) string { return "TEST_SWATH_MACHINE=" + machine + "/" }

func (c *cluster) log(n *node) []byte {
	text, _ := os.ReadFile(c.path(n.name + ".log")) // it is missing before the first start
	return text
}

// start starts a node unless it is running, and waits until a coordinator listens.
func (c *cluster) start(n *node) {
	if n.running() {
		return
	}
	if n != c.coordinator {
		n.listed = n.name
		if n.isJob { // the coordinator may still be collecting under the previous job's name
			n.listed = fmt.Sprintf("%s-job%d", n.name, len(c.history))
		}
		c.launch(n, "worker", "--name", n.listed, "--coordinator", c.address, "--slots", "1", "--gpus", "none", "--checkpoint-every", "300ms", "--grace", "2s")
		return
	}
	// The coordinator may refuse to start on a full disk.
	if !c.startCoordinator() && (!c.freeDisks() || !c.startCoordinator()) {
		c.t.Fatal("the coordinator does not start")
	}
}

func (c *cluster) startCoordinator() (ready bool) {
	n := c.coordinator
	from := len(c.log(n))
	c.linkLauncherHome()
	c.launch(n, "coordinator", "--listen", c.address, "--http", "off", "--lease", "4s")
	c.until("the coordinator to start", func() bool {
		ready = bytes.Contains(c.log(n)[from:], []byte("coordinator ready at"))
		return ready || !n.running()
	})
	return ready
}

func (c *cluster) launch(n *node, args ...string) {
	log, err := os.OpenFile(c.path(n.name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	c.check(err)
	defer log.Close()
	if c.sharedBy != "" && (n == c.coordinator) == (c.sharedBy == "coordinator") {
		args = append(args, "--shared-checkpoints", c.path("shared"))
	}
	cmd := c.command(context.Background(), n.name, append(args, "--home", n.home, "--verbose")...)
	c.note("start %s (%s)", n.name, filepath.Base(cmd.Path))
	cmd.Env = slices.Concat(cmd.Env, c.env, []string{marker(n.machine)})
	if n.isJob {
		cmd.Env = append(cmd.Env, c.jobEnv()...)
	}
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a test that times out runs no cleanup
	c.check(cmd.Start())
	exited := make(chan struct{})
	n.cmd, n.exited = cmd, exited
	go func() {
		cmd.Wait()
		close(exited)
	}()
}

// stop sends a signal to a node, even a frozen one, and waits until it has exited.
func (c *cluster) stop(n *node, s syscall.Signal) {
	c.note("signal %d to %s", s, n.name)
	n.signal(s)
	n.signal(syscall.SIGCONT)
	c.until(fmt.Sprintf("%s to exit after signal %d", n.name, s), func() bool { return !n.running() })
}

// powerOff kills every process of a machine. All are frozen first, so that none can record the death of another.
func (c *cluster) powerOff(machine string) {
	frozen := map[int]bool{}
	for again := true; again; { // repeat for processes that were starting
		again = false
		for _, pid := range harness.ProcessesOf(c.t, marker(machine)) {
			if !frozen[pid] && syscall.Kill(pid, syscall.SIGSTOP) == nil {
				frozen[pid], again = true, true
			}
		}
	}
	for pid := range frozen {
		syscall.Kill(pid, syscall.SIGKILL)
	}
	for _, n := range c.nodes() {
		if n.machine == machine && n.running() {
			n.signal(syscall.SIGKILL)
			<-n.exited
		}
	}
}

func (c *cluster) thaw() {
	for _, n := range c.nodes() {
		n.signal(syscall.SIGCONT)
	}
}

// heal ends all faults, and waits until both workers are connected.
func (c *cluster) heal() {
	c.freeDisks()
	c.showShared()
	c.thaw()
	c.until("both workers to connect", func() bool {
		for _, n := range c.nodes() {
			c.start(n)
		}
		type worker struct{ Name, State string }
		listed := parseLines[worker](c, c.query("workers --json"))
		for _, n := range c.workers {
			if !slices.ContainsFunc(listed, func(w worker) bool { return w.Name == n.listed && w.State != "away" }) {
				return false
			}
		}
		return true
	})
}

func (c *cluster) mount(dir string) {
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=48m"); err != nil {
		c.t.Logf("running without disk faults, which need root: %v", err)
		return
	}
	c.mounts = append(c.mounts, dir)
}

// hideShared makes the shared directory look like an empty mount point, and showShared undoes that. Each does nothing if it is repeated.
func (c *cluster) hideShared() {
	if _, err := os.Stat(filepath.Join(c.coordinator.home, "checkpoints", "shared")); err == nil { // before its first use, an empty directory is new
		os.Rename(c.path("shared", "swath-checkpoints"), c.path("shared", "unmounted"))
	}
}

func (c *cluster) showShared() {
	os.Rename(c.path("shared", "unmounted"), c.path("shared", "swath-checkpoints"))
}

func (c *cluster) fillDisk(mount string) {
	c.note("fill %s", filepath.Base(mount))
	f, err := os.OpenFile(filepath.Join(mount, "filler"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	c.check(err)
	defer f.Close()
	for block := make([]byte, 1<<20); err == nil; {
		_, err = f.Write(block)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		c.t.Fatal(err)
	}
}

// freeDisks reports whether a disk was full.
func (c *cluster) freeDisks() (freed bool) {
	for _, mount := range c.mounts {
		if os.Remove(filepath.Join(mount, "filler")) == nil {
			c.note("free %s", filepath.Base(mount))
			freed = true
		}
	}
	return freed
}

var crashed = regexp.MustCompile(`panic: .*|fatal error: .*|goroutine \d+ \[.*|internal error.*|%!.*`)

// client runs a command line. It may fail, but not hang or crash.
func (c *cluster) client(args ...string) harness.Outcome {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), *faultPatience)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := c.command(ctx, "client", args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	o := harness.Outcome{Args: args, Code: cmd.ProcessState.ExitCode(), Out: stdout.String(), Err: stderr.String()}
	if o.Code < 0 || o.Code > 3 || crashed.MatchString(o.Out+o.Err) {
		c.t.Fatalf("a command hung or crashed: %v\n%s", err, o.Transcript())
	}
	return o
}

func (c *cluster) remote(line string) harness.Outcome {
	c.t.Helper()
	c.start(c.coordinator)
	return c.client(append(strings.Fields(line), "--home", c.path("client"), "--coordinator", c.address)...)
}

// try runs a command that the coordinator may refuse, and adds it to the history.
func (c *cluster) try(line string) harness.Outcome {
	c.t.Helper()
	o := c.remote(line)
	c.note("swath %s: exit code %d %.200q", line, o.Code, strings.TrimSpace(o.Err))
	return o
}

func (c *cluster) must(line string) harness.Outcome {
	c.t.Helper()
	return c.try(line).Want(c.t, 0)
}

// mustWithSpace repeats a command until the coordinator has noticed that its disk was freed.
func (c *cluster) mustWithSpace(line string) {
	c.t.Helper()
	var o harness.Outcome
	c.poll(func() bool {
		o = c.try(line)
		return o.Code == 0 || !strings.Contains(o.Err, "less than the reserve")
	})
	o.Want(c.t, 0)
}

// query returns the output of a command that changes nothing.
func (c *cluster) query(line string) string {
	c.t.Helper()
	o := c.remote(line)
	if o.Code != 0 && c.freeDisks() { // the coordinator may have exited because its disk is full
		o = c.remote(line)
	}
	return o.Want(c.t, 0).Out
}

// close kills what is left of the run. After a failure, it prints the evidence and keeps the directory.
func (c *cluster) close() {
	for _, n := range c.nodes() {
		c.powerOff(n.machine)
		if crash := crashed.Find(c.log(n)); crash != nil {
			c.t.Errorf("%s logged: %s", n.name, crash)
		}
	}
	c.freeDisks()
	for _, mount := range c.mounts {
		if c.t.Failed() {
			exec.Command("cp", "-a", mount, mount+".saved").Run()
		}
		if err := syscall.Unmount(mount, syscall.MNT_DETACH); err != nil {
			c.t.Errorf("cannot unmount %s: %v", mount, err)
		}
	}
	if !c.t.Failed() {
		os.RemoveAll(c.dir)
		return
	}
	history := strings.Join(c.history, "\n") + "\n"
	os.WriteFile(c.path("history"), []byte(history), 0o644)
	c.t.Logf("history:\n%s", history)
	for _, n := range c.nodes() {
		lines := strings.SplitAfter(string(c.log(n)), "\n")
		c.t.Logf("the end of %s.log:\n%s", n.name, strings.Join(lines[max(0, len(lines)-20):], ""))
	}
	c.t.Logf("the logs, the ledger and the home directories are in %s", c.dir)
}
