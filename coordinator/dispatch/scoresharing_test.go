package dispatch

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// This part of the scorecard runs sweeps on simulated GPUs, with `gpus: auto` and with each fixed fraction.

const (
	sharingTrials = 40
	sharingSeeds  = 10
	simGPUMemory  = 80 // GiB
)

// gpuWorkload is a training script on a kind of GPU.
type gpuWorkload struct {
	saturation int     // that many trials run at full speed together
	epochs     int     // each reports the objective
	noise      float64 // of the length of an epoch
	largeShare float64 // of the trials need 30 GiB, and the others 2 to 7
}

// gpuTrial is a configuration. It starts for 5 seconds without the GPU, and its memory doubles after four fifths of its training.
type gpuTrial struct {
	epochSeconds []float64 // alone
	peakMemory   float64
}

func (l gpuWorkload) trial(seed uint64, index int64) (t gpuTrial) {
	rng := rand.New(rand.NewPCG(seed, uint64(index)))
	length := 200 + 200*rng.Float64()
	t.peakMemory = 2 + 5*rng.Float64()
	if rng.Float64() < l.largeShare {
		t.peakMemory = 30
	}
	for range l.epochs {
		t.epochSeconds = append(t.epochSeconds, length/float64(l.epochs)*(1+l.noise*rng.NormFloat64()))
	}
	return t
}

type gpuAttempt struct {
	Start
	gpuTrial
	age, epoch int
	progress   float64 // in the epoch
	hadCompany bool
}

func (a *gpuAttempt) memory() float64 {
	switch {
	case a.age < 5:
		return 0
	case float64(a.epoch)+a.progress/a.epochSeconds[a.epoch] < 0.8*float64(len(a.epochSeconds)):
		return a.peakMemory / 2
	}
	return a.peakMemory
}

// gpuMachine plays one worker, second by second.
type gpuMachine struct {
	t *testing.T
	gpuWorkload
	seed    uint64
	cfg     Config
	worker  sweeps.Worker
	state   *State
	now     time.Time
	session uint64
	running []*gpuAttempt

	submissions []Submit
	store       nightStore
	gpuTime     time.Duration // as it was charged
	// observe sees each second, and alter changes the outcome of an attempt.
	observe func()
	alter   func(a *gpuAttempt, out *sweeps.Outcome)
}

func newGPUMachine(t *testing.T, load gpuWorkload, seed uint64, gpus int, quota sweeps.Quota) *gpuMachine {
	cfg := DefaultConfig()
	cfg.Lease = 10 * time.Minute // it needs few ticks
	if quota != (sweeps.Quota{}) {
		cfg.Quotas = map[string]sweeps.Quota{sweeps.AllUsers: quota}
	}
	m := &gpuMachine{t: t, gpuWorkload: load, seed: seed, cfg: cfg, worker: withGPUs("w", gpus), state: New(cfg), now: time.Unix(1_700_000_000, 0), store: newNightStore()}
	m.worker.OwnGPU, m.worker.HasDefaultSlots, m.worker.Slots = true, true, 32
	m.worker.Total = sweeps.Resources{CPUs: 32 * float64(gpus), Memory: 256 * gib}
	m.connect()
	return m
}

func (m *gpuMachine) step(e Event) {
	if err := m.state.Step(m.now, e); err != nil {
		m.t.Fatal(err)
	}
}

func (m *gpuMachine) connect() {
	m.session++
	hello := Hello{Worker: m.worker, Session: m.session, GPUs: map[sweeps.AttemptRef][]sweeps.GPUShare{}}
	for _, a := range m.running {
		hello.Attempts, hello.GPUs[a.Ref] = append(hello.Attempts, a.Ref), a.GPUs
	}
	m.step(hello)
}

func (m *gpuMachine) submit(id sweeps.SweepID, trials int64, p Policy) {
	p.Objective = "loss"
	sub := submission(id, trials, p)
	sub.Sweep.By = string(id)
	m.submissions = append(m.submissions, sub)
	m.step(sub)
}

func (m *gpuMachine) record(i int) *sweeps.Sweep { return m.submissions[i].Sweep }

// restart replaces the dispatcher by one that knows only what the store has.
func (m *gpuMachine) restart() {
	m.state = New(m.cfg)
	for i := range m.submissions {
		record, trials, err := m.store.read(m.record(i).ID)
		if err != nil {
			m.t.Fatal(err)
		}
		m.submissions[i].Sweep = record
		m.state.Restore(m.now, m.submissions[i], trials)
	}
	m.connect()
}

func (m *gpuMachine) settle() {
	for hasEffects := true; hasEffects; {
		m.state.Assign(m.now)
		changes := m.state.TakeChanges()
		m.store.writeTrials(changes.Trials)
		if m.observe != nil { // it may restart, and encoding is slow
			if err := m.store.writeSweeps(changes.Sweeps); err != nil {
				m.t.Fatal(err)
			}
		}
		for _, u := range changes.Usage {
			m.gpuTime += u.GPUs
		}
		effects := m.state.TakeEffects()
		for _, effect := range effects {
			switch e := effect.(type) {
			case Start:
				m.running = append(m.running, &gpuAttempt{Start: e, gpuTrial: m.trial(m.seed, e.Ref.Index)})
				m.step(AttemptStarted{Worker: e.Worker, Ref: e.Ref})
			case Propose:
				trial, err := m.submissions[0].Plan.At(e.Index)
				m.step(TrialProposed{Sweep: e.Sweep, Index: e.Index, Question: e.Question, Trial: trial, Err: err})
			}
		}
		hasEffects = len(effects) > 0
		if hasEffects && m.seed == 0 {
			if err := m.state.Check(); err != nil {
				m.t.Fatal(err)
			}
		}
	}
}

