package coordinator_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"swath/sweeps"
)

// Running are the trials whose trainers run, in every answer: not those that a worker holds
// until a slot is free.
func TestBegunTrials(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 3)
		w.submit("s", 4, "")
		begun := func() [2]int64 {
			list, err := w.Sweeps()
			if err != nil {
				t.Fatal(err)
			}
			if one := w.sweep("s"); one.Begun != list[0].Begun || one.Counts.Running != 3 {
				t.Errorf("the sweep says %d of %d, the list %d", one.Begun, one.Counts.Running, list[0].Begun)
			}
			return [2]int64{list[0].Begun, list[0].Counts.Running}
		}
		if got := begun(); got != [2]int64{0, 3} {
			t.Errorf("before any trainer runs: %v", got)
		}
		m.OnStarted(at("s", 1, 1), 0, nil)
		if got := begun(); got != [2]int64{1, 3} {
			t.Errorf("when one runs: %v", got)
		}
		m.run(at("s", 1, 1), sweeps.ClassOK)
		if got := begun(); got != [2]int64{0, 3} {
			t.Errorf("when it has ended: %v", got)
		}
	})
}

// The points of some trials are read without those of the others, and in the order that is asked for.
func TestCurvesOfSomeTrials(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 3)
		w.submit("s", 3, "")
		for i := range int64(3) {
			values := slices.Repeat([]float64{float64(i)}, 500)
			values[123] = 99
			m.points(at("s", i, 1), 0, values...)
			m.run(at("s", i, 1), sweeps.ClassOK)
		}
		var got []string
		tell := func(tr *sweeps.Trial, points []sweeps.Point) bool {
			peak := slices.MaxFunc(points, func(a, b sweeps.Point) int { return int(a.Value - b.Value) })
			got = append(got, fmt.Sprintf("%d: %t points, peak %v", tr.Index, len(points) <= 40, peak.Value))
			return true
		}
		sw := w.sweep("s")
		if err := w.SeriesAt(sw.ID, "loss", []int64{2, 0}, 40, tell); err != nil {
			t.Fatal(err)
		}
		trial, err := w.FindTrial("s/1")
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Series("s", "loss", string(trial.ID[:8]), 40, tell); err != nil {
			t.Fatal(err)
		}
		if err := w.Series("s", "", "1", 0, tell); err != nil {
			t.Fatal(err)
		}
		want := []string{"2: true points, peak 99", "0: true points, peak 99", "1: true points, peak 99", "1: false points, peak 99"}
		if !slices.Equal(got, want) {
			t.Errorf("the curves are\n%q, want\n%q", got, want)
		}
		for _, unknown := range []error{w.Series("s", "", "77", 0, tell), w.Series("s", "", "abcdefab", 0, tell), w.Series("s", "accuracy", "1", 0, tell), w.SeriesAt(sw.ID, "accuracy", []int64{1}, 0, tell)} {
			if !errors.Is(unknown, sweeps.ErrNotFound) {
				t.Errorf("what is not there gives %v", unknown)
			}
		}
	})
}
