package dispatch

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

const (
	scoredSweep    sweeps.SweepID = "s"
	colleagueSweep sweeps.SweepID = "colleague"

	// minFailuresBeforeRestart is how many trials fail in an outage before the coordinator may restart.
	minFailuresBeforeRestart = 3
	// maxNightSteps ends a night in which the dispatcher wakes without end.
	maxNightSteps = 100_000
	// nightActivityInterval is longer than that of real workers, which would be most of the computation.
	nightActivityInterval = 2 * time.Minute
)

// clusterShape is a column of the scorecard.
type clusterShape struct {
	name           string
	workers, slots int
	colleagueTime  time.Duration // for which a colleague's trial occupies the first worker
	hasGPUs        bool          // each slot has one, and each trial requests one
	hasPruner      bool          // it stops half of the trials
}

var clusterShapes = []clusterShape{
	{name: "1 slot", workers: 1, slots: 1},
	{name: "1x4 slots", workers: 1, slots: 4},
	{name: "4 workers", workers: 4, slots: 1},
	{name: "2, 1 busy for a day", workers: 2, slots: 1, colleagueTime: 24 * time.Hour},
	{name: "2, 1 busy for 3 days", workers: 2, slots: 1, colleagueTime: 72 * time.Hour}, // the sweep could end before that trial
	{name: "2x2 GPUs", workers: 2, slots: 2, hasGPUs: true},
	{name: "2 workers, pruner", workers: 2, slots: 1, hasPruner: true},
}

// randomPlan has no values in common between its trials.
type randomPlan struct{ simPlan }

func (randomPlan) At(i int64) (sweeps.PlannedTrial, error) {
	return sweeps.PlannedTrial{Index: i, ID: simIDs[i], Params: sweeps.Params{"lr": float64(i) / 100}}, nil
}

// nightAttempt is an attempt that a worker holds.
type nightAttempt struct {
	Start
	fate
	began, ends time.Duration
	prunedAt    time.Duration // when the pruner will ask to stop it
	outcome     sweeps.Outcome
	pace        sweeps.Pace
	isHung      bool // by the rule for hangs
}

// night is one unattended sweep. It plays the workers, the store, the search and the pruner.
type night struct {
	*luck
	t          *testing.T
	misfortune misfortune
	shape      clusterShape
	seed       uint64
	planned    []fate

	state       *State
	submissions map[sweeps.SweepID]Submit // with the records that the dispatcher uses
	store       nightStore
	workers     []sweeps.Worker
	sessions    uint64
	running     []*nightAttempt

	failedInOutage map[int64]bool
	isTrained      map[int64]bool // the latest attempt has trained as far as it should
	finished       sweeps.FinishedTrials
	hasRestarted   bool
	wastedTime     time.Duration
	result         score
}

// runNight runs a sweep until it ends, stays paused, or is long overdue.
func runNight(t *testing.T, m misfortune, shape clusterShape, seed uint64) score {
	n := &night{
		luck: newLuck(seed, shape.hasPruner), t: t, misfortune: m, shape: shape, seed: seed,
		state: New(nightConfig()), submissions: map[sweeps.SweepID]Submit{}, store: newNightStore(),
		failedInOutage: map[int64]bool{}, isTrained: map[int64]bool{},
	}
	n.planned = n.plannedFates(m)
	n.begin()
	deadline := 2*n.plannedWork() + 150*time.Hour
	for range maxNightSteps {
		n.settle()
		if n.isRestartDue() {
			n.restart()
			n.settle()
		}
		if n.isIdleInPause() {
			n.result.stopHours = cmp.Or(n.result.stopHours, (n.now - n.outageFrom).Hours())
		}
		staysPaused := n.isIdleInPause() && len(n.running) == 0 // the end of the colleague's trial may still change something
		if n.record().State.Terminal() || staysPaused || n.now >= deadline {
			return n.finalScore()
		}
		n.advanceTo(n.measureUntil(min(deadline, n.nextEvent())))
	}
	n.must(fmt.Errorf("the dispatcher still wakes after %d steps", maxNightSteps))
	return score{}
}

