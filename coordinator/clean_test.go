package coordinator_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"swath/sweeps"
)

func TestCleanDeletesOnlyTheRequestedFiles(t *testing.T) {
	for _, what := range []sweeps.CleanRequest{{Checkpoints: true}, {Artifacts: true}, {Checkpoints: true, Artifacts: true, DryRun: true}} {
		t.Run(fmt.Sprintf("%+v", what), func(t *testing.T) {
			bubble(t, func(w *world) {
				m := w.connect("a", 1)
				w.submit("s", 2, "checkpoints: {keep_last: 1}")
				synctest.Wait()
				w.leave(at("s", 0, 1), "a.png", 10)
				m.train(0, 2)
				unsent := m.trainUnsent(1, 1)
				w.wantOrders("a", "upload", unsent)
				m.said()

				var want sweeps.CleanResult
				kept, left, order := "0 at 1", "0 a.png 10", sweeps.DispositionUpload
				if what.Checkpoints {
					want.Checkpoints, want.UnsentBytes = 100, 100
				}
				if what.Artifacts {
					want.Artifacts = 10
				}
				switch {
				case what.DryRun:
				case what.Checkpoints:
					kept, order = "", sweeps.DispositionDelete
				default:
					left = ""
				}
				got, err := w.Clean(w.Context(), "s", what)
				if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
					w.Errorf("cleaned %+v, %v; want %+v", got, err, want)
				}
				if asked := m.said() != ""; asked == what.DryRun {
					w.Errorf("the worker was asked for a report: %v", asked)
				}
				w.wantKept("s", kept)
				w.wantLeft("s", "", left)
				orders, err := w.Files.HandleFileReport(sweeps.FileReport{Worker: "a", UnsentCheckpoints: []sweeps.UnsentCheckpoint{unsent}, CachedSweeps: []sweeps.SweepID{"s"}})
				must(w.T, err)
				if orders.Dispositions[0] != order || (len(orders.Artifacts) > 0) != (left == "") || !slices.Contains(orders.Uncache, "s") {
					w.Errorf("the worker's orders are %+v", orders)
				}
				if again, err := w.Files.HandleFileReport(sweeps.FileReport{Worker: "a", Since: orders.LastDeletion}); err != nil || len(again.Artifacts) > 0 {
					w.Errorf("the orders are repeated: %+v, %v", again, err)
				}
			})
		})
	}
}
