package dispatch

import (
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

var (
	simSeeds = flag.Uint64("sim.seeds", testutil.Rounds[uint64](20, 200), "simulation: how many seeds to run")
	simFirst = flag.Uint64("sim.first", 1, "simulation: the first of them")
	simSeed  = flag.Uint64("sim.seed", 0, "simulation: run this seed only, and print every step")
)

// TestSimulation runs whole clusters, each driven by one seed: workers that die, stall,
// repeat, delay, reorder and lie late, agents that are replaced and adopt what runs, machines
// that never come back, a coordinator that crashes and begins again from its disk, a store
// that fails, also in the way that the write happened and the writer saw an error, and users
// who pause, resume, cancel, drain and rerun. After every step the invariants hold and what
// was done is what the records allow; in the end every trial has ended exactly once, and
// every sweep has ended.
//
// A failing seed is replayed, step by step, with -sim.seed N; more are run with -sim.seeds N,
// others with -sim.first N.
func TestSimulation(t *testing.T) {
	if *simSeed != 0 {
		if _, err := simulate(*simSeed, t.Logf); err != nil {
			t.Error(err)
		}
		return
	}
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // many clusters, each of them small
	var next, steps atomic.Uint64
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for !t.Failed() {
				i := next.Add(1) - 1
				if i >= *simSeeds {
					return
				}
				seed := *simFirst + i
				n, err := simulate(seed, nil)
				steps.Add(uint64(n))
				if err != nil {
					t.Errorf("seed %d: %v\nreplay it with go test ./coordinator/dispatch -run TestSimulation$ -sim.seed %d", seed, err, seed)
				}
			}
		})
	}
	wg.Wait()
	t.Logf("%d seeds from %d on, %d steps", *simSeeds, *simFirst, steps.Load())
}

// A seed says all: what happens in a cluster happens again.
func TestSimulationRepeats(t *testing.T) {
	run := func(seed uint64) uint64 {
		digest := fnv.New64a()
		if _, err := simulate(seed, func(format string, args ...any) { fmt.Fprintf(digest, format, args...) }); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		return digest.Sum64()
	}
	for seed := uint64(1); seed <= testutil.Rounds[uint64](3, 20); seed++ {
		if a, b := run(seed), run(seed); a != b {
			t.Errorf("seed %d runs in two ways", seed)
		}
	}
}

// sim is a simulated cluster.
type sim struct {
	rng   *rand.Rand
	extra *rand.Rand                       // draws requests per trial and broken GPUs, so that clusters without them keep their seeds
	trace func(format string, args ...any) // nil: nobody listens
	now   time.Time
	cfg   Config
	state *State
	plans map[sweeps.SweepID]simPlan
	subs  map[sweeps.SweepID]Submit

	disk    disk
	witness witness

	workers    []*simWorker
	users      []string                // who submit sweeps
	halt       string                  // why the coordinator hands out no trials
	dormant    map[sweeps.SweepID]bool // that this coordinator leaves alone
	session    uint64
	mail       []letter // in flight, both ways
	calm       bool     // no more faults: the cluster must come to an end
	recoveries int      // how often a worker finished trials of a sweep after its outage
	unattended bool     // no user resumes sweeps or repairs workers
	// survivors are the attempts that their workers must still have when they return from an outage.
	survivors map[sweeps.AttemptRef]bool
	steps     int
	resumed   int // how often relent has resumed a sweep
	errs      []error
	// If there are scripts, they and the defects decide how attempts end, and not the workers' luck.
	scripts map[sweeps.SweepID]simScript
	defects []simDefect
}

// simulate runs the cluster of a seed to its end. It returns the number of steps, and what
// was wrong first.
func simulate(seed uint64, trace func(string, ...any)) (int, error) {
	defer func() {
		if r := recover(); r != nil {
			panic(fmt.Sprintf("seed %d: %v", seed, r))
		}
	}()
	s := newSim(seed, trace)
	const faulty, most = 400, 20_000
	for ; s.steps < most; s.steps++ {
		s.calm = s.steps > faulty
		if s.calm && s.finished() && s.forgotten() {
			break
		}
		s.step()
		if err := s.state.Check(); err != nil {
			s.errs = append(s.errs, err)
		}
		s.query()
		if err := errors.Join(s.errs...); err != nil {
			return s.steps, fmt.Errorf("step %d: %w", s.steps, err)
		}
	}
	if err := s.verdict(); err != nil {
		return s.steps, fmt.Errorf("after %d steps: %w", s.steps, err)
	}
	return s.steps, nil
}

