package coordinator_test

import (
	"archive/tar"
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"swath/coordinator"
	"swath/coordinator/files"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// trainEpochs is like train, but saves a checkpoint after each loss. Steps start at 0.
func (m *machine) trainEpochs(index int64, attempt int, losses ...float64) {
	m.w.Helper()
	synctest.Wait()
	ref := at("s", index, attempt)
	m.OnStarted(ref, 0, nil)
	for i, loss := range losses {
		m.report(ref, int64(i), "loss", int64(i), loss)
		must(m.w.T, m.w.save("a", ref, int64(i), content(fmt.Sprint(ref, " epoch ", i), 100), loss))
	}
	m.exit(ref, sweeps.ClassOK)
	synctest.Wait()
}

// submitGrid is like submit, with more parameters, which change faster than x.
func (w *world) submitGrid(n int, parameters, more string) {
	w.Helper()
	s := submission("s", n, more)
	s.Source = []byte(strings.Replace(string(s.Source), "]}}", "]}, "+parameters+"}", 1))
	_, err := w.Submit(w.Context(), s)
	must(w.T, err)
}

// packed returns a checkpoint with some files, each of which has the given text.
func packed(t *testing.T, text, names string) []byte {
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	for name := range strings.FieldsSeq(names) {
		must(t, archive.WriteHeader(&tar.Header{Name: "checkpoint/" + name, Size: int64(len(text))}))
		_, err := archive.Write([]byte(text))
		must(t, err)
	}
	must(t, archive.Close())
	return b.Bytes()
}

func TestTheModelHasTheResultAndTheFilesOfTheFinalCheckpoint(t *testing.T) {
	for _, c := range []struct {
		name, more string
		saves      [3]string // the files after the losses 2, 1 and 3; empty if they were not uploaded
		want       int64
	}{
		{"one name", "", [3]string{"m.pt", "m.pt", "m.pt"}, 1},
		{"numbers differ", "", [3]string{"", "epoch=9-loss=1.ckpt", "epoch=10-loss=-0.25.ckpt"}, 1},
		{"each fold adds a model", "", [3]string{"", "fold0.pt fold1.pt", "fold0.pt fold1.pt fold2.pt"}, 2},
		{"the end adds an export", "", [3]string{"", "fp32.pt", "fp32.pt fp16.pt"}, 2},
		{"the script keeps its own best model", "", [3]string{"", "best.pt last.pt", "best.pt last.pt"}, 2},
		{"several checkpoints are kept", "checkpoints: {keep_last: 3}", [3]string{"m.pt", "m.pt", "m.pt"}, 1},
		{"the best epoch was not uploaded", "", [3]string{"best.pt last.pt", "", "best.pt last.pt"}, 2},
		{"the end adds predictions", "", [3]string{"", "m.pt", "m.pt predictions.csv"}, 2},
		{"ranked by the last value", "metrics: [{name: loss, last: 1}]\ncheckpoints: {keep_best: 1}", [3]string{"m.pt", "m.pt", "m.pt"}, 2},
	} {
		bubble(t, func(w *world) {
			m := w.connect("a", 1)
			w.submit("s", 1, c.more)
			synctest.Wait()
			ref := at("s", 0, 1)
			m.OnStarted(ref, 0, nil)
			for i, loss := range []float64{2, 1, 3} {
				m.report(ref, int64(i), "loss", int64(i), loss)
				if c.saves[i] != "" {
					must(w.T, w.save("a", ref, int64(i), packed(w.T, fmt.Sprint(loss), c.saves[i]), loss))
				}
			}
			m.exit(ref, sweeps.ClassOK)
			synctest.Wait()
			list, err := w.Checkpoints("", "s/best")
			must(w.T, err)
			last := slices.IndexFunc(list, func(k files.ListedCheckpoint) bool { return k.Last })
			if list[0].Step != c.want || list[last].Step != 2 {
				w.Errorf("%s: the model is of step %d, want %d; the last checkpoint is of step %d", c.name, list[0].Step, c.want, list[last].Step)
			}
		})
	}
}

func TestKeepBestKeepsTheWinnersBestEpoch(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, "repeat: 2\ncheckpoints: {keep_best: 1}")
		for i, best := range []float64{1, 8, 3, 2} { // the first seed is lucky, but the second configuration wins
			m.trainEpochs(int64(i), 1, 9, best, 9, 9)
		}
		const want = "0 at 3, 0 at 1 best, 3 at 3, 3 at 1 best"
		w.wantKept("s", want)
		w.wantFiles(4)
		w.restart()
		w.wantKept("s", want)

		m = w.connect("a", 1)
		_, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Indices: []int64{3}, Finished: true})
		must(w.T, err)
		m.trainEpochs(3, 2, 2.5, 9)
		w.wantKept("s", "0 at 3, 0 at 1 best, 3 at 1, 3 at 0 best")
	})
}

func TestBeatenTrialsKeepNoBestEpoch(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 3, "checkpoints: {keep_best: 1}")
		for i, best := range []float64{2, 1, 3} {
			m.trainEpochs(int64(i), 1, best, best+5)
		}
		w.wantKept("s", "1 at 1, 1 at 0 best")
		w.wantFiles(2)
	})
}

