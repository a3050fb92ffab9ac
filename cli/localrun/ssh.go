package localrun

import (
	"context"
	"errors"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/shell"
	"swath/sweeps"
)

// PreferUnfinishedLocalSweep makes the command ignore an SSH login if this machine has an unfinished sweep of the file. Sweeps cannot move between homes,
// and a new one would train the finished trials again.
func (a *Runner) PreferUnfinishedLocalSweep(ctx context.Context, req Request, f *sweepfile.File) error {
	login := a.Config.SSHLoginAddress()
	if login == "" {
		return nil
	}
	cl, err := a.Config.ConnectToHome(ctx, home.ToRead)
	if cl == nil || err != nil {
		return err
	}
	file := *f // findTarget may adapt it to the local sweep
	t, why, err := findTarget(ctx, cl, req, &file)
	cl.Close()
	if err != nil && !errors.Is(err, sweeps.ErrExists) {
		return err
	}
	a.endedLocalSweep = why.completeSweep
	if t.Resumed && t.ended {
		a.endedLocalSweep = t
	}
	if unfinished := t.Resumed && !t.ended; !unfinished || a.loginHasSweep(ctx, t.ID) {
		return nil
	}
	a.Note("%s began on this machine and has not ended, so it continues here\nhint: to start a new sweep on %s instead, add --name", t.Name, login)
	a.Config.HomeFirst = true
	a.ConnFlags = " --home " + shell.Quote(a.Config.Home)
	return nil
}

// loginHasSweep reports whether the login's coordinator is known to have a sweep, which was then restored there from a backup.
func (a *Runner) loginHasSweep(ctx context.Context, id sweeps.SweepID) bool {
	cl, err := a.Config.ConnectToLogin(ctx, home.ShortWait)
	if cl == nil || err != nil {
		return false
	}
	defer cl.Close()
	_, err = cl.Sweep(ctx, string(id))
	return err == nil
}

// reportEndedLocalSweep says that a new sweep at the login repeats a local one, which commands no longer show by default.
func (a *Runner) reportEndedLocalSweep(ctx context.Context, cl *home.Client, t Target) {
	if a.endedLocalSweep.ID == "" || t.Resumed {
		return
	}
	if _, err := cl.Sweep(ctx, string(a.endedLocalSweep.ID)); err == nil { // it was restored there from a backup
		return
	}
	a.Note("note: %s already ran on this machine, and the new sweep on %s does not use its results (see `swath results %[1]s --home %[3]s`)",
		a.endedLocalSweep.Name, cl.Addr, shell.Quote(a.Config.Home))
}

// RunAtLogin gives the job to the coordinator of the SSH login, and follows it. Unlike [Runner.RunJob], it never takes over.
func (a *Runner) RunAtLogin(ctx context.Context, j *Job) error {
	defer console.SurviveBrokenPipe()()
	a.Config.OnDeadCoordinator = func(runScript func() error) { a.restartCoordinator(runScript) }
	cl, err := a.Config.ConnectToLogin(ctx, home.ShortWait)
	if err != nil {
		return err
	}
	defer cl.Close()
	t, err := j.Choose(ctx, cl)
	if err != nil {
		return err
	}
	a.reportWhereSweepRuns(cl, j.File, t.Name)
	a.reportEndedLocalSweep(ctx, cl, t)
	if hasTrials, err := a.beginAtLogin(ctx, cl, j, t); err != nil || !hasTrials {
		return err
	}
	j.target = &t
	return a.followToEnd(ctx, cl, j)
}

func (a *Runner) beginAtLogin(ctx context.Context, cl *home.Client, j *Job, t Target) (hasTrials bool, err error) {
	defer cl.RenewBackup(ctx, string(t.ID))()
	if err := a.applyFileChanges(ctx, cl, j.File, t); err != nil {
		return false, err
	}
	return j.Begin(ctx, cl, t, func() (string, bool) { return j.File.IdleClusterGPUsNote(ctx, cl), true })
}