// unlimited is a retry limit that no trial reaches.
const unlimited = 1 << 30

func newSim(seed uint64, trace func(string, ...any)) *sim {
	s := &sim{
		rng: rand.New(rand.NewPCG(seed, 17)), extra: rand.New(rand.NewPCG(seed, 18)), trace: trace,
		now:     time.Unix(1_700_000_000, 0),
		plans:   map[sweeps.SweepID]simPlan{},
		subs:    map[sweeps.SweepID]Submit{},
		disk:    newDisk(),
		witness: newWitness(),
	}
	s.cfg = Config{
		Lease: 10 * time.Second, Backoff: time.Second, BackoffMax: 20 * time.Second,
		// Mostly no bound on losses: the simulation's machines die more often than any fleet's.
		MaxLosses: []int{unlimited, unlimited, 2, 3}[s.rng.IntN(4)], MaxPreemptions: []int{unlimited, 3}[s.rng.IntN(2)], ScanLimit: 1 + s.rng.IntN(50),
		FailFast: s.rng.IntN(6), SuspendAfter: s.rng.IntN(5), LookAhead: 1 + s.rng.IntN(20),
		Linger:  time.Second,
		Backlog: []time.Duration{0, 200 * time.Millisecond, 5 * time.Second, 20 * time.Second}[s.rng.IntN(4)],
	}
	s.cfg.SharedPriorities = s.rng.IntN(4) == 0
	s.users = []string{"", "anna", "ben"}[:1+s.rng.IntN(3)]
	if s.rng.IntN(4) == 0 { // no less than the largest trial needs
		s.cfg.Quotas = map[string]sweeps.Quota{sweeps.AllUsers: {Slots: 20 + s.rng.IntN(10), GPUs: float64(20 + s.rng.IntN(10))}, "ben": {Slots: 10 + s.rng.IntN(2)}}
	}
	s.logf("%+v", s.cfg)
	s.state = New(s.cfg)
	for range 1 + s.rng.IntN(5) {
		s.addWorker()
	}
	for i := range 1 + s.rng.IntN(3) {
		s.submit(sweeps.SweepID(fmt.Sprintf("s%d", i)))
	}
	return s
}

// failf notes something wrong; the step at hand is the last.
func (s *sim) failf(format string, args ...any) {
	s.errs = append(s.errs, fmt.Errorf(format, args...))
}

func (s *sim) logf(format string, args ...any) {
	if s.trace != nil {
		s.trace("%d %s "+format, append([]any{s.steps, s.now.Format("05.000")}, args...)...)
	}
}

// simPlan is a plan of n indices, every excludeEvery-th of them excluded, some broken. With a chain of more than 1,
// that many indices that lie stride apart continue from each other.
type simPlan struct {
	n, excludeEvery, breakEvery, chain, stride int64
	numbered                                   bool  // the index is a parameter
	blockSize                                  int64 // unless it is 0, the plan is a grid whose first parameter changes after so many trials
}

func gridPlan(blocks, blockSize int64) simPlan {
	return simPlan{n: blocks * blockSize, chain: 1, stride: 1, blockSize: blockSize}
}

func (p simPlan) gridSizes() map[string]int64 {
	return map[string]int64{"block": p.n / p.blockSize, "column": p.blockSize}
}

// NextCandidateIndex looks at three indices, so that both ways of it are met: a trial is found, or not yet.
func (p simPlan) NextCandidateIndex(i int64) int64 {
	for end := min(i+3, p.n); i < end && p.excluded(i); {
		i++
	}
	return i
}

func (p simPlan) ChainPrev(i int64) (int64, bool) { return p.neighbour(i, -1) }
func (p simPlan) ChainNext(i int64) (int64, bool) { return p.neighbour(i, 1) }

