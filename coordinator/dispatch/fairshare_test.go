package dispatch

import (
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// of is a submission by a user.
func of(by string, id sweeps.SweepID, trials int64, pol Policy) Submit {
	sub := submission(id, trials, pol)
	sub.Sweep.By = by
	return sub
}

// slots counts the trials that run, by user.
func (f *floor) slots() map[string]int {
	n := map[string]int{}
	for _, w := range f.workers {
		for _, ref := range w.running {
			n[f.sweeps[ref.Sweep].By]++
		}
	}
	return n
}

// Who has many sweeps gets no more slots than who has one.
func TestUsersShareTheSlots(t *testing.T) {
	t.Parallel()
	f := newFloor(t, sweeps.Worker{Slots: 4}, sweeps.Worker{Slots: 4})
	for id, by := range map[sweeps.SweepID]string{"a1": "anna", "a2": "anna", "a3": "anna", "b1": "ben"} {
		f.step(of(by, id, 20, Policy{}))
	}
	f.turn()
	if n := f.slots(); n["anna"] != 4 || n["ben"] != 4 {
		t.Errorf("8 slots are shared so: %v, want 4 each", n)
	}
}

// Whichever slot becomes free first is given to the user who has fewer, whatever others have queued there, and whatever
// priority their sweeps have.
func TestTheNextFreeSlotGoesToWhoHasLeast(t *testing.T) {
	t.Parallel()
	for first := range 3 {
		f := newFloor(t, computer(2, 4, 8, 0), computer(2, 4, 8, 0), computer(2, 4, 8, 0))
		f.step(of("anna", "many", 10_000, Policy{Priority: 10}))
		f.turn()
		f.step(of("ben", "few", 10_000, Policy{}))
		f.turn()
		begun := len(f.begun)
		for i := range 6 {
			f.end(f.workers[(first+i)%3], sweeps.ClassOK)
			f.turn()
		}
		if got, want := f.begun[begun:], []sweeps.SweepID{"few", "few", "few"}; !slices.Equal(got[:3], want) {
			t.Errorf("from worker %d on, free slots go to %v", first, got)
		}
		if n := f.slots(); n["anna"] != 3 || n["ben"] != 3 {
			t.Errorf("6 slots are shared so: %v, want 3 each", n)
		}
	}
}

// Trials that take long do not fill the slots of somebody whose trials are short.
func TestLongTrialsDoNotPushShortOnesOut(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(4, 4, 8, 0))
	f.step(of("anna", "long", 100, Policy{}))
	f.step(of("ben", "short", 100, Policy{}))
	f.turn()
	w := f.workers[0]
	for range 50 {
		i := slices.IndexFunc(w.running, func(ref sweeps.AttemptRef) bool { return ref.Sweep == "short" })
		if i < 0 {
			t.Fatalf("all slots have long trials: %v", f.slots())
		}
		w.running[0], w.running[i] = w.running[i], w.running[0]
		f.end(w, sweeps.ClassOK)
		f.turn()
	}
	if n := f.slots(); n["anna"] != 2 || n["ben"] != 2 {
		t.Errorf("4 slots are shared so: %v, want 2 each", n)
	}
}

// The coordinator's settings may let priorities count among all users.
func TestPrioritiesOfOneUserOrOfAll(t *testing.T) {
	t.Parallel()
	for shared, want := range map[bool]map[string]int{false: {"anna": 2, "ben": 2}, true: {"ben": 4}} {
		f := newFloor(t, computer(4, 4, 8, 0))
		f.cfg.SharedPriorities = shared
		f.step(of("anna", "a", 100, Policy{}))
		f.step(of("ben", "low", 100, Policy{}))
		f.step(of("ben", "high", 100, Policy{Priority: 1}))
		f.turn()
		if n := f.slots(); n["anna"] != want["anna"] || n["ben"] != want["ben"] {
			t.Errorf("with shared priorities %t, 4 slots are shared so: %v, want %v", shared, n, want)
		}
		if slices.Contains(f.begun, "low") {
			t.Errorf("with shared priorities %t, trials of ben's lower priority begin before those of the higher one", shared)
		}
	}
}

// One user may submit sweeps in ways that do not name the user. The priorities hold among all these sweeps.
func TestUnnamedSweepsDoNotCompeteWithOneUser(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(4, 4, 8, 0))
	f.step(of("", "low", 100, Policy{}))
	f.step(of("anna", "high", 100, Policy{Priority: 1}))
	f.turn()
	if slices.Contains(f.begun, "low") {
		t.Errorf("the slots are given to %v", f.begun)
	}
	f.step(of("ben", "b", 100, Policy{}))
	f.turn()
	f.ends("b", 1)
}

// A trial that needs most of a machine is not passed for ever by the small trials of somebody who has more.
func TestSmallTrialsOfOthersDoNotStarveALargeOne(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(4, 4, 4, 4), computer(4, 4, 4, 4))
	f.step(of("anna", "small", 1000, Policy{Resources: sweeps.Resources{GPUs: 1}}))
	f.turn()
	f.step(of("ben", "large", 2, Policy{Resources: sweeps.Resources{GPUs: 3}}))
	if others := f.ends("large", 1); others > 6 {
		t.Errorf("%d small trials began before the large one", others)
	}
}

