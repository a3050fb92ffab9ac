package coordinator_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"swath/coordinator/files"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// unsent describes a complete checkpoint of an attempt whose upload failed.
func (w *world) unsent(ref sweeps.AttemptRef, step int64) sweeps.UnsentCheckpoint {
	w.Helper()
	synctest.Wait()
	t, err := w.FindTrial(fmt.Sprintf("%s/%d", ref.Sweep, ref.Index))
	must(w.T, err)
	return sweeps.UnsentCheckpoint{Ref: ref, Trial: t.ID, WorkerName: "gpu1", Path: fmt.Sprint("/unsent/", ref), Complete: true, Step: step, Size: 100, Reason: "no room"}
}

func (w *world) wantOrders(worker sweeps.WorkerID, want string, list ...sweeps.UnsentCheckpoint) {
	w.Helper()
	synctest.Wait()
	orders, err := w.Files.HandleFileReport(sweeps.FileReport{Worker: worker, UnsentCheckpoints: list})
	if got := strings.Trim(fmt.Sprint(orders.Dispositions), "[]"); err != nil || got != want {
		w.Errorf("the orders are %q (%v), want %q", got, err, want)
	}
}

func (w *world) wantKinds(id sweeps.SweepID, want string) {
	w.Helper()
	synctest.Wait()
	var got []string
	for _, warning := range w.sweep(id).AllWarnings {
		got = append(got, fmt.Sprint(warning.Kind, " ", warning.Trial))
	}
	if strings.Join(got, ", ") != want {
		w.Errorf("the warnings are %+v, want %q", w.sweep(id).AllWarnings, want)
	}
}

// trainUnsent is train for a model that is not uploaded.
func (m *machine) trainUnsent(index int64, loss float64) sweeps.UnsentCheckpoint {
	synctest.Wait()
	ref := at("s", index, 1)
	m.OnStarted(ref, 0, nil)
	m.points(ref, 0, loss)
	synctest.Wait()
	m.exit(ref, sweeps.ClassOK)
	return m.w.unsent(ref, 9)
}

func TestRetentionAppliesToUnsentModels(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 4, "")
		m.train(0, 3)
		worse, better, best := m.trainUnsent(1, 4), m.trainUnsent(2, 2), m.trainUnsent(3, 1)
		best.Temporary = true
		w.wantOrders("job", "upload", best)
		w.wantOrders("a", "delete upload", worse, better) // a job's disk may vanish, so its model replaces none elsewhere
		w.wantKept("s", "0 at 1")
		w.restart()
		w.wantKinds("s", "unsent 2, unsent 3")
		if why, err := w.Explain(w.Context(), "name-s/3"); err != nil || !strings.Contains(fmt.Sprint(why), "on worker gpu1 (a job's temporary disk)") {
			t.Errorf("explained by %q, %v", why, err)
		}
		if err := w.save("a", worse.Ref, 9, content("worse", 100), math.NaN()); !errors.Is(err, files.ErrRefused) {
			t.Errorf("the upload of a beaten model: %v", err)
		}
		must(t, w.save("job", best.Ref, 9, content("best", 100), math.NaN()))
		w.wantKept("s", "3 at 9")
		w.wantKinds("s", "")
		w.wantOrders("a", "delete", better)
		w.restart()
		w.wantKept("s", "3 at 9")
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 3, 1 finished 1 loss 4, 2 finished 1 loss 2, 3 finished 1 loss 1")
	})
}

func TestEarlierCheckpointOfAnUnsentModelReplacesNoOtherModel(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, "")
		m.train(0, 3)
		synctest.Wait()
		ref := at("s", 1, 1)
		m.OnStarted(ref, 0, nil)
		must(t, w.save("a", ref, 1, content("early", 100), math.NaN()))
		w.wantOrders("a", "keep", w.unsent(ref, 9))
		m.trainUnsent(1, 1)
		w.wantKept("s", "0 at 1, 1 at 1")
	})
}