func (p simPlan) neighbour(i, by int64) (int64, bool) {
	for digit := i/p.stride%p.chain + by; i < p.n && digit >= 0 && digit < p.chain; digit += by {
		if i += by * p.stride; i < p.n && !p.excluded(i) {
			return i, true
		}
	}
	return 0, false
}

func (p simPlan) Size() int64 { return p.n }

func (p simPlan) excluded(i int64) bool { return p.excludeEvery > 0 && i%p.excludeEvery == 1 }

func (p simPlan) At(i int64) (sweeps.PlannedTrial, error) {
	if p.excluded(i) {
		return sweeps.PlannedTrial{}, errSimExcluded
	}
	planned := sweeps.PlannedTrial{Index: i, ID: simIDs[i]}
	if p.numbered {
		planned.Params = sweeps.Params{"i": i}
	}
	if p.blockSize > 0 {
		planned.Params = sweeps.Params{"block": i / p.blockSize, "column": i % p.blockSize}
	}
	if p.breakEvery > 0 && i%p.breakEvery == 2 {
		return planned, errSimBroken
	}
	return planned, nil
}

// simIDs are the trials' ids, by index: those of different sweeps are equal.
var simIDs = func() (ids [1000]sweeps.TrialID) {
	for i := range ids {
		ids[i] = sweeps.TrialID(fmt.Sprintf("%016x", i))
	}
	return ids
}()

var (
	errSimExcluded = fmt.Errorf("%w by a constraint", sweeps.ErrExcluded)
	errSimBroken   = fmt.Errorf("%w: the expression divides by zero here", sweeps.ErrInvalid)
)

// inTheLab is a requirement that the first worker meets, and perhaps others.
var inTheLab = requires(`labels.zone == "lab"`)

func (s *sim) submit(id sweeps.SweepID) {
	p := simPlan{n: s.rng.Int64N(40), excludeEvery: s.rng.Int64N(6), breakEvery: s.rng.Int64N(12)}
	pol := Policy{Retries: s.rng.IntN(3), Priority: s.rng.IntN(3)}
	if s.rng.IntN(8) == 0 {
		pol.TimeLimit = time.Duration(1+s.rng.IntN(200)) * time.Second
	}
	if p.n%4 == 3 { // not drawn, so that a seed keeps its other choices
		pol.SoftTimeLimit = time.Duration(1+p.n*p.breakEvery%40) * time.Second
	}
	if s.rng.IntN(3) == 0 {
		pol.RunCap = 1 + s.rng.Int64N(30)
	}
	pol.NoPrefetch = s.rng.IntN(6) == 0
	if pol.NoPrefetch {
		pol.Target = &simTarget
	}
	if s.rng.IntN(4) == 0 {
		pol.MaxConcurrentTrials = 1 + s.rng.IntN(5)
	}
	if s.rng.IntN(2) == 0 {
		pol.Resources = []sweeps.Resources{
			{}, {GPUs: 0.5}, {GPUs: 1}, {GPUs: 2}, {GPUs: 0.3, GPUMemory: 20 * gib}, {GPUs: 1, GPUMemory: 30 * gib},
			{GPUMemory: 11 * gib}, {GPUMemory: 24 * gib}, {NoGPU: true},
		}[s.rng.IntN(9)]
		pol.Resources.CPUs = float64(s.rng.IntN(4))
	}
	if s.rng.IntN(4) == 0 {
		pol.Requires = inTheLab
	}
	// A worker that is lost for good is replaced by a large one, so there are always as many.
	large := map[string]bool{}
	for _, w := range s.workers {
		if w.Total.CPUs >= 6 && countFunc(w.GPUs, func(g sweeps.GPU) bool { return g.Memory == 80*gib }) == 2 {
			large[w.Agent.Host] = true
		}
	}
	if len(large) > 1 && s.rng.IntN(3) == 0 {
		pol.Resources.Machines = 2 + s.rng.IntN(len(large)-1)
	}
	pol.Resources.AutoGPU = pol.Resources.GPUs == 1 && pol.Resources.Machines == 0
	p.chain, p.stride = 1, 1
	if s.rng.IntN(2) == 0 {
		p.chain, p.stride = 2+s.rng.Int64N(3), 1+s.rng.Int64N(12)
		pol.Chained = true
	}
	pol.CheckpointRetention = sweeps.Retention{Last: s.rng.IntN(3), Best: s.rng.IntN(3)}
	pol.Goal = []sweeps.Goal{sweeps.Minimize, sweeps.Maximize}[s.rng.IntN(2)]
	if pol.Searches = !pol.Chained && s.rng.IntN(3) == 0; pol.Searches {
		p.excludeEvery = 0 // no search proposes what is excluded
		pol.Promotes = s.rng.IntN(2) == 0
		pol.SearchObjectives = []string{simObjective}
	}
	pol.BuiltIn = s.extra.IntN(2) == 0
	s.varyRequests(&p, &pol)
	s.plans[id] = p
	sub := Submit{Sweep: &sweeps.Sweep{ID: id, Name: "name-" + string(id), Reuse: !pol.Chained && !pol.Searches && s.rng.IntN(3) == 0, By: s.users[s.rng.IntN(len(s.users))]}, Plan: p, Policy: pol}
	s.subs[id] = sub
	if pol.Resources.AutoGPU { // the workers measure nothing
		sub.Sweep.GPUSharing = []sweeps.GPUSharing{{Kind: "GPU", Trials: 3, Gain: 2, Largest: sweeps.Footprint{GPUMemory: 1}}}
	}
	s.post(nil, sub)
}

