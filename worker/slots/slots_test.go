package slots

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"swath/sweeps"
)

// isReady reports whether the attempt was told that it has a slot.
func (c *Request) isReady() bool {
	select {
	case <-c.slotGranted:
		return true
	default:
		return false
	}
}

// fixture is a pool and its requests, by name.
type fixture struct {
	t *testing.T
	*Pool
	names []string
	made  map[string]*Request
}

// newFixture returns a pool on a machine with 4 cores.
func newFixture(t *testing.T, total int) *fixture {
	return &fixture{t: t, Pool: NewPool(total, 2, sweeps.Resources{CPUs: 4}, false), made: map[string]*Request{}}
}

func (c *fixture) add(name string, cpus float64, priority int, gpus ...sweeps.GPUShare) {
	c.names = append(c.names, name)
	c.made[name] = NewRequest(sweeps.Resources{CPUs: cpus}, gpus, priority)
	c.Enqueue(c.made[name])
}

// expect checks which requests have a slot; the others wait.
func (c *fixture) expect(running ...string) {
	c.t.Helper()
	var got []string
	for _, name := range c.names {
		if c.made[name].state == stateRunning {
			got = append(got, name)
		}
	}
	if !slices.Equal(got, running) {
		c.t.Errorf("%v run, not %v", got, running)
	}
	for _, name := range c.names {
		if made := c.made[name]; made.isReady() != (made.state == stateRunning) && made.state != stateReleased {
			c.t.Errorf("%s is in state %d, and ready is %t", name, made.state, made.isReady())
		}
	}
}

func (c *fixture) end(name string) { c.Release(c.made[name]) }

// Where each trial gets GPUs of its own, these are its slot.
func TestGPUsAreSlots(t *testing.T) {
	c := newFixture(t, 1)
	c.ownGPU = true
	first, second := sweeps.GPUShare{GPU: "a", Part: sweeps.WholeGPU}, sweeps.GPUShare{GPU: "b", Part: sweeps.WholeGPU}
	c.add("processor", 0, 0)
	c.add("waits", 0, 0)
	c.add("on a", 0, -1, first)
	c.add("a again", 0, 0, first)
	c.add("on b", 0, 0, second)
	c.expect("processor", "on a", "on b")
	c.end("on b")
	c.expect("processor", "on a")
	c.end("on a")
	c.expect("processor", "a again")
	c.end("processor")
	c.expect("waits", "a again")
}

func TestSlotsGoByPriorityThenInOrder(t *testing.T) {
	c := newFixture(t, 1)
	c.add("first", 0, 0)
	c.add("late", 0, 0)
	c.add("low", 0, -1)
	c.add("high", 0, 5)
	for _, next := range []string{"first", "high", "late", "low"} {
		c.expect(next)
		c.end(next)
	}
	if running, waiting := c.Count(); running != 0 || waiting != 0 {
		t.Errorf("%d run and %d wait in the end", running, waiting)
	}
}