func TestTheBestEpochOutlastsAnotherObjective(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "")
		m.trainEpochs(0, 1, 1, 8)
		for _, c := range []struct{ objective, kept string }{{"error", "0 at 1"}, {"loss", "0 at 1, 0 at 0 best"}} {
			time.Sleep(time.Second)
			source := strings.Replace(string(submission("s", 1, "").Source), "loss", c.objective, 1)
			_, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: []byte(source), File: "s.yaml"})
			must(w.T, err)
			w.restart()
			w.wantKept("s", c.kept)
		}
	})
}

func TestUndoRestoresTheBestEpoch(t *testing.T) {
	for index := range int64(2) { // the winner, and a beaten trial that is among the best two
		bubble(t, func(w *world) {
			m := w.connect("a", 1)
			w.submit("s", 2, "checkpoints: {keep_best: 2}")
			m.trainEpochs(0, 1, 1, 8)
			m.trainEpochs(1, 1, 2, 9)
			for _, undo := range []bool{false, true} {
				_, _, err := w.Discard(w.Context(), "s", []int64{index}, undo)
				must(w.T, err)
				w.restart()
				w.wantKept("s", "0 at 1, 0 at 0 best, 1 at 0 best")
			}
			if best := w.sweep("s").Best; len(best) != 2 {
				w.Errorf("the best checkpoints are %v, want two", best)
			}
		})
	}
}

func TestRestoreBringsBackBestEpochs(t *testing.T) {
	bubble(t, func(w *world) {
		saved := w.backUpRunningSweep(new(string))
		saved.trials[1].Checkpoints = nil
		saved.epochs = []sweeps.KeptCheckpoint{{Checkpoint: sweeps.Checkpoint{Attempt: 1, Digest: storetest.Digest(saved.blob)}}}
		_, _, err := w.Restore(w.Context(), "", "s", "")
		must(w.T, err)
		w.restart()
		w.wantFiles(1)
	})
}

func TestExtendContinuesAReusedResult(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "")
		m.train(0, 1)
		m.said()
		w.submitReusing("t", 1, "", "")
		synctest.Wait()
		_, _, err := w.Extend(w.Context(), "t", []coordinator.Extension{{Changes: []string{"x=5"}}}, nil, sweeps.ContinueResume)
		must(w.T, err)
		m.wantSaid("start t/1#1 from step 1")
	})
}

func TestACheckpointThatFailedToLoadIsNotTheModel(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "retries: 1")
		synctest.Wait()
		m.OnStarted(at("s", 0, 1), 0, nil)
		must(w.T, w.save("a", at("s", 0, 1), 1, content("whole", 100), 2))
		must(w.T, w.save("a", at("s", 0, 1), 2, content("torn", 100), 1))
		m.exit(at("s", 0, 1), sweeps.ClassExit)
		time.Sleep(2 * time.Second) // the backoff
		m.OnStarted(at("s", 0, 2), 0, nil)
		must(w.T, m.OnExited(at("s", 0, 2), sweeps.Outcome{Class: sweeps.ClassExit, Resumption: &sweeps.Resumption{Stalled: true}}, 0, 0, nil))
		synctest.Wait()
		if list, err := w.Checkpoints("", "s/0"); err != nil || len(list) != 2 || list[0].Step != 1 {
			w.Errorf("the checkpoints are %v, %v; want that of step 1 first", list, err)
		}
	})
}

func TestAnotherSeedStandsInForADeletedModel(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submitGrid(1, "fold: {values: [0, 1]}, random_state: {values: [0, 1, 2]}", "checkpoints: {keep_last: 1}")
		for i, loss := range []float64{1, 6, 5, 2, 3, 4} { // the first three have fold 0
			m.train(i, loss)
		}
		lose := func(index int) {
			must(w.T, w.files.Remove(storetest.Digest(content(fmt.Sprint("model ", index), 100))))
		}
		want := func(index int64, warnings string) {
			w.Helper()
			w.wantKinds("s", warnings)
			if got, err := w.FindTrialWithModel("s/best"); err != nil || got.Index != index {
				w.Errorf("the model is that of %+v, %v; want trial %d", got, err, index)
			}
		}
		want(0, "")
		lose(0)
		want(2, "")
		w.wantOrders("a", "upload", w.unsent(at("s", 0, 1), 9))
		want(0, "unsent 0")
		w.wantOrders("a", "")
		lose(2)
		want(1, "")
		lose(1)
		want(0, string(sweeps.WarnNoModel)+" 0")
	})
}

func TestAWorseRerunReplacesTheBestEpoch(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "checkpoints: {keep_best: 1}")
		m.trainEpochs(0, 1, 9, 1, 9)
		_, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Indices: []int64{0}, Finished: true})
		must(w.T, err)
		if list, err := w.Checkpoints("", "s/0"); err != nil || len(list) > 0 {
			w.Errorf("before the rerun has saved, its checkpoints are %v, %v", list, err)
		}
		m.trainEpochs(0, 2, 5, 8, 8, 8)
		w.wantKept("s", "0 at 3, 0 at 0 best")
	})
}

func TestAnUnsentModelStaysWithItsResult(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "")
		m.train(0, 1)
		w.submitReusing("t", 1, "", "")
		synctest.Wait()
		_, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Indices: []int64{0}, Finished: true})
		must(w.T, err)
		m.trainEpochs(0, 2, 5)
		w.wantOrders("a", "keep", w.unsent(at("s", 0, 1), 9))
		for trial, want := range map[string]int{"s/0": 0, "t/0": 1} {
			if list, err := w.UnsentCheckpoints("", trial); err != nil || len(list) != want {
				w.Errorf("%s has the unsent checkpoints %v, %v; want %d", trial, list, err, want)
			}
		}
	})
}