// step lets a little time pass, and everything happen that is due.
func (s *sim) step() {
	s.now = s.now.Add(time.Duration(1+s.rng.IntN(400)) * time.Millisecond)
	if !s.calm {
		s.fault()
	} else if !s.unattended {
		s.relent()
	}
	for _, w := range s.workers {
		s.live(w)
	}
	if s.rng.IntN(300) == 0 && !s.calm {
		s.stall()
	}
	// As in the coordinator's loop, a Tick comes when one is due, and not otherwise.
	var events []Event
	if wake := s.state.NextWake(); s.state.HasMoreWork() || (!wake.IsZero() && !wake.After(s.now)) {
		events = append(events, Tick{})
	}
	for _, l := range s.due() {
		if l.toWorker != nil {
			s.receive(l)
		} else {
			events = append(events, l.event)
		}
	}
	if _, committed := s.turn(events...); !committed {
		return
	}
	for id, sw := range s.state.sweeps {
		if end := sw.deadline(sw.policy.TimeLimit); !end.IsZero() && !end.After(s.now) {
			s.failf("the time limit of sweep %s was up %s ago, and it is %s", id, s.now.Sub(end), sw.State)
		}
		if end := sw.softDeadline(); !end.IsZero() && !end.After(s.now) {
			s.failf("the soft time limit of sweep %s passed unnoticed %s ago", id, s.now.Sub(end))
		}
	}
}

// stall stops the coordinator for a while, longer than the leases now and then. Everything else keeps running.
func (s *sim) stall() {
	d := time.Duration(s.rng.IntN(20_000)) * time.Millisecond
	s.logf("the coordinator stands still for %s", d)
	begun := s.now
	for s.now.Sub(begun) < d {
		s.now = s.now.Add(time.Second)
		for _, w := range s.workers {
			if w.connected { // who is not would wait for an answer
				s.live(w)
			}
		}
	}
	s.witness.stalls, s.witness.stalled = s.witness.stalls+1, s.witness.stalled+s.now.Sub(begun)
}

