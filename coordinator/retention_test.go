package coordinator_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"

	"swath/sweeps"
)

// train runs the first attempt of a trial of sweep s, which saves a model of 100 bytes after its last loss.
func (m *machine) train(index int, losses ...float64) {
	m.w.Helper()
	synctest.Wait()
	ref := at("s", int64(index), 1)
	m.OnStarted(ref, 0, nil)
	m.points(ref, 0, losses...)
	synctest.Wait()
	if err := m.w.save("a", ref, 1, content(fmt.Sprint("model ", index), 100), math.NaN()); err != nil {
		m.w.Fatal(err)
	}
	m.exit(ref, sweeps.ClassOK)
}

func TestOutputOfTheBestTrialIsKept(t *testing.T) {
	for _, test := range []struct {
		name, more string
		losses     [][]float64
		kept       string
		best       int64 // -1 for none
	}{
		{"the leader by last value is kept too", "", [][]float64{{3}, {1, 4}, {2}}, "1 at 1, 2 at 1", 1},
		{"the lower index wins a tie", "", [][]float64{{2}, {1}, {1}}, "1 at 1", 1},
		{"a diverged trial loses", "", [][]float64{{1, math.NaN()}, {3}, {2}}, "2 at 1", 2},
		{"a trial without a value loses", "", [][]float64{{}, {3}, {}}, "1 at 1", 1},
		{"a trial that breaks a constraint loses", "constraints: [metrics.loss >= 2]", [][]float64{{1}, {3}, {2}}, "2 at 1", 2},
		{"all stay while none is better", "", [][]float64{{}, {}, {}}, "0 at 1, 1 at 1, 2 at 1", -1},
		{"keep_last keeps all", "checkpoints: {keep_last: 1}", [][]float64{{3}, {1}, {2}}, "0 at 1, 1 at 1, 2 at 1", 1},
		{"keep_best ranks an output by the result", "checkpoints: {keep_best: 2}", [][]float64{{3}, {1}, {2}}, "1 at 1 best, 2 at 1 best", 1},
		{"keep_best 0 keeps none", "checkpoints: {keep_best: 0}", [][]float64{{3}, {1}, {2}}, "", 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m := w.connect("a", 1)
				w.submit("s", len(test.losses), test.more)
				for i, losses := range test.losses {
					m.train(i, losses...)
				}
				w.wantKept("s", test.kept)
				w.restart()
				w.wantKept("s", test.kept)
				w.wantFiles(strings.Count(test.kept, "at"))
				best, err := w.FindTrial("name-s/best")
				if test.best < 0 && !errors.Is(err, sweeps.ErrNotFound) || test.best >= 0 && (err != nil || best.Index != test.best) {
					t.Errorf("the best trial is %v, %v, want index %d", best, err, test.best)
				}
			})
		})
	}
}

// With space for one model, a worse trial's upload must not evict the best model.
func TestQuotaSparesTheBestOutput(t *testing.T) {
	bubble(t, func(w *world) {
		w.quota.Total = 150
		w.restart()
		m := w.connect("a", 1)
		w.submit("s", 3, "")
		for i, loss := range []float64{2, 1, 3} {
			m.train(i, loss)
		}
		w.wantKept("s", "1 at 1")
	})
}

// The winner's model is the oldest, and the other trial is a contender because it leads by its last value.
func TestQuotaEvictsTheWinnerOfAnEndedSweepLast(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		bubble(t, func(w *world) {
			w.quota.Total = 250
			w.restart()
			m := w.connect("a", 1)
			w.submit("s", 2, "")
			m.train(0, 1, 4)
			m.train(1, 2)
			w.wantKept("s", "0 at 1, 1 at 1")
			if restarts {
				w.restart()
				m = w.connect("a", 1)
			}
			w.submit("t", 1, "")
			synctest.Wait()
			m.OnStarted(at("t", 0, 1), 0, nil)
			synctest.Wait()
			must(t, w.save("a", at("t", 0, 1), 1, content("newer", 100), math.NaN()))
			w.wantKept("s", "0 at 1")
		})
	}
}

