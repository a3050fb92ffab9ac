package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/spf13/pflag"

	"swath/cli/sshhosts"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker"
)

// This file has what a worker on a rented machine does before it starts and after it has exited.

// workerOptions are the flags of `swath worker` that are not settings.
type workerOptions struct {
	onIdleExit *string // a shell command

	// Only swath up passes these.
	exclusive     bool
	idleExitFile  string
	coordinatorID string
}

func (opt *workerOptions) addFlags(f *pflag.FlagSet) {
	opt.onIdleExit = sshhosts.AddIdleFlags(f)
	f.BoolVar(&opt.exclusive, "exclusive", false, "keep workers of other machines out of the swath home, and inherit their attempts")
	f.StringVar(&opt.idleExitFile, "idle-exit-file", "", "record an idle exit in `FILE`")
	f.StringVar(&opt.coordinatorID, "coordinator-id", "", "leave alone the trials of coordinators with another home `ID`")
	f.Lookup("exclusive").Hidden, f.Lookup("idle-exit-file").Hidden, f.Lookup("coordinator-id").Hidden = true, true, true
}

// runWorker runs a worker until it is stopped or idle.
func (a *commands) runWorker(ctx context.Context, opt workerOptions) error {
	command := *opt.onIdleExit
	if command != "" && a.Config.IdleExit == 0 {
		return sshhosts.ErrNoIdleExit
	}
	a.host.CoordinatorID = opt.coordinatorID
	work := a.runAgent
	if opt.exclusive {
		work = a.runAgentWithHomeLease
	}
	if err := work(ctx); err != nil || ctx.Err() != nil || a.Config.IdleExit == 0 {
		return err
	}

	// The worker has exited because it was idle.
	record := func(e sshhosts.IdleExit) {
		if opt.idleExitFile == "" {
			return
		}
		if err := fileio.ReplaceJSON(opt.idleExitFile, e); err != nil {
			a.Warn("cannot record the idle exit, so the worker may be restarted: %s", err)
		}
	}
	record(sshhosts.IdleExit{}) // the command may stop the machine
	if command == "" {
		return nil
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	if runtime.GOOS == "windows" {
		cmd = exec.CommandContext(ctx, "cmd", "/C", command)
	}
	cmd.Stdout, cmd.Stderr = a.Stderr, a.Stderr
	if err := cmd.Run(); err != nil && ctx.Err() == nil { // a machine that shuts down signals this process
		record(sshhosts.IdleExit{CommandError: err.Error()})
		return fmt.Errorf("the command of --on-idle-exit failed: %w\nhint: a rented machine is billed until you stop it", err)
	}
	return nil
}

// runAgentWithHomeLease runs a worker while it holds the lease of its home. Neither host names nor locks tell containers apart.
func (a *commands) runAgentWithHomeLease(ctx context.Context) error {
	dir := filepath.Join(a.Config.Home, sshhosts.LeaseDir)
	err := os.MkdirAll(dir, 0o700)
	var lease *fileio.DirLease
	if err == nil {
		lease, err = fileio.AcquireLease(dir, nil)
	}
	if err != nil {
		return fmt.Errorf("%w: the worker cannot use the directory %s: %w", sweeps.ErrStorage, a.Config.Home, err)
	}
	defer lease.Release()
	if err := worker.TakeOverHome(a.Config.Home); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-lease.Lost():
			stop()
		case <-ctx.Done():
		}
	}()
	err = a.runAgent(ctx)
	if lost := lease.Check(); err == nil && errors.Is(lost, fileio.ErrLost) {
		return fmt.Errorf("%s: %w", a.Config.Home, lost)
	}
	return err
}
