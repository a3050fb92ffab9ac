package dispatch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// These tests measure what the rule for blame costs and saves, in simulated time. With -v, they log their figures.

// sweepRun is the outcome of a sweep on a fleet.
type sweepRun struct {
	pauses int
	hung   bool
	length time.Duration
}

// measure runs a grid. Its user only resumes it when it has paused.
func (f *fleet) measure(plan simPlan) (run sweepRun) {
	f.t.Helper()
	sub := submission("s", plan.n, Policy{GridSizes: plan.gridSizes()})
	sub.Plan = plan
	f.step(sub)
	begun, lastBusy := f.now, f.now
	for f.turn(); len(f.state.sweeps) > 0; f.turn() {
		next := f.now.Add(f.state.cfg.Lease / 3)
		for _, m := range f.machines {
			for _, a := range m.running {
				lastBusy = f.now
				if a.ends.Before(next) {
					next = a.ends
				}
			}
		}
		if sw := f.records["s"]; sw.State == sweeps.SweepPaused && sw.Counts.Running == 0 {
			run.pauses++
			f.step(Resume{Sweep: "s"})
			continue
		}
		if f.now.Sub(lastBusy) > 2*maxTryDelay || f.now.Sub(begun) > 7*24*time.Hour {
			run.hung = true
			break
		}
		f.advanceTo(next)
	}
	run.length = f.now.Sub(begun)
	return run
}

// advanceTo sets the clock, and reports the attempts that have ended by then.
func (f *fleet) advanceTo(now time.Time) {
	f.now = now
	for i, m := range f.machines {
		f.step(Heartbeat{m.id, uint64(i + 1)})
		m.running = slices.DeleteFunc(m.running, func(a attempt) bool {
			if a.ends.After(now) {
				return false
			}
			f.step(AttemptExited{Worker: m.id, Ref: a.ref, Outcome: a.out})
			return true
		})
	}
	f.step(Tick{})
}

// isTry reports whether the machine has got the trial on probation.
func (f *fleet) isTry(m *machine, key sweeps.TrialKey) bool {
	sw := f.state.sweeps[key.Sweep]
	return sw.isTry(f.state.workers[m.id], sw.running[key.Index])
}

func equalMachines(n, slots int, run func(sweeps.TrialKey) (time.Duration, sweeps.Outcome)) (machines []*machine) {
	for i := range n {
		machines = append(machines, &machine{id: sweeps.WorkerID(fmt.Sprint("w", i)), slots: slots, run: run})
	}
	return machines
}

func secondsBetween(rng *rand.Rand, low, high int) time.Duration {
	return time.Duration(low+rng.IntN(high-low)) * time.Second
}

// Each grid has one value with which all trials fail, and runs on two to four healthy workers.
func TestInvalidBlocksCostNoWorker(t *testing.T) {
	grids := testutil.Rounds[uint64](10, 200)
	for _, class := range []sweeps.Class{sweeps.ClassExit, sweeps.ClassOOM, sweeps.ClassTimeout} {
		var blamed, hung, paused, extraAttempts int
		var relativeLength float64 // to that of a sweep without retries and idle slots
		for seed := range grids {
			rng := rand.New(rand.NewPCG(seed, 5))
			workers, slots := 2+rng.IntN(3), 1+rng.IntN(2)
			blockSize, blocks := int64(4+rng.IntN(21)), int64(3+rng.IntN(2))
			plan, invalidBlock := gridPlan(blocks, blockSize), rng.Int64N(blocks)
			var work time.Duration
			lengths, outcomes := make([]time.Duration, plan.n), make([]sweeps.Outcome, plan.n)
			for i := range plan.n {
				lengths[i], outcomes[i] = secondsBetween(rng, 90, 150), sweeps.Outcome{Class: sweeps.ClassOK}
				if i/blockSize == invalidBlock {
					lengths[i], outcomes[i] = 2*time.Second, sweeps.Outcome{Class: class, ExitCode: 1, Message: "bad shape"}
				}
				if outcomes[i].Class == sweeps.ClassTimeout {
					lengths[i] = 160 * time.Second
				}
				work += lengths[i]
			}
			attempts := 0
			f := newFleet(t, equalMachines(workers, slots, func(key sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
				attempts++
				return lengths[key.Index], outcomes[key.Index]
			})...)
			run := f.measure(plan)
			blamed += min(len(f.blamed), 1)
			paused += min(run.pauses, 1)
			if run.hung {
				hung++
				continue
			}
			if f.failed() != int(blockSize) {
				t.Errorf("%s, seed %d: %d trials failed, want %d", class, seed, f.failed(), blockSize)
			}
			extraAttempts += attempts - int(plan.n)
			relativeLength += run.length.Seconds() * float64(workers*slots) / work.Seconds()
		}
		ended := float64(int(grids) - hung)
		t.Logf("%-7s of %d grids, %d blamed a worker, %d hung and %d paused; %.1f extra attempts, %.2f times the ideal length",
			class, grids, blamed, hung, paused, float64(extraAttempts)/ended, relativeLength/ended)
		if blamed > 0 || hung > 0 {
			t.Errorf("%s: %d grids blamed a worker and %d hung, want none", class, blamed, hung)
		}
	}
}

// maxBrokenAttempts is how many attempts a broken worker should take, apart from probation.
const maxBrokenAttempts = 10

