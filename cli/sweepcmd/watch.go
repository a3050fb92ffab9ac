package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/sweepfile"
	"swath/internal/shell"
	"swath/sweeps"
)

// watchOptions are the flags of `swath watch`.
type watchOptions struct {
	strict      bool
	exitOnPause bool
	timeout     time.Duration
}

func (a *commands) watchCommand() *cobra.Command {
	var opt watchOptions
	cmd := &cobra.Command{
		Use:   "watch SWEEP",
		Short: "Wait for a sweep to end, and show its progress and results",
		Long: `Wait for a sweep to end, and show its progress and results. Neither Ctrl-C nor --timeout affects the sweep. If
the coordinator stops, watch waits up to ten minutes for it to come back. After a login over SSH, it waits for
as long as the server is unreachable.

The exit code is 1 if trials failed or no finished trial has a value of the objective.`,
		Example: `  swath watch quickstart
  swath watch quickstart --timeout 2h
  swath watch quickstart --json | jq 'select(.event=="trial")'`,
		Args: app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.watch(cmd.Context(), args[0], opt) },
	}
	a.AddJSONFlag(cmd.Flags(), "print events as JSON, one per line")
	cmd.Flags().DurationVar(&opt.timeout, "timeout", 0, "stop waiting after this time, such as 30m, and exit with code 4 (default: no limit)")
	cmd.Flags().BoolVar(&opt.exitOnPause, "exit-on-pause", false, "exit with code 1 when the sweep is paused, for example by max_failures, and no trial is running")
	cmd.Flags().BoolVar(&opt.strict, "strict", false, "exit with code 1 if the sweep ends without any value of a constrained metric")
	return cmd
}

func (a *commands) watch(ctx context.Context, sweep string, opt watchOptions) error {
	if opt.timeout < 0 {
		return fmt.Errorf("--timeout must not be negative, got %s", opt.timeout)
	}
	cl, st, err := a.connectToWatchWithin(ctx, sweep, opt.timeout)
	if err != nil {
		return err
	}
	defer cl.Close()
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return err
	}
	follow := progress.Options{AsJSON: a.JSON, Reconnects: true, Strict: opt.strict, ExitOnPause: opt.exitOnPause, FailOnPause: opt.exitOnPause}
	if opt.timeout > 0 && !st.State.Terminal() { // however short the limit, the results of an ended sweep are printed
		follow.Deadline = a.StartTime.Add(opt.timeout)
	}
	err = a.progress.Follow(ctx, cl, string(st.ID), f, follow)
	if errors.Is(err, app.ErrTimeout) {
		return a.timeoutError(ctx, cl, st, opt.timeout)
	}
	return err
}

// minConnectTime is the time that the first request gets even with a shorter --timeout, so that the results of an ended sweep are printed.
const minConnectTime = 5 * time.Second

// connectToWatchWithin is connectToWatch with a time limit, unless timeout is 0.
func (a *commands) connectToWatchWithin(ctx context.Context, sweep string, timeout time.Duration) (*home.Client, *sweeps.SweepStatus, error) {
	if timeout == 0 {
		return a.connectToWatch(ctx, sweep)
	}
	ctx, cancel := context.WithTimeout(home.RetryUntil(ctx, a.StartTime.Add(timeout)), max(timeout, minConnectTime))
	defer cancel()
	cl, st, err := a.connectToWatch(ctx, sweep)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("%w: no response before --timeout %s expired\nhint: check the connection with `swath doctor`", sweeps.ErrUnavailable, timeout)
	}
	return cl, st, err
}

// connectToWatch returns a client that can follow the sweep, and the sweep's status.
func (a *commands) connectToWatch(ctx context.Context, sweep string) (cl *home.Client, st *sweeps.SweepStatus, err error) {
	a.Config.Retry(ctx, func() (again bool) {
		if cl, st, err = a.Config.ConnectToSweep(ctx, home.ToRead, sweep); err != nil {
			return false
		}
		if !cl.Offline || st.State.Terminal() {
			return false
		}
		cl.Close() // a coordinator that restarts needs the files
		if cl.OverSSH() {
			err = cl.StoppedError()
			return false
		}
		err = fmt.Errorf("%w: sweep %q has not ended, and no coordinator runs in %s\n"+
			"hint: resume the sweep with `swath resume %s`, or start `swath coordinator` and `swath worker`",
			sweeps.ErrUnavailable, st.Name, a.Config.Home, shell.Quote(st.Name))
		return a.Config.MayRestart()
	})
	return cl, st, err
}

// timeoutError describes how far a sweep is, and why it is idle if it is.
func (a *commands) timeoutError(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(home.WithoutRetry(ctx), home.ShortWait)
	defer cancel()
	state := "has not ended"
	if now, err := cl.Sweep(ctx, string(st.ID)); err == nil {
		state = fmt.Sprintf("is %s, and %s trials have ended", now.State, console.EndedOfTotal(now))
		if why, err := a.explainIdleSweep(ctx, cl, now); err == nil && len(why) > 0 {
			state += "; " + strings.Join(why, "; ")
		}
	}
	return fmt.Errorf("%w after %s: sweep %q %s\nhint: to keep waiting, run `swath watch %s`", app.ErrTimeout, timeout, st.Name, state, shell.Quote(st.Name))
}
