package home

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// A signal does not reach a coordinator on another machine that shares its home, so the coordinator also watches its stop file. It creates
// the file, and a request overwrites it, because a network file system may report a new file as missing for a minute. Each text names the
// process, so no request outlives it.

func stopFile(dir string) string { return filepath.Join(dir, "coordinator.stop") }

func runningText(h fileio.Holder) string  { return "running " + h.Process }
func stoppingText(h fileio.Holder) string { return "stop " + h.Process }

// WatchStopFile returns a context that also ends when another machine asks the coordinator of this process to stop.
func (s *Server) WatchStopFile(ctx context.Context) (context.Context, error) {
	self := fileio.LastHolder(s.dir)
	if err := writeLine(stopFile(s.dir), runningText(self), "write the stop file"); err != nil {
		return ctx, err
	}
	ctx, stop := context.WithCancel(ctx)
	go func() {
		defer stop()
		for readLine(stopFile(s.dir)) != stoppingText(self) && ctx.Err() == nil {
			time.Sleep(time.Second)
		}
	}()
	return ctx, nil
}

// CheckStopFile returns an error unless the coordinator that holds the home's lease watches its stop file.
func CheckStopFile(dir string, h fileio.Holder) error {
	if text := readLine(stopFile(dir)); text != runningText(h) && text != stoppingText(h) {
		return fmt.Errorf("%w: the coordinator on the machine %s is an earlier release, which cannot be stopped from here\nhint: repeat this command on %[2]s",
			sweeps.ErrUnavailable, h.Machine)
	}
	return nil
}

// StopElsewhere asks the coordinator that holds the home's lease to stop, and waits until it has released the lease.
func StopElsewhere(ctx context.Context, dir string, h fileio.Holder) error {
	const patience = 45 * time.Second
	overwrite := func(text string) error { return os.WriteFile(stopFile(dir), []byte(text+"\n"), 0o600) }
	if err := overwrite(stoppingText(h)); err != nil {
		return fmt.Errorf("%w: ask the coordinator on the machine %s to stop: %w", sweeps.ErrStorage, h.Machine, err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf(
		"%w: the coordinator on the machine %s does not answer its stop file within %s\nhint: end process %d there, and repeat this command",
		sweeps.ErrUnavailable, h.Machine, patience, h.PID))
	defer cancel()
	for fileio.LastHolder(dir).Process == h.Process {
		select {
		case <-ctx.Done():
			_ = overwrite(runningText(h)) // it must not stop at some later time, when nobody restarts it
			return context.Cause(ctx)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil
}
