package harness

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
)

// Process is a swath in a process of its own.
type Process struct {
	t    *testing.T
	Cmd  *exec.Cmd
	Args []string

	mu       sync.Mutex
	out, err bytes.Buffer

	outFile, errFile string // in place of the buffers, after StartPrivately

	outputCopiers sync.WaitGroup
	Done          chan struct{}
}

// Start starts swath as a process. It is killed at the end of the test, if it lives then.
func Start(t *testing.T, args ...string) *Process {
	t.Helper()
	return StartCommand(t, exec.Command(TestBinary(t), args...), args)
}

// StartCommand starts a command line that is swath with these arguments, or a program that executes it.
func StartCommand(t *testing.T, cmd *exec.Cmd, args []string) *Process {
	t.Helper()
	p := &Process{t: t, Args: args, Cmd: cmd, Done: make(chan struct{})}
	p.captureOutput(p.Cmd.StdoutPipe, &p.out)
	p.captureOutput(p.Cmd.StderrPipe, &p.err)
	return p.start()
}

// StartPrivately is Start with output to files that only their owner can read. swath prints its tokens there, as on a terminal.
func StartPrivately(t *testing.T, args ...string) *Process {
	t.Helper()
	return StartCommandPrivately(t, exec.Command(TestBinary(t), args...), args)
}

// StartCommandPrivately is to StartCommand what StartPrivately is to Start.
func StartCommandPrivately(t *testing.T, cmd *exec.Cmd, args []string) *Process {
	t.Helper()
	create := func() *os.File {
		f, err := os.CreateTemp(t.TempDir(), "log")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	out, err := create(), create()
	cmd.Stdout, cmd.Stderr = out, err
	p := &Process{t: t, Args: args, Cmd: cmd, Done: make(chan struct{}), outFile: out.Name(), errFile: err.Name()}
	return p.start()
}

func (p *Process) start() *Process {
	t := p.t
	t.Helper()
	p.Cmd.Env = append(os.Environ(), AsProgram+"=1")
	if err := p.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		p.outputCopiers.Wait()
		_ = p.Cmd.Wait() // the exit code is in the state
		close(p.Done)
	}()
	t.Cleanup(func() {
		_ = p.Cmd.Process.Kill() // it may have ended
		<-p.Done
	})
	return p
}

func (p *Process) captureOutput(open func() (io.ReadCloser, error), into *bytes.Buffer) {
	r, err := open()
	if err != nil {
		p.t.Fatal(err)
	}
	p.outputCopiers.Go(func() {
		lines := bufio.NewReader(r)
		for {
			line, err := lines.ReadString('\n')
			p.mu.Lock()
			into.WriteString(line)
			p.mu.Unlock()
			if err != nil {
				return
			}
		}
	})
}

// Stdout returns what the process has written to standard output so far.
func (p *Process) Stdout() string { return p.output(&p.out, p.outFile) }

// Stderr returns what the process has written to standard error so far.
func (p *Process) Stderr() string { return p.output(&p.err, p.errFile) }

func (p *Process) output(captured *bytes.Buffer, file string) string {
	if file != "" {
		text, _ := os.ReadFile(file) // it is gone once the test has ended
		return string(text[:bytes.LastIndexByte(text, '\n')+1])
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return captured.String()
}

// AwaitStdout waits until standard output matches, and returns the last group, or the whole match if there is none.
func (p *Process) AwaitStdout(pattern string) (lastGroup string) {
	p.t.Helper()
	re := regexp.MustCompile(pattern)
	for end := time.Now().Add(testutil.Patience); ; time.Sleep(10 * time.Millisecond) {
		if m := re.FindStringSubmatch(p.Stdout()); m != nil {
			return m[len(m)-1]
		}
		select {
		case <-p.Done:
			if !re.MatchString(p.Stdout()) {
				p.t.Fatalf("swath %s ended without printing %q:\n%s%s", strings.Join(p.Args, " "), pattern, p.Stdout(), p.Stderr())
			}
		default:
		}
		if time.Now().After(end) {
			p.t.Fatalf("swath %s never printed %q:\n%s%s", strings.Join(p.Args, " "), pattern, p.Stdout(), p.Stderr())
		}
	}
}

// Signal sends a signal, unless the process has ended.
func (p *Process) Signal(s os.Signal) {
	p.t.Helper()
	if err := p.Cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.t.Fatal(err)
	}
}

// Kill kills it as a crash would, and waits until it is gone.
func (p *Process) Kill() {
	p.t.Helper()
	p.Signal(syscall.SIGKILL)
	<-p.Done
}

// Wait waits for its end.
func (p *Process) Wait() Outcome {
	p.t.Helper()
	select {
	case <-p.Done:
	case <-time.After(testutil.Patience):
		p.t.Fatalf("swath %s never ended:\n%s%s", strings.Join(p.Args, " "), p.Stdout(), p.Stderr())
	}
	return Outcome{p.Args, p.Cmd.ProcessState.ExitCode(), p.Stdout(), p.Stderr()}
}

// Stop sends SIGTERM, and waits for the exit.
func (p *Process) Stop() Outcome {
	p.t.Helper()
	p.Signal(syscall.SIGTERM)
	return p.Wait()
}

// StartCoordinator starts a coordinator on a home and returns its address.
func StartCoordinator(t *testing.T, home string, args ...string) (_ *Process, addr string) {
	t.Helper()
	if runtime.GOOS != "linux" { // only Linux recognizes the user's account, and the tests' other homes have no key
		args = append([]string{"--insecure"}, args...)
	}
	p := Start(t, append([]string{"coordinator", "--home", home, "--listen", ReserveAddress(t)}, args...)...)
	return p, p.AwaitStdout(`coordinator ready at (\S+)`)
}

// WorkerHome returns a directory for a worker. When the test ends, the keeper may still write how the last trials ended, while the
// directory is removed.
func WorkerHome(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	t.Cleanup(func() {
		for end := time.Now().Add(testutil.Patience); os.RemoveAll(home) != nil && time.Now().Before(end); {
			time.Sleep(10 * time.Millisecond)
		}
	})
	return home
}

// StartWorker starts a worker with a home of its own, and waits until it is accepted.
func StartWorker(t *testing.T, addr string, args ...string) *Process {
	t.Helper()
	p := Start(t, append([]string{"worker", "--home", WorkerHome(t), "--coordinator", addr, "--grace", "1s"}, args...)...)
	p.AwaitStdout(`worker \S+ ready`)
	return p
}
