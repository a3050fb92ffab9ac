// Package slots decides when the attempts on a worker may start. One attempt runs in each slot, provided that the running
// attempts fit into the machine's CPUs, memory and GPUs. Attempts start in order of priority, then of arrival.
//
// The package does not manage processes. Each attempt has a [Request], and tells the [Pool] when it begins to wait and when it
// ends.
package slots

import (
	"slices"
	"sync"
	"time"

	"swath/sweeps"
)

// Pool is a worker's slots and the queue of requests for them. It is safe for concurrent use.
type Pool struct {
	total        int
	prepareAhead int // how many attempts that wait for a slot are prepared
	capacity     sweeps.Resources
	// ownGPU says that an attempt with GPUs needs no slot besides them; see worker.Config.OwnGPU.
	ownGPU bool

	mu            sync.Mutex
	paused        bool             // no attempt starts until the pool is resumed
	closed        bool             // no attempt starts ever again
	queue         []*Request       // by priority, then by arrival
	runningCount  int              // the number of running requests
	slotsTaken    int              // the number of running requests that occupy a slot
	usedResources sweeps.Resources // by the running requests
	withGPUs      []*Request       // the running requests that have any
	batchDone     chan struct{}    // closed when the attempts that wait in Vacate may return; nil if none waits
	batchTimer    *time.Timer      // closes batchDone; nil if none waits
}

// Request is an attempt's request for a slot.
type Request struct {
	needs    sweeps.Resources
	gpus     []sweeps.GPUShare // chosen by the coordinator
	priority int

	state    state // guarded by Pool.mu
	yielding bool  // the attempt waits for its program or data; guarded by Pool.mu
	isHeld   bool  // see Hold
	notified bool  // prepareSignal is closed; guarded by Pool.mu

	prepareSignal chan struct{} // see PrepareSignal
	slotGranted   chan struct{} // see SlotGranted
}

// state is the state of a request. It only moves down this list, except in Yield.
type state int

const (
	stateNew     state = iota // created, but not queued
	stateQueued               // waits for a slot
	stateRunning              // has a slot
	stateReleased
)

// NewRequest returns a request that is not queued yet.
func NewRequest(needs sweeps.Resources, gpus []sweeps.GPUShare, priority int) *Request {
	return &Request{needs: needs, gpus: gpus, priority: priority, prepareSignal: make(chan struct{}), slotGranted: make(chan struct{})}
}

// NewPool returns a pool of total slots that share the offered resources. The first ahead waiting attempts are told to prepare.
// If ownGPU is set, an attempt that has GPUs does not occupy a slot.
func NewPool(total, ahead int, offered sweeps.Resources, ownGPU bool) *Pool {
	return &Pool{total: total, prepareAhead: ahead, capacity: offered, ownGPU: ownGPU}
}

// PrepareSignal is closed when the request is near the front of the queue, so the attempt should prepare.
func (r *Request) PrepareSignal() <-chan struct{} { return r.prepareSignal }

// SlotGranted is closed when the request has a slot. Call it again after [Pool.Yield], which may replace the channel.
func (r *Request) SlotGranted() <-chan struct{} { return r.slotGranted }

// needsNoSlot reports whether the request runs on its GPUs without occupying a slot.
func (p *Pool) needsNoSlot(r *Request) bool { return p.ownGPU && len(r.gpus) > 0 }

// Enqueue adds the request to the queue, and returns the number of requests that wait for a slot.
func (p *Pool) Enqueue(r *Request) (waiting int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.queue, func(other *Request) bool { return other.priority < r.priority })
	if i < 0 {
		i = len(p.queue)
	}
	r.state = stateQueued
	p.queue = slices.Insert(p.queue, i, r)
	p.assignSlots()
	for _, r := range p.queue {
		if !r.yielding {
			waiting++
		}
	}
	return waiting
}

// Hold notes that the request's attempt waits for its program or data, but keeps its turn. It can then be withdrawn, until Resume.
func (p *Pool) Hold(r *Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r.isHeld = true
}

// Yield lets other attempts use the request's slot while its attempt waits for its program or data. After Resume, a request that
// had a slot gets another one before later requests of the same priority. A request with GPUs keeps its slot, because the
// coordinator has reserved the GPUs for it, but it can be withdrawn. Only the attempt's own goroutine may call Yield and Resume,
// because Yield replaces the SlotGranted channel.
func (p *Pool) Yield(r *Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	waitsWithGPUs := len(r.gpus) > 0 && r.state != stateRunning
	if r.yielding || waitsWithGPUs || r.state == stateReleased {
		return
	}
	r.yielding = true
	if r.state != stateRunning || len(r.gpus) > 0 {
		p.signalNextToPrepare()
		return
	}
	p.releaseLocked(r)
	i := slices.IndexFunc(p.queue, func(other *Request) bool { return other.priority <= r.priority })
	if i < 0 {
		i = len(p.queue)
	}
	r.state = stateQueued
	r.slotGranted = make(chan struct{})
	p.queue = slices.Insert(p.queue, i, r)
}

// Resume undoes Hold and Yield.
func (p *Pool) Resume(r *Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r.isHeld = false
	if r.yielding {
		r.yielding = false
		p.assignSlots()
	}
}

// Adopt gives a slot to an attempt that is already running, even if no slot is free.
func (p *Pool) Adopt(r *Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.occupySlot(r)
}

// Withdraw releases a request that is waiting, held or yielding, and reports whether it did.
func (p *Pool) Withdraw(r *Request) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	isPreparing := r.state == stateRunning && (r.isHeld || r.yielding)
	if r.state != stateQueued && !isPreparing {
		return false
	}
	p.releaseLocked(r)
	return true
}

