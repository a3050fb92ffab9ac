//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// signalGap separates two signals, because swath counts those within a second as one.
const signalGap = 1500 * time.Millisecond

// slowSave is a sweep whose only trial reacts to SIGTERM with a save that lasts until the test calls finish.
type slowSave struct {
	t         *testing.T
	dir, file string
}

func newSlowSave(t *testing.T) slowSave {
	t.Helper()
	dir := t.TempDir()
	return slowSave{t, dir, harness.WriteTempFile(t, "s.yaml", fmt.Sprintf(`name: s
method: grid
metric: {name: loss}
parameters: {x: {values: [1]}}
grace: 2m
command:
  - /bin/sh
  - -c
  - |
    cd '%s'
    trap 'echo TERM >> signals' TERM
    echo $PPID > keeper
    until [ -e finish ] || [ ! -e keeper ]; do sleep 0.05; done
    echo weights > "$SWATH_CHECKPOINT_DIR/model"
    echo '{"checkpoint": "model", "step": 7}' >> "$SWATH_REPORT"
    exit 143
`, dir))}
}

// await returns the content of a file, once the script has written a line to it.
func (s slowSave) await(name string) string {
	s.t.Helper()
	var content []byte
	testutil.WaitUntil(s.t, "the script to write "+name, func() bool {
		content, _ = os.ReadFile(filepath.Join(s.dir, name))
		return strings.HasSuffix(string(content), "\n")
	})
	return strings.TrimSpace(string(content))
}

func (s slowSave) finish() {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, "finish"), nil, 0o644); err != nil {
		s.t.Fatal(err)
	}
}

// startSession starts swath in a new session, so that the terminal of whoever runs the tests does not matter. terminal may be nil.
func startSession(t *testing.T, terminal *os.File, args ...string) *harness.Process {
	t.Helper()
	cmd := exec.Command(harness.TestBinary(t), args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if terminal != nil {
		cmd.Stdin, cmd.SysProcAttr.Setctty = terminal, true
	}
	return harness.StartCommand(t, cmd, args)
}

func TestSecondSignalDoesNotEndASave(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, command string
		first, second syscall.Signal
	}{
		{"TERM TERM", "worker", syscall.SIGTERM, syscall.SIGTERM},
		{"INT TERM", "worker", syscall.SIGINT, syscall.SIGTERM},
		{"TERM INT", "run", syscall.SIGTERM, syscall.SIGINT},
		{"INT INT", "run", syscall.SIGINT, syscall.SIGINT},
		{"HUP HUP", "run", syscall.SIGHUP, syscall.SIGHUP},
		{"USR1 TERM", "run", syscall.SIGUSR1, syscall.SIGTERM},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			save, home := newSlowSave(t), harness.WorkerHome(t)
			args, place, code := []string{"run", save.file, "--home", home}, []string{"--home", home}, 130
			if test.command == "worker" {
				_, addr := harness.StartCoordinator(t, t.TempDir())
				args, place, code = []string{"worker", "--home", home, "--coordinator", addr}, []string{"--coordinator", addr}, 0
				harness.RunInProcess(t, "submit", save.file, "--coordinator", addr).Want(t, 0)
			}
			p := startSession(t, nil, args...)
			keeper, err := strconv.Atoi(save.await("keeper"))
			if err != nil {
				t.Fatal(err)
			}
			for _, sig := range []syscall.Signal{test.first, test.second} {
				p.Signal(sig)
				if err := syscall.Kill(keeper, sig); err != nil { // schedulers signal every process of a job
					t.Fatal(err)
				}
				save.await("signals")
				time.Sleep(signalGap)
			}
			save.finish()
			p.Wait().Want(t, code)
			harness.RunInProcess(t, append([]string{"checkpoints", "s", "--json"}, place...)...).Want(t, 0).WantStdout(t, `"step":7`)
			if got := save.await("signals"); got != "TERM" {
				t.Errorf("the script received %q, want one SIGTERM", got)
			}
		})
	}
}

func TestSecondCtrlCInATerminalForcesTheExit(t *testing.T) {
	t.Parallel()
	save := newSlowSave(t)
	keyboard, terminal := openTerminal(t)
	p := startSession(t, terminal, "run", save.file, "--home", harness.WorkerHome(t))
	defer save.finish()
	save.await("keeper")
	testutil.WaitUntil(t, "swath to exit while its trial is saving", func() bool {
		if _, err := keyboard.WriteString("\x03"); err != nil {
			t.Fatal(err)
		}
		select {
		case <-p.Done:
			return true
		case <-time.After(signalGap):
			return false
		}
	})
	p.Wait().Want(t, 130)
	if got := save.await("signals"); got != "TERM" {
		t.Errorf("the script received %q, want one SIGTERM", got)
	}
}

func TestSecondSignalEndsACommandWithoutTrials(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "runs.csv")
	if err := syscall.Mkfifo(file, 0o600); err != nil {
		t.Fatal(err)
	}
	p := startSession(t, nil, "import", file, "--metric", "loss", "--home", t.TempDir())
	// Once the pipe has a reader, swath handles signals, and is blocked in a read that ignores the first one.
	testutil.WaitUntil(t, "swath to open the pipe", func() bool {
		w, err := os.OpenFile(file, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err == nil {
			t.Cleanup(func() { _ = w.Close() })
		}
		return err == nil
	})
	testutil.WaitUntil(t, "swath to exit", func() bool {
		p.Signal(syscall.SIGTERM)
		select {
		case <-p.Done:
			return true
		case <-time.After(signalGap):
			return false
		}
	})
	p.Wait().Want(t, 143)
}
