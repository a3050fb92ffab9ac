package coordinator_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"swath/coordinator"
	"swath/coordinator/storetest"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// countingStore counts how often all trials of a sweep are read, as for a ranking, and the records that are read.
type countingStore struct {
	coordinator.Store
	scans, records atomic.Int64
}

func (s *countingStore) Trials(id sweeps.SweepID, from int64, fn func(*sweeps.Trial) bool) error {
	return s.Store.Trials(id, from, func(t *sweeps.Trial) bool { s.records.Add(1); return fn(t) })
}

func (s *countingStore) Columns(id sweeps.SweepID, live func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)) ([]*columns.Batch, error) {
	s.scans.Add(1)
	return s.Store.Columns(id, live)
}

func (s *countingStore) Rows(id sweeps.SweepID, indices []int64) ([]*sweeps.Trial, error) {
	s.records.Add(int64(len(indices)))
	return s.Store.Rows(id, indices)
}

// countingMetrics counts the points that are read.
type countingMetrics struct {
	coordinator.MetricStore
	points atomic.Int64
}

func (s *countingMetrics) Read(ref sweeps.AttemptRef, metric string, fn func(sweeps.Point) bool) error {
	return s.MetricStore.Read(ref, metric, func(p sweeps.Point) bool { s.points.Add(1); return fn(p) })
}

// In a sweep of 400 trials, outputs are compared four at a time, unless their space is needed.
func TestUploadsRankOnlyToMakeRoom(t *testing.T) {
	bubble(t, func(w *world) {
		w.end()
		store := &countingStore{Store: w.store.Store}
		w.store.Store, w.quota.Total = store, 1000
		w.start(nil)
		m := w.connect("a", 1)
		w.submit("s", 450, "")
		next := 0
		for ; next < 400; next++ {
			synctest.Wait()
			m.run(at("s", int64(next), 1), sweeps.ClassOK, 5000)
			m.said()
		}
		train := func(n int) {
			for range n {
				m.train(next, float64(next))
				next++
			}
			synctest.Wait()
		}
		store.scans.Store(0)
		train(20)
		if n := store.scans.Load(); n >= 10 {
			w.Errorf("20 uploads read all trials %d times, want about 5", n)
		}

		for name, upload := range map[string]func(){
			"quota": func() { must(w.T, w.save("a", at("s", int64(next), 1), 0, content("large", 850), 0)) },
			"disk": func() {
				w.files.Total, w.files.Free = 10_000, 50
				_ = w.save("a", at("s", int64(next), 1), 0, content("small", 100), 0) // the fake disk gains no space
				w.files.Total = 0
			},
		} {
			train(1)
			w.wantKept("s", "400 at 1")
			train(2)
			w.wantFiles(3)
			upload()
			if beaten := content(fmt.Sprint("model ", next-1), 100); w.Files.IsStored(storetest.Digest(beaten)) {
				w.Errorf("a beaten output stays although the %s is full", name)
			}
		}
	})
}

func TestStatusDoesNotDeriveSeriesAgain(t *testing.T) {
	bubble(t, func(w *world) {
		w.end()
		metrics := &countingMetrics{MetricStore: w.metrics.MetricStore}
		w.metrics.MetricStore = metrics
		w.start(nil)
		m, ref := w.connect("a", 1), at("s", 0, 1)
		w.submit("s", 1, lossIs("a * 2")+"constraints: [metrics.loss >= 0]")
		synctest.Wait()
		m.OnStarted(ref, 0, nil)
		points := make([]sweeps.Point, 2000)
		for i := range points {
			points[i] = sweeps.Point{Metric: "a", Step: int64(i), Value: float64(i)}
		}
		must(w.T, m.RecordPoints(w.Context(), ref, 0, points))
		for step := int64(2000); step < 2050; step++ {
			m.report(ref, step, "a", step, float64(step))
			if shown := w.sweep("s").Running[0].Metrics["loss"]; shown.LastStep < step*99/100 || shown.Last != float64(2*shown.LastStep) {
				w.Fatalf("at step %d, the status shows %+v", step, shown)
			}
			_, err := w.Columns("s")
			must(w.T, err)
		}
		if n := metrics.points.Load(); n > 3*2050 {
			w.Errorf("the queries of a running trial read %d points, want at most three times its series", n)
		}
		m.exit(ref, sweeps.ClassOK)
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 4098")
		w.restart()
		metrics.points.Store(0)
		w.sweep("s")
		if n := metrics.points.Load(); n > 0 {
			w.Errorf("the status of the finished sweep read %d points", n)
		}
	})
}

// Every `swath results` asks for the status and the catalog, which sample the trials of a large sweep.
func TestSamplesReadFewRecords(t *testing.T) {
	bubble(t, func(w *world) {
		const trials = 100
		m := w.connect("a", 1)
		w.submit("s", trials, "")
		for i := range int64(trials) {
			synctest.Wait()
			m.run(at("s", i, 1), sweeps.ClassOK, 1)
			m.said()
		}
		synctest.Wait()
		w.end()
		store := &countingStore{Store: w.store.Store}
		w.store.Store = store
		w.start(nil)
		synctest.Wait()
		store.records.Store(0)
		large := w.sweep("s").Clone()
		if n := store.records.Load(); n < trials || n >= 2*trials {
			w.Errorf("the first status read %d records, want each of the %d about once in its search for output", n, trials)
		}

		large.DispatchedTrials = 300_000
		store.scans.Store(0)
		store.records.Store(0)
		catalog, err := w.MetricCatalog(large)
		must(w.T, err)
		if len(catalog) != 1 || catalog[0].Name != "loss" {
			w.Errorf("the catalog is %+v, want loss", catalog)
		}
		if scans, records := store.scans.Load(), store.records.Load(); scans > 0 || records != 1 {
			w.Errorf("the catalog read all trials %d times and %d records, want 0 and 1", scans, records)
		}
	})
}