// Release frees the request's slot, or removes the request from the queue.
func (p *Pool) Release(r *Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.releaseLocked(r)
}

// Vacate frees the slot of an attempt that has ended. If another attempt takes the slot, Vacate blocks briefly, and returns
// together with the calls of all attempts that end meanwhile. The ends of short trials are therefore reported together, and wake
// the coordinator once.
func (p *Pool) Vacate(r *Request) {
	p.mu.Lock()
	p.releaseLocked(r)
	if p.batchDone == nil {
		p.batchDone = make(chan struct{})
	}
	ended := p.batchDone
	switch {
	case p.slotsTaken < p.total:
		p.wakeVacating(ended)
	case p.batchTimer == nil:
		delay := 5 * time.Millisecond
		if len(p.queue) > p.runningCount { // the queue keeps the slots busy meanwhile
			delay = 60 * time.Millisecond
		}
		p.batchTimer = time.AfterFunc(delay, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.wakeVacating(ended)
		})
	}
	p.mu.Unlock()
	<-ended
}

// wakeVacating unblocks the Vacate calls that wait on ended, unless that has already happened. The caller holds mu.
func (p *Pool) wakeVacating(ended chan struct{}) {
	if p.batchDone != ended {
		return
	}
	if p.batchTimer != nil {
		p.batchTimer.Stop()
	}
	close(ended)
	p.batchDone, p.batchTimer = nil, nil
}

// releaseLocked implements Release. The caller holds mu.
func (p *Pool) releaseLocked(r *Request) {
	switch r.state {
	case stateNew, stateReleased:
		return
	case stateQueued:
		i := slices.Index(p.queue, r)
		p.queue = slices.Delete(p.queue, i, i+1)
	case stateRunning:
		p.runningCount--
		if !p.needsNoSlot(r) {
			p.slotsTaken--
		}
		p.usedResources = p.usedResources.Sub(r.needs)
		p.withGPUs = slices.DeleteFunc(p.withGPUs, func(other *Request) bool { return other == r })
	}
	r.state = stateReleased
	p.assignSlots()
}

// Count returns the numbers of running and waiting requests.
func (p *Pool) Count() (running, waiting int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.runningCount, len(p.queue)
}

// Pause stops or resumes starting attempts. Running attempts are not affected.
func (p *Pool) Pause(paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.paused = paused
	p.assignSlots()
}

// Close permanently stops starting attempts. Running attempts are not affected.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
}

// UsesGPUs reports whether any running attempt has a GPU.
func (p *Pool) UsesGPUs() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.withGPUs) > 0
}

// assignSlots gives slots to waiting requests, in order. If the first request does not fit, the others wait behind it. If nothing is
// running, the first request gets a slot even if it does not fit, because the machine will never have more free resources.
// Slotless requests wait only for their GPUs. The caller holds mu.
func (p *Pool) assignSlots() {
	defer p.signalNextToPrepare()
	blocked := false // an earlier request waits for a slot
	for i := 0; i < len(p.queue) && !p.paused && !p.closed && (!blocked || p.ownGPU); {
		r := p.queue[i]
		if r.yielding {
			i++
			continue
		}
		slotless := p.needsNoSlot(r)
		lacksResources := p.runningCount > 0 && !p.fits(r)
		lacksSlot := !slotless && (blocked || p.slotsTaken >= p.total)
		if lacksResources || lacksSlot {
			blocked = blocked || !slotless
			i++
			continue
		}
		p.queue = slices.Delete(p.queue, i, i+1)
		p.occupySlot(r)
		close(r.slotGranted)
	}
}

// signalNextToPrepare tells the first waiting attempts to prepare. Hundreds of short trials may be waiting, and each prepared attempt uses
// files and memory. The caller holds mu.
func (p *Pool) signalNextToPrepare() {
	notified := 0
	for i := 0; i < len(p.queue) && notified < p.prepareAhead; i++ {
		p.queue[i].signalPrepare()
		if !p.queue[i].yielding {
			notified++
		}
	}
}

// signalPrepare tells the attempt to prepare. The caller holds Pool.mu.
func (r *Request) signalPrepare() {
	if !r.notified {
		r.notified = true
		close(r.prepareSignal)
	}
}

// fits reports whether all resources that the request needs are free. A GPU that the coordinator has reassigned may still be used
// by the exiting process of an attempt that has moved to another worker. The caller holds mu.
func (p *Pool) fits(r *Request) bool {
	for _, g := range r.gpus {
		if p.usedShare(g.GPU).Plus(g).Part > sweeps.WholeGPU {
			return false
		}
	}
	return p.capacity.Sub(p.usedResources).Fits(r.needs)
}

// occupySlot gives the request a slot. The caller holds mu.
func (p *Pool) occupySlot(r *Request) {
	r.state = stateRunning
	r.signalPrepare()
	p.runningCount++
	if !p.needsNoSlot(r) {
		p.slotsTaken++
	}
	p.usedResources = p.usedResources.Add(r.needs)
	if len(r.gpus) > 0 {
		p.withGPUs = append(p.withGPUs, r)
	}
}

// usedShare returns what the running requests have of a GPU. The caller holds mu.
func (p *Pool) usedShare(id string) (used sweeps.GPUShare) {
	for _, r := range p.withGPUs {
		for _, g := range r.gpus {
			if g.GPU == id {
				used = used.Plus(g)
			}
		}
	}
	return used
}