func TestBrokenWorkersTakeFewAttempts(t *testing.T) {
	constant := func(int64) string { return "no kernel image is available" }
	for _, c := range []struct {
		name            string
		healthy, broken int
		slots           int
		fromTrial       int64
		message         func(index int64) string
	}{
		{"missing library", 1, 1, 1, 0, func(int64) string { return "ModuleNotFoundError: No module named 'torch'" }},
		{"constant error", 1, 1, 1, 0, constant},
		{"varying error", 1, 1, 1, 0, func(i int64) string { return fmt.Sprintf("cannot write run %c%d", 'a'+rune(i%26), i) }},
		{"breaks later", 1, 1, 1, 20, constant},
		{"3 of 4 are broken", 1, 3, 1, 0, constant},
		{"2 of 4 break later", 2, 2, 1, 20, constant},
		{"4 slots, later", 1, 1, 4, 20, constant},
	} {
		succeed := func(key sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
			return time.Duration(550+key.Index*37%100) * time.Second, sweeps.Outcome{Class: sweeps.ClassOK}
		}
		f := newFleet(t, equalMachines(c.healthy+c.broken, c.slots, succeed)...)
		attempts, tries := make([]int, c.broken), 0
		var broken []sweeps.WorkerID
		for i, m := range f.machines[c.healthy:] {
			broken = append(broken, m.id)
			m.run = func(key sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
				if key.Index < c.fromTrial && attempts[i] == 0 {
					return succeed(key)
				}
				if f.isTry(m, key) {
					tries++
				} else {
					attempts[i]++
				}
				return 2 * time.Second, exitWith(c.message(key.Index))
			}
		}
		run := f.measure(gridPlan(10, testutil.Rounds[int64](5, 20)))
		t.Logf("%-18s attempts on the broken workers %v, and %d on probation; %d trials failed, %d pauses, %v",
			c.name, attempts, tries, f.failed(), run.pauses, run.length.Round(time.Minute))
		if slices.Max(attempts) > maxBrokenAttempts || !slices.Equal(f.blamed, broken) {
			t.Errorf("%s: blamed %v after %v attempts, want %v after at most %d each", c.name, f.blamed, attempts, broken, maxBrokenAttempts)
		}
		if f.failed() > 0 || run.pauses > 0 || run.hung {
			t.Errorf("%s: %d trials failed in %+v, want all to finish unattended", c.name, f.failed(), run)
		}
	}
}

// Three workers that break together may refute each other's experiments, and then take many attempts. It helps if a healthy worker gets a retry
// in time, and if one is left at the end of the sweep.
func TestWorkersThatBreakTogetherSeldomCostTrials(t *testing.T) {
	testutil.E2E(t)
	const runs, broken, maxWithFailures = 60, 3, 2
	for _, c := range []struct{ healthy, maxMisled int }{{1, 45}, {5, 15}} {
		misled, paused, withFailures := 0, 0, 0
		for seed := range uint64(runs) {
			rng := rand.New(rand.NewPCG(seed, 1))
			succeed := func(sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
				return secondsBetween(rng, 100, 200), sweeps.Outcome{Class: sweeps.ClassOK}
			}
			f := newFleet(t, equalMachines(c.healthy+broken, 1, succeed)...)
			attempts, breaksAt := make([]int, broken), f.now.Add(400*time.Second)
			for i, m := range f.machines[c.healthy:] {
				m.run = func(key sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
					if f.now.Before(breaksAt) {
						return succeed(key)
					}
					if !f.isTry(m, key) {
						attempts[i]++
					}
					return 2 * time.Second, exitWith("no kernel image is available")
				}
			}
			paused += min(f.measure(gridPlan(10, int64(6+c.healthy))).pauses, 1)
			withFailures += min(f.failed(), 1)
			if slices.Max(attempts) > maxBrokenAttempts {
				misled++
			}
		}
		t.Logf("%d healthy: of %d sweeps, %d gave a broken worker more than %d attempts, %d paused, and %d ended with failed trials",
			c.healthy, runs, misled, maxBrokenAttempts, paused, withFailures)
		if misled > c.maxMisled || withFailures > maxWithFailures {
			t.Errorf("%d healthy: %d sweeps were misled and %d have failed trials, want at most %d and %d", c.healthy, misled, withFailures, c.maxMisled, maxWithFailures)
		}
	}
}

// A retry that finishes by chance looks like a proof, so some blame cannot be avoided.
func TestFailuresByChanceSeldomBlameAWorker(t *testing.T) {
	testutil.E2E(t)
	const runs = 100
	for _, c := range []struct{ percent, maxBlamed int }{{10, 0}, {30, 2}, {60, 12}} {
		blamed, attempts := 0, 0
		plan := gridPlan(10, 10)
		for seed := range uint64(runs) {
			rng := rand.New(rand.NewPCG(seed, 5))
			f := newFleet(t, equalMachines(3, 1, func(sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
				attempts++
				if rng.IntN(100) < c.percent {
					return secondsBetween(rng, 5, 55), exitWith("the loss is not finite")
				}
				return secondsBetween(rng, 90, 150), sweeps.Outcome{Class: sweeps.ClassOK}
			})...)
			if f.measure(plan).hung {
				t.Errorf("%d%%, seed %d: the sweep hangs", c.percent, seed)
			}
			blamed += min(len(f.blamed), 1)
		}
		t.Logf("%d%% of attempts fail: %d of %d sweeps blamed a worker; %.1f extra attempts", c.percent, blamed, runs, float64(attempts)/runs-float64(plan.n))
		if blamed > c.maxBlamed {
			t.Errorf("%d%%: %d of %d sweeps blamed a worker, want at most %d", c.percent, blamed, runs, c.maxBlamed)
		}
	}
}