func TestUnsentResumePoint(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "retries: 5")
		m.wantSaid("start s/0#1")
		m.OnStarted(at("s", 0, 1), 0, nil)
		must(t, w.save("a", at("s", 0, 1), 2, content("two", 100), unscored))
		m.exit(at("s", 0, 1), sweeps.ClassExit)
		eight := w.unsent(at("s", 0, 1), 8)
		w.wantOrders("a", "upload", eight)
		time.Sleep(2 * time.Second)
		m.OnStarted(at("s", 0, 2), 0, nil)
		must(t, w.save("a", at("s", 0, 2), 3, content("three", 100), unscored))
		w.wantOrders("a", "keep", eight) // the next attempt has not caught up
		w.wantKinds("s", "")
		must(t, w.save("a", at("s", 0, 2), 8, content("eight", 100), unscored))
		w.wantOrders("a", "delete", eight)

		m.exit(at("s", 0, 2), sweeps.ClassExit)
		nine := w.unsent(at("s", 0, 2), 9)
		w.wantOrders("a", "upload", nine)
		must(t, w.save("a", nine.Ref, 9, content("nine", 100), unscored))
		w.wantKept("s", "0 at 9, 0 at 8")
	})
}

func TestUsersDeleteUnsentCheckpoints(t *testing.T) {
	for name, act := range map[string]func(*world) error{
		"rm": func(w *world) error { _, err := w.Remove(w.Context(), "s"); return err },
		"clean": func(w *world) error {
			_, err := w.Clean(w.Context(), "s", sweeps.CleanRequest{Checkpoints: true})
			return err
		},
		"rerun --fresh": func(w *world) error {
			_, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Failed: true, Fresh: true})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m := w.connect("a", 1)
				w.submit("s", 1, "")
				synctest.Wait()
				m.run(at("s", 0, 1), sweeps.ClassExit)
				ours := w.unsent(at("s", 0, 1), 5)
				foreign := sweeps.UnsentCheckpoint{Ref: at("unknown", 0, 1), Path: "/unsent/unknown", Complete: true}
				must(t, act(w))
				w.restart() // the worker was offline
				w.wantOrders("a", "delete keep", ours, foreign)
			})
		})
	}
}

func TestCleanKeepsTheResults(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, "checkpoints: {keep_last: 1}")
		m.train(0, 2)
		all := sweeps.CleanRequest{Checkpoints: true, Artifacts: true}
		if _, err := w.Clean(w.Context(), "s", all); !errors.Is(err, sweeps.ErrConflict) {
			t.Errorf("a running sweep: %v", err)
		}
		m.train(1, 1)
		synctest.Wait()
		if size, err := w.Clean(w.Context(), "s", sweeps.CleanRequest{Checkpoints: true, DryRun: true}); err != nil || size.Checkpoints != 200 {
			t.Errorf("a dry run: %+v, %v", size, err)
		}
		w.wantFiles(2)
		_, err := w.Clean(w.Context(), "s", sweeps.CleanRequest{Checkpoints: true})
		must(t, err)
		w.wantFiles(0)
		if best, err := w.FindTrial("name-s/best"); err != nil || best.Index != 1 {
			t.Errorf("the best trial is %v, %v", best, err)
		}
	})
}

func TestBestModelsAreEvictedLastAndWithAWarning(t *testing.T) {
	for _, c := range []struct {
		name           string
		isDefault      bool
		free           int64
		kept, warnings string
	}{
		{"default quota", true, 5000, "0 at 1", ""},
		{"default quota on a low disk", true, 900, "0 at 1", ""},
		{"explicit quota", false, 5000, "", "evicted 0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.quota.Total, w.quota.Default = 150, c.isDefault
				w.files.Total, w.files.Free = 10_000, c.free
				w.restart()
				m := w.connect("a", 1)
				w.submit("s", 1, "")
				m.train(0, 1)
				w.submit("next", 1, "")
				synctest.Wait()
				m.OnStarted(at("next", 0, 1), 0, nil)
				must(t, w.save("a", at("next", 0, 1), 1, content("resume point", 100), 0))
				w.wantKept("s", c.kept)
				w.restart()
				w.wantKinds("s", c.warnings)
			})
		})
	}
}

