package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
)

// baselineLoops start the processes of `swath bench dispatch` without swath, as a loop in a script
// would. They run before and after the dispatch, because the speed of a machine varies.
type baselineLoops struct {
	dir         string // for the output
	n, parallel int    // processes of each run, and how many at a time
	runs        int
	// The loops: bare discards the output of the processes, withLogFiles keeps it in files. shell is
	// xargs, which discards the output, too; it is empty without xargs.
	bare, withLogFiles, shell throughput
}

// throughput is how many processes were started and awaited, and how long that took.
type throughput struct {
	n       int
	elapsed time.Duration
}

func (t throughput) perSecond() float64 { return float64(t.n) / t.elapsed.Seconds() }

// run runs all loops, one after the other.
func (l *baselineLoops) run(ctx context.Context) error {
	path, err := exec.LookPath("true")
	if err != nil {
		return fmt.Errorf("find the program to start: %w", err)
	}
	l.runs++
	dir := filepath.Join(l.dir, strconv.Itoa(l.runs))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("create a directory for the output of a bare loop: %w", err)
	}
	err = l.bare.measureCalls(max(l.n, 1), l.parallel, func(int) error { return exec.CommandContext(ctx, path).Run() })
	if err == nil {
		err = l.withLogFiles.measureCalls(max(l.n, 1), l.parallel, func(i int) error {
			return runWithLogFiles(exec.CommandContext(ctx, path), filepath.Join(dir, strconv.Itoa(i)))
		})
	}
	if err == nil {
		err = l.runXargs(ctx, path)
	}
	if err != nil {
		return fmt.Errorf("start %s in a bare loop: %w", path, err)
	}
	return nil
}

// runXargs starts the processes with xargs, as a shell script would.
func (l *baselineLoops) runXargs(ctx context.Context, path string) error {
	xargs, err := exec.LookPath("xargs")
	if errors.Is(err, exec.ErrNotFound) {
		return nil // this loop is left out
	}
	if err != nil {
		return err
	}
	n := max(l.n, 1)
	cmd := exec.CommandContext(ctx, xargs, "-P", strconv.Itoa(l.parallel), "-n", "1", path)
	cmd.Stdin = strings.NewReader(strings.Repeat("x\n", n))
	begun := time.Now()
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("with xargs: %w", err)
	}
	l.shell.n += n
	l.shell.elapsed += time.Since(begun)
	return nil
}

// runWithLogFiles runs a command with its output in two new files.
func runWithLogFiles(cmd *exec.Cmd, name string) error {
	stdout, err := os.Create(name + ".stdout")
	if err != nil {
		return err
	}
	stderr, err := os.Create(name + ".stderr")
	if err != nil {
		return errors.Join(err, stdout.Close())
	}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	return errors.Join(cmd.Run(), stdout.Close(), stderr.Close())
}

// measureCalls calls start n times, from the given number of goroutines, and adds the calls and their
// time to t.
func (t *throughput) measureCalls(n, parallel int, start func(i int) error) error {
	var (
		wg    sync.WaitGroup
		next  = make(chan int)
		errs  = make(chan error, parallel)
		begun = time.Now()
	)
	for range parallel {
		wg.Go(func() {
			for i := range next {
				if err := start(i); err != nil {
					errs <- err
					for range next { // so that the sender does not block
					}
					return
				}
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	wg.Wait()
	t.n += n
	t.elapsed += time.Since(begun)
	select {
	case err := <-errs:
		return err
	default:
		return nil
	}
}
