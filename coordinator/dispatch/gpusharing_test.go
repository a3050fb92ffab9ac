package dispatch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

var smallModel = gpuWorkload{saturation: 4, epochs: 20}

// trialsByGPU returns the sweep of each attempt on each GPU.
func (m *gpuMachine) trialsByGPU() map[string][]sweeps.SweepID {
	trials := map[string][]sweeps.SweepID{}
	for _, a := range m.running {
		trials[a.GPUs[0].GPU] = append(trials[a.GPUs[0].GPU], a.Ref.Sweep)
	}
	return trials
}

// watchPeak returns the most attempts that will have run at a time.
func (m *gpuMachine) watchPeak() *int {
	peak := new(int)
	m.observe = func() { *peak = max(*peak, len(m.running)) }
	return peak
}

func TestWhatLimitsSharing(t *testing.T) {
	t.Parallel()
	footprint := func(change func(*gpuAttempt, *sweeps.Footprint)) func(*gpuMachine, *Policy) {
		return func(m *gpuMachine, _ *Policy) {
			m.alter = func(a *gpuAttempt, out *sweeps.Outcome) { change(a, out.Footprint) }
		}
	}
	for name, c := range map[string]struct {
		prepare func(*gpuMachine, *Policy)
		peak    int
		summary string
	}{
		"no gain":         {func(m *gpuMachine, _ *Policy) { m.saturation = 2 }, 8, "as fast as one alone; no more, because 8 were less than 20% faster"},
		"a busy GPU":      {func(m *gpuMachine, _ *Policy) { m.saturation = 1 }, 1, "1 trial per GPU; no more, because one keeps it busy 98% of the time"},
		"GPU memory":      {footprint(func(_ *gpuAttempt, f *sweeps.Footprint) { f.GPUMemory = 20 }), 3, "20 GiB of its memory"},
		"most GPU memory": {footprint(func(_ *gpuAttempt, f *sweeps.Footprint) { f.GPUMemory = 41 }), 1, "41 GiB of its memory"},
		"unknown memory":  {footprint(func(_ *gpuAttempt, f *sweeps.Footprint) { f.GPUMemory = 0 }), 1, "shown none"},
		"main memory":     {footprint(func(_ *gpuAttempt, f *sweeps.Footprint) { f.Memory = 100 }), 2, "worker's memory"},
		"cores":           {footprint(func(_ *gpuAttempt, f *sweeps.Footprint) { f.Cores = 8 }), 3, "8.0 of the worker's cores"},
		"a shared file":   {footprint(func(_ *gpuAttempt, f *sweeps.Footprint) { f.ReadBack = []string{"best.pt"} }), 1, "writes best.pt"},
		"files of their own": {
			footprint(func(a *gpuAttempt, f *sweeps.Footprint) { f.ReadBack, f.Cores = []string{string(a.ID)}, 12 }), 2, "cores",
		},
		"files that no rule watches": {footprint(func(a *gpuAttempt, f *sweeps.Footprint) { f.UnwatchedFile = string(a.ID) }), 1, "read it back"},
		"a cache": {
			footprint(func(a *gpuAttempt, f *sweeps.Footprint) {
				f.UnwatchedFile, f.Cores = map[int64]string{0: "features.npy"}[a.Ref.Index], 12
			}), 2, "cores",
		},
		"a search":        {func(_ *gpuMachine, p *Policy) { p.Searches, p.RunCap = true, 15 }, 3, "a fifth of its trials"},
		"max_concurrent":  {func(_ *gpuMachine, p *Policy) { p.MaxConcurrentTrials = 3 }, 3, "max_concurrent_trials"},
		"declared memory": {func(_ *gpuMachine, p *Policy) { p.Resources.GPUMemory = 40 * gib }, 2, "resources.gpu_memory"},
		"given slots":     {func(m *gpuMachine, _ *Policy) { m.worker.OwnGPU, m.worker.Slots = false, 2 }, 2, "no more slots"},
		"exclusive mode":  {func(m *gpuMachine, _ *Policy) { m.worker.GPUs[0].Exclusive = true }, 1, "only one process"},
		"a time limit":    {func(_ *gpuMachine, p *Policy) { p.SharingObstacle = "a time limit ends trials" }, 1, ""},
	} {
		m, policy := newGPUMachine(t, smallModel, 0, 1, sweeps.Quota{}), Policy{Resources: autoGPU}
		c.prepare(m, &policy)
		m.connect()
		peak := m.watchPeak()
		m.submit(scoredSweep, 20, policy)
		m.run()
		summary := ""
		for _, sharing := range m.record(0).GPUSharing {
			summary += sharing.Summary
		}
		if *peak != c.peak || !strings.Contains(summary, c.summary) || m.record(0).Failed > 0 {
			t.Errorf("%s: %d trials ran at a time, want %d; the summary is %q, want %q", name, *peak, c.peak, summary, c.summary)
		}
	}
}

