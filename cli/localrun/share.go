package localrun

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// This file lets other machines take part in a run.

// AddListenFlag adds --listen. The setting of that name is for `swath coordinator`, and must not expose every run.
func (a *Runner) AddListenFlag(f *pflag.FlagSet) {
	f.StringVar(&a.listen, "listen", "", "let workers on other machines join this run at `HOST:PORT`, such as 0.0.0.0:7420")
}

// serve starts the coordinator of a run. With --listen, it says how workers join.
func (a *Runner) serve(log *slog.Logger, dormant func(*sweeps.Sweep) bool) (*home.Server, *server.Dashboard, error) {
	listen := cmp.Or(a.listen, "127.0.0.1:0")
	exposed, err := server.IsExposed(listen)
	if err != nil {
		return nil, nil, err
	}
	s, page, err := a.host.Serve(listen, exposed && !a.host.Insecure, log, dormant)
	if err != nil || a.listen == "" {
		return s, page, err
	}
	_, how, err := a.host.Invite(s)
	if err != nil {
		return nil, nil, errors.Join(err, s.Stop())
	}
	a.Note("%s", cmp.Or(how, "workers join with: swath worker --coordinator "+server.ReachableAddress(s.Addr)))
	return s, page, nil
}

// UsesOtherMachines reports whether a coordinator may give trials to workers that do not have this machine's files.
func (a *Runner) UsesOtherMachines(ctx context.Context, cl *home.Client) bool {
	if cl.Offline {
		return false
	}
	if a.listen != "" || a.Config.Lasts(cl) || !server.IsLoopbackAddress(cl.Addr) {
		return true
	}
	// Workers can join even a local run, through a tunnel.
	workers, _ := cl.Workers(ctx) // the next request meets the error again
	return len(slices.DeleteFunc(workers, func(w sweeps.WorkerStatus) bool { return !w.Connected })) > 1
}

// Share sends the code and data of a sweep that began on this machine alone, if other machines may now take its trials. A failed
// upload is only a warning, because workers that have the files can still run the sweep.
func (a *Runner) Share(ctx context.Context, cl *home.Client, sweep string) error {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil || !a.UsesOtherMachines(ctx, cl) {
		return err
	}
	err = a.files.SendUnsent(ctx, cl, st)
	if ctx.Err() != nil {
		return app.ErrInterrupted
	}
	if err != nil {
		a.Warn("cannot send the code and data of %s to other machines: %s", st.Name, console.OneLine(err))
	}
	return nil
}

// refresh sends what a repeated run must send. A sweep with results keeps its snapshot, so that they stay comparable.
func (a *Runner) refresh(ctx context.Context, cl *home.Client, f *sweepfile.File, t Target, st *sweeps.SweepStatus) error {
	// The version of the code does not cover the files that setup reads, which the user may have corrected.
	mayHaveFailed := st.Failed > 0 || len(f.Spec.Setup) > 0
	repairs := st.Finished == 0 && mayHaveFailed || t.change.Has("setup")
	if (f.Unsent(st.Sweep) || repairs) && a.UsesOtherMachines(ctx, cl) {
		return a.files.Resend(ctx, cl, st, f)
	}
	return a.files.RenewCode(ctx, cl, st)
}

// notePlace says which other process runs a sweep, and which flags therefore have no effect.
func (a *Runner) notePlace(cl *home.Client, name string) {
	switch {
	case cl.OverSSH():
		a.Note("%s runs on %s; --home %s selects this machine instead", name, cl.Addr, sweeps.Quoted(a.Config.Home))
	case a.Config.Lasts(cl):
		a.Note("a coordinator runs in this home directory, so %s runs on its workers", name)
	default:
		a.Note("another swath process uses this home directory, so %s shares its slots", name)
	}
	if a.Config.GPUs != "" && a.Config.GPUs != "all" {
		a.Warn("--gpus %s has no effect, because the other process decides which GPUs trials use\n"+
			"hint: use a separate --home, or set resources: {gpus: 0} in the sweep file to use no GPU", a.Config.GPUs)
	}
	if a.listen != "" {
		a.Warn("--listen %s has no effect, because the coordinator already runs at %s\nhint: use a separate --home", a.listen, cl.Addr)
	}
}

// Location says where the trials of a new run would be. swath.optimize must know that before it saves its objective.
type Location struct {
	Away  bool   `json:"away"`  // other machines may run them
	Login string `json:"login"` // the ssh://HOST of their coordinator; empty for the home's
}

// Locate returns where the trials of a new run would be.
func (a *Runner) Locate(ctx context.Context) (Location, error) {
	if login := a.Config.SSHLogin(); login != "" {
		return Location{Away: true, Login: login}, nil
	}
	cl, err := a.Config.OnHome(ctx, home.ToRun)
	if cl == nil || err != nil {
		return Location{}, err
	}
	defer cl.Close()
	return Location{Away: a.UsesOtherMachines(ctx, cl)}, nil
}
