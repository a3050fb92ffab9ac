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

// index finds workers for Assign without a look at every worker.
type index struct {
	requests []*request // of the sweeps that have not ended
	queues   set        // the workers on which trials wait for a slot
}

// request is what trials ask of a worker. Sweeps that ask for the same share one request.
type request struct {
	needs    sweeps.Resources
	requires []sweeps.Requirement
	avoided  []sweeps.Device // GPUs that the trials must not get
	priority int
	unqueued bool // see Policy
	sweeps   int  // that ask for it
	queued   int  // trials that ask for it and wait on a worker for a slot
	fits     map[*worker]fit

	suited set // workers that could run it once idle; fewest running trials first
	free   set // workers that may be given a trial now; see crowding
	short  set // full workers that cannot queue it, but have room when one trial ends; fewest running trials first
	split  set // workers without room, where smaller trials run: the end of one of them leaves too little; same order
	queue  set // full workers that may queue it; fewest queued trials before it first
}

// acquire returns the request of a policy, and counts one more sweep that uses it.
func (x *index) acquire(pol Policy, avoided []sweeps.Device, workers []*worker) *request {
	unqueued := pol.Unqueued || pol.NeedsOf != nil
	sameText := func(a, b sweeps.Requirement) bool { return a.String() == b.String() }
	i := slices.IndexFunc(x.requests, func(r *request) bool {
		return r.needs == pol.Needs && r.priority == pol.Priority && r.unqueued == unqueued &&
			slices.EqualFunc(r.requires, pol.Requires, sameText) && slices.Equal(r.avoided, avoided)
	})
	if i < 0 {
		i = len(x.requests)
		r := &request{needs: pol.Needs, requires: pol.Requires, avoided: avoided, priority: pol.Priority, unqueued: unqueued, fits: map[*worker]fit{}}
		x.requests = append(x.requests, r)
		for _, w := range workers {
			r.update(w)
		}
	}
	x.requests[i].sweeps++
	return x.requests[i]
}

// release undoes one acquire.
func (x *index) release(r *request) {
	r.sweeps--
	if r.sweeps == 0 {
		x.requests = slices.DeleteFunc(x.requests, func(other *request) bool { return other == r })
	}
}

// update refreshes the index after the worker has changed.
func (x *index) update(w *worker) {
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
	x.queues.put(w, len(w.queue) > 0, 0)
}

func (r *request) update(w *worker) {
	could := w.couldRun(r)
	free := could && w.fitsNow(r)
	full := could && !free && w.full(r)
	queues := full && w.canQueue(r)
	r.suited.put(w, could, len(w.running))
	crowding := 0
	if free { // only then does it matter
		crowding = w.crowding(r.needs)
	}
	r.free.put(w, free, crowding)
	r.short.put(w, full && !queues && w.fitsAfterEnd(r), len(w.running))
	r.split.put(w, could && !free && w.splits(r.needs), len(w.running))
	r.queue.put(w, queues && w.takesMore(r.priority), w.position(r.priority))
}

// drop removes a worker from the index.
func (x *index) drop(w *worker) {
	for _, r := range x.requests {
		r.suited.put(w, false, 0)
		r.free.put(w, false, 0)
		r.short.put(w, false, 0)
		r.split.put(w, false, 0)
		r.queue.put(w, false, 0)
		delete(r.fits, w)
	}
	x.queues.put(w, false, 0)
}

// set is a set of workers as a heap: the lowest load first, then by id. The zero value is empty.
type set struct {
	list []member
	at   map[*worker]int
}

type member struct {
	w    *worker
	load int
}

// put adds the worker, updates its load, or removes it if in is false.
func (s *set) put(w *worker, in bool, load int) {
	i, is := s.at[w]
	switch {
	case !in && is:
		heap.Remove(s, i)
	case in && !is:
		heap.Push(s, member{w, load})
	case in && s.list[i].load != load:
		s.list[i].load = load
		heap.Fix(s, i)
	}
}

// first returns the first worker for which does is true; nil if there is none. It calls does for all
// workers before that one.
func (s *set) first(does func(*worker) bool) *worker {
	found := -1
	var look func(int)
	look = func(i int) {
		switch {
		case i >= len(s.list) || (found >= 0 && s.Less(found, i)): // all workers below i in the heap come later, too
		case does(s.list[i].w):
			found = i
		default:
			look(2*i + 1)
			look(2*i + 2)
		}
	}
	look(0)
	if found < 0 {
		return nil
	}
	return s.list[found].w
}

// fill adds workers for which does is true until the list has n, or there are no more. An attempt could run on all of them.
func (s *set) fill(list []*worker, n int, does func(*worker) bool) []*worker {
	for len(list) < n {
		w := s.first(func(w *worker) bool { return w.isApart(list) && does(w) })
		if w == nil {
			break
		}
		list = append(list, w)
	}
	return list
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (s *set) Len() int { return len(s.list) }
func (s *set) Less(i, j int) bool {
	a, b := s.list[i], s.list[j]
	return cmp.Or(cmp.Compare(a.load, b.load), cmp.Compare(a.w.ID, b.w.ID)) < 0
}
func (s *set) Swap(i, j int) {
	s.list[i], s.list[j] = s.list[j], s.list[i]
	s.at[s.list[i].w], s.at[s.list[j].w] = i, j
}
func (s *set) Push(x any) {
	m := x.(member)
	if s.at == nil {
		s.at = map[*worker]int{}
	}
	s.at[m.w] = len(s.list)
	s.list = append(s.list, m)
}
func (s *set) Pop() any {
	last := len(s.list) - 1
	m := s.list[last]
	s.list[last] = member{}
	s.list = s.list[:last]
	delete(s.at, m.w)
	return m
}