func nightConfig() Config {
	cfg := DefaultConfig()
	cfg.Lease = forever // heartbeats would otherwise be most of the steps
	return cfg
}

func (n *night) clock() time.Time { return time.Unix(1_700_000_000, 0).UTC().Add(n.now) }

func (n *night) record() *sweeps.Sweep { return n.submissions[scoredSweep].Sweep }

func (n *night) isIdleInPause() bool {
	return n.record().State == sweeps.SweepPaused && n.record().Counts.Running == 0
}

func (n *night) must(err error) {
	if err != nil {
		n.t.Fatalf("%s, seed %d, after %s: %v", n.shape.name, n.seed, n.now, err)
	}
}

func (n *night) step(event Event) { n.must(n.state.Step(n.clock(), event)) }

// begin connects the workers and submits the sweeps.
func (n *night) begin() {
	for i := range n.shape.workers {
		name := fmt.Sprint("w", i)
		w := sweeps.Worker{ID: sweeps.WorkerID(name), Name: name, Slots: n.shape.slots}
		if n.shape.hasGPUs {
			w = withGPUs(name, n.shape.slots)
			w.Agent.Host = name
		}
		n.workers = append(n.workers, w)
		n.connect(w)
		if i == 0 && n.shape.colleagueTime > 0 {
			n.submit(submission(colleagueSweep, 1, Policy{}))
			n.settle()
		}
	}
	sub := submission(scoredSweep, scoreTrials, Policy{Searches: n.misfortune.method == scoreSearch, Objective: "loss"})
	grid := gridPlan(scoreBlocks, scoreBlockSize)
	if n.misfortune.method == scoreGrid {
		sub.Plan, sub.Policy.GridSizes = grid, grid.gridSizes()
	} else {
		sub.Plan = randomPlan{grid}
	}
	if n.shape.hasGPUs {
		sub.Policy.Resources.GPUs = 1
	}
	n.submit(sub)
}

func (n *night) submit(sub Submit) {
	n.submissions[sub.Sweep.ID] = sub
	n.step(sub)
}

func (n *night) connect(w sweeps.Worker) {
	n.sessions++
	hello := Hello{Worker: w, Session: n.sessions, GPUs: map[sweeps.AttemptRef][]sweeps.GPUShare{}}
	hello.Worker.GPUs = slices.Clone(w.GPUs)
	for _, a := range n.running {
		if a.Worker != w.ID {
			continue
		}
		hello.Attempts = append(hello.Attempts, a.Ref)
		if len(a.GPUs) > 0 {
			hello.GPUs[a.Ref] = a.GPUs
		}
	}
	n.step(hello)
}

// settle assigns trials, commits the changes and answers the effects, until the dispatcher has nothing more to say.
func (n *night) settle() {
	for {
		n.state.Assign(n.clock())
		n.commit(n.state.TakeChanges())
		effects := n.state.TakeEffects()
		if len(effects) == 0 {
			break
		}
		for _, effect := range effects {
			n.answer(effect)
		}
	}
	if n.seed < checkedSeeds {
		n.must(n.state.Check())
	}
}

func (n *night) commit(changes Changes) {
	if n.awaitsRestart() { // nothing else reads these records, and encoding them is slow
		n.must(n.store.writeSweeps(changes.Sweeps))
	}
	n.store.writeTrials(changes.Trials)
	for _, t := range changes.Trials {
		if t.Sweep == scoredSweep {
			n.finished.Add(t, n.plannedLength(t.Index))
		}
	}
	for _, sw := range changes.Sweeps {
		isExcluded := slices.ContainsFunc(sw.Exclusions, func(x sweeps.Exclusion) bool { return n.isHealthy(x.Name) })
		losesGPU := slices.ContainsFunc(sw.GPUFaults, func(f sweeps.GPUFault) bool { return n.isHealthy(f.Worker) })
		if isExcluded || losesGPU {
			n.result.blamed = 1
		}
	}
}

