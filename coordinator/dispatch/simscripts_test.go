package dispatch

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// In these clusters, an outcome depends on the trial as well as on the place, and trials take minutes. The first worker is healthy. No user
// helps, and yet every sweep must end, or pause because its script looks broken. checkBlame applies as in all simulations.
func TestSimulationWithFailingTrials(t *testing.T) {
	first, count := *simFirst, *simSeeds
	var trace func(string, ...any)
	if *simSeed != 0 {
		first, count, trace = *simSeed, 1, t.Logf
	}
	steps, blamed, paused := 0, 0, 0
	for seed := first; seed < first+count; seed++ {
		s := newSimWithScripts(seed, trace)
		if err := s.runUnattended(); err != nil {
			t.Errorf("seed %d, step %d: %v\nreplay it with go test ./coordinator/dispatch -run %s -sim.seed %d", seed, s.steps, err, t.Name(), seed)
		}
		steps += s.steps
		for _, sw := range s.disk.sweeps {
			blamed += len(sw.Exclusions) + len(sw.GPUFaults)
			if sw.State == sweeps.SweepPaused {
				paused++
			}
		}
	}
	t.Logf("%d seeds from %d on, %d steps, %d blamed places, %d paused sweeps", count, first, steps, blamed, paused)
	if count >= 20 && blamed == 0 {
		t.Error("no place was blamed, so no proof was checked")
	}
}

// simFailure is a way in which attempts fail.
type simFailure struct {
	outcome    sweeps.Outcome
	isLate     bool // it comes during the training, after the first metrics
	namesTrial bool // its message differs from trial to trial
}

func exitWith(message string) sweeps.Outcome {
	return sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: message}
}

var (
	// placeFailures may be caused by a trial or by a worker.
	placeFailures = []sweeps.Outcome{
		exitWith("AssertionError: embed_dim must be divisible by num_heads"),
		exitWith("FileNotFoundError: No such file or directory"),
		exitWith("ModuleNotFoundError: No module named 'flash_attn'"),
		exitWith("RuntimeError: CUDA error: device-side assert triggered"),
		{Class: sweeps.ClassSignal, ExitCode: -1, Message: "segmentation fault"},
		{Class: sweeps.ClassOOM, ExitCode: -1, Message: "out of memory"},
		{Class: sweeps.ClassOOM, ExitCode: 1, Message: gpuIsFull, Device: true},
		{Class: sweeps.ClassTimeout, ExitCode: -1, Message: "exceeded its time limit"},
	}
	trialFailures = append([]sweeps.Outcome{
		{Class: sweeps.ClassDiverged, ExitCode: -1, Message: "the loss is NaN"},
		{Class: sweeps.ClassSpec, ExitCode: 64, Message: "invalid configuration"},
	}, placeFailures...)
	gpuFailures = []sweeps.Outcome{exitWith("CUDA error: unknown error"), exitWith("Bus error"), exitWith(sweeps.SelfCheckFailed)}
)

func (s *sim) drawFailure(outcomes []sweeps.Outcome) simFailure {
	f := simFailure{outcome: outcomes[s.rng.IntN(len(outcomes))], isLate: s.rng.IntN(4) == 0, namesTrial: s.rng.IntN(3) == 0}
	f.isLate = f.isLate || f.outcome.Class == sweeps.ClassTimeout || f.outcome.Class == sweeps.ClassDiverged
	return f
}

// simScript says how the trials of a sweep end in a healthy place.
type simScript struct {
	trainTime time.Duration // on average
	failure   simFailure
	invalid   map[int64]bool // the trials that always fail
	isBlock   bool           // these are the trials with one value of the first parameter
	chance    int            // in 100, other attempts that fail
}

func (s *sim) drawScript(p simPlan) simScript {
	script := simScript{
		trainTime: []time.Duration{20 * time.Second, 2 * time.Minute, 15 * time.Minute}[s.rng.IntN(3)],
		failure:   s.drawFailure(trialFailures), invalid: map[int64]bool{},
	}
	block, column, percent := s.rng.Int64N(p.n/p.blockSize), s.rng.Int64N(p.blockSize), s.rng.IntN(80)
	isInvalid := func(int64) bool { return false }
	switch s.rng.IntN(10) {
	case 0, 1, 2:
		script.isBlock = true
		isInvalid = func(i int64) bool { return i/p.blockSize == block }
	case 3: // a corner of the grid, such as large models with large batches
		isInvalid = func(i int64) bool { return i/p.blockSize >= block && i%p.blockSize >= column }
	case 4: // a region, as a random search meets it
		isInvalid = func(int64) bool { return s.rng.IntN(100) < percent }
	case 5: // all from some point on, as when an adaptive search is drawn into a region, or the script is broken
		isInvalid = func(i int64) bool { return i/p.blockSize >= block }
	case 6, 7:
		script.chance = []int{10, 30, 60}[s.rng.IntN(3)]
	}
	for i := range p.n {
		if isInvalid(i) {
			script.invalid[i] = true
		}
	}
	return script
}

