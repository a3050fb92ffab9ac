package server

import (
	"context"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"swath/cli/home"
	"swath/sweeps"
)

// idleHome is the [web.IdleHome] of `swath ui`. It runs a sweep with `swath resume`, in a child process that has the home only for so long.
type idleHome struct {
	*home.Records
	host       *Host
	configFile string
	ctx        context.Context //nolint:containedctx // a run outlives the request that started it, and ends with the command
	runs       sync.WaitGroup
}

// Run implements [web.IdleHome].
func (h *idleHome) Run(ctx context.Context, id sweeps.SweepID) {
	ended := make(chan struct{})
	h.runs.Go(func() {
		defer close(ended)
		if err := h.resume(id); err != nil {
			h.host.Warn("cannot run the trials that the dashboard added to sweep %s: %v", id, err)
		}
	})
	for home.DashboardAddress(h.host.Config.Home) == "" {
		select {
		case <-ended:
			return
		case <-ctx.Done():
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (h *idleHome) resume(id sweeps.SweepID) error {
	binary, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(h.ctx, binary, "resume", string(id), "--home", h.host.Config.Home, "--http", "127.0.0.1:0", "--http-url=", "--config="+h.configFile)
	cmd.Stdout, cmd.Stderr = h.host.Stderr, h.host.Stderr // the standard output of ui has only the address
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if err := cmd.Start(); err != nil {
		return err
	}
	_ = cmd.Wait() // the child reports its own errors
	return nil
}
