package localrun

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/projectbackup"
	"swath/cli/server"
	"swath/cli/sweepfile"
	"swath/internal/retry"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/worker"
)

// Job is a sweep of the home directory that is run to completion.
type Job struct {
	File *sweepfile.File
	// Choose finds the sweep, or decides on a new one. There is no client if the home does not exist.
	Choose func(context.Context, *home.Client) (Target, error)
	// Begin submits the sweep, or makes trials of it run again. After that, gpuNote describes the GPUs that trials use.
	// Begin reports whether there are trials to wait for.
	Begin        func(ctx context.Context, cl *home.Client, t Target, gpuNote func() (text string, isWarning bool)) (hasTrials bool, err error)
	AsJSON       bool
	Strict       bool            // see progress.Options
	WholeFile    bool            // the job runs the trials of the file, and not only some that the user chose
	target       *Target         // set once the job has begun
	dashboardURL string          // the address of the sweep's dashboard page, for JSON events
	workerReady  <-chan struct{} // see progress.Options
}

// AddFlags adds the flags of commands that may run trials on this machine.
func (a *Runner) AddFlags(f *pflag.FlagSet) {
	config.AddChannelFlag(f)
	a.addWorkerFlags(f)
	config.AddDiskFlags(f)
	server.AddDashboardFlag(f)
	a.host.AddInsecureFlag(f)
	f.Duration("disk-wait", 5*time.Minute, "how long to wait for free space when a full disk stops all trials")
}

// RunJob gives the job to the coordinator that runs on the home. If none runs, this process is the coordinator, with a
// worker. If the other coordinator ends before the job, this process takes over, or restarts a coordinator for Slurm.
func (a *Runner) RunJob(ctx context.Context, j *Job) error {
	defer console.SurviveBrokenPipe()()
	for began := time.Now(); ; {
		cl, err := a.connectToRunningCoordinator(ctx, j)
		if err != nil {
			return err
		}
		if cl == nil && j.target != nil && a.restartHomeCoordinator(ctx) {
			continue
		}
		if cl == nil {
			if err = a.runInProcess(ctx, j); !errors.Is(err, errHomeTaken) {
				return err
			}
			continue
		}
		err = a.runOnExistingCoordinator(ctx, cl, j)
		cl.Close()
		lostCoordinator := errors.Is(err, sweeps.ErrUnavailable) || errors.Is(err, progress.ErrStopped)
		if ctx.Err() != nil || !lostCoordinator {
			return err
		}
		if j.target == nil { // the coordinator may be about to end, and has not got the job
			if time.Since(began) > 5*time.Second {
				return err
			}
			continue
		}
		if home.ConfiguredScheduler(a.Config.Home) == "" { // otherwise, runInProcess refuses
			a.Note("the swath process that ran %s has ended; continuing in this one", j.target.Name)
		}
	}
}

// errHomeTaken means that another process locked the home first.
var errHomeTaken = errors.New("another swath process took the home")

// connectToRunningCoordinator returns a client of the coordinator that runs on the home; nil if none runs. If the job has begun on a
// coordinator that is ending, it waits until it has ended.
func (a *Runner) connectToRunningCoordinator(ctx context.Context, j *Job) (*home.Client, error) {
	for until := time.Now().Add(time.Minute); ; {
		cl, err := a.Config.ConnectToHome(ctx, home.ToRun)
		if j.target == nil || !errors.Is(err, sweeps.ErrUnavailable) || time.Now().After(until) {
			return cl, err
		}
	}
}

// runOnExistingCoordinator gives the job to a coordinator that runs on the home already.
func (a *Runner) runOnExistingCoordinator(ctx context.Context, cl *home.Client, j *Job) error {
	if j.target == nil {
		t, err := j.Choose(ctx, cl)
		if err != nil {
			return err
		}
		mayPrecedeWorkers := (t.Resumed || home.ConfiguredScheduler(a.Config.Home) != "") && a.Config.IsLongLivedCoordinator(cl)
		if !mayPrecedeWorkers {
			if err := a.awaitWorker(ctx, cl); err != nil {
				return err
			}
		}
		a.reportWhereSweepRuns(cl, j.File, t.Name)
		if err := a.applyFileChanges(ctx, cl, j.File, t); err != nil {
			return err
		}
		if err := worker.SaveEnviron(a.Config.Home, t.ID); err != nil {
			return fmt.Errorf("save the environment of %s: %w", t.Name, err)
		}
		hasTrials, err := j.Begin(ctx, cl, t, func() (string, bool) { return j.File.IdleClusterGPUsNote(ctx, cl), true })
		j.target = &t
		if err != nil || !hasTrials {
			return err
		}
	} else if err := wakeUnlessPaused(ctx, cl, j.target.ID); err != nil {
		return err
	}

	// Offer to take the sweep over, so that the other process may exit when its own work is done.
	withdrawOffer := func() {}
	if _, err := a.configureMachineFor(ctx, j); err == nil { // else the other process has to stay
		if f, err := worker.OfferTakeover(a.Config.Home, j.target.ID); err == nil {
			withdrawOffer = func() { _ = f.Close() } // nothing was written
		}
	}
	err := a.followToEnd(ctx, cl, j)
	withdrawOffer() // Windows cannot remove an open file
	if err == nil || errors.Is(err, app.ErrTrialsFailed) {
		worker.ForgetEnviron(a.Config.Home, j.target.ID)
	}
	return err
}