// simDefect makes all attempts on a worker, or on one GPU, fail for some time.
type simDefect struct {
	worker      sweeps.WorkerID
	device      sweeps.Device
	from, until time.Time
	failure     simFailure
}

func (d simDefect) affects(now time.Time, w *simWorker, gpus []sweeps.GPUShare) bool {
	usesDevice := slices.ContainsFunc(gpus, func(share sweeps.GPUShare) bool { return w.device(share.GPU) == d.device })
	return (w.ID == d.worker || usesDevice) && !now.Before(d.from) && now.Before(d.until)
}

// addDefect breaks a place from the start or later, and sometimes repairs it.
func (s *sim) addDefect(d simDefect) {
	d.from, d.until = s.now, s.now.AddDate(1, 0, 0)
	if s.rng.IntN(2) == 0 {
		d.from = s.now.Add(s.upTo(20 * time.Minute))
	}
	if s.rng.IntN(3) == 0 {
		d.until = d.from.Add(s.upTo(30 * time.Minute))
	}
	s.logf("defect %+v", d)
	s.defects = append(s.defects, d)
}

func newSimWithScripts(seed uint64, trace func(string, ...any)) *sim {
	s := newSim(seed, trace)
	s.calm, s.unattended = true, true
	s.cfg = DefaultConfig()
	s.cfg.Lease = 20 * time.Minute // ticks and heartbeats would otherwise be most of the steps
	s.state, s.mail = New(s.cfg), nil
	clear(s.subs)
	s.scripts = map[sweeps.SweepID]simScript{}
	requests := []sweeps.Resources{{}, {NoGPU: true}, {NoGPU: true}, {GPUs: 1}, {GPUs: 1}, {GPUs: 0.5}, {GPUs: 2}}
	hasDefects := s.rng.IntN(2) == 0
	for i, w := range s.workers {
		s.logf("%+v", w.Worker)
		switch {
		case !hasDefects:
		case i > 0 && s.rng.IntN(2) == 0:
			s.addDefect(simDefect{worker: w.ID, failure: s.drawFailure(placeFailures)})
		case len(w.GPUs) > 1 && s.rng.IntN(3) == 0:
			s.addDefect(simDefect{device: w.device(w.GPUs[0].ID), failure: s.drawFailure(gpuFailures)})
			requests = slices.DeleteFunc(requests, func(r sweeps.Resources) bool { return r.GPUs > 1 }) // no two healthy ones may be left
		}
	}
	for i := range 1 + s.rng.IntN(3) {
		s.submitScript(sweeps.SweepID(fmt.Sprintf("s%d", i)), requests[s.rng.IntN(len(requests))])
	}
	return s
}

func (s *sim) submitScript(id sweeps.SweepID, request sweeps.Resources) {
	plan := gridPlan(2+s.rng.Int64N(3), 1+s.rng.Int64N(14))
	policy := Policy{Resources: request, Retries: s.rng.IntN(3) / 2, NoPrefetch: s.rng.IntN(4) == 0, BuiltIn: s.rng.IntN(4) == 0}
	if s.rng.IntN(3) == 0 {
		policy.Searches, policy.Promotes = true, s.rng.IntN(3) == 0
	} else {
		policy.GridSizes = plan.gridSizes()
	}
	if s.rng.IntN(6) == 0 {
		policy.MaxConcurrentTrials = 1 + s.rng.IntN(4)
	}
	s.plans[id], s.scripts[id] = plan, s.drawScript(plan)
	s.logf("script of %s: %+v", id, s.scripts[id])
	user := []string{"anna", "ben"}[s.rng.IntN(2)]
	s.subs[id] = Submit{Sweep: &sweeps.Sweep{ID: id, Name: string(id), By: user}, Plan: plan, Policy: policy}
	s.post(nil, s.subs[id])
}

// runScript decides how and when an attempt ends.
func (s *sim) runScript(w *simWorker, ref sweeps.AttemptRef, a *simAttempt) {
	script := s.scripts[ref.Sweep]
	a.outcome, a.length = sweeps.Outcome{Class: sweeps.ClassOK}, script.trainTime*3/4+s.upTo(script.trainTime/2)
	failure := script.failure
	defect := slices.IndexFunc(s.defects, func(d simDefect) bool { return d.affects(s.now, w, a.gpus) })
	if defect >= 0 {
		failure = s.defects[defect].failure
	} else if !script.invalid[ref.Index] && s.rng.IntN(100) >= script.chance {
		return
	}
	a.outcome = failure.outcome
	a.outcome.Device = a.outcome.Device && len(a.gpus) > 0
	if failure.namesTrial && !a.outcome.Device {
		a.outcome.Message += fmt.Sprintf(" in run %c%d", 'a'+rune(ref.Index%26), ref.Index)
	}
	switch {
	case a.outcome.Class == sweeps.ClassTimeout:
		a.length = script.trainTime * 3 / 2
	case failure.isLate:
		a.length = time.Second + s.upTo(a.length)
	default:
		a.length, a.printsNoMetric = time.Second+s.upTo(5*time.Second), true
	}
}

