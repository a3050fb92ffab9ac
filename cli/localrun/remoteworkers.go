package localrun

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/cli/sweepfile"
	"swath/internal/shell"
	"swath/sweeps"
)

// This file lets other machines take part in a run.

// AddListenFlag adds --listen. The setting of that name is for `swath coordinator`, and must not expose every run.
func (a *Runner) AddListenFlag(f *pflag.FlagSet) {
	f.StringVar(&a.listen, "listen", "", "let workers on other machines join this run at `HOST:PORT`, such as 0.0.0.0:7420")
}

// startCoordinator starts the coordinator of a run. With --listen, it says how workers join.
func (a *Runner) startCoordinator(log *slog.Logger, dormant func(*sweeps.Sweep) bool) (*home.Server, *server.Dashboard, error) {
	listen := cmp.Or(a.listen, "127.0.0.1:0")
	exposed, err := server.IsExposed(listen)
	if err != nil {
		return nil, nil, err
	}
	a.host.Standalone = a.listen == ""
	s, page, err := a.host.Serve(listen, exposed && !a.host.Insecure, log, dormant)
	if err != nil || a.listen == "" {
		return s, page, err
	}
	_, how, err := a.host.CreateWorkerInvitation(s, a.PrivateStderr)
	if err != nil {
		return nil, nil, errors.Join(err, s.Stop())
	}
	a.Note("%s", cmp.Or(how, "workers join with: swath worker --coordinator "+server.ReachableAddress(s.Addr)))
	return s, page, nil
}

// SendsFiles reports whether a run of the file sends its code and data to a coordinator.
func (a *Runner) SendsFiles(ctx context.Context, cl *home.Client, f *sweepfile.File) bool {
	if f.Spec.IsOptunaStudy() {
		return a.sendsOptunaObjective(ctx, cl)
	}
	return a.usesOtherMachines(ctx, cl)
}

// sendsOptunaObjective is SendsFiles for swath.optimize. An objective that is sent cannot read its study or wait for the callbacks, so it stays
// if all workers use this home.
func (a *Runner) sendsOptunaObjective(ctx context.Context, cl *home.Client) bool {
	return cl.OverSSH() || (!a.files.AllWorkersUseHome(ctx, cl) && a.usesOtherMachines(ctx, cl))
}

func connectedWorkers(ctx context.Context, cl *home.Client) []sweeps.WorkerStatus {
	all, _ := cl.Workers(ctx) // the next request meets the error again
	return slices.DeleteFunc(all, func(w sweeps.WorkerStatus) bool { return !w.Connected })
}

// usesOtherMachines reports whether a coordinator may give trials to workers that do not have this machine's files.
func (a *Runner) usesOtherMachines(ctx context.Context, cl *home.Client) bool {
	if cl.Offline {
		return false
	}
	if a.listen != "" || a.Config.IsLongLivedCoordinator(cl) || !server.IsLoopbackAddress(cl.Addr) {
		return true
	}
	return len(connectedWorkers(ctx, cl)) > 1 // workers can join even a local run, through a tunnel
}

// SendFilesIfNeeded sends the code and data of a sweep that began on this machine alone, if other machines may now take its trials. A failed
// upload is only a warning, because workers that have the files can still run the sweep.
func (a *Runner) SendFilesIfNeeded(ctx context.Context, cl *home.Client, sweep string) error {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return err
	}
	f, err := sweepfile.ParseRecorded(st)
	if err != nil || !a.SendsFiles(ctx, cl, f) {
		return nil //nolint:nilerr // the coordinator says why it cannot read the file
	}
	err = a.files.SendUnsent(ctx, cl, st, f)
	if ctx.Err() != nil {
		return app.ErrInterrupted
	}
	if err != nil {
		a.Warn("cannot send the code and data of %s to other machines: %s", st.Name, console.ErrorLine(err))
	}
	return nil
}

// resendChangedFiles sends what a repeated run must send. Trials in the user's directory see its edits, so other machines must get them too.
func (a *Runner) resendChangedFiles(ctx context.Context, cl *home.Client, f *sweepfile.File, t Target, st *sweeps.SweepStatus) error {
	// The version of the code does not cover the files that setup reads, which the user may have corrected.
	mayHaveFailed := st.Failed > 0 || len(f.Spec.Setup) > 0
	mayBeFix := (st.Finished == 0 && mayHaveFailed) || t.change.Has("setup")
	if (f.HasUnsentFiles(st.Sweep) || mayBeFix) && a.SendsFiles(ctx, cl, f) {
		return a.files.ResendCodeAndData(ctx, cl, st, f)
	}
	return a.files.RefreshSnapshot(ctx, cl, st)
}

// reportWhereSweepRuns says which other process runs a sweep, and which flags therefore have no effect.
func (a *Runner) reportWhereSweepRuns(cl *home.Client, f *sweepfile.File, name string) {
	switch {
	case cl.OverSSH():
		a.Note("%s runs on %s; --home %s selects this machine instead", name, cl.Addr, shell.Quote(a.Config.Home))
	case a.Config.IsLongLivedCoordinator(cl):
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
	if cl.OverSSH() || a.Config.IsLongLivedCoordinator(cl) { // otherwise they apply when this process takes over
		a.warnOfWorkerFlags(f)
	}
}

// addWorkerFlags adds the flags of this process's worker, and remembers them for warnOfWorkerFlags.
func (a *Runner) addWorkerFlags(f *pflag.FlagSet) {
	own := pflag.NewFlagSet("worker", pflag.ContinueOnError)
	own.SortFlags = false
	config.AddWorkerFlags(own)
	own.VisitAll(func(flag *pflag.Flag) { a.workerFlags = append(a.workerFlags, flag) })
	f.AddFlagSet(own)
}

// warnOfWorkerFlags warns of the worker flags on the command line. The environment and the config file also serve other commands.
func (a *Runner) warnOfWorkerFlags(f *sweepfile.File) {
	for _, flag := range a.workerFlags {
		switch {
		case !flag.Changed || flag.Name == "gpus": // reportWhereSweepRuns has a better hint
		case flag.Name != "slots":
			a.Warn("--%s has no effect, because the coordinator's workers have their own settings\n"+
				"hint: pass it when you start the workers, or use a separate --home", flag.Name)
		case f.Spec.MaxConcurrentTrials == 0 || f.Spec.MaxConcurrentTrials > a.Config.Slots:
			a.Warn("--slots %d has no effect, because the coordinator's workers have their own slots\n"+
				"hint: to limit this sweep, set max_concurrent_trials in the sweep file", a.Config.Slots)
		}
	}
}

// Location says where the trials of a new run would be. swath.optimize must know that before it saves its objective.
type Location struct {
	MayRunRemotely bool   `json:"away"`  // other machines may run them
	Login          string `json:"login"` // the ssh://HOST of their coordinator; empty for the home's
}

// LocateTrials returns where the trials of a new run would be.
func (a *Runner) LocateTrials(ctx context.Context) (Location, error) {
	if login := a.Config.SSHLoginAddress(); login != "" {
		return Location{MayRunRemotely: true, Login: login}, nil
	}
	cl, err := a.Config.ConnectToHome(ctx, home.ToRun)
	if cl == nil || err != nil {
		return Location{}, err
	}
	defer cl.Close()
	return Location{MayRunRemotely: a.sendsOptunaObjective(ctx, cl)}, nil
}