// turn is a turn of the coordinator's loop: step, assign, commit, speak. It returns what was
// said, and false if the commit failed.
func (s *sim) turn(events ...Event) ([]Effect, bool) {
	events = slices.DeleteFunc(events, func(ev Event) bool { return !s.comes(ev) })
	if len(events) == 0 {
		return nil, true
	}
	for _, ev := range events {
		if sub, is := ev.(Submit); is {
			rec := *sub.Sweep // the dispatcher takes ownership, and letters may be repeated
			sub.Sweep = &rec
			ev = sub
		}
		if s.trace != nil {
			s.logf("%s", describeEvent(ev))
		}
		s.witness.sees(s.now, s.state, ev)
		s.witnessEnd(ev)
		err := s.state.Step(s.now, ev)
		s.checkBlame(ev)
		if sub, is := ev.(Submit); is && err != nil && s.disk.sweeps[sub.Sweep.ID] != nil {
			s.failf("a submission that is repeated is refused: %v", err)
		}
		if sub, is := ev.(Submit); is && s.halt != "" && errors.Is(err, sweeps.ErrStorage) {
			// Whoever is refused tries again.
			s.mail = append(s.mail, letter{at: s.now.Add(time.Second), event: s.subs[sub.Sweep.ID]})
			continue
		}
		if err != nil && !errors.Is(err, sweeps.ErrConflict) && !errors.Is(err, sweeps.ErrNotFound) && !errors.Is(err, sweeps.ErrFenced) {
			s.failf("%T: %v", ev, err)
		}
	}
	effects := s.state.TakeEffects()
	s.state.Assign(s.now)
	begun := s.state.TakeEffects()
	s.checkAssigned(begun)
	s.checkRequests(begun)
	effects = append(effects, begun...)
	changes := s.state.TakeChanges()
	fails := !s.calm && s.rng.IntN(40) == 0
	written := !fails || s.rng.IntN(2) == 0
	if written {
		s.write(changes)
	}
	if fails {
		s.logf("commit fails, written %v", written)
		s.restart()
		return nil, false
	}
	if !changes.IsEmpty() {
		s.checkMemory()
	}
	for _, e := range effects {
		if s.trace != nil {
			s.logf("  -> %T%+v", e, e)
		}
		s.send(e)
	}
	s.checkStops()
	return effects, true
}

// comes reports whether the loop would let the event through. It answers a question in its next
// turn, before anything else, so that an answer knows of every sweep that is gone; and what
// others took over it does not remove.
func (s *sim) comes(ev Event) bool {
	switch e := ev.(type) {
	case Submit: // repeated by the network, after its sweep came and went
		return !s.disk.removed[e.Sweep.ID]
	case Remove:
		return !s.disk.taken(e.Sweep)
	case Cancel:
		return !s.dormant[e.Sweep]
	case Pause:
		return !s.dormant[e.Sweep]
	case Resume:
		return !s.dormant[e.Sweep]
	case Rerun:
		return !s.dormant[e.Submit.Sweep.ID]
	case LookupResult:
		for i, t := range e.Origins {
			if t != nil && s.disk.removed[t.ReusedFrom.Sweep] {
				e.Origins[i] = nil
			}
		}
	}
	return true
}

// describeEvent is an event in words, the same in every run.
func describeEvent(ev Event) string {
	switch e := ev.(type) {
	case Submit:
		return fmt.Sprintf("Submit %s: %+v, %+v", e.Sweep.ID, e.Plan, e.Policy)
	case LookupResult:
		text := fmt.Sprintf("Found %s from %d on:", e.Sweep, e.First)
		for _, t := range e.Origins {
			if t != nil {
				text += " " + t.ReusedFrom.String()
			}
		}
		return text
	case TrialProposed:
		from := ""
		if l, c := e.Trial.Lineage, e.Trial.Checkpoint; l != nil {
			from = fmt.Sprintf(", from %+v at %+v", *l, c != nil)
		}
		return fmt.Sprintf("Proposed %s/%d for question %d: error %v%s", e.Sweep, e.Index, e.Question, e.Err, from)
	case Rerun:
		return fmt.Sprintf("Rerun %s, %d trials", e.Submit.Sweep.ID, len(e.Trials))
	case Edit:
		return fmt.Sprintf("Edit %s, anew %t, %+v", e.Sweep.ID, e.Replans, e.Policy)
	}
	return fmt.Sprintf("%T%+v", ev, ev)
}

