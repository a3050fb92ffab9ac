//go:build linux && system

// Package faults_test runs sweeps on a real coordinator and two workers under random faults, and checks that no saved work is lost and
// that every result is right. A seed fixes the sweep and the faults, but not their timing.
//
// The training script records its completed saves in a ledger. After each step, the newest checkpoint of every unfinished trial, and the
// best model, must exist with the right bytes on the coordinator, on a worker, or in a job's handover. A checkpoint may disappear only if:
//
//   - The script, or a later attempt, has saved another one.
//   - Its trial has finished, a better trial has replaced its model, and a disk was short of space.
//   - The user ran rm or rerun --fresh, or reran a finished trial.
//   - The coordinator was restored from a backup that does not contain it.
//
// Trials also replace, rename and delete the user's files, and the user edits others. Until rm, each file from before the sweep must be
// intact, or have a copy in the submitter's home. No edit may be undone.
//
// Full disks are small tmpfs mounts, and are left out without root. A failed run prints its seed, its history and the end of its logs,
// and keeps its directory. The files are:
//
//	script_test.go     the sweeps, the model of the training script, and its ledger of saves
//	output_test.go     misleading and long output, which must not change a curve
//	cluster_test.go    the processes, their disks, and commands
//	faults_test.go     the faults and the user's commands
//	job_test.go        a scheduler's job, which hands its files over when it ends during an outage
//	copies_test.go     finds the copies of checkpoints on disk
//	retention_test.go  the check after each step: which checkpoints must still exist
//	userfiles_test.go  the user's files in the project, their changes, and their copies
//	released_test.go   upgrades from a released version during the run
//	sharedhome_test.go  a run of the released version shares a home with this one
//	outcome_test.go    the checks after the sweep has ended
package faults_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"swath/test/harness"
)

var (
	faultFirst    = flag.Uint64("fault.first", 0, "random faults: the first seed")
	faultCount    = flag.Uint64("fault.count", 4, "random faults: how many seeds to run")
	faultSteps    = flag.Int("fault.steps", 14, "random faults: how many faults and commands each run has")
	faultParallel = flag.Int("fault.parallel", 6, "random faults: how many seeds run concurrently")
	faultReleased = flag.String("fault.released", "", "random faults: the absolute path of a binary of the newest release, to upgrade from during each run")
	faultPatience = flag.Duration("fault.patience", 2*time.Minute, "random faults: how long to wait for a condition before failing")
)

func TestMain(m *testing.M) { harness.Main(m, "127.0.0.1:27431") }

func TestRandomFaults(t *testing.T) {
	var taken atomic.Uint64
	var lanes sync.WaitGroup
	// Runs mostly sleep, so their number is independent of -parallel.
	for range *faultParallel {
		lanes.Go(func() {
			for {
				n := taken.Add(1) - 1
				if n >= *faultCount {
					return
				}
				seed := *faultFirst + n
				t.Run(fmt.Sprint("seed", seed), func(t *testing.T) { play(t, seed) })
			}
		})
	}
	lanes.Wait()
}

// run is the state of one seed.
type run struct {
	*cluster
	sweep     *sweep
	retention retention
	userFiles userFiles
	rollout   *rollout

	extensions int  // how often the sweep was asked to train its best trial for 10 epochs
	freedLog   bool // a worker was seen to have freed the middle of a log
}

func play(t *testing.T, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 0))
	sw := drawSweep(seed, rng)
	layout := layout{sharedHome: rng.IntN(4) == 0, smallDisks: rng.IntN(2) == 0}
	layout.sharedBy = []string{"", "workers", "", "coordinator"}[seed%4]
	job := drawJob(seed)
	upgrade, flags := &rollout{}, ""
	if *faultReleased != "" {
		upgrade, flags = drawRollout(seed, *faultReleased, job), " -fault.released "+*faultReleased
		t.Logf("starts with the released binary: %v", upgrade.starts)
	}
	sw.output = drawOutput(seed, upgrade)
	sw.configured = seed%3 == 1
	t.Logf("kind %s, style %s, private %t, %+v, %+v, job %s", sw.kind, sw.style, sw.private, sw.output, layout, job)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("repeat with: go test -tags system ./test/faults -fault.first %d -fault.count 1 -fault.steps %d%s", seed, *faultSteps, flags)
		}
	})
	r := &run{cluster: newCluster(t, seed, layout, upgrade.over(currentBuild(t))), sweep: sw, rollout: upgrade, retention: newRetention()}
	r.whileWaiting = r.findMissing
	if sw.output.bars {
		r.limitLogs()
	}
	r.writeSweep()
	r.createUserFiles(seed)
	r.submitToJob(job)
	r.checkUserFiles()
	for i := range *faultSteps {
		if job.stays && i == *faultSteps/3 { // early, because few trials are left at the end
			r.apply(job.last)
			r.checkRetention()
		}
		r.apply(drawStep(rng, layout))
		r.checkRetention()
	}
	r.completeRollout()
	r.finish()
	r.checkRetention()
	r.checkReplacedFiles()
	r.checkOutcome()
}