func TestBestFollowsDiscardAndReuse(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, "")
		m.train(0, 2)
		m.train(1, 1)
		synctest.Wait()
		w.submitReusing("t", 2, "", "")
		synctest.Wait()
		if list, err := w.Checkpoints("", "t/best"); len(list) != 1 || err != nil {
			t.Errorf("the output of a reused result: %v, %v", list, err)
		}
		_, _, err := w.Discard(w.Context(), "s", []int64{1}, false)
		must(t, err)
		var curves []int64
		must(t, w.Series("s", "loss", sweeps.BestTrial, 0, func(trial *sweeps.Trial, _ []sweeps.Point) bool {
			curves = append(curves, trial.Index)
			return true
		}))
		if fmt.Sprint(curves) != "[0]" {
			t.Errorf("the curves of the best trial are those of %v, want trial 0", curves)
		}
		w.restart()
		w.wantKept("s", "1 at 1") // for discard --undo
	})
}

// An earlier release may have kept a model that today's rule would delete.
func TestRestartDeletesNoOutput(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, "")
		m.train(0, 1, 4)
		m.train(1, 2)
		w.wantKept("s", "0 at 1, 1 at 1")
		sw := w.sweep("s")
		source := string(sw.Source) + "\nmetrics: [{name: loss, last: 1}]\n" // by this rule, trial 0 is beaten
		_, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: []byte(source), File: sw.File, BaseVersion: 1})
		must(w.T, err)
		w.restart()
		w.wantKept("s", "0 at 1, 1 at 1")
	})
}

// The same holds for a model that an earlier release has left on a worker, before and after its upload.
func TestUpgradeDeletesNoUnsentModel(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 3, "")
		m.train(0, 2)
		worse, better := m.trainUnsent(1, 3), m.trainUnsent(2, 1)
		worse.Worker, better.Worker = "a", "a"
		must(w.T, w.store.PutSweepFiles(sweeps.SweepFiles{Sweep: "s", UnsentCheckpoints: []sweeps.UnsentCheckpoint{worse, better}}))
		w.restart()
		w.wantOrders("a", "upload upload", worse, better)
		must(w.T, w.save("a", better.Ref, 9, content("better", 100), math.NaN()))
		must(w.T, w.save("a", worse.Ref, 9, content("worse", 100), math.NaN()))
		w.wantKept("s", "0 at 1, 1 at 9, 2 at 9")
		w.restart()
		w.wantKept("s", "0 at 1, 1 at 9, 2 at 9")
	})
}

func TestBeatenModelsStayWithinTheAllowance(t *testing.T) {
	for more, want := range map[string]string{
		"":                            "0 at 1, 1 at 1, 3 at 1",
		"checkpoints: {keep_last: 0}": "1 at 1",
		"checkpoints: {keep_best: 0}": "",
		"checkpoints: {keep_best: 1}": "1 at 1 best",
		"checkpoints: {keep_last: 1}": "0 at 1, 1 at 1, 2 at 1, 3 at 1",
	} {
		bubble(t, func(w *world) {
			w.quota.Allowance = 200
			w.restart()
			m := w.connect("a", 1)
			w.submit("s", 4, more)
			for i, loss := range []float64{2, 1, 4, 3} {
				m.train(i, loss)
			}
			w.wantKept("s", want)
			w.restart()
			w.wantKept("s", want)
		})
	}
}

func TestANewWinnerIsNoLongerOptional(t *testing.T) {
	bubble(t, func(w *world) {
		w.quota.Allowance = 200
		w.restart()
		m := w.connect("a", 1)
		w.submit("s", 3, "")
		for i, loss := range []float64{1, 2, 3} {
			m.train(i, loss)
		}
		w.wantKept("s", "0 at 1, 1 at 1, 2 at 1")
		_, _, err := w.Discard(w.Context(), "s", []int64{0}, false)
		must(w.T, err)
		w.Files.RequestSpace()
		w.wantKept("s", "0 at 1, 1 at 1") // the first stays for discard --undo
	})
}

func TestABeatenModelOnAWorkerIsUploadedIfItHasRoom(t *testing.T) {
	for _, c := range []struct {
		allowance    int64
		reason, want string
	}{{1 << 30, "", "upload"}, {0, "", "upload"}, {1, "", "delete"}, {1 << 30, "the disk quota is full", "delete"}} {
		bubble(t, func(w *world) {
			w.quota.Allowance = c.allowance
			w.restart()
			m := w.connect("a", 1)
			w.submit("s", 2, "")
			m.train(0, 1)
			beaten := m.trainUnsent(1, 2)
			beaten.Reason = c.reason
			w.wantOrders("a", c.want, beaten)
		})
	}
}