// restart is the coordinator's end and return: its memory is gone, and all connections.
func (s *sim) restart() {
	s.logf("the coordinator begins again")
	s.state, s.dormant = New(s.cfg), map[sweeps.SweepID]bool{}
	s.witness.forget(s.disk)
	s.state.RestoreCordons(slices.Collect(maps.Values(s.disk.cordoned)))
	for _, id := range slices.Sorted(maps.Keys(s.disk.sweeps)) {
		rec := *s.disk.sweeps[id]
		s.state.RegisterName(id, rec.Name)
		if rec.State.Terminal() {
			continue
		}
		sub := s.subs[id]
		sub.Sweep = &rec
		sub.Policy.Dormant = !s.calm && s.rng.IntN(8) == 0
		s.dormant[id] = sub.Policy.Dormant
		var live []*sweeps.Trial
		for _, t := range s.disk.rows(id) {
			if !t.State.Terminal() || t.State == sweeps.TrialFailed {
				clone := *t
				live = append(live, &clone)
			}
		}
		s.state.Restore(s.now, sub, live)
	}
	if s.halt != "" {
		_ = s.state.Step(s.now, Halt{s.halt}) // the loop looks before it does anything
	}
	for _, id := range slices.Sorted(maps.Keys(s.subs)) {
		if s.disk.sweeps[id] == nil && !s.disk.removed[id] {
			s.post(nil, s.subs[id]) // nobody was told that it was taken: the client repeats
		}
	}
	for _, w := range s.workers {
		w.connected = false
	}
}

// restartWithStreams also drops the messages of the workers' streams, which end with the coordinator. restart delivers them, to test fencing.
func (s *sim) restartWithStreams() {
	s.mail = slices.DeleteFunc(s.mail, func(l letter) bool { return l.toWorker == nil && l.session != 0 })
	s.restart()
}

// propose answers a question late, or finds that no point is left.
func (s *sim) propose(q Propose) {
	if want := s.disk.sweeps[q.Sweep]; want == nil || want.Next < q.Index {
		s.failf("trial %d of %s is asked for before those ahead of it are on the disk", q.Index, q.Sweep)
	}
	p := TrialProposed{Sweep: q.Sweep, Index: q.Index, Question: q.Question}
	if p.Trial, p.Err = s.plans[q.Sweep].At(q.Index); s.rng.IntN(60) == 0 || q.Index >= s.plans[q.Sweep].Size() {
		p.Err = fmt.Errorf("%w: all were tried", sweeps.ErrExcluded)
	}
	if p.Err == nil && s.subs[q.Sweep].Policy.Promotes {
		s.promote(&p)
	}
	s.post(nil, p)
}

// promote has a proposed trial continue from one that has finished, or says that nobody knows before another ends.
func (s *sim) promote(p *TrialProposed) {
	if s.disk.alive[p.Sweep] > 0 && s.rng.IntN(3) == 0 {
		p.Trial, p.Err = sweeps.PlannedTrial{}, fmt.Errorf("%w: the best is not known", sweeps.ErrNotYet)
		return
	}
	finished := slices.DeleteFunc(s.disk.rows(p.Sweep), func(t *sweeps.Trial) bool { return t.State != sweeps.TrialFinished })
	if len(finished) == 0 || s.rng.IntN(3) == 0 {
		return
	}
	from := finished[s.rng.IntN(len(finished))]
	p.Trial.Lineage = &sweeps.Lineage{First: from.Index, Parent: from.Index}
	if len(from.Checkpoints) > 0 {
		c := from.Checkpoints[0]
		c.Attempt = 0
		p.Trial.Checkpoint = &c
	}
}

// answer looks on the disk for results to reuse, and says so late.
func (s *sim) answer(q Lookup) {
	f := LookupResult{Sweep: q.Sweep, First: q.First, Origins: make([]*sweeps.Trial, len(q.IDs))}
	for i, id := range q.IDs {
		for _, other := range slices.Sorted(maps.Keys(s.disk.sweeps)) {
			t := s.disk.trials[sweeps.TrialKey{Sweep: other, Index: q.First + int64(i)}]
			if id == "" || other == q.Sweep || t == nil || t.State != sweeps.TrialFinished {
				continue
			}
			clone := *t
			if !t.IsReused() {
				clone.ReusedFrom = sweeps.Origin{AttemptRef: latestAttemptRef(t), SweepName: "name-" + string(other)}
			}
			if clone.ReusedFrom.Sweep != q.Sweep {
				f.Origins[i] = &clone
			}
		}
	}
	s.post(nil, f)
}

// finished reports whether every sweep was taken and has ended.
func (s *sim) finished() bool {
	if len(s.disk.sweeps)+len(s.disk.removed) < len(s.subs) {
		return false
	}
	for _, sw := range s.disk.sweeps {
		if !sw.State.Terminal() {
			return false
		}
	}
	return true
}

// simTarget is shared by all sweeps, because the trace prints its address.
var simTarget float64