// Nobody has much more than others where many users share few slots, or one trial takes a whole machine. Large trials get their turn
// there, and small ones get theirs after them.
func TestLargeTrialsGetTheirTurn(t *testing.T) {
	t.Parallel()
	small, pair := Policy{Resources: sweeps.Resources{CPUs: 1}}, Policy{Resources: sweeps.Resources{CPUs: 1, Machines: 2}}
	gpu, gpus := Policy{Resources: sweeps.Resources{GPUs: 1}}, Policy{Resources: sweeps.Resources{GPUs: 8}}
	for name, c := range map[string]struct {
		workers []sweeps.Worker
		others  []string // have a sweep with small trials each
		small   Policy
		large   Policy
	}{
		"several machines, among many people":   {[]sweeps.Worker{computer(2, 2, 8, 0), computer(2, 2, 8, 0)}, []string{"ben", "cleo", "dan"}, small, pair},
		"several machines, beside one's own":    {[]sweeps.Worker{computer(1, 1, 8, 0), computer(1, 1, 8, 0)}, []string{"anna"}, small, pair},
		"all GPUs of the only machine with any": {[]sweeps.Worker{computer(8, 8, 8, 8)}, []string{"ben"}, gpu, gpus},
	} {
		t.Run(name, func(t *testing.T) {
			for i := range c.workers {
				c.workers[i].Address = "10.0.0.1"
			}
			f := newFloor(t, c.workers...)
			for _, by := range c.others {
				f.step(of(by, sweeps.SweepID("of "+by), 1000, c.small))
			}
			f.turn()
			f.step(of("anna", "large", 3, c.large))
			for turn := range 3 {
				if others := f.ends("large", 1); others > 30 || turn > 0 && others < 3 {
					t.Errorf("%d small trials began before the large one", others)
				}
			}
		})
	}
}

// The queues of the workers are filled again when only one user is left.
func TestWorkersQueueAgainWhenOneUserIsLeft(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(2, 2, 8, 0))
	f.step(of("anna", "a", 100, Policy{}))
	f.turn()
	w := f.workers[0]
	if len(w.waiting) != 2 {
		t.Fatalf("the worker queues %d trials of one person, want 2", len(w.waiting))
	}
	f.step(of("ben", "b", 2, Policy{}))
	f.turn()
	if len(w.waiting) != 0 {
		t.Errorf("the worker queues %d trials while two people compete", len(w.waiting))
	}
	f.ends("b", 2)
	f.turn()
	if len(w.waiting) != 2 {
		t.Errorf("the worker queues %d trials after the last trial of the other person began, want 2", len(w.waiting))
	}
}

// Explain names the users who are served first.
func TestExplainNamesTheUsersWhoComeFirst(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(2, 2, 8, 0))
	f.step(of("anna", "a", 100, Policy{Priority: 5}))
	f.turn()
	f.step(of("ben", "b", 100, Policy{}))
	f.turn()
	if why, want := f.ExplainNext(f.now, "a"), "users share the slots: ben has 0 and anna has 2, so ben is served first"; !slices.Contains(why, want) {
		t.Errorf("of the sweep that waits it says %q, want %q", why, want)
	}
	if why := f.ExplainNext(f.now, "b"); len(why) != 1 {
		t.Errorf("of the sweep that is served first it says %q", why)
	}
}

// Trials that take moments are queued, because nobody waits long behind them, and the slots stay busy.
func TestShortTrialsOfSeveralUsersAreQueued(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(2, 2, 8, 0))
	f.step(of("anna", "a", 100, Policy{}))
	f.step(of("ben", "b", 100, Policy{}))
	f.turn()
	w := f.workers[0]
	for range 4 {
		f.end(w, sweeps.ClassOK)
		f.turn()
	}
	if len(w.waiting) != 2 {
		t.Errorf("the worker queues %d trials that take no time, want 2", len(w.waiting))
	}
	f.now = f.now.Add(time.Minute)
	f.step(Tick{})
	f.turn()
	if len(w.waiting) != 0 {
		t.Errorf("the worker queues %d trials while others run for a minute", len(w.waiting))
	}
}

// Trials without GPUs keep no GPU from anybody, so they cost their user none.
func TestTrialsWithoutGPUsCostNoGPUs(t *testing.T) {
	t.Parallel()
	for name, needs := range map[string]sweeps.Resources{"asks for a GPU": {GPUs: 1}, "does not mention GPUs": {}} {
		w := computer(16, 32, 64, 4)
		w.OwnGPU = true
		f := newFloor(t, w)
		f.step(of("ben", "processor", 12, Policy{Resources: sweeps.Resources{NoGPU: true}}))
		f.turn()
		f.step(of("cleo", "c", 100, Policy{Resources: needs}))
		f.step(of("ben", "b", 100, Policy{Resources: needs}))
		f.turn()
		if n := f.slots(); n["ben"] != 12+2 || n["cleo"] != 2 {
			t.Errorf("%s: ben has %d trials, 12 of them without a GPU, and cleo has %d; want 2 GPUs for each", name, n["ben"], n["cleo"])
		}
	}
}