// Preparing takes files and memory, so an attempt prepares when its turn is near.
func TestOnlyTheNextAttemptsPrepare(t *testing.T) {
	c := newFixture(t, 1)
	prepare := func(want ...string) {
		t.Helper()
		var got []string
		for _, name := range c.names {
			select {
			case <-c.made[name].prepareSignal:
				got = append(got, name)
			default:
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v prepare, not %v", got, want)
		}
	}
	for _, name := range []string{"runs", "1", "2", "3", "4"} {
		c.add(name, 0, 0)
	}
	prepare("runs", "1", "2")
	c.Yield(c.made["1"]) // it waits for its data, so the next one should be ready
	prepare("runs", "1", "2", "3")
	c.end("runs")
	c.expect("2")
	prepare("runs", "1", "2", "3", "4")
	c.add("5", 0, 0)
	c.add("urgent", 0, 1)
	prepare("runs", "1", "2", "3", "4", "urgent")
}

func TestSlotsNeedResources(t *testing.T) {
	c := newFixture(t, 3)
	c.add("half", 2, 0)
	c.add("whole", 4, 0)
	c.add("small", 1, 0) // fits, but whole comes first
	c.expect("half")
	c.end("half")
	c.expect("whole")
	c.end("whole")
	c.expect("small")
	// What the machine will never have is not waited for.
	c.add("too much", 9, 0)
	c.expect("small")
	c.end("small")
	c.expect("too much")
}

func TestSlotsWaitForGPUsInUse(t *testing.T) {
	c := newFixture(t, 3)
	share := sweeps.GPUShare{GPU: "GPU-a", Part: sweeps.WholeGPU / 2}
	c.add("one", 0, 0, share)
	c.add("two", 0, 0, share)
	c.add("three", 0, 0, share)
	c.expect("one", "two")
	c.end("one")
	c.expect("two", "three")
	c.end("two")
	if !c.UsesGPUs() {
		t.Error("the GPU of the third counts as free")
	}
	if c.end("three"); c.UsesGPUs() {
		t.Error("a GPU counts as used when nothing runs")
	}
}

func TestSlotsPausedAndWithdrawn(t *testing.T) {
	c := newFixture(t, 1)
	c.Pause(true)
	c.add("first", 0, 0)
	c.add("second", 0, 0)
	c.expect()
	if !c.Withdraw(c.made["first"]) || c.Withdraw(c.made["first"]) {
		t.Error("a request that waits can be withdrawn once")
	}
	c.Pause(false)
	c.expect("second")
	if c.Withdraw(c.made["second"]) {
		t.Error("a request was withdrawn that has a slot")
	}
}

// When the agent shuts down, no attempt takes the slot of one that was stopped.
func TestSlotsClosed(t *testing.T) {
	c := newFixture(t, 1)
	c.add("first", 0, 0)
	c.add("second", 0, 0)
	c.Close()
	c.end("first")
	c.Pause(false) // the disk has room again
	c.expect()
}

// What was adopted of an earlier agent takes slots, also more than there are.
func TestSlotsOfAdoptedAttempts(t *testing.T) {
	c := newFixture(t, 1)
	one, two := NewRequest(sweeps.Resources{}, nil, 0), NewRequest(sweeps.Resources{}, nil, 0)
	c.Adopt(one)
	c.Adopt(two)
	c.add("next", 0, 0)
	c.Release(one)
	c.expect()
	c.Release(two)
	c.expect("next")
}

// The ends of attempts that follow each other are reported together, and at once when a slot stays free.
func TestEndsAreReportedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFixture(t, 2)
		for _, name := range []string{"a", "b", "c", "d"} {
			c.add(name, 0, 0)
		}
		began := time.Now()
		Vacate := func(name string) (after func() time.Duration) {
			returned := make(chan time.Duration, 1)
			go func() {
				c.Vacate(c.made[name])
				returned <- time.Since(began)
			}()
			synctest.Wait()
			return func() time.Duration { return <-returned }
		}
		a := Vacate("a")
		time.Sleep(time.Millisecond)
		b := Vacate("b")
		c.expect("c", "d")
		if a, b := a(), b(); a != b || a == time.Millisecond {
			t.Errorf("the first two are reported after %s and %s", a, b)
		}
		ended := time.Since(began)
		last := Vacate("c")
		c.Vacate(c.made["c"]) // once more
		if got := last(); got != ended {
			t.Errorf("one whose slot stays free is reported after %s, not at once", got-ended)
		}
	})
}

func TestHeldAttemptKeepsItsSlotButCanBeWithdrawn(t *testing.T) {
	c := newFixture(t, 1)
	c.add("a", 0, 0)
	c.add("b", 0, 0)
	c.Hold(c.made["a"])
	c.expect("a")
	c.Resume(c.made["a"])
	if c.Withdraw(c.made["a"]) {
		t.Error("a request was withdrawn that waits for nothing")
	}
	c.Hold(c.made["a"])
	if !c.Withdraw(c.made["a"]) {
		t.Error("a request that waits for its files was not withdrawn")
	}
}

// While an attempt waits for its data, others use its slot. Then it is the next.
func TestWaitingAttemptsYield(t *testing.T) {
	c := newFixture(t, 1)
	c.add("a", 0, 0)
	c.add("b", 0, 0)
	c.add("c", 0, 0)
	c.expect("a")
	c.Yield(c.made["a"])
	c.expect("b")
	c.end("b")
	c.expect("c")
	c.add("d", 0, 0)
	c.Resume(c.made["a"])
	c.expect("c")
	c.end("c")
	c.expect("a")
	c.Yield(c.made["d"]) // it had no slot
	c.end("a")
	c.expect()
	c.Resume(c.made["d"])
	c.expect("d")
	c.add("on a GPU", 0, 0, sweeps.GPUShare{GPU: "x", Part: sweeps.WholeGPU})
	c.end("d")
	c.Yield(c.made["on a GPU"])
	c.expect("on a GPU")
	c.Resume(c.made["on a GPU"])
	if c.Withdraw(c.made["on a GPU"]) {
		t.Error("a request was withdrawn that waits for nothing")
	}
	c.Yield(c.made["on a GPU"])
	if !c.Withdraw(c.made["on a GPU"]) {
		t.Error("a request that waits with a GPU was not withdrawn")
	}
}
