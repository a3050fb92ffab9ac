//go:build linux && system

package faults_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"swath/test/harness"
)

// job makes a worker that of a scheduler's job. If it is terminated during an outage, it hands over: it copies its unacknowledged files
// into the coordinator's home, and deletes the originals. The coordinator's process later collects that copy, and deletes it too.
type job struct {
	worker   int
	finishes bool // the first job outlasts its first trial
	noRoom   bool // the coordinator's disk is full when the first job ends, if it can be filled
	stays    bool // later workers on the machine are jobs too; ordinary ones keep their trials running when they are killed
	last     step // ends one of those jobs
}

func drawJob(seed uint64) job {
	rng := rand.New(rand.NewPCG(seed, 2)) // a separate stream leaves the seed's other faults unchanged
	j := job{worker: rng.IntN(2), finishes: rng.IntN(2) == 0, noRoom: rng.IntN(3) == 0, stays: rng.IntN(2) == 0}
	j.last = drawStep(rng, layout{})
	j.last.fault, j.last.worker = fault{name: "end a job during an outage", apply: (*run).endJob}, j.worker
	return j
}

func (j job) String() string {
	return fmt.Sprintf("{worker:%s finishes:%t noRoom:%t stays:%t}", j.node(), j.finishes, j.noRoom, j.stays)
}

func (j job) node() string { return fmt.Sprint("w", j.worker+1) }

// jobEnv returns the variables that a launcher gives its jobs.
func (c *cluster) jobEnv() []string {
	return []string{"SWATH_LAUNCHED=1", "SWATH_LAUNCHER_HOME=" + c.path("launcher")}
}

// linkLauncherHome lets jobs find the coordinator's current home, as if every backup were restored to the same path.
func (c *cluster) linkLauncherHome() {
	c.check(os.Symlink(c.coordinator.home, c.path("launcher.new")))
	c.check(os.Rename(c.path("launcher.new"), c.path("launcher")))
}

// handovers returns the complete copies that jobs have left. The coordinator collects no others.
func (c *cluster) handovers() (dirs []string) {
	for _, offer := range c.glob(filepath.Join(c.coordinator.home, "worker", "job-*", "offer.json")) {
		dirs = append(dirs, filepath.Dir(offer))
	}
	return dirs
}

// submitToJob starts the sweep on a job, which ends while it has the only copy of a checkpoint. A random step cannot ensure that, because
// the sweep may be paused or finished by then.
func (r *run) submitToJob(j job) {
	n, hold := r.workers[j.worker], r.path("ledger.hold")
	n.isJob = true
	r.check(os.WriteFile(hold, nil, 0o644))
	r.start(r.coordinator)
	r.start(n)
	r.must("submit s.json")
	r.until("the first trial", func() bool { return len(r.ledger().starts) > 0 })

	r.note("--- end the first job during an outage")
	r.stop(r.coordinator, syscall.SIGKILL)
	r.check(os.Remove(hold))
	r.until("the first save", func() bool { return len(r.ledger().saves) > 0 })
	if j.finishes {
		pid := r.ledger().starts[0].by.pid
		r.until("the first trial to end", func() bool { return !slices.Contains(harness.ProcessesOf(r.t, marker(n.machine)), pid) })
	}
	hasRoom := !j.noRoom || !slices.Contains(r.mounts, r.coordinator.machine)
	if !hasRoom {
		r.fillDisk(r.coordinator.machine)
	}
	r.stop(n, syscall.SIGTERM)
	r.checkFirstJob(n, hasRoom)
	n.isJob = j.stays
	r.heal()
	r.checkRetention()
}

// checkFirstJob checks that the job's saves have moved to the coordinator's home, or have stayed on its machine if there was no room.
func (r *run) checkFirstJob(n *node, hasRoom bool) {
	place, copies := "the job's machine", copiesBelow(n.home)
	if hasRoom {
		place, copies = "the handover", r.handedOverCopies()
	}
	for _, c := range r.retention.newest(r.ledger()) {
		if !covers(copies, c) {
			r.t.Fatalf("the first job has ended, and %s lacks %s", place, c)
		}
	}
	for _, dir := range r.workerFiles("trials", "*/attempts") {
		left := copiesBelow(dir)
		if hasRoom && len(left) > 0 {
			r.t.Fatalf("the first job has handed over, but has left %v in %s", left, dir)
		}
	}
	r.t.Logf("the first job has left its checkpoints in %s", place)
}

// endJob differs from terminateDuringOutage in that the next job needs a coordinator in order to start.
func (r *run) endJob(s step) {
	n := r.workers[s.worker]
	r.stop(r.coordinator, syscall.SIGKILL)
	r.sleep(s.seconds(0, 1, 2))
	r.stop(n, syscall.SIGTERM)
	r.t.Logf("a later job has ended with %d checkpoints in handovers", len(r.handedOverCopies()))
	r.start(r.coordinator)
	r.start(n)
}

// checkHandoversAreRemoved is called after rm.
//
// Known limitation, tolerated here: the coordinator collects a handover once for each of its starts. Files that it then neither needs nor
// gives up stay until its next start, even after rm.
func (r *run) checkHandoversAreRemoved() {
	if len(r.handovers()) > 0 {
		r.restart(r.coordinator, syscall.SIGTERM, 0)
	}
	if !r.poll(func() bool { return len(r.handovers()) == 0 }) {
		r.t.Errorf("handovers remain after rm: %v", r.handovers())
	}
}
