package benchcmd

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// The benchmarks run the coordinator and the agents in processes of their own, as in real use. So
// the CPU time and the memory of each can be told from those of the load. Each process is a
// hidden command of this program. It prints a line when it is ready, then its usage for every line
// that it reads. It shuts down when its input ends.

// usage is what a process has used so far.
type usage struct {
	CPU     time.Duration // user and system CPU time
	RSS     int64         // resident memory now, in bytes
	PeakRSS int64         // the highest resident memory so far, in bytes
	// Files has the bytes in use of each of the store's files; only a coordinator has them.
	Files map[string]int64
}

// serveUsageRequests is the process's side. It prints ready, and then the usage for every line that
// it reads.
func (a *commands) serveUsageRequests(ready string, files func() (map[string]int64, error)) error {
	fmt.Fprintln(a.Stdout, ready)
	lines := bufio.NewScanner(a.Stdin)
	for lines.Scan() {
		u, err := processUsage()
		if err != nil {
			return err
		}
		if files != nil {
			if u.Files, err = files(); err != nil {
				return err
			}
		}
		if err := json.NewEncoder(a.Stdout).Encode(u); err != nil {
			return err
		}
	}
	return lines.Err()
}

// benchProcess is the benchmark's side of such a process.
type benchProcess struct {
	description string // what the process is, for messages
	readyLine   string // the line that it printed when it was ready
	cmd         *exec.Cmd
	stdin       io.WriteCloser
	out         *bufio.Scanner
}

// startBenchProcess starts this program with other arguments and returns when it is ready. It takes
// no context, which would kill the process: it is to shut down when its input ends.
func startBenchProcess(what string, args ...string) (p *benchProcess, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("start %s for the benchmark: %w", what, err)
		}
	}()
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p = &benchProcess{description: what, cmd: exec.Command(self, append([]string{"bench"}, args...)...)}
	p.cmd.Stderr = os.Stderr
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewScanner(out)
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	if !p.out.Scan() {
		_ = p.stdin.Close()
		return nil, fmt.Errorf("it ended: %w", p.cmd.Wait())
	}
	p.readyLine = p.out.Text()
	return p, nil
}

// usage asks the process what it has used.
func (p *benchProcess) usage() (usage, error) {
	var r usage
	if _, err := io.WriteString(p.stdin, "usage\n"); err != nil {
		return r, fmt.Errorf("ask %s for its usage: %w", p.description, err)
	}
	if !p.out.Scan() {
		return r, errors.New(p.description + " has ended")
	}
	return r, json.Unmarshal(p.out.Bytes(), &r)
}

// stop shuts the process down, unless it was killed.
func (p *benchProcess) stop() error {
	if p == nil || p.cmd.ProcessState != nil {
		return nil
	}
	_ = p.stdin.Close() // this tells the process to end
	if err := p.cmd.Wait(); err != nil {
		return fmt.Errorf("%s: %w", p.description, err)
	}
	return nil
}

// kill ends the process as a crash would.
func (p *benchProcess) kill() {
	_ = p.cmd.Process.Kill() // it may have ended
	_ = p.cmd.Wait()         // it says that it was killed
}
