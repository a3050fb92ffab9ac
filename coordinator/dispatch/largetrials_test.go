package dispatch

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// A sweep that requests a whole machine is scheduled although small trials would never leave one empty on their own. This holds even at
// equal priority, because sweeps share the slots.
func TestLargeTrialsAreServed(t *testing.T) {
	for _, c := range []struct {
		name         string
		small, large sweeps.Resources
		workers      []sweeps.Worker
	}{
		{"GPUs", sweeps.Resources{GPUs: 1}, sweeps.Resources{GPUs: 2}, []sweeps.Worker{withGPUs("a", 2), withGPUs("b", 2)}},
		{"CPUs, with a queue", sweeps.Resources{CPUs: 1}, sweeps.Resources{CPUs: 4}, []sweeps.Worker{
			{ID: "a", Name: "a", Slots: 4, Prefetch: 2, Total: sweeps.Resources{CPUs: 4}},
			{ID: "b", Name: "b", Slots: 4, Prefetch: 2, Total: sweeps.Resources{CPUs: 4}},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for priority := range 2 {
				after, why := servedAfter(t, c.workers, Policy{Resources: c.small}, Policy{Resources: c.large, Priority: priority})
				if after < 0 || !strings.Contains(why, "is reserved for it") {
					t.Errorf("at priority %d, it was begun after %d ends; before that: %s", priority, after, why)
				}
			}
		})
	}
}