func TestATrialWithoutMemoryRunsAloneAndLowersTheNumber(t *testing.T) {
	t.Parallel()
	m := newGPUMachine(t, gpuWorkload{saturation: 8, epochs: 20, largeShare: 0.5}, 0, 1, sweeps.Quota{})
	m.alter = func(_ *gpuAttempt, out *sweeps.Outcome) { out.Footprint.GPUMemory = 5 } // the samples miss every peak
	m.observe = func() {
		for _, a := range m.running {
			if a.Ref.Attempt > 1 && (len(m.running) > 1 || a.GPUs[0].SharedBy != "") {
				t.Fatalf("the retry %s is no plain run", a.Ref)
			}
		}
	}
	m.submit(scoredSweep, sharingTrials, Policy{Resources: autoGPU})
	m.run()
	if sw := m.record(0); sw.Finished != sharingTrials || !strings.Contains(sw.GPUSharing[0].Summary, "ran out of memory") {
		t.Errorf("%d trials have finished; %+v", sw.Finished, sw.GPUSharing)
	}
}

func TestSharingSurvivesRestarts(t *testing.T) {
	t.Parallel()
	m, peak := newGPUMachine(t, smallModel, 0, 2, sweeps.Quota{}), 0
	m.observe = func() {
		peak = max(peak, len(m.running))
		if m.now.Unix()%170 == 0 {
			m.restart()
		}
		if slices.ContainsFunc(m.running, func(a *gpuAttempt) bool { return a.Ref.Attempt > 1 }) {
			t.Fatal("a restart has cost an attempt")
		}
	}
	m.submit(scoredSweep, sharingTrials, Policy{Resources: autoGPU})
	if m.run(); peak < 8 || m.record(0).Finished != sharingTrials {
		t.Errorf("%d trials ran at a time, and %d have finished", peak, m.record(0).Finished)
	}
}

func TestAQuotaCountsASharedGPUOnce(t *testing.T) {
	t.Parallel()
	m, peak := newGPUMachine(t, smallModel, 0, 2, sweeps.Quota{GPUs: 1, Slots: 1}), 0
	m.observe = func() {
		peak = max(peak, len(m.running))
		if u := m.state.CurrentUsage(m.now, time.Time{})[string(scoredSweep)]; len(m.trialsByGPU()) != 1 || u.GPUsNow != 1 || u.SlotsNow != 1 {
			t.Fatalf("the trials have %v, which counts as %+v", m.trialsByGPU(), u)
		}
	}
	m.submit(scoredSweep, sharingTrials, Policy{Resources: autoGPU})
	if length := m.run(); peak < 4 || m.gpuTime != length {
		t.Errorf("%d trials ran at a time for %s, and were charged %s", peak, length, m.gpuTime)
	}
}

