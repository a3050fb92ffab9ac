package keeper

import (
	"bytes"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/worker/exec"
)

// python returns a function that starts a trial of a Python program, which is told what to do. The trial is a fork.
func python(t *testing.T, c *Client) func(c *Client, what ...string) *Process {
	t.Helper()
	if _, err := osexec.LookPath("python3"); err != nil {
		t.Skip("needs Python")
	}
	dir := t.TempDir()
	program := `import os, signal, subprocess, sys, time
what = sys.argv[1]
if what == "exit": sys.exit(int(sys.argv[2]))
if what == "raise": raise MemoryError("too much")
if what == "die": os.kill(os.getpid(), signal.SIGSEGV)
if what == "stray": print(subprocess.Popen(["sleep", "1000"], start_new_session=True).pid)
if what == "deaf": signal.signal(signal.SIGTERM, signal.SIG_IGN)
print("ready")
while not os.path.exists("gate"): time.sleep(0.01)
sys.exit(3)
`
	if err := os.WriteFile(filepath.Join(dir, "train.py"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	n := 0
	start := func(c *Client, what ...string) *Process {
		t.Helper()
		cmd, err := exec.Prepare(exec.Spec{
			Argv: append([]string{"python3", "train.py"}, what...), Dir: dir, AttemptDir: t.TempDir(), Warm: true, Grace: 100 * time.Millisecond,
		})
		if err != nil {
			t.Fatal(err)
		}
		n++
		p, err := c.Start("warm "+strconv.Itoa(n), record, cmd)
		if err == nil {
			err = p.AwaitStart()
		}
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(p.StartMethod(), "forked") {
			t.Errorf("trial %d: %s", n, p.StartMethod())
		}
		return p
	}
	start(c, "exit", "0").Wait()
	return start
}

func printed(p *Process) string {
	b, _ := os.ReadFile(filepath.Join(p.dir, "stdout")) // it may not exist yet
	return string(b)
}

// TestWarmTrialsEndLikeOthers ends forks in all ways.
func TestWarmTrialsEndLikeOthers(t *testing.T) {
	c := spawn(t, t.TempDir())
	start := python(t, c)
	for _, test := range []struct {
		what  []string
		class sweeps.Class
		code  int
	}{
		{[]string{"exit", "0"}, sweeps.ClassOK, 0}, {[]string{"exit", "7"}, sweeps.ClassExit, 7},
		{[]string{"raise"}, sweeps.ClassOOM, 1}, {[]string{"die"}, sweeps.ClassSignal, -1},
	} {
		if o, _ := start(c, test.what...).Wait(); o.Class != test.class || o.ExitCode != test.code {
			t.Errorf("%v: %+v", test.what, o)
		}
	}
	for _, what := range []string{"wait", "deaf", "stray"} {
		p := start(c, what)
		testutil.WaitUntil(t, "its output", func() bool { return strings.HasSuffix(printed(p), "ready\n") })
		p.Stop(sweeps.Outcome{Class: sweeps.ClassCancelled, Message: "because"})
		if o, _ := p.Wait(); o.Class != sweeps.ClassCancelled || strings.Contains(o.Message, "was killed") != (what == "deaf") {
			t.Errorf("%s: %+v", what, o)
		}
		if child, err := strconv.Atoi(strings.Fields(printed(p))[0]); err == nil && alive(child) {
			t.Error("a process that left the group goes on")
		}
	}
}

// TestWarmTrialsSurviveTheAgent lets the next agent adopt a fork, whose template has died.
func TestWarmTrialsSurviveTheAgent(t *testing.T) {
	place := t.TempDir()
	first := spawn(t, place)
	start := python(t, first)
	runs := start(first, "wait")
	testutil.WaitUntil(t, "its output", func() bool { return printed(runs) == "ready\n" })
	killed := 0
	for _, pid := range children(t, keeperOf(t, runs.Pid())) {
		if command, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline"); bytes.HasPrefix(command, []byte("swath-template")) {
			killed++
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				t.Error(err)
			}
		}
	}
	if killed != 1 {
		t.Errorf("the keeper had %d templates", killed)
	}
	first.Disconnect()
	second, attempts := connect(t, place)
	a := attempts[runs.key]
	if a.Outcome != nil || a.PID != runs.Pid() {
		t.Fatalf("the keeper keeps %+v", a)
	}
	if err := os.WriteFile(filepath.Join(workDir(t, runs.Pid()), "gate"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if o, _ := a.Process().Wait(); o.ExitCode != 3 {
		t.Errorf("outcome %+v", o)
	}
	if err := second.Quit(); err != nil {
		t.Error(err)
	}
}

// TestWarmTrialsOfADeadKeeper kills the keeper. Its template ends, and the agent finds and ends its forks, also in their
// first moments, when no file names them.
func TestWarmTrialsOfADeadKeeper(t *testing.T) {
	c, err := Spawn(t.TempDir(), self(t), false)
	if err != nil {
		t.Fatal(err)
	}
	start := python(t, c)
	p := start(c, "wait")
	keeper := keeperOf(t, p.Pid())
	all := children(t, keeper)
	if len(all) != 2 {
		t.Errorf("the keeper has the processes %v, not a template and a fork", all)
	}
	if err := syscall.Kill(keeper, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if o, _ := p.Wait(); o.Class != sweeps.ClassLost {
		t.Errorf("outcome %+v", o)
	}
	for _, pid := range all {
		testutil.WaitUntil(t, "the end of all processes", func() bool { return !alive(pid) })
	}
}

func keeperOf(t *testing.T, pid int) int {
	t.Helper()
	stat := read(t, "/proc/"+strconv.Itoa(pid)+"/stat")
	parent, err := strconv.Atoi(strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])[1])
	if err != nil {
		t.Fatal(err)
	}
	return parent
}

func children(t *testing.T, pid int) (list []int) {
	t.Helper()
	tasks, err := filepath.Glob("/proc/" + strconv.Itoa(pid) + "/task/*/children")
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range tasks {
		for _, field := range strings.Fields(read(t, task)) {
			child, err := strconv.Atoi(field)
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, child)
		}
	}
	return list
}

func workDir(t *testing.T, pid int) string {
	t.Helper()
	dir, err := os.Readlink("/proc/" + strconv.Itoa(pid) + "/cwd")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