func (n *night) isLastWorker(name string) bool { return name == n.workers[len(n.workers)-1].Name }

func (n *night) isHealthy(name string) bool { return n.now < n.brokenFrom || !n.isLastWorker(name) }

func (n *night) answer(effect Effect) {
	switch e := effect.(type) {
	case Start:
		n.start(e)
	case Stop:
		n.stop(e.Ref, sweeps.Outcome{Class: cmp.Or(e.Class, sweeps.ClassCancelled), Cause: e.Cause, ExitCode: -1, Message: e.Message})
	case Forget:
		n.stop(e.Ref, sweeps.Outcome{Class: sweeps.ClassLost, ExitCode: -1})
	case Propose:
		trial, err := n.submissions[e.Sweep].Plan.At(e.Index)
		n.step(TrialProposed{Sweep: e.Sweep, Index: e.Index, Question: e.Question, Trial: trial, Err: err})
	}
}

func (n *night) start(e Start) {
	a := &nightAttempt{Start: e, fate: fate{length: n.shape.colleagueTime, share: 1}, began: n.now, prunedAt: forever, outcome: succeeded}
	if e.Ref.Sweep == scoredSweep {
		a.fate = n.fateOf(n.misfortune, e.Ref.Index, n.isLastWorker(string(e.Worker)))
		n.starts++
	}
	a.ends = n.now + a.runTime()
	switch {
	case a.isPruned:
		a.prunedAt, a.ends = a.ends, forever // only the dispatcher's Stop ends it
	case a.hangs:
		a.ends = forever
	case a.inSetup:
		a.outcome = sweeps.Outcome{Class: sweeps.ClassLost, ExitCode: -1, SetupFailed: true, Message: fmt.Sprintf("the setup of worker %s failed: %s", e.Worker, a.err)}
	case a.err != "":
		a.outcome = exitWith(a.err)
	}
	n.running = append(n.running, a)
	if !a.inSetup {
		n.step(AttemptStarted{Worker: e.Worker, Ref: e.Ref})
	}
	if n.misfortune.method == scoreSearch && e.Ref.Attempt == 1 && n.isSearchMisled() {
		n.result.misled++
	}
}

// isSearchMisled reports whether a valid configuration counts as a bad result.
func (n *night) isSearchMisled() bool {
	for i, t := range n.store.trials[scoredSweep] {
		if t.State == sweeps.TrialFailed && !t.FailedTransiently() && n.planned[i].hasResult() {
			return true
		}
	}
	return false
}

// stop ends an attempt at the dispatcher's request, if a worker still holds it.
func (n *night) stop(ref sweeps.AttemptRef, outcome sweeps.Outcome) {
	for _, a := range n.running {
		if a.Ref != ref {
			continue
		}
		deservesStop := (a.hangs || a.isPruned) && n.now >= a.began+a.runTime()
		if !deservesStop {
			n.result.honestStops++
		}
		a.ends, a.outcome = n.now, outcome
	}
}

// nextEvent returns when an attempt or the dispatcher next has something to do.
func (n *night) nextEvent() time.Duration {
	next := forever
	if wake := n.state.NextWake(); !wake.IsZero() {
		next = n.now + max(0, wake.Sub(n.clock()))
	}
	for _, a := range n.running {
		next = min(next, a.ends, a.prunedAt)
	}
	return next
}

// measureUntil plays the workers' measurements of silence up to the next event. It returns that time, or an earlier one at which an attempt
// begins to count as hung. It skips the rows whose attempts neither hang nor are slow.
func (n *night) measureUntil(next time.Duration) time.Duration {
	if n.misfortune.kind != kindHang && n.misfortune.kind != kindHarmless {
		return next
	}
	for at := n.now.Truncate(nightActivityInterval) + nightActivityInterval; at < next; at += nightActivityInterval {
		for _, a := range n.running {
			if a.Ref.Sweep != scoredSweep || a.isHung {
				continue
			}
			age, metrics := at-a.began, map[string]sweeps.Summary{}
			epochs := a.epochsAfter(age)
			if epochs > 0 {
				metrics["loss"] = sweeps.Summary{Count: epochs, LastStep: epochs}
			}
			a.pace = a.pace.Update(sweeps.Activity{Age: age, Silence: age - a.timeOfEpoch(epochs)}, metrics)
			a.isHung = a.pace.MayHang() && n.countsAsHung(a)
			if a.isHung {
				next = at
			}
		}
	}
	return next
}

