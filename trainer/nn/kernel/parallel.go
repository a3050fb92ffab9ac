package kernel

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// threads is the number of goroutines that one call may use; 0 stands for GOMAXPROCS.
var threads atomic.Int64

// SetThreads sets how many goroutines one call of this package may use, the caller's included. n < 1 restores the
// default, GOMAXPROCS. It changes how long a call takes, but never a result.
func SetThreads(n int) { threads.Store(int64(max(n, 0))) }

// Threads returns how many goroutines one call may use.
func Threads() int {
	if n := int(threads.Load()); n > 0 {
		return n
	}
	return runtime.GOMAXPROCS(0)
}

// Parallel calls f for the consecutive ranges [0,grain), [grain,2·grain), … of [0,n), on up to [Threads]
// goroutines, and returns when all calls have returned. The ranges do not depend on the number of threads; which
// goroutine runs which range, and in what order, does. With one range or one thread everything runs on the
// calling goroutine, in order. A panic in f is raised again on the calling goroutine once the others are done.
func Parallel(n, grain int, f func(lo, hi int)) { parallel(Threads(), n, grain, f) }

// parallel is Parallel on at most threads goroutines.
func parallel(threads, n, grain int, f func(lo, hi int)) {
	if n <= 0 {
		return
	}
	grain = max(grain, 1)
	chunks := (n-1)/grain + 1
	threads = min(threads, chunks)
	if threads <= 1 {
		for lo := 0; lo < n; lo += grain {
			f(lo, min(lo+grain, n))
		}
		return
	}

	// Chunks come from a counter rather than in equal shares: a core that is busy elsewhere then takes fewer
	// of them instead of holding the others up.
	var (
		next   atomic.Int64
		once   sync.Once
		failed any
	)
	runWithHelpers(threads-1, func() {
		defer func() {
			if r := recover(); r != nil {
				once.Do(func() { failed = r })
				next.Store(int64(chunks))
			}
		}()
		for {
			i := int(next.Add(1)) - 1
			if i >= chunks {
				return
			}
			f(i*grain, min((i+1)*grain, n))
		}
	})
	if failed != nil {
		panic(failed)
	}
}

// job is the work of one call, which helpers may join.
type job struct {
	work          func()        // returns when nothing is left to begin
	slots         atomic.Int64  // how many more helpers may join
	activeHelpers atomic.Int64  // helpers at work, plus closedFlag once no more may begin
	last          chan struct{} // gets an element when the last helper leaves a closed job
}

const (
	closedFlag = 1 << 32

	// spinTime is how long a helper spins for the next call before it ends, and a caller for its helpers before it
	// sleeps. A training step has hundreds of parallel loops with little between them. To wake a sleeping thread takes
	// about as long as spinTime, above all in a virtual machine.
	spinTime = 50 * time.Microsecond
)

var (
	offeredJob     atomic.Pointer[job] // the job that waiting helpers may join
	waitingHelpers atomic.Int64        // how many helpers wait
)

// runWithHelpers calls work once on this goroutine, and at most once on each of several others, whose number is helpers. It returns
// when all calls that have begun are done. The CPU of a helper may be busy with something else, so that the helper
// comes when nothing is left to begin. runWithHelpers does not wait for such a helper.
func runWithHelpers(helpers int, work func()) {
	j := &job{work: work, last: make(chan struct{}, 1)}
	j.slots.Store(int64(helpers))
	if offeredJob.CompareAndSwap(nil, j) {
		helpers -= int(waitingHelpers.Load())
	}
	for range helpers {
		go runHelper(j)
	}
	work()
	offeredJob.CompareAndSwap(j, nil)
	if j.activeHelpers.Add(closedFlag) > closedFlag {
		j.wait()
	}
}

// wait returns when no helper is at work.
func (j *job) wait() {
	for start := time.Now(); time.Since(start) < spinTime; {
		for range spins {
			if j.activeHelpers.Load() == closedFlag {
				return
			}
		}
	}
	<-j.last
}

// runHelper works at j, and then at other jobs that are offered while it waits.
func runHelper(j *job) {
	for ; j != nil; j = nextJob(j) {
		j.join()
	}
}

// join does a helper's part of the job, if it has a place left.
func (j *job) join() {
	switch left := j.slots.Add(-1); {
	case left < 0:
		return
	case left == 0:
		offeredJob.CompareAndSwap(j, nil) // the job is full: another call may offer its own
	}
	if j.activeHelpers.Add(1) < closedFlag {
		j.work()
	}
	if j.activeHelpers.Add(-1) == closedFlag {
		select {
		case j.last <- struct{}{}:
		default: // last has an element already, or the caller has gone
		}
	}
}

// spins is how often a spinning goroutine looks for a change before it reads the clock.
const spins = 64

// nextJob spins until a job other than done is offered. It returns nil after spinTime. It does not spin
// if as many helpers wait as there are CPUs, because others need them.
func nextJob(done *job) *job {
	if waitingHelpers.Add(1) < int64(runtime.GOMAXPROCS(0)) {
		for start := time.Now(); time.Since(start) < spinTime; {
			for range spins {
				if j := offeredJob.Load(); j != nil && j != done {
					waitingHelpers.Add(-1)
					return j
				}
			}
		}
	}
	waitingHelpers.Add(-1)
	if j := offeredJob.Load(); j != done {
		return j // its caller may have counted this helper as waiting
	}
	return nil
}
