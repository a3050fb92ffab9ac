package dispatch

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// gpuLab is a dispatcher with GPU servers, in simulated time.
type gpuLab struct {
	*story
	// script says how an attempt ends, and after how long.
	script   func(Start) (time.Duration, sweeps.Outcome)
	running  []labAttempt
	starts   []Start
	proposed []sweeps.Params
	propose  func() sweeps.Params
}

type labAttempt struct {
	Start
	ends time.Time
	out  sweeps.Outcome
}

var succeeded = sweeps.Outcome{Class: sweeps.ClassOK}

// newGPULab returns a lab whose trials take a minute, give or take 20%.
func newGPULab(t *testing.T, configure ...func(*Config)) *gpuLab {
	l := &gpuLab{story: newStory(t)}
	l.cfg.Lease = 1000 * time.Hour
	for _, f := range configure {
		f(&l.cfg)
	}
	l.state = New(l.cfg)
	l.script = func(s Start) (time.Duration, sweeps.Outcome) { return aboutAMinute(0, s.Ref.Index), succeeded }
	return l
}

func aboutAMinute(seed uint64, index int64) time.Duration {
	return scaleDuration(time.Minute, 0.8+0.4*rand.New(rand.NewPCG(seed, uint64(index))).Float64())
}

// server connects a worker with GPUs of so many GiB. The GPUs of worker a are a0, a1 and so on.
func (l *gpuLab) server(name string, sizes ...int64) *gpuLab {
	w := sweeps.Worker{ID: sweeps.WorkerID(name), Name: name, Slots: 8, OwnGPU: true, Total: sweeps.Resources{CPUs: 8}, Agent: sweeps.Agent{Host: name}}
	for i, size := range sizes {
		w.GPUs = append(w.GPUs, sweeps.GPU{ID: fmt.Sprint(name, i), Index: i, Memory: size * gib})
	}
	l.session++
	hello := Hello{Worker: w, Session: l.session, GPUs: map[sweeps.AttemptRef][]sweeps.GPUShare{}}
	for _, a := range l.running {
		if a.Worker == w.ID {
			hello.Attempts, hello.GPUs[a.Ref] = append(hello.Attempts, a.Ref), a.GPUs
		}
	}
	l.do(hello)
	return l
}

func (l *gpuLab) submit(id sweeps.SweepID, by string, trials int, p Policy) *gpuLab {
	l.subs[id] = Submit{Sweep: &sweeps.Sweep{ID: id, Name: string(id), By: by}, Plan: storyPlan{n: int64(trials)}, Policy: p}
	l.do(l.subs[id])
	return l
}

// do applies an event, and all that follows from it at the same instant.
func (l *gpuLab) do(first Event) {
	l.t.Helper()
	for events := []Event{first}; len(events) > 0; events = events[1:] {
		for _, e := range l.commit(events[0]) {
			switch e := e.(type) {
			case Start:
				d, out := l.script(e)
				l.starts, l.running = append(l.starts, e), append(l.running, labAttempt{e, l.now.Add(d), out})
				events = append(events, AttemptStarted{Worker: e.Worker, Ref: e.Ref})
			case Propose:
				params := l.propose()
				l.proposed = append(l.proposed, params)
				events = append(events, TrialProposed{Sweep: e.Sweep, Index: e.Index, Question: e.Question, Trial: sweeps.PlannedTrial{Index: e.Index, Params: params}})
			}
		}
		if len(events) == 1 && l.state.HasMoreWork() {
			events = append(events, Tick{})
		}
	}
}

func (l *gpuLab) commit(ev Event) []Effect {
	l.t.Helper()
	err := l.state.Step(l.now, ev)
	l.state.Assign(l.now)
	if err = cmp.Or(err, l.state.Check()); err != nil {
		l.t.Fatalf("%T: %v", ev, err)
	}
	changes := l.state.TakeChanges()
	for _, sw := range changes.Sweeps {
		l.sweeps[sw.ID] = sw.Clone()
	}
	for _, t := range changes.Trials {
		l.trials[t.TrialKey] = new(*t)
	}
	for _, u := range changes.Usage {
		l.slotTime += u.Slots
	}
	return l.state.TakeEffects()
}

