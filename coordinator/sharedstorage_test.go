package coordinator_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"swath/coordinator"
	"swath/coordinator/files"
	"swath/coordinator/storetest"
	"swath/internal/sharedstore"
	"swath/sweeps"
)

// beginShare begins to record a checkpoint of worker a that is on shared storage. Its content depends only on the step.
func (w *world) beginShare(ref sweeps.AttemptRef, step int64) *files.Upload {
	w.Helper()
	u, err := w.Files.BeginSharedUpload("a", ref, sweeps.Checkpoint{Step: step, Digest: storetest.Digest(content(fmt.Sprint(step), 100)), Size: 100, Value: unscored}, "nfs")
	must(w.T, err)
	return u
}

func (w *world) share(ref sweeps.AttemptRef, step int64) sharedstore.Copy {
	w.Helper()
	u := w.beginShare(ref, step)
	defer u.Close()
	must(w.T, u.Finish(w.Context()))
	return *u.SharedCopy()
}

// wantGarbage reports the copies as a listing, and checks which of them may be deleted.
func (w *world) wantGarbage(listed []sharedstore.Copy, want ...sharedstore.Copy) {
	w.Helper()
	synctest.Wait()
	files := func(copies []sharedstore.Copy) (list []sharedstore.File) {
		for _, c := range copies {
			list = append(list, c.File)
		}
		return list
	}
	orders, err := w.Files.SharedStorage.HandleReport("a", sharedstore.Report{Dir: "/nfs", Store: "nfs", ListedNamespace: listed[0].Namespace, Files: files(listed)})
	if err != nil || !slices.Equal(orders.Garbage, files(want)) {
		w.Errorf("the garbage is %v (%v), want %v", orders.Garbage, err, files(want))
	}
}

func TestGarbageOnSharedStorageNeverComesBack(t *testing.T) {
	bubble(t, func(w *world) {
		w.quota.Total = 1 // it does not apply
		w.restart()
		m, ref := w.connect("a", 1), at("s", 0, 1)
		w.submit("s", 1, "")
		m.wantSaid("start s/0#1")
		m.OnStarted(ref, 0, nil)

		u := w.beginShare(ref, 1)
		broken := *u.SharedCopy()
		w.wantGarbage([]sharedstore.Copy{broken}) // it may be about to be recorded
		u.Close()
		w.wantGarbage([]sharedstore.Copy{broken}, broken)

		one := w.share(ref, 1)
		if repeated := w.share(ref, 1); repeated != one || one == broken {
			t.Errorf("the names are %v, %v and %v", broken, one, repeated)
		}
		all := []sharedstore.Copy{broken, one, w.share(ref, 2), w.share(ref, 3)}
		w.wantKept("s", "0 at 3, 0 at 2")
		w.wantGarbage(all, broken, one)
		w.restart()
		w.wantKept("s", "0 at 3, 0 at 2")
		w.wantGarbage(all, broken, one)

		one.Term++ // the listing of a restored copy of the home
		w.wantGarbage([]sharedstore.Copy{one})
	})
}

func TestOnlyOneWorkerCreatesTheStore(t *testing.T) {
	bubble(t, func(w *world) {
		w.connect("a", 1)
		w.connect("b", 1)
		w.submit("s", 1, "")
		unmarked := sharedstore.Report{Dir: "/nfs", Unmarked: true, Problem: "not mounted"}
		report := func(worker sweeps.WorkerID, r sharedstore.Report, mayCreate bool, warnings string) {
			t.Helper()
			if orders, err := w.Files.SharedStorage.HandleReport(worker, r); err != nil || orders.MayCreate != mayCreate {
				t.Errorf("worker %s reports %+v, and gets %+v, %v", worker, r, orders, err)
			}
			w.wantKinds("s", warnings)
		}
		warned := fmt.Sprint("shared-storage ", sweeps.WholeSweep)
		report("a", unmarked, true, "")
		report("b", unmarked, false, "")
		report("a", sharedstore.Report{Dir: "/nfs", Store: "nfs"}, false, "")
		report("b", unmarked, false, warned)
		report("b", sharedstore.Report{Dir: "/nfs", Store: "local"}, false, warned)
		report("b", sharedstore.Report{Dir: "/nfs", Store: "nfs"}, false, "")
	})
}