func TestFailedRestore(t *testing.T) {
	bubble(t, func(w *world) {
		small := w.connect("a", 1)
		w.submit("s", 1, "")
		small.wantSaid("start s/0#1")
		small.OnStarted(at("s", 0, 1), 0, nil)
		for _, step := range []int64{80, 90} {
			must(t, w.save("a", at("s", 0, 1), step, content(fmt.Sprint(step), 100), unscored))
		}
		small.exit(at("s", 0, 1), sweeps.ClassPreempted)
		fail := func(m *machine, attempt int, unusable string) {
			out := sweeps.Outcome{Class: sweeps.ClassLost, Message: "no room", Resumption: &sweeps.Resumption{Unrestored: true, Unusable: unusable}}
			synctest.Wait()
			m.said()
			must(t, m.OnExited(at("s", 0, attempt), out, 0, 0, nil))
		}
		const tries = 8 // more than a trial may lose
		for attempt := 2; attempt < 2+tries; attempt++ {
			w.idle(2*time.Minute, small)
			fail(small, attempt, "")
		}
		w.wantKinds("s", "unrestored 0")
		large := w.connect("b", 1)
		w.idle(2*time.Minute, small, large)
		large.wantSaid(fmt.Sprintf("start s/0#%d from step 90", 2+tries))
		fail(large, 2+tries, storetest.Digest(content("90", 100)))
		w.wantKinds("s", "missing 0")
		if problem := w.sweep("s").AllWarnings[0].Problem; !strings.Contains(problem, "falls back to the checkpoint of step 80") {
			t.Errorf("the warning says %q", problem)
		}
		w.wantKept("s", "0 at 80")
	})
}

// idle lets time pass while the workers send heartbeats.
func (w *world) idle(d time.Duration, workers ...*machine) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		for _, m := range workers {
			m.RenewLease()
		}
	}
}

func TestRerunKeepsTheModelUntilANewCheckpointArrives(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "")
		m.train(0, 1)
		synctest.Wait()
		m.said()
		_, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Indices: []int64{0}, Finished: true})
		must(t, err)
		m.wantSaid("start s/0#2")
		m.OnStarted(at("s", 0, 2), 0, nil)
		w.wantKept("s", "0 at 1")
		must(t, w.save("a", at("s", 0, 2), 7, content("new", 100), unscored))
		w.wantKept("s", "0 at 7")
	})
}

func TestWarningsOutliveTheWorkerThatHasTheFiles(t *testing.T) {
	for name, running := range map[string]bool{"unsent": false, "unprotected": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m, ref := w.connect("a", 1), at("s", 0, 1)
				w.submit("s", 1, "")
				m.wantSaid("start s/0#1")
				m.OnStarted(ref, 0, nil)
				u := w.unsent(ref, 8)
				u.Running, u.Complete = running, !running
				w.wantOrders("a", "keep", u)
				m.Close()
				time.Sleep(5 * time.Minute)
				w.restart()
				b := w.connect("b", 1)
				for range 12 { // until the fresh lease of worker a has expired
					time.Sleep(lease / 5)
					b.RenewLease()
				}
				if synctest.Wait(); !w.sweep("s").AllWarnings.Has(sweeps.WarnUnsent) {
					t.Errorf("the warnings are %+v", w.sweep("s").AllWarnings)
				}
				if why, err := w.Explain(w.Context(), "name-s/0"); !strings.Contains(fmt.Sprint(why), "the trial starts from the beginning") {
					t.Errorf("explained by %q, %v", why, err)
				}
			})
		})
	}
}