// runFor lets some time pass, or less if no attempt is left.
func (l *gpuLab) runFor(d time.Duration) *gpuLab {
	l.t.Helper()
	for end := l.now.Add(d); len(l.running) > 0; {
		slices.SortStableFunc(l.running, func(a, b labAttempt) int { return a.ends.Compare(b.ends) })
		a := l.running[0]
		if a.ends.After(end) {
			l.now = end
			break
		}
		l.now, l.running = a.ends, l.running[1:]
		l.do(AttemptExited{Worker: a.Worker, Ref: a.Ref, Outcome: a.out})
	}
	return l
}

func (l *gpuLab) run() *gpuLab { return l.runFor(100 * time.Hour) }

func (l *gpuLab) want(id sweeps.SweepID, state sweeps.SweepState, counts sweeps.Counts) {
	l.t.Helper()
	if sw := l.sweeps[id]; sw.State != state || sw.Counts != counts {
		l.t.Errorf("sweep %s is %s (%s) with %+v, want %s with %+v", id, sw.State, sw.Reason, sw.Counts, state, counts)
	}
}

func (l *gpuLab) warnings(id sweeps.SweepID) string {
	return strings.Join(l.sweeps[id].RecordedWarnings().Notes(), "\n")
}

// requesting returns the policy of a sweep whose trials have these requests, in turn.
func requesting(list ...sweeps.Resources) Policy {
	least := list[0]
	for _, r := range list {
		least = least.Min(r)
	}
	return Policy{Resources: least, ResourcesOf: func(p sweeps.Params) (sweeps.Resources, error) { return list[int(p["x"].(int64))%len(list)], nil }}
}

func gpuMemory(sizes ...int64) (list []sweeps.Resources) {
	for _, size := range sizes {
		list = append(list, sweeps.Resources{GPUMemory: size * gib})
	}
	return list
}

// The figures of docs/benchmarks.md: the time of 240 trials, divided by the time in which they would use all memory without a gap.
func TestPackingByRequest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		order       string
		least, most float64
	}{{"ascending", 1, 1.2}, {"descending", 1, 1.2}, {"random", 1, 1.3}, {"maximum request", 2.4, 2.6}} {
		seeds, mean := testutil.Rounds[uint64](3, 10), 0.0
		for seed := range seeds {
			sizes := slices.Sorted(slices.Values(slices.Repeat([]int64{4, 10, 35}, 80)))
			switch c.order {
			case "descending":
				slices.Reverse(sizes)
			case "random":
				rand.New(rand.NewPCG(seed, 1)).Shuffle(len(sizes), func(i, j int) { sizes[i], sizes[j] = sizes[j], sizes[i] })
			}
			policy := requesting(gpuMemory(sizes...)...)
			if c.order == "maximum request" {
				policy = Policy{Resources: sweeps.Resources{GPUMemory: 35 * gib}}
			}
			l := newGPULab(t).server("a", 40, 40, 40, 40)
			l.script = func(s Start) (time.Duration, sweeps.Outcome) { return aboutAMinute(seed, s.Ref.Index), succeeded }
			l.submit("s", "", len(sizes), policy).run().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 240})
			bound := 0.0
			for i, s := range l.starts {
				if s.Ref.Index != int64(i) || s.GPUs[0].Memory < sizes[i]*gib {
					t.Fatalf("start %d is %+v", i, s)
				}
				bound += float64(sizes[i]) * aboutAMinute(seed, int64(i)).Seconds() / 160
			}
			mean += l.now.Sub(l.begin).Seconds() / bound / float64(seeds)
		}
		if t.Logf("%s: %.2f times the bound", c.order, mean); mean < c.least || mean > c.most {
			t.Errorf("%s: want %g to %g", c.order, c.least, c.most)
		}
	}
}

