//go:build unix

package keeper

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"swath/worker/exec"
)

// Spawn starts a keeper of the place, after Connect found none, and connects to it. The
// binary is a program that links this package. A bound keeper kills its attempts when the agent dies.
func Spawn(place, binary string, bound bool) (*Client, error) {
	place, err := filepath.Abs(place) // the keeper makes it its working directory
	if err != nil {
		return nil, fmt.Errorf("start a keeper: %w", err)
	}
	// An old keeper that does not answer would otherwise run on, and no agent could reach
	// it.
	if _, err := exec.KillOrphan(place); err != nil {
		return nil, fmt.Errorf("stop the previous keeper: %w", err)
	}
	stderr, err := os.Create(filepath.Join(place, logName))
	if err != nil {
		return nil, fmt.Errorf("start a keeper: %w", err)
	}
	defer func() { _ = stderr.Close() }() // the keeper has its own
	cmd := osexec.Command(binary)
	cmd.Args = []string{"swath-keeper", place} // as ps shows it
	cmd.Env = append(os.Environ(), EnvPlace+"="+place, envBound+"="+strconv.FormatBool(bound))
	cmd.Stderr = stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start a keeper: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start a keeper: %w", err)
	}
	killTimer := time.AfterFunc(timeout, func() { _ = cmd.Process.Kill() })
	firstLine, _ := bufio.NewReader(stdout).ReadString('\n')
	killTimer.Stop()
	reaped := make(chan struct{})
	if strings.TrimSpace(firstLine) != readyLine {
		_ = cmd.Process.Kill() // whatever it is, it is no keeper
		_ = cmd.Wait()
		return nil, errors.New("start a keeper: " + startFailure(place, cmd))
	}
	go func() {
		defer close(reaped)
		_ = cmd.Wait() // only to reap the process: its end is seen on the connection
	}()
	c, _, err := Connect(place)
	if err != nil {
		_ = cmd.Process.Kill() // it keeps nothing yet
		<-reaped
		return nil, err
	}
	c.keeperReaped = reaped
	return c, nil
}

// startFailure says why a keeper did not start: the last line of its log, or how it ended.
func startFailure(place string, cmd *osexec.Cmd) string {
	b, err := os.ReadFile(filepath.Join(place, logName))
	lines := bytes.Split(bytes.TrimSpace(b), []byte("\n"))
	if last := lines[len(lines)-1]; err == nil && len(last) > 0 {
		return string(last)
	}
	return cmd.Path + " exited during startup: " + cmd.ProcessState.String()
}