func TestSweepsTakeTurnsOnASharedGPU(t *testing.T) {
	t.Parallel()
	for _, rival := range []sweeps.Resources{autoGPU, {GPUs: 0.25}, {}} {
		m := newGPUMachine(t, smallModel, 0, 1, sweeps.Quota{})
		m.submit(scoredSweep, 100, Policy{Resources: autoGPU})
		peakBesideRival := 0
		m.observe = func() {
			for _, trials := range m.trialsByGPU() {
				if len(slices.Compact(slices.Clone(trials))) > 1 {
					t.Fatalf("%v share a GPU", trials)
				}
				if len(m.submissions) > 1 && m.record(1).Finished > 0 && m.record(1).State == sweeps.SweepRunning && trials[0] == scoredSweep {
					peakBesideRival = max(peakBesideRival, len(trials))
				}
			}
			if len(m.submissions) == 1 && m.record(0).Finished >= 10 {
				m.submit(colleagueSweep, 6, Policy{Resources: rival})
			}
		}
		m.run()
		if !m.record(1).Ended.Before(m.record(0).Ended) || (peakBesideRival < 4 && rival.GPUs != 0.25) {
			t.Errorf("%v: the rival has ended at %s, and the first sweep at %s, with %d trials in a turn", rival, m.record(1).Ended, m.record(0).Ended, peakBesideRival)
		}
	}
}

func TestInterference(t *testing.T) {
	t.Parallel()
	port, memory := []string{"OSError: [Errno 98] Address already in use"}, []string{"CUDA out of memory, so the batch is now 16"}
	half := sweeps.Resources{GPUs: 0.5}
	for name, c := range map[string]struct {
		needs sweeps.Resources
		// seen is what trial 1 logs beside others. With always, every attempt of every trial does.
		seen     sweeps.Interference
		always   bool
		attempts int // of all six trials
	}{
		"a port":                     {seen: sweeps.Interference{BindErrors: port}, attempts: 7},
		"a port that is never free":  {seen: sweeps.Interference{BindErrors: port}, always: true, attempts: 8},
		"memory of a shared GPU":     {needs: half, seen: sweeps.Interference{MemoryErrors: memory}, attempts: 7},
		"memory of its own GPU":      {seen: sweeps.Interference{MemoryErrors: memory}, attempts: 6},
		"memory of a chosen GPU":     {seen: sweeps.Interference{MemoryErrors: memory, ChosenGPUs: "0"}, attempts: 7},
		"a chosen GPU that has room": {seen: sweeps.Interference{ChosenGPUs: "0"}, always: true, attempts: 6},
	} {
		m, attempts := newGPUMachine(t, smallModel, 0, 2, sweeps.Quota{}), 0
		m.alter = func(a *gpuAttempt, out *sweeps.Outcome) {
			attempts++
			if c.always || (a.Ref.Index == 1 && a.Ref.Attempt == 1) {
				out.Interference = new(c.seen)
				out.Interference.HadNeighbor = a.hadCompany
			}
			isAlone := !a.hadCompany || (c.needs == half && a.GPUs[0].IsExclusive())
			if mustBeAlone := a.Ref.Attempt > 1 || (c.always && c.seen.ChosenGPUs != "" && a.Ref.Index > 2); mustBeAlone && !isAlone {
				t.Errorf("%s: %s was not alone", name, a.Ref)
			}
		}
		m.submit(scoredSweep, 6, Policy{Resources: c.needs})
		m.run()
		if sw := m.record(0); attempts != c.attempts || sw.Finished != 6 || sw.Warnings.Has(sweeps.WarnInterference) != (attempts > 6) {
			t.Errorf("%s: %d trials have finished in %d attempts, want %d; %v", name, sw.Finished, attempts, c.attempts, sw.Warnings)
		}
	}
}

func TestTimedTrialsRunOneToAWorker(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		needs      sweeps.Resources
		slotsGiven bool
		peak       int
	}{
		"on the CPU":     {sweeps.Resources{NoGPU: true}, false, 1},
		"half of a GPU":  {sweeps.Resources{GPUs: 0.5}, false, 1},
		"their own GPUs": {sweeps.Resources{}, false, 2},
		"with --slots":   {sweeps.Resources{NoGPU: true}, true, 6},
	} {
		m := newGPUMachine(t, smallModel, 0, 2, sweeps.Quota{})
		m.worker.HasDefaultSlots, m.worker.Prefetch = !c.slotsGiven, 2
		m.connect()
		peak := m.watchPeak()
		m.submit(scoredSweep, 6, Policy{Resources: c.needs, RanksByTime: true})
		if m.run(); *peak != c.peak {
			t.Errorf("%s: %d trials ran at a time, want %d", name, *peak, c.peak)
		}
	}
}