func TestLargeRequestsAreNotStarved(t *testing.T) {
	t.Parallel()
	for _, small := range []sweeps.Resources{{GPUMemory: 10 * gib}, {GPUs: 0.25}, {GPUs: 0.25, GPUMemory: 9 * gib}} {
		for _, large := range []Policy{{Resources: gpuMemory(35)[0]}, {Resources: sweeps.Resources{GPUs: 0.25, GPUMemory: 35 * gib}}, requesting(gpuMemory(4, 35)...)} {
			for _, by := range []string{"anna", "ben"} {
				l := newGPULab(t).server("a", 40, 40, 40, 40).submit("small", "anna", 400, Policy{Resources: small}).runFor(3 * time.Minute)
				l.submit("large", by, 2, large).runFor(4 * time.Minute)
				if n := l.sweeps["large"].Finished; n != 2 {
					t.Errorf("beside trials of %v, %d trials of %v by %s have finished", small, n, large.Resources, by)
				}
			}
		}
	}
}

// A sweep whose requests vary is never queued on a worker, so it needs a slot that another sweep's queue does not refill.
func TestQueuesDoNotStarveUnqueuedTrials(t *testing.T) {
	t.Parallel()
	l := newGPULab(t)
	l.do(Hello{Worker: sweeps.Worker{ID: "a", Slots: 2, Prefetch: 2, Total: sweeps.Resources{CPUs: 4}}, Session: 1})
	l.submit("queued", "", 400, Policy{}).submit("varied", "", 2, requesting(sweeps.Resources{CPUs: 1}, sweeps.Resources{CPUs: 2}))
	l.runFor(6*time.Minute).want("varied", sweeps.SweepFinished, sweeps.Counts{Finished: 2})
}

func TestRetryAfterSharingTakesOneGPU(t *testing.T) {
	t.Parallel()
	l := newGPULab(t).server("a", 40, 40, 40, 40)
	l.script = func(s Start) (time.Duration, sweeps.Outcome) {
		switch {
		case s.Ref.Index != 5:
			return aboutAMinute(0, s.Ref.Index), succeeded
		case s.GPUs[0].Part < sweeps.WholeGPU:
			return time.Second, sweeps.Outcome{Class: sweeps.ClassOOM, Device: true}
		}
		return 5 * time.Minute, succeeded
	}
	l.submit("s", "", 100, Policy{Resources: gpuMemory(10)[0]}).runFor(2 * time.Minute)
	if retry := l.trials[sweeps.TrialKey{Sweep: "s", Index: 5}]; retry.Attempt != 2 || retry.Charged != 0 || len(l.running) != 1+12 {
		t.Errorf("%d trials run, and the retry is %+v", len(l.running), retry)
	}
	l.run().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 100})
}

func TestSearchKeepsProposalsThatWaitForRoom(t *testing.T) {
	t.Parallel()
	l, rng := newGPULab(t), rand.New(rand.NewPCG(1, 2))
	l.propose = func() sweeps.Params { return sweeps.Params{"x": rng.Int64N(3)} }
	policy := requesting(gpuMemory(4, 10, 35)...)
	policy.Searches = true
	if l.submit("s", "", 90, policy); len(l.proposed) != 1 || l.sweeps["s"].LargestRequest.IsZero() {
		t.Fatalf("without workers, launchers see %v after %d proposals", l.sweeps["s"].LargestRequest, len(l.proposed))
	}
	l.server("a", 40, 40).run().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 90})
	for i, s := range l.starts {
		if s.Params["x"] != l.proposed[i]["x"] {
			t.Fatalf("trial %d ran %v, but proposal %[1]d was %[3]v", i, s.Params, l.proposed[i])
		}
	}
	if got := l.sweeps["s"].LargestRequest; got != gpuMemory(35)[0] {
		t.Errorf("the largest request is %v", got)
	}
}