// runUnattended runs until no sweep can continue without a user. Meanwhile, the coordinator may restart, and a worker may leave.
func (s *sim) runUnattended() error {
	restartStep, leaveStep := s.rng.IntN(2000), s.rng.IntN(2000)
	for deadline := s.now.AddDate(0, 0, 4); !s.needsNoMoreSteps(); s.steps++ {
		if s.now.After(deadline) || s.steps > 50_000 {
			return s.describeStall()
		}
		if s.steps == restartStep {
			s.restartWithStreams()
		}
		if last := s.workers[len(s.workers)-1]; s.steps == leaveStep && len(s.workers) > 1 {
			s.logf("%s is lost", last.ID)
			s.post(last, WorkerDisconnected{last.ID, last.session})
			last.gone, last.connected = true, false
		}
		s.skipIdleTime()
		s.step()
		if s.steps%8 == 0 { // explanations are slow to format
			s.query()
		}
		if err := errors.Join(append(s.errs, s.state.Check())...); err != nil {
			return err
		}
	}
	if s.finished() {
		return s.verdict()
	}
	for _, sw := range s.state.sweepOrder {
		s.checkPause(sw.Sweep)
	}
	return errors.Join(s.errs...)
}

func (s *sim) needsNoMoreSteps() bool {
	isRunning := func(sw *sweep) bool { return sw.State != sweeps.SweepPaused || len(sw.running) > 0 }
	return len(s.disk.sweeps) == len(s.subs) && s.forgotten() && !slices.ContainsFunc(s.state.sweepOrder, isRunning)
}

// skipIdleTime moves the clock to the next moment at which something happens.
func (s *sim) skipIdleTime() {
	next := s.state.NextWake()
	if len(s.mail) > 0 || s.state.HasMoreWork() {
		return
	}
	for _, w := range s.workers {
		if w.gone {
			continue
		}
		if !w.connected {
			return
		}
		s.startQueued(w)
		for _, a := range w.held {
			if due := maxTime(a.ends, a.data); (!a.ends.IsZero() || due.After(s.now)) && due.Before(next) {
				next = due
			}
		}
	}
	if len(s.mail) == 0 {
		s.now = maxTime(s.now, next)
	}
}

func (s *sim) describeStall() error {
	var errs []error
	for _, sw := range s.state.sweepOrder {
		errs = append(errs, fmt.Errorf("sweep %s is %s with %+v: %q", sw.ID, sw.State, sw.Counts, s.state.ExplainNext(s.now, sw.ID)))
	}
	return fmt.Errorf("sweeps do not end: %w", errors.Join(errs...))
}

// checkPause checks that the script of a sweep that stays paused looks broken.
func (s *sim) checkPause(sw *sweeps.Sweep) {
	script := s.scripts[sw.ID]
	failures, ownFailures, runTime := 0, 0, time.Duration(0)
	for _, t := range s.disk.rows(sw.ID) {
		if t.State != sweeps.TrialFailed {
			continue
		}
		failures++
		runTime += t.Ended.Sub(t.Started)
		if script.invalid[t.Index] || script.chance > 0 {
			ownFailures++
		}
	}
	isExplained := script.isBlock && !script.failure.isLate && !s.subs[sw.ID].Policy.Searches && failures == ownFailures
	// While other sweeps hold the healthy GPUs, nothing can tell such a GPU from a broken script. See State.endGPUStall.
	mayLackComparison := len(s.subs) > 1 && slices.ContainsFunc(s.defects, func(d simDefect) bool {
		return d.worker == "" && !deviceErrors().MatchString(d.failure.outcome.Message)
	})
	switch {
	case ownFailures == 0 && !mayLackComparison:
		s.failf("sweep %s is paused for the failures of broken places: %s", sw.ID, sw.Reason)
	case sw.PausedForFailures && sw.Counts.Finished > 0:
		s.failf("sweep %s stays paused although a trial has finished: %s", sw.ID, sw.Reason)
	case isExplained && runTime < 30*time.Minute:
		s.failf("grid %s is paused for one invalid value: %s", sw.ID, sw.Reason)
	}
}