func TestTrialsThatNeedOnePortDoNotAllRunTwice(t *testing.T) {
	t.Parallel()
	m, attempts := newGPUMachine(t, smallModel, 0, 4, sweeps.Quota{}), 0
	m.alter = func(a *gpuAttempt, out *sweeps.Outcome) {
		attempts++
		if a.hadCompany && a.Ref.Index%4 > 0 {
			out.Interference = &sweeps.Interference{HadNeighbor: true, BindErrors: []string{"OSError: Address already in use"}}
		}
	}
	m.submit(scoredSweep, 10, Policy{})
	m.run()
	if why := m.record(0).WhyOnePerMachine(); attempts > 13 || why == "" {
		t.Errorf("10 trials took %d attempts; %q", attempts, why)
	}
}

func TestARestartDoesNotForgetANeighbor(t *testing.T) {
	t.Parallel()
	m, hasRestarted := newGPUMachine(t, gpuWorkload{saturation: 4, epochs: 1}, 0, 1, sweeps.Quota{}), false
	m.observe = func() {
		if m.record(0).Finished == 2 && !hasRestarted {
			hasRestarted = true
			m.restart()
		}
	}
	m.alter = func(a *gpuAttempt, out *sweeps.Outcome) {
		if hasRestarted && a.Ref.Attempt == 1 {
			out.Interference = &sweeps.Interference{HadNeighbor: a.hadCompany, MemoryErrors: []string{"CUDA out of memory"}}
		}
	}
	m.submit(scoredSweep, 3, Policy{Resources: autoGPU})
	if m.run(); !m.record(0).Warnings.Has(sweeps.WarnInterference) {
		t.Error("the last trial was not repeated")
	}
}

func TestAMemoryErrorStaysSuspectIfOnlyLargeTrialsLogItAlone(t *testing.T) {
	t.Parallel()
	for everyTrialLogs, isRepeated := range map[bool]bool{true: false, false: true} {
		m := newGPUMachine(t, smallModel, 0, 1, sweeps.Quota{})
		m.alter = func(a *gpuAttempt, out *sweeps.Outcome) {
			if everyTrialLogs || a.Ref.Index == 0 || (a.Ref.Index == 6 && a.hadCompany) {
				out.Interference = &sweeps.Interference{HadNeighbor: a.hadCompany, MemoryErrors: []string{"CUDA out of memory"}}
			}
		}
		m.submit(scoredSweep, 8, Policy{Resources: sweeps.Resources{GPUs: 0.5}})
		m.run()
		if attempts := m.store.trials[scoredSweep][6].Attempt; (attempts > 1) != isRepeated {
			t.Errorf("everyTrialLogs %t: a late trial had %d attempts", everyTrialLogs, attempts)
		}
	}
}

func TestAnInterruptedTrialDoesNotResumeASpoiledCheckpoint(t *testing.T) {
	t.Parallel()
	m := newGPUMachine(t, smallModel, 0, 1, sweeps.Quota{})
	m.alter = func(a *gpuAttempt, out *sweeps.Outcome) {
		if a.Ref.Index == 0 && a.Ref.Attempt == 1 {
			m.step(CheckpointSaved{Worker: a.Worker, Ref: a.Ref, Checkpoint: sweeps.Checkpoint{Digest: "spoiled", Step: 3}})
			out.Class, out.Interference = sweeps.ClassPreempted, &sweeps.Interference{HadNeighbor: true, MemoryErrors: []string{"CUDA out of memory"}}
		} else if a.Ref.Index == 0 && (a.From.Digest != "" || a.LocalSince > 0 || a.hadCompany) {
			t.Errorf("the retry is no plain run: %+v", a.Start)
		}
	}
	m.submit(scoredSweep, 2, Policy{Resources: sweeps.Resources{GPUs: 0.5}})
	m.run()
}