// run returns how long all sweeps take.
func (m *gpuMachine) run() time.Duration {
	began := m.now
	for m.settle(); slices.ContainsFunc(m.submissions, func(s Submit) bool { return !s.Sweep.State.Terminal() }); m.settle() {
		if m.now.Sub(began) > 24*time.Hour {
			m.t.Fatalf("seed %d: the sweep is still %s: %+v", m.seed, m.record(0).State, m.record(0).Counts)
		}
		if m.observe != nil {
			m.observe()
		}
		m.now = m.now.Add(time.Second)
		if m.now.Second()%30 == 0 {
			m.step(Heartbeat{Worker: m.worker.ID, Session: m.session})
			m.step(Tick{})
		}
		for _, a := range slices.Clone(m.running) {
			m.advance(a)
		}
	}
	return m.now.Sub(began)
}

// advance lets an attempt run for a second. Each further process on a GPU costs 1% of its speed.
func (m *gpuMachine) advance(a *gpuAttempt) {
	a.age++
	a.hadCompany = a.hadCompany || len(m.running) > 1
	training, memory := 0.0, 0.0
	for _, other := range m.running {
		if len(a.GPUs) == 0 && other == a || len(a.GPUs) > 0 && len(other.GPUs) > 0 && other.GPUs[0].GPU == a.GPUs[0].GPU && other.age >= 5 {
			training, memory = training+1, memory+other.memory()
		}
	}
	if a.age < 5 {
		return
	}
	if memory > simGPUMemory {
		m.exit(a, sweeps.Outcome{Class: sweeps.ClassOOM, ExitCode: 1, Device: true, Message: "CUDA out of memory"})
		return
	}
	a.progress += min(1, float64(m.saturation)/training) * (1.01 - 0.01*training)
	if a.progress < a.epochSeconds[a.epoch] {
		return
	}
	m.step(AttemptAdvanced{Ref: a.Ref, Values: 1})
	if a.epoch+1 == m.epochs {
		m.exit(a, succeeded)
		return
	}
	a.progress, a.epoch = a.progress-a.epochSeconds[a.epoch], a.epoch+1
}

func (m *gpuMachine) exit(a *gpuAttempt, out sweeps.Outcome) {
	m.running = slices.DeleteFunc(m.running, func(other *gpuAttempt) bool { return other == a })
	out.Footprint = &sweeps.Footprint{GPUMemory: a.memory(), Memory: 3, Cores: 1, Utilization: 98 / float64(m.saturation)}
	if m.alter != nil {
		m.alter(a, &out)
	}
	metrics := map[string]sweeps.Summary{"loss": {Count: int64(a.epoch + 1)}}
	m.step(AttemptExited{Worker: a.Worker, Ref: a.Ref, Outcome: out, Ran: time.Duration(a.age) * time.Second, Metrics: metrics})
}

var autoGPU = sweeps.Resources{GPUs: 1, AutoGPU: true}

// meanSweepTime also checks that every trial finishes, unless a fixed fraction is to blame.
func meanSweepTime(t *testing.T, load gpuWorkload, needs sweeps.Resources, seeds uint64) (seconds float64) {
	for seed := range seeds {
		m := newGPUMachine(t, load, seed, 1, sweeps.Quota{})
		m.submit(scoredSweep, sharingTrials, Policy{Resources: needs})
		seconds += m.run().Seconds() / float64(seeds)
		if finished := m.record(0).Finished; finished != sharingTrials && needs.AutoGPU {
			t.Errorf("%+v, seed %d: %d trials have finished", load, seed, finished)
		}
	}
	return seconds
}

// The manual's table is the golden file. With -update, this test rewrites it.
func TestScorecardOfSharing(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	seeds := testutil.Rounds[uint64](1, sharingSeeds)
	var table strings.Builder
	table.WriteString("| Trials that saturate the GPU | 1 | 2 | 4 | 8 |\n|---|--:|--:|--:|--:|\n")
	for _, row := range []struct {
		name string
		gpuWorkload
	}{
		{"50 epochs", gpuWorkload{epochs: 50}},
		{"10 epochs", gpuWorkload{epochs: 10}},
		{"One value at the end", gpuWorkload{epochs: 1}},
		{"50 epochs, and a tenth of the trials need 30 GiB", gpuWorkload{epochs: 50, largeShare: 0.1}},
	} {
		row.noise = 0.05
		fmt.Fprintf(&table, "| %s |", row.name)
		for _, row.saturation = range []int{1, 2, 4, 8} {
			whole := meanSweepTime(t, row.gpuWorkload, sweeps.Resources{GPUs: 1}, seeds)
			best := whole
			for _, trials := range []float64{2, 3, 4, 6, 8, 12} {
				best = min(best, meanSweepTime(t, row.gpuWorkload, sweeps.Resources{GPUs: math.Floor(1000/trials) / 1000}, seeds))
			}
			auto := meanSweepTime(t, row.gpuWorkload, autoGPU, seeds)
			if auto > 1.05*whole {
				t.Errorf("%+v: auto takes %.0f s, and whole GPUs %.0f s", row, auto, whole)
			}
			fmt.Fprintf(&table, " %.0f%% (%.1f×) |", 100*best/auto, whole/auto)
		}
		table.WriteString("\n")
	}
	t.Log("\n" + table.String())
	page, err := os.ReadFile(scorecardPage)
	published := regexp.MustCompile(`(?m)^\| Trials that saturate.*\n(?:\|.*\n)*`)
	if err != nil || !published.Match(page) {
		t.Fatalf("%s has no table of shared GPUs: %v", scorecardPage, err)
	}
	if seeds == sharingSeeds {
		testutil.Golden(t, scorecardPage, published.ReplaceAllLiteralString(string(page), table.String()))
	}
}
