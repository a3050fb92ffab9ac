package dispatch

import (
	"cmp"
	"container/heap"
	"slices"

	"swath/sweeps"
)

// Which workers may be given a trial depends on the trial's request and priority. Many sweeps agree in
// both. So the index keeps, for each request, the sets of workers that can take it, and updates them when
// a worker changes. Assign need not look at thousands of workers that are busy, or idle but unsuitable.

// workerIndex finds workers for Assign without a look at every worker.
type workerIndex struct {
	requests []*request // of the sweeps that have not ended
	queues   workerHeap // the workers on which trials wait for a slot
}

// request is what trials ask of a worker. Sweeps that ask for the same share one request.
type request struct {
	needs       sweeps.Resources
	requires    []sweeps.Requirement
	avoidedGPUs []sweeps.Device // GPUs that the trials must not get
	priority    int
	noPrefetch  bool // see Policy
	sweepCount  int  // that ask for it
	queuedCount int  // trials that ask for it and wait on a worker for a slot
	fits        map[*worker]workerFit

	suitableWorkers   workerHeap // workers that could run it once idle; fewest running trials first
	freeWorkers       workerHeap // workers that may be given a trial now; see placementCost
	nearlyFreeWorkers workerHeap // full workers that cannot queue it, but have room when one trial ends; fewest running trials first
	fragmentedWorkers workerHeap // workers without room, where smaller trials run: the end of one of them leaves too little; same order
	queueableWorkers  workerHeap // full workers that may queue it; fewest queued trials before it first
}

// acquire returns the request of a policy, and counts one more sweep that uses it.
func (x *workerIndex) acquire(pol Policy, avoided []sweeps.Device, workers []*worker) *request {
	unqueued := pol.NoPrefetch || pol.ResourcesOf != nil
	sameText := func(a, b sweeps.Requirement) bool { return a.String() == b.String() }
	i := slices.IndexFunc(x.requests, func(r *request) bool {
		return r.needs == pol.Resources && r.priority == pol.Priority && r.noPrefetch == unqueued &&
			slices.EqualFunc(r.requires, pol.Requires, sameText) && slices.Equal(r.avoidedGPUs, avoided)
	})
	if i < 0 {
		i = len(x.requests)
		r := &request{needs: pol.Resources, requires: pol.Requires, avoidedGPUs: avoided, priority: pol.Priority, noPrefetch: unqueued, fits: map[*worker]workerFit{}}
		x.requests = append(x.requests, r)
		for _, w := range workers {
			r.update(w)
		}
	}
	x.requests[i].sweepCount++
	return x.requests[i]
}

// release undoes one acquire.
func (x *workerIndex) release(r *request) {
	r.sweepCount--
	if r.sweepCount == 0 {
		x.requests = slices.DeleteFunc(x.requests, func(other *request) bool { return other == r })
	}
}

// update refreshes the index after the worker has changed.
func (x *workerIndex) update(w *worker) {
	for _, r := range x.requests {
		r.update(w)
		if w.host == nil {
			continue
		}
		for _, other := range w.host.workers { // they have the GPUs that this one has not
			if other != w {
				r.update(other)
			}
		}
	}
	x.queues.setMembership(w, len(w.queue) > 0, 0)
}

func (r *request) update(w *worker) {
	could := w.couldRun(r)
	free := could && w.fitsNow(r)
	full := could && !free && w.isFullFor(r)
	queues := full && w.canQueue(r)
	r.suitableWorkers.setMembership(w, could, len(w.running))
	crowding := 0
	if free { // only then does it matter
		crowding = w.placementCost(r.needs)
	}
	r.freeWorkers.setMembership(w, free, crowding)
	r.nearlyFreeWorkers.setMembership(w, full && !queues && w.fitsAfterOneTrialEnds(r), len(w.running))
	r.fragmentedWorkers.setMembership(w, could && !free && w.isFragmentedFor(r.needs), len(w.running))
	r.queueableWorkers.setMembership(w, queues && w.hasQueueRoom(r.priority), w.queuePosition(r.priority))
}

// drop removes a worker from the index.
func (x *workerIndex) drop(w *worker) {
	for _, r := range x.requests {
		r.suitableWorkers.setMembership(w, false, 0)
		r.freeWorkers.setMembership(w, false, 0)
		r.nearlyFreeWorkers.setMembership(w, false, 0)
		r.fragmentedWorkers.setMembership(w, false, 0)
		r.queueableWorkers.setMembership(w, false, 0)
		delete(r.fits, w)
	}
	x.queues.setMembership(w, false, 0)
}

// workerHeap is a set of workers as a heap: the lowest load first, then by id. The zero value is empty.
type workerHeap struct {
	list      []heapEntry
	positions map[*worker]int
}

type heapEntry struct {
	w    *worker
	load int
}

// setMembership adds the worker, updates its load, or removes it if isMember is false.
func (s *workerHeap) setMembership(w *worker, isMember bool, load int) {
	i, wasMember := s.positions[w]
	switch {
	case !isMember && wasMember:
		heap.Remove(s, i)
	case isMember && !wasMember:
		heap.Push(s, heapEntry{w, load})
	case isMember && s.list[i].load != load:
		s.list[i].load = load
		heap.Fix(s, i)
	}
}

// firstMatch returns the first worker that matches; nil if there is none. It calls match for all
// workers before that one.
func (s *workerHeap) firstMatch(match func(*worker) bool) *worker {
	found := -1
	var visit func(int)
	visit = func(i int) {
		switch {
		case i >= len(s.list) || (found >= 0 && s.Less(found, i)): // all workers below i in the heap come later, too
		case match(s.list[i].w):
			found = i
		default:
			visit(2*i + 1)
			visit(2*i + 2)
		}
	}
	visit(0)
	if found < 0 {
		return nil
	}
	return s.list[found].w
}

// appendMatches adds matching workers until the list has n, or there are no more. An attempt could run on all of them.
func (s *workerHeap) appendMatches(list []*worker, n int, match func(*worker) bool) []*worker {
	for len(list) < n {
		w := s.firstMatch(func(w *worker) bool { return w.isDistinctFrom(list) && match(w) })
		if w == nil {
			break
		}
		list = append(list, w)
	}
	return list
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (s *workerHeap) Len() int { return len(s.list) }
func (s *workerHeap) Less(i, j int) bool {
	a, b := s.list[i], s.list[j]
	return cmp.Or(cmp.Compare(a.load, b.load), cmp.Compare(a.w.ID, b.w.ID)) < 0
}
func (s *workerHeap) Swap(i, j int) {
	s.list[i], s.list[j] = s.list[j], s.list[i]
	s.positions[s.list[i].w], s.positions[s.list[j].w] = i, j
}
func (s *workerHeap) Push(x any) {
	m := x.(heapEntry)
	if s.positions == nil {
		s.positions = map[*worker]int{}
	}
	s.positions[m.w] = len(s.list)
	s.list = append(s.list, m)
}
func (s *workerHeap) Pop() any {
	last := len(s.list) - 1
	m := s.list[last]
	s.list[last] = heapEntry{}
	s.list = s.list[:last]
	delete(s.positions, m.w)
	return m
}