func TestTrialsThatFitNoWorker(t *testing.T) {
	t.Parallel()
	policy := requesting(gpuMemory(70, 10)...)
	t.Run("wait for a larger one", func(t *testing.T) {
		l := newGPULab(t).server("a", 40).submit("s", "", 6, policy).run()
		l.load("")
		l.server("a", 40).want("s", sweeps.SweepRunning, sweeps.Counts{Finished: 3, Unstarted: 3})
		const reason = "set aside, because it requests gpu_memory 70 GiB, but the largest worker has 40 GiB on a GPU"
		if why := l.state.ExplainNext(l.now, "s"); !strings.Contains(why[0], reason) || !strings.Contains(l.warnings("s"), reason) {
			t.Errorf("explanation %q, warnings %q", why, l.warnings("s"))
		}
		if l.server("b", 80); l.warnings("s") != "" {
			t.Errorf("with a larger worker: %s", l.warnings("s"))
		}
		l.run().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 6})
	})
	t.Run("run after an edit", func(t *testing.T) {
		l := newGPULab(t).server("a", 40).submit("s", "", 6, policy).run()
		l.do(Edit{Sweep: l.sweeps["s"], Policy: Policy{Resources: gpuMemory(20)[0]}, NewPlan: func(int64, int64) Plan { return l.subs["s"].Plan }})
		l.run().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 6})
	})
	t.Run("stop the cursor", func(t *testing.T) {
		l := newGPULab(t).server("a", 40).submit("s", "", 1e6, requesting(gpuMemory(append(slices.Repeat([]int64{70}, 300), 10)...)...))
		if l.want("s", sweeps.SweepRunning, sweeps.Counts{Unstarted: maxSetAside}); !strings.Contains(l.warnings("s"), "no new trials start") {
			t.Errorf("warnings: %q", l.warnings("s"))
		}
	})
	t.Run("stay resumable on a smaller machine", func(t *testing.T) {
		l := newGPULab(t, func(c *Config) { c.Standalone = true }).server("a", 80).submit("s", "", 1, policy)
		l.running = nil
		l.server("a", 40).want("s", sweeps.SweepFinished, sweeps.Counts{Failed: 1})
		if out := l.rows("s")[0].Outcome; !out.Class.Resumable() {
			t.Errorf("retention would delete an unsent checkpoint after %+v", out)
		}
	})
	t.Run("fail in a local run", func(t *testing.T) {
		l := newGPULab(t, func(c *Config) { c.Standalone = true }).submit("s", "", 5, policy).server("a", 40).run()
		l.want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 2, Failed: 3})
		if last := l.rows("s")[4]; last.Attempt != 0 || !strings.Contains(last.Outcome.Message, "this machine has 40 GiB") {
			t.Errorf("the last trial is %+v", last)
		}
	})
}

func TestQuotasCountEachRequest(t *testing.T) {
	t.Parallel()
	l := newGPULab(t, func(c *Config) { c.Quotas = map[string]sweeps.Quota{"anna": {GPUs: 3}} }).server("a", 40, 40, 40, 40, 40, 40)
	l.script = func(Start) (time.Duration, sweeps.Outcome) { return time.Minute, succeeded }
	l.submit("s", "anna", 6, requesting(sweeps.Resources{GPUs: 2}, sweeps.Resources{GPUs: 4}, sweeps.Resources{GPUs: 1}))
	if u := l.state.CurrentUsage(l.now, l.now)["anna"]; u.SlotsNow != 3 || u.GPUsNow != 3 || len(l.running) != 2 {
		t.Errorf("%d trials use %+v", len(l.running), u)
	}
	if why := l.state.Explain(l.now, sweeps.TrialKey{Sweep: "s", Index: 5}); !strings.HasPrefix(why[1], "trial 3 is next: anna has 3 GPUs") {
		t.Errorf("a later trial is explained with %q", why)
	}
	l.run().want("s", sweeps.SweepRunning, sweeps.Counts{Finished: 4, Unstarted: 2})
	if l.slotTime != 6*time.Minute || !strings.Contains(l.warnings("s"), "gpus 4, which exceeds the quota of anna") {
		t.Errorf("slot time %s, warnings %q", l.slotTime, l.warnings("s"))
	}
}