func TestWorkerGetsATrialWhoseCheckpointTheCoordinatorCannotRead(t *testing.T) {
	bubble(t, func(w *world) {
		m, ref := w.connect("a", 1), at("s", 0, 1)
		w.submit("s", 1, "")
		m.wantSaid("start s/0#1")
		m.OnStarted(ref, 0, nil)
		saved := w.share(ref, 1)
		m.exit(ref, sweeps.ClassPreempted)
		w.idle(time.Minute, m)
		if _, err := w.Files.OpenBlob(saved.Digest); !errors.Is(err, files.ErrUnreachable) || errors.Is(err, sweeps.ErrNotFound) {
			t.Errorf("reading the checkpoint: %v", err)
		}
		if trial, err := w.FindTrial("name-s/0"); err != nil || trial.Attempt != 2 {
			t.Errorf("the trial is %+v, %v", trial, err)
		}
	})
}

func TestHomeLeavesANamespaceThatItsSnapshotWritesTo(t *testing.T) {
	bubble(t, func(w *world) {
		m, ref := w.connect("a", 1), at("s", 0, 1)
		w.submit("s", 1, "")
		m.wantSaid("start s/0#1")
		m.OnStarted(ref, 0, nil)
		all := []sharedstore.Copy{w.share(ref, 1), w.share(ref, 2), w.share(ref, 3)}
		w.wantGarbage(all, all[0])
		twin := all[2]
		twin.Serial++ // drawn after the snapshot
		w.wantGarbage(append(all, twin))
		later := []sharedstore.Copy{w.share(ref, 4), w.share(ref, 5), w.share(ref, 6)}
		w.restart()
		w.wantGarbage(all) // the twin may still refer to them
		w.wantGarbage(later, later[0])
	})
}

func TestSharedCheckpointThatIsPutBackIsNoGarbage(t *testing.T) {
	bubble(t, func(w *world) {
		m, ref := w.connect("a", 1), at("other", 0, 1)
		w.submit("other", 1, "")
		m.wantSaid("start other/0#1")
		m.OnStarted(ref, 0, nil)
		var all []sharedstore.Copy
		for step := range int64(5) {
			all = append(all, w.share(ref, step+1))
		}
		w.wantGarbage(all, all[:3]...)
		w.wantGarbage(all[3:]) // they were deleted
		saved := w.backUpRunningSweep(new(""))
		w.wantGarbage(all) // they were put back

		saved.shared, saved.trials[0].Checkpoints[0].Digest = all[1], all[1].Digest
		saved.trials[0].State = sweeps.TrialRunning
		saved.sweep.Counts = sweeps.Counts{Running: 2}
		_, _, err := w.Restore(w.Context(), "", "s", "")
		must(t, err)
		w.wantGarbage(all)
		if got := w.Files.SharedStorage.CopyOf(all[1].Digest); got == nil || *got != all[1] {
			t.Errorf("the restored checkpoint is at %v, want %v", got, all[1])
		}
	})
}

func TestMountEndsTheBackoffOfWaitingTrials(t *testing.T) {
	bubble(t, func(w *world) {
		w.restartWith(func(cfg *coordinator.Config) {
			cfg.References = &w.shared
		})
		m, ref := w.connect("a", 1), at("s", 0, 1)
		w.submit("s", 1, "")
		m.wantSaid("start s/0#1")
		m.OnStarted(ref, 0, nil)
		w.share(ref, 1)
		m.exit(ref, sweeps.ClassPreempted)
		synctest.Wait()
		must(t, m.OnExited(at("s", 0, 2), sweeps.Outcome{Class: sweeps.ClassLost, Resumption: &sweeps.Resumption{Unrestored: true}}, 0, 0, nil))
		wantAttempt := func(want int) {
			t.Helper()
			synctest.Wait()
			if trial, err := w.FindTrial("name-s/0"); err != nil || trial.Attempt != want {
				t.Fatalf("the trial is %+v (%v), want attempt %d", trial, err, want)
			}
		}
		wantAttempt(2)
		_, err := w.Files.SharedStorage.HandleReport("a", sharedstore.Report{Dir: "/nfs", Store: "nfs"})
		must(t, err)
		wantAttempt(3)
	})
}