// servedAfter returns how many of the small trials end, one after the other, before a large one begins, and why it waits until then.
// It is -1 if the large one never begins.
func servedAfter(t *testing.T, workers []sweeps.Worker, small, large Policy) (after int, why string) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 1))
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	step := func(events ...Event) {
		t.Helper()
		for _, ev := range events {
			if err := s.Step(now, ev); err != nil {
				t.Fatal(err)
			}
		}
	}
	assign := func() {
		s.Assign(now)
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
	}
	for i, w := range workers {
		step(Hello{Worker: w, Session: uint64(i + 1)})
	}
	step(submission("small", 40, small))
	assign()
	running := startsOf(s)
	step(submission("large", 1, large))
	assign()
	for ends := range 24 {
		for _, e := range s.TakeEffects() {
			switch e := e.(type) {
			case Start:
				if e.Ref.Sweep == "large" {
					return ends, why
				}
				running = append(running, e)
			case Recall: // the worker gives back what it has not started
				step(AttemptReturned(e))
			}
		}
		why = strings.Join(s.Explain(now, sweeps.TrialKey{Sweep: "large"}), "; ")
		// One of those that run ends; the others continue, so that no worker is ever empty.
		var live []Start
		for _, r := range running {
			w := s.workers[r.Worker]
			if s.IsCurrentAttempt(r.Worker, r.Ref) && !w.isQueued(w.running[r.Ref.TrialKey]) {
				live = append(live, r)
			}
		}
		if len(live) > 0 {
			r := live[rng.IntN(len(live))]
			now = now.Add(time.Second)
			step(AttemptExited{Worker: r.Worker, Ref: r.Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
		}
		assign()
	}
	return -1, why
}

// A multi-node trial is scheduled alongside small trials of the same priority, which never leave two machines with room on their own.
func TestTrialsOnSeveralMachinesAreServed(t *testing.T) {
	workers := []sweeps.Worker{{ID: "a", Name: "a", Slots: 2, Prefetch: 2, Address: "10.0.0.1"}, {ID: "b", Name: "b", Slots: 2, Prefetch: 2, Address: "10.0.0.2"}}
	if after, why := servedAfter(t, workers, Policy{}, Policy{Resources: sweeps.Resources{Machines: 2}}); after < 0 {
		t.Errorf("it was never begun: %s", why)
	}
}

// A sweep that waits for GPUs gets them before a lower priority does, which could have them through another worker of the machine.
func TestGPUsThatWorkersShareAreReserved(t *testing.T) {
	var workers []sweeps.Worker
	for _, name := range []string{"a", "b"} {
		w := withGPUs("gpu", 2)
		w.ID, w.Name, w.Agent = sweeps.WorkerID(name), name, sweeps.Agent{Host: "box", Place: name}
		workers = append(workers, w)
	}
	if after, why := servedAfter(t, workers, Policy{Resources: sweeps.Resources{GPUs: 1}}, Policy{Resources: sweeps.Resources{GPUs: 2}, Priority: 1}); after < 0 || after > 4 {
		t.Errorf("it was begun after %d ends: %s", after, why)
	}
}

// A reservation for GPUs leaves the worker's CPU slot open. A trial that is queued elsewhere gets it before a lower priority does.
func TestFreeSlotBesideAReservation(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	step := stepper(t, s, now)
	first := func(sweep sweeps.SweepID, index int64) sweeps.AttemptRef {
		return sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: sweep, Index: index}, Attempt: 1}
	}
	gpus, cpu := withGPUs("gpus", 2), sweeps.Resources{NoGPU: true}
	gpus.Slots, gpus.OwnGPU = 1, true
	step(Hello{Worker: gpus, Session: 1})
	step(submission("one-gpu", 1, Policy{Resources: sweeps.Resources{GPUs: 1}}))
	step(submission("filler", 1, Policy{Resources: cpu}))
	step(Hello{Worker: sweeps.Worker{ID: "cpus", Name: "cpus", Slots: 1, Prefetch: 1}, Session: 2})
	step(submission("middle", 2, Policy{Resources: cpu, Priority: 1}))
	step(submission("two-gpus", 1, Policy{Resources: sweeps.Resources{GPUs: 2}, Priority: 2}))
	step(submission("low", 1, Policy{Resources: cpu}))

	recall := Recall{Worker: "cpus", Ref: first("middle", 1)}
	got := step(AttemptExited{Worker: "gpus", Ref: first("filler", 0), Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
	if want := []Effect{Forget{Worker: "gpus", Ref: first("filler", 0)}, recall}; !reflect.DeepEqual(got, want) {
		t.Fatalf("when the slot becomes free: got %+v, want %+v", got, want)
	}
	got = step(AttemptReturned(recall))
	if !slices.ContainsFunc(got, func(e Effect) bool {
		start, is := e.(Start)
		return is && start.Worker == "gpus" && start.Ref.TrialKey == recall.Ref.TrialKey
	}) {
		t.Errorf("the recalled trial does not get the slot: %+v", got)
	}
}

func withGPUs(name string, n int) sweeps.Worker {
	w := sweeps.Worker{ID: sweeps.WorkerID(name), Name: name, Slots: n}
	for i := range n {
		w.GPUs = append(w.GPUs, sweeps.GPU{ID: name + string(rune('0'+i)), Index: i, Memory: 80 * gib})
	}
	return w
}

func submission(id sweeps.SweepID, trials int64, pol Policy) Submit {
	return Submit{Sweep: &sweeps.Sweep{ID: id, Name: string(id)}, Plan: simPlan{n: trials, chain: 1, stride: 1}, Policy: pol}
}

// Room is reserved only for as many trials as a sweep may run at a time. Lower priorities keep using the other workers.
func TestRoomIsReservedOnlyUpToMaxConcurrent(t *testing.T) {
	workers := []sweeps.WorkerID{"a", "b", "c"}
	for limit, want := range map[int]int{0: 0, 1: 2, 2: 1} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		step := func(ev Event) {
			t.Helper()
			if err := s.Step(now, ev); err != nil {
				t.Fatal(err)
			}
		}
		for i, id := range workers {
			step(Hello{Worker: sweeps.Worker{ID: id, Name: string(id), Slots: 2, Total: sweeps.Resources{CPUs: 2}}, Session: uint64(i + 1)})
		}
		step(submission("small", 40, Policy{Resources: sweeps.Resources{CPUs: 1}}))
		s.Assign(now)
		running := startsOf(s)
		step(submission("large", 10, Policy{Resources: sweeps.Resources{CPUs: 2}, Priority: 1, MaxConcurrentTrials: limit}))
		for _, id := range workers { // half of each worker becomes free
			r := running[slices.IndexFunc(running, func(r Start) bool { return r.Worker == id })]
			step(AttemptExited{Worker: id, Ref: r.Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
		}
		s.Assign(now)
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		if got := len(startsOf(s)); got != want {
			t.Errorf("with MaxConcurrent %d for the large trials, %d small ones start, want %d", limit, got, want)
		}
	}
}
