package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sshhosts"
	"swath/internal/retry"
	"swath/launch"
	"swath/launch/autoscale"
	"swath/sweeps"
)

// This file runs the launcher of --launch in the coordinator's process.

// launcherOptions checks the launcher that the coordinator's flags request. It returns nil if they request none.
func (a *commands) launcherOptions(flags *pflag.FlagSet) (*queueOptions, error) {
	l, err := sshhosts.LauncherOf(flags)
	if l == nil || err != nil {
		return nil, err
	}
	opt := &queueOptions{args: l.Args}
	own := pflag.NewFlagSet("launch", pflag.ContinueOnError)
	opt.addFlags(own)
	if err := errors.Join(own.Parse(l.Flags), launch.Slurm{Args: l.Args}.Check()); err != nil {
		return nil, err
	}
	if own.Changed("label") {
		a.Config.Labels, _ = own.GetStringArray("label") // addFlags has defined it
	}
	if _, err := exec.LookPath("sbatch"); err != nil {
		return nil, fmt.Errorf("%w: --launch slurm: sbatch is not in the PATH\nhint: name the cluster's login node with --on, and load Slurm in its ~/.bashrc", sweeps.ErrInvalid)
	}
	return opt, opt.check()
}

// startLauncher submits jobs for a coordinator until stop is called.
func (a *commands) startLauncher(ctx context.Context, s *home.Server, opt *queueOptions) (stop func()) {
	if opt == nil {
		return func() {}
	}
	opt.server = s
	sshhosts.LauncherStopping.Set(a.Config.Home, false)
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			err := a.launchSlurm(ctx, *opt)
			if ctx.Err() != nil {
				return
			}
			a.Warn("cannot start the launcher, and will try again: %v", err)
			retry.Wait(ctx, time.Minute)
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}

// autoscaleWithRestarts runs the autoscaler until ctx is done. If that gives up, the next sweep may have the fix, or the cluster may recover.
func (a *commands) autoscaleWithRestarts(ctx context.Context, c *cluster, queue launch.Queue, options autoscale.Options) {
	const retryAfter = 30 * time.Minute
	options.InCoordinator = true
	for ctx.Err() == nil {
		sshhosts.LauncherFailed.Set(a.Config.Home, false)
		err := autoscale.New(c.cl.Client, stoppableQueue{queue, a.Config.Home}, options).Run(ctx)
		if err == nil {
			return
		}
		a.Warn("%v", err)
		sshhosts.LauncherFailed.Set(a.Config.Home, true)
		failed := console.Now()
		for console.Now().Sub(failed) < retryAfter && retry.Wait(ctx, 5*time.Second) {
			all, _ := c.cl.Sweeps(ctx) // the next pass asks again
			if slices.ContainsFunc(all, func(sw *sweeps.SweepStatus) bool { return sw.Created.After(failed) }) {
				break
			}
		}
	}
}

// stoppableQueue does not replace the jobs that swath down cancels.
type stoppableQueue struct {
	launch.Queue
	home string
}

func (q stoppableQueue) Submit(ctx context.Context, n launch.Need, join string) (string, error) {
	if sshhosts.LauncherStopping.IsSet(q.home) {
		return "", errors.New("swath down is stopping it")
	}
	return q.Queue.Submit(ctx, n, join)
}