// countsAsHung applies the rules like a coordinator that has seen no pause, as after a restart.
func (n *night) countsAsHung(a *nightAttempt) bool {
	length, past := n.plannedLength(a.Ref.Index), n.store.trials[scoredSweep][a.Ref.Index].Past
	isHungRetry := slices.Contains(n.record().RetriedCrashes, a.Ref.Index) && a.pace.IsHungRetry(n.finished, length, 0, past)
	return isHungRetry || a.pace.IsHung(n.finished, length, 0, "loss")
}

func (n *night) plannedLength(trial int64) sweeps.PlannedLength {
	return sweeps.PlannedLength{"epochs": float64(n.planned[trial].plannedEpochs())}
}

func (n *night) advanceTo(next time.Duration) {
	n.now = next
	n.step(Tick{})
	for _, a := range slices.Clone(n.running) {
		switch {
		case a.ends <= n.now:
			n.exit(a)
		case a.isHung:
			n.step(AttemptHung{Ref: a.Ref, Cause: sweeps.CauseSilence, Message: "it hangs"})
		case a.prunedAt <= n.now:
			const reason = "worse than the median"
			a.prunedAt = forever
			n.step(PruningDecision{Ref: a.Ref, Pruning: sweeps.Pruning{Stop: reason, Values: prunedShare * scoreEpochs}})
			n.step(EndEarly{Ref: a.Ref, Reason: reason})
		}
	}
}

func (n *night) exit(a *nightAttempt) {
	n.running = slices.DeleteFunc(n.running, func(other *nightAttempt) bool { return other == a })
	ran := n.now - a.began
	epochs := a.epochsAfter(ran)
	exited := AttemptExited{Worker: a.Worker, Ref: a.Ref, Outcome: a.outcome, Ran: ran}
	if a.inSetup {
		exited.Ran = 0
	}
	if epochs > 0 {
		exited.Metrics = map[string]sweeps.Summary{"loss": {Count: epochs}}
	}
	n.step(exited)
	if a.Ref.Sweep != scoredSweep {
		return
	}
	n.isTrained[a.Ref.Index] = epochs == a.plannedEpochs() || a.isPruned
	if a.Ref.Attempt > 1 && !a.outcome.OK() && !a.isPruned {
		n.wastedTime += ran
	}
	if a.err != "" {
		n.result.failedHours += ran.Hours()
	}
	if a.inOutage {
		n.failedInOutage[a.Ref.Index] = true
	}
}

func (n *night) awaitsRestart() bool { return n.misfortune.restarts && !n.hasRestarted }

// isRestartDue reports whether the coordinator restarts now. The seed chooses after how many failed trials, up to 12, so that restarts come
// both before and after a rule for failures has acted. The restart comes earlier if this is the last chance in the outage.
func (n *night) isRestartDue() bool {
	failures := len(n.failedInOutage)
	if !n.awaitsRestart() || failures < minFailuresBeforeRestart || n.record().State.Terminal() {
		return false
	}
	isLastChance := n.nextEvent() >= n.outageUntil || n.isIdleInPause() || n.record().Next >= scoreTrials
	return isLastChance || failures >= minFailuresBeforeRestart+int(n.seed%10)
}

// restart replaces the dispatcher by one that knows only what the store has, and lets the workers connect again.
func (n *night) restart() {
	n.hasRestarted = true
	n.state = New(nightConfig())
	for _, id := range slices.Sorted(maps.Keys(n.submissions)) {
		record, trials, err := n.store.read(id)
		n.must(err)
		sub := n.submissions[id]
		sub.Sweep = record
		n.submissions[id] = sub
		n.state.RegisterName(id, record.Name)
		if !record.State.Terminal() {
			n.state.Restore(n.clock(), sub, trials)
		}
	}
	for _, w := range n.workers {
		n.connect(w)
	}
}

