package smoke_test

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"swath/internal/testutil"
	"swath/test/harness"
)

// login is a way to start swath on a terminal. The terminal is the standard input of a shell, which executes script.
type login struct {
	name, script string
	controls     bool // the terminal is the controlling one, so the kernel sends SIGHUP when it closes
}

const onTerminal = `exec "$@" >&0 2>&0`

var (
	foreground    = login{"foreground", onTerminal, true}
	background    = login{"background", onTerminal, false}
	ignoresHangup = login{"SIGHUP ignored", `trap "" HUP; ` + onTerminal, true}
)

// session is a swath process on a pseudoterminal.
type session struct {
	*harness.Process
	t                  *testing.T
	keyboard, terminal *os.File
}

// start starts swath, and waits until a line on the terminal contains the text.
func (l login) start(t *testing.T, text string, args ...string) session {
	t.Helper()
	if signal.Ignored(syscall.SIGHUP) { // under nohup; unlike an ignored signal, a handled one is not inherited
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	s := session{t: t}
	s.keyboard, s.terminal = harness.OpenTerminal(t)
	cmd := exec.Command("sh", slices.Concat([]string{"-c", "export TERM=xterm; " + l.script, "sh", harness.TestBinary(t)}, args)...)
	cmd.Stdin = s.terminal
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: l.controls}
	s.Process = harness.StartCommand(t, cmd, args)
	var appeared atomic.Bool
	go func() {
		lines := bufio.NewScanner(s.keyboard)
		for !appeared.Load() && lines.Scan() {
			appeared.Store(strings.Contains(lines.Text(), text))
		}
		_, _ = io.Copy(io.Discard, s.keyboard) // until it is closed
	}()
	testutil.WaitUntil(t, "the terminal to show "+text, appeared.Load)
	return s
}

func (s session) closeTerminal() {
	s.t.Helper()
	if err := s.keyboard.Close(); err != nil {
		s.t.Fatal(err)
	}
	// A process that another test is starting may hold a copy of the descriptor for a moment.
	testutil.WaitUntil(s.t, "the terminal to hang up", func() bool {
		_, err := unix.IoctlGetWinsize(int(s.terminal.Fd()), unix.TIOCGWINSZ)
		return err != nil
	})
}

// wantTrialsIn checks the number of trials of sweep s in a state. place is the flag that locates the sweep.
func wantTrialsIn(t *testing.T, state string, want int, place ...string) {
	t.Helper()
	o := harness.RunInProcess(t, append([]string{"results", "s", "--format", "csv", "--columns", "index,state"}, place...)...).Want(t, 0)
	if got := strings.Count(o.Out, ","+state); got != want {
		t.Errorf("%d trials are %s, want %d:\n%s", got, state, want, o.Out)
	}
}

func TestRunContinuesAfterItsTerminalCloses(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		login
		text, flag string
	}{
		{background, "1 running", "--json=false"},
		{ignoresHangup, "1 running", "--json=false"},
		{login{"JSON", onTerminal, false}, `"event"`, "--json"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			sweep, home := harness.NewGatedSweep(t, "s", 2, ""), harness.WorkerHome(t)
			s := test.start(t, test.text, "run", sweep.File, "--home", home, "--slots", "1", test.flag)
			s.closeTerminal()
			sweep.ReleaseTrials()
			s.Wait().Want(t, 0)
			wantTrialsIn(t, "finished", 2, "--home", home)
		})
	}
}

func TestRedirectedResultsSurviveAClosedTerminal(t *testing.T) {
	t.Parallel()
	sweep, out := harness.NewGatedSweep(t, "s", 1, ""), filepath.Join(t.TempDir(), "out.txt")
	s := login{script: `exec "$@" 2>&0 >'` + out + `'`}.start(t, "1 running", "run", sweep.File, "--home", harness.WorkerHome(t))
	s.closeTerminal()
	sweep.ReleaseTrials()
	s.Wait().Want(t, 0)
	if text, err := os.ReadFile(out); err != nil || !strings.Contains(string(text), "best trial: 0") {
		t.Errorf("the file has %q, %v", text, err)
	}
}

func TestRunStopsInOrderWhenItsTerminalHangsUp(t *testing.T) {
	t.Parallel()
	sweep, home := harness.NewGatedSweep(t, "s", 1, ""), harness.WorkerHome(t)
	s := foreground.start(t, "1 running", "run", sweep.File, "--home", home)
	sweep.AwaitAttempts(1)
	s.closeTerminal()
	s.Wait().Want(t, 130)
	sweep.AwaitProcessesGone()
	wantTrialsIn(t, "running", 0, "--home", home)
	sweep.ReleaseTrials()
	harness.RunInProcess(t, "run", sweep.File, "--home", home).Want(t, 0)
	wantTrialsIn(t, "finished", 1, "--home", home)
}

func TestRunOnATinyTerminal(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]unix.Winsize{"one cell": {Row: 1, Col: 1}, "no rows": {Col: 2}, "no columns": {Row: 2}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sweep := harness.NewGatedSweep(t, "s", 2, "")
			s := foreground.start(t, "1 running", "run", sweep.File, "--home", harness.WorkerHome(t), "--slots", "1")
			if err := unix.IoctlSetWinsize(int(s.terminal.Fd()), unix.TIOCSWINSZ, &size); err != nil {
				t.Fatal(err)
			}
			sweep.ReleaseTrials()
			s.Wait().Want(t, 0)
		})
	}
}

// startCluster starts a coordinator, a worker and `swath watch`, each on its own terminal, and waits until the first of two trials runs.
func startCluster(t *testing.T, l login) (sweep harness.GatedSweep, addr string, coordinator, worker, watch session) {
	t.Helper()
	sweep, addr = harness.NewGatedSweep(t, "s", 2, ""), harness.ReserveAddress(t)
	coordinator = l.start(t, "coordinator ready", "coordinator", "--home", t.TempDir(), "--listen", addr)
	worker = l.start(t, " ready", "worker", "--home", harness.WorkerHome(t), "--coordinator", addr, "--slots", "1")
	harness.RunInProcess(t, "submit", sweep.File, "--coordinator", addr).Want(t, 0)
	watch = l.start(t, "1 running", "watch", "s", "--coordinator", addr)
	sweep.AwaitAttempts(1)
	return sweep, addr, coordinator, worker, watch
}

func TestClusterContinuesAfterItsTerminalsClose(t *testing.T) {
	t.Parallel()
	sweep, addr, coordinator, worker, watch := startCluster(t, background)
	for _, s := range []session{coordinator, worker, watch} {
		s.closeTerminal()
	}
	sweep.ReleaseTrials()
	watch.Wait().Want(t, 0)
	wantTrialsIn(t, "finished", 2, "--coordinator", addr)
	worker.Stop().Want(t, 0)
	coordinator.Stop().Want(t, 0)
}

func TestClusterStopsInOrderWhenItsTerminalsHangUp(t *testing.T) {
	t.Parallel()
	sweep, addr, coordinator, worker, watch := startCluster(t, foreground)
	watch.closeTerminal()
	watch.Wait().Want(t, 130)
	wantTrialsIn(t, "running", 1, "--coordinator", addr)

	worker.closeTerminal()
	worker.Wait().Want(t, 0)
	sweep.AwaitProcessesGone()
	wantTrialsIn(t, "running", 0, "--coordinator", addr)

	coordinator.closeTerminal()
	coordinator.Wait().Want(t, 0)
}