// wakeUnlessPaused makes a new coordinator continue a sweep that it may have left alone so far. A pause outlasts a coordinator.
func wakeUnlessPaused(ctx context.Context, cl *home.Client, id sweeps.SweepID) error {
	st, err := cl.Sweep(ctx, string(id))
	if err == nil && st.State != sweeps.SweepPaused {
		_, err = cl.Resume(ctx, string(id))
	}
	return err
}

// awaitWorker waits a few seconds until the coordinator has a worker: it may have just started. Without a worker the job
// would never run.
func (a *Runner) awaitWorker(ctx context.Context, cl *home.Client) error {
	for until := time.Now().Add(5 * time.Second); ; {
		workers, err := cl.Workers(ctx)
		if err != nil || slices.ContainsFunc(workers, func(w sweeps.WorkerStatus) bool { return w.Connected }) {
			return err
		}
		if time.Now().After(until) {
			return home.InUseError(a.Config.Home)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// configureMachineFor returns this machine, if it can run the job's trials.
// Unless the user has set the slots, it raises them to fill the GPUs.
func (a *Runner) configureMachineFor(ctx context.Context, j *Job) (server.Machine, error) {
	m, err := a.host.ThisMachine(ctx)
	if err != nil {
		return m, err
	}
	if !a.Config.SlotsGiven {
		for _, needs := range j.File.ResourceRequests() {
			a.Config.Slots = max(a.Config.Slots, m.SlotsToFillGPUs(needs))
		}
	}
	if a.listen != "" {
		return m, nil // the workers that join may have what this machine lacks
	}
	return m, m.CheckFits(j.File, a.Config.Slots)
}

// runInProcess works on the job with a coordinator and a worker in this process. It also waits for the other sweeps that
// are submitted to this coordinator meanwhile. If only the sweep of another run is left, that run takes over.
func (a *Runner) runInProcess(ctx context.Context, j *Job) error {
	if home.ConfiguredScheduler(a.Config.Home) != "" && !isOnComputeNode() {
		return fmt.Errorf("%w: this swath home runs its trials in Slurm jobs, but its coordinator is not running\n"+
			"hint: start it with `swath up`; to train on this machine instead, pass another --home", sweeps.ErrUnavailable)
	}
	m, err := a.configureMachineFor(ctx, j)
	if err != nil {
		return err
	}
	if warning := m.OversizedTrialsWarning(j.File); warning != "" && j.WholeFile && a.listen == "" {
		a.Warn("%s", warning)
	}
	target := j.target
	begun := j.target != nil
	if !begun {
		t, err := a.chooseTargetOffline(ctx, j)
		if err != nil {
			return err
		}
		target = &t
	}

	// Start the coordinator and the worker.
	began := time.Now()
	a.Config.Lease = server.DefaultLease
	log := a.WarningLogger()
	isDormant := func(sw *sweeps.Sweep) bool { return sw.ID != target.ID && sw.Created.Before(began) }
	s, dashboard, err := a.startCoordinator(log, isDormant)
	if errors.Is(err, sweeps.ErrConflict) {
		return errHomeTaken
	}
	if err != nil {
		return err
	}
	target.Slots = m.MaxConcurrentTrials(j.File, a.Config.Slots)
	cl, err := s.Client()
	if err != nil {
		return errors.Join(err, s.Stop())
	}
	defer cl.Close()
	if !begun { // before the worker brings trials back, which would keep the resources from changing
		err = a.applyFileChanges(ctx, cl, j.File, *target)
	}
	if err != nil {
		return errors.Join(err, s.Stop())
	}
	ready := make(chan struct{})
	j.workerReady = ready
	agent, stopWorker, err := a.host.StartWorker(ctx, s, m, log, func(sweeps.WorkerID) { close(ready) })
	if err != nil {
		return errors.Join(err, s.Stop())
	}
	stopCollecting := a.host.CollectHandovers(ctx, s, log)
	shutDown := func() error {
		stopCollecting()
		err := stopWorker()
		if err == nil {
			projectbackup.Open(a.Config.Home).RecordStop(target.ID, began)
		}
		return errors.Join(err, s.Stop())
	}

	// Begin or resume the sweep, and follow it. From here on, an error only skips the later steps.
	ctx, stopWatching := a.watchDiskAndAllocation(ctx, s, *target, agent)
	err = a.reportTrialsOfOtherSweeps(ctx, cl, target.ID, ready)
	hasTrials := true
	gpuNote := func() (string, bool) { return m.GPUNote(j.File) }
	switch {
	case err != nil: // it is returned after the shutdown
	case begun:
		_, err = cl.Resume(ctx, string(target.ID))
		if errors.Is(err, sweeps.ErrNotFound) { // the other process ended before it recorded the sweep
			hasTrials, err = j.Begin(ctx, cl, *target, gpuNote)
		}
	default:
		hasTrials, err = j.Begin(ctx, cl, *target, gpuNote)
	}
	j.target = target
	if err == nil && hasTrials {
		if path := "/sweep/" + url.PathEscape(target.Name); j.AsJSON {
			j.dashboardURL = dashboard.AddressForJSON(path)
		} else {
			dashboard.PrintAddress(path)
		}
		err = a.followToEnd(ctx, cl, j)
	}
	if err == nil || errors.Is(err, app.ErrTrialsFailed) {
		waitErr := a.waitForOtherSweeps(ctx, cl, s, target.ID, agent)
		if errors.Is(waitErr, errHandedOver) {
			s.PrepareExit()
			return err // the end of the process frees the home, and leaves the trials running
		}
		err = errors.Join(err, waitErr)
	}

	a.reportUnfinishedSweeps(cl, s, target.ID)
	if watchErr := stopWatching(); watchErr != nil {
		err = watchErr
	}
	return errors.Join(err, shutDown())
}

// chooseTargetOffline finds the job's sweep in the home's files.
func (a *Runner) chooseTargetOffline(ctx context.Context, j *Job) (Target, error) {
	if !home.Exists(a.Config.Home) {
		return j.Choose(ctx, nil)
	}
	cl, err := home.OpenReadOnly(a.Config.Home)
	if errors.Is(err, sweeps.ErrConflict) {
		return Target{}, errHomeTaken
	}
	if err != nil {
		return Target{}, err
	}
	defer cl.Close()
	return j.Choose(ctx, cl)
}

// followToEnd follows the job's sweep to its end.
func (a *Runner) followToEnd(ctx context.Context, cl *home.Client, j *Job) error {
	name := j.target.Name
	isLongLived := a.Config.IsLongLivedCoordinator(cl)
	err := a.progress.Follow(ctx, cl, string(j.target.ID), j.File, progress.Options{
		AsJSON: j.AsJSON, Strict: j.Strict, DashboardURL: j.dashboardURL, ExitOnPause: true, WorkerReady: j.workerReady, Reconnects: cl.OverSSH(),
		RunsSweep: true, StopsSweep: !isLongLived, FirstOwnTrial: j.target.firstOwnTrial,
	})
	isDetached := isLongLived && (errors.Is(err, app.ErrInterrupted) || console.IsBrokenPipe(err))
	switch {
	case (err == nil || errors.Is(err, app.ErrTrialsFailed)) && !j.AsJSON:
		return a.promptForObjective(ctx, cl, j.target.ID, j.File, err)
	case errors.Is(context.Cause(ctx), ErrGaveUp), errors.Is(context.Cause(ctx), sweeps.ErrConflict): // the user is told why
	case isDetached:
		a.Note("\ndetached; %s keeps running on the coordinator\nhint: follow it with `swath watch %s`, or end it with `swath cancel %[2]s`", name, shell.Quote(name))
	case errors.Is(err, app.ErrInterrupted):
		a.Note("\ninterrupted; the results so far are saved\nhint: repeat the command to resume %s", name)
	case console.IsBrokenPipe(err):
		a.Note("stopping, because the output pipe was closed\nhint: repeat the command to resume %s", name)
	}
	return err
}

// otherActiveSweeps returns the sweeps, besides the job's, that the coordinator in this process works on.
func otherActiveSweeps(ctx context.Context, cl *home.Client, s *home.Server, id sweeps.SweepID) (list []*sweeps.SweepStatus, err error) {
	all, err := cl.Sweeps(ctx)
	for _, sw := range all {
		if sw.ID != id && !sw.State.Terminal() && !s.Coordinator.IsDormant(sw.Sweep) {
			list = append(list, sw)
		}
	}
	return list, err
}

// errHandedOver means that another process continues the remaining sweep.
var errHandedOver = errors.New("another swath process took over")

// waitForOtherSweeps waits until the sweeps that were submitted to this process are done, or paused.
func (a *Runner) waitForOtherSweeps(ctx context.Context, cl *home.Client, s *home.Server, id sweeps.SweepID, agent *worker.Agent) error {
	announced := map[sweeps.SweepID]bool{}
	for {
		list, err := otherActiveSweeps(ctx, cl, s, id)
		if ctx.Err() != nil {
			return app.ErrInterrupted
		}
		if len(list) == 1 && agent.CanHandOver(list[0].ID) {
			a.Note("%s continues in the process that submitted it", list[0].Name)
			return errHandedOver
		}
		list = slices.DeleteFunc(list, func(sw *sweeps.SweepStatus) bool {
			return sw.State == sweeps.SweepPaused && sw.Counts.Running == 0
		})
		if err != nil || len(list) == 0 {
			return err
		}
		for _, sw := range list {
			if !announced[sw.ID] {
				announced[sw.ID] = true
				a.Note("waiting for %s, which also runs in this process (%s trials ended); see `swath status %s`", sw.Name, console.EndedOfTotal(sw), sw.Name)
			}
		}
		retry.Wait(ctx, 300*time.Millisecond)
	}
}

// reportUnfinishedSweeps lists the unfinished sweeps, besides the job's, that this process worked on.
func (a *Runner) reportUnfinishedSweeps(cl *home.Client, s *home.Server, id sweeps.SweepID) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	list, err := otherActiveSweeps(ctx, cl, s, id)
	if err != nil {
		a.Warn("cannot list the other sweeps of this process: %s\nhint: see `swath ls`", console.ErrorLine(err))
	}
	for _, sw := range list {
		a.Note("%s has not ended (%s trials ended)\nhint: resume it with `swath resume %s`", sw.Name, console.EndedOfTotal(sw), sw.Name)
	}
}

// A SweepRequest changes a sweep, and returns its new status.
type SweepRequest func(context.Context, *home.Client) (*sweeps.SweepStatus, error)

// ApplyAndRun applies request to a sweep through its coordinator. If no coordinator runs on the home, this process applies it,
// and works on the sweep until it has ended.
func (a *Runner) ApplyAndRun(ctx context.Context, sweep string, asJSON bool, request SweepRequest) error {
	return a.applyAndRun(ctx, sweep, asJSON, false, request)
}

// AddAndRun is [Runner.ApplyAndRun] for a request that adds trials. Only these trials decide whether the results are a failure.
func (a *Runner) AddAndRun(ctx context.Context, sweep string, asJSON bool, request SweepRequest) error {
	return a.applyAndRun(ctx, sweep, asJSON, true, request)
}

func (a *Runner) applyAndRun(ctx context.Context, sweep string, asJSON, addsTrials bool, request SweepRequest) error {
	cl, err := a.Config.Connect(ctx, home.ToWork, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return err
	}
	a.files.WarnOfEdits(cl, st)
	a.files.ReportFileChanges(ctx, cl, st, "")
	if !cl.Offline {
		if err := a.files.CheckCoordinator(ctx, cl); err != nil {
			return err
		}
		if err := a.SendFilesIfNeeded(ctx, cl, sweep); err != nil {
			return err
		}
		defer cl.RenewBackup(ctx, sweep)()
		_, err := request(ctx, cl)
		return err
	}
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return err
	}
	cl.Close()
	firstOwnTrial := int64(0)
	if addsTrials {
		firstOwnTrial = st.Next
	}
	return a.RunJob(ctx, &Job{
		File: f, AsJSON: asJSON,
		Choose: func(context.Context, *home.Client) (Target, error) {
			return Target{ID: st.ID, Name: st.Name, Resumed: true, firstOwnTrial: firstOwnTrial}, nil
		},
		Begin: func(ctx context.Context, cl *home.Client, _ Target, _ func() (string, bool)) (bool, error) {
			st, err := request(ctx, cl)
			return err == nil && st.State != sweeps.SweepPaused && !st.State.Terminal(), err
		},
	})
}

// reportTrialsOfOtherSweeps lists the running trials of other sweeps, whose run was killed. The coordinator knows them once the worker
// has connected.
func (a *Runner) reportTrialsOfOtherSweeps(ctx context.Context, cl *home.Client, id sweeps.SweepID, ready <-chan struct{}) error {
	running := func() (list []*sweeps.SweepStatus, err error) {
		all, err := cl.Sweeps(ctx)
		for _, sw := range all {
			if sw.ID != id && sw.Counts.Running > 0 {
				list = append(list, sw)
			}
		}
		return list, err
	}
	list, err := running()
	if len(list) == 0 {
		return err
	}
	select {
	case <-ready:
	case <-ctx.Done():
	case <-time.After(5 * time.Second): // a slow worker must not delay the run any longer
	}
	if list, err = running(); err != nil {
		return err
	}
	for _, sw := range list {
		a.Note("%s was interrupted, but some of its trials are still running (%d), and use slots until they or this run end\nhint: to resume that sweep, repeat its command",
			sw.Name, sw.Counts.Running)
	}
	return nil
}