func (n *night) plannedWork() (work time.Duration) {
	for _, f := range n.planned {
		work += f.runTime()
	}
	return work
}

// idealLength is the makespan if each trial runs once, in order, and no time is lost except to an outage and a broken worker.
func (n *night) idealLength() (length time.Duration) {
	freeAt := make([]time.Duration, n.shape.workers*n.shape.slots) // the slots of the last worker come first
	freeAt[len(freeAt)-1] = n.shape.colleagueTime
	for _, f := range n.planned {
		for i := range n.shape.slots {
			if freeAt[i] >= n.brokenFrom {
				freeAt[i] = forever
			}
		}
		i := slices.Index(freeAt, slices.Min(freeAt))
		if freeAt[i] >= n.outageFrom {
			freeAt[i] = max(freeAt[i], n.outageUntil)
		}
		freeAt[i] += f.runTime()
		length = max(length, freeAt[i])
	}
	return length
}

func (n *night) finalScore() score {
	result := n.result
	finished := 0
	for i, t := range n.store.trials[scoredSweep] {
		if t.State == sweeps.TrialFinished && n.isTrained[i] {
			finished++
		}
	}
	result.nights = 1
	result.finished = float64(finished) / float64(max(1, countFunc(n.planned, fate.hasResult)))
	result.waste = n.wastedTime.Seconds() / n.plannedWork().Seconds()
	result.stopHours = cmp.Or(result.stopHours, (n.now - n.outageFrom).Hours())
	// After another misfortune, a worker may be suspended already, so that too few trials meet the outage.
	isOutageMissed := len(n.misfortune.causes) > 1 && len(n.failedInOutage) < minFailuresBeforeRestart
	if n.awaitsRestart() && !isOutageMissed {
		result.missedRestart = 1
	}
	switch state := n.record().State; {
	case state.Terminal():
		result.ended = 1
		result.makespan = n.now.Seconds() / n.idealLength().Seconds()
	case state == sweeps.SweepPaused:
		result.paused = 1
	default:
		result.hung = 1
	}
	return result
}

// nightStore has copies of what the dispatcher has committed.
type nightStore struct {
	sweeps map[sweeps.SweepID][]byte // as JSON, like in the real store
	trials map[sweeps.SweepID]map[int64]*sweeps.Trial
}

func newNightStore() nightStore {
	return nightStore{
		sweeps: map[sweeps.SweepID][]byte{},
		trials: map[sweeps.SweepID]map[int64]*sweeps.Trial{scoredSweep: {}, colleagueSweep: {}},
	}
}

func (s nightStore) writeSweeps(records []*sweeps.Sweep) error {
	for _, record := range records {
		encoded, err := json.Marshal(record)
		if err != nil {
			return err
		}
		s.sweeps[record.ID] = encoded
	}
	return nil
}

func (s nightStore) writeTrials(trials []*sweeps.Trial) {
	for _, t := range trials {
		s.trials[t.Sweep][t.Index] = copyTrial(t)
	}
}

// read returns a sweep's record and all its trials, also those that have ended.
func (s nightStore) read(id sweeps.SweepID) (record *sweeps.Sweep, trials []*sweeps.Trial, err error) {
	for _, i := range sortedIndices(s.trials[id]) {
		trials = append(trials, copyTrial(s.trials[id][i]))
	}
	err = json.Unmarshal(s.sweeps[id], &record)
	return record, trials, err
}

// copyTrial copies a trial, with the maps and slices that the trials of a night have.
func copyTrial(t *sweeps.Trial) *sweeps.Trial {
	clone := *t
	clone.Params = maps.Clone(t.Params)
	clone.Metrics = maps.Clone(t.Metrics)
	clone.Past = slices.Clone(t.Past)
	return &clone
}
