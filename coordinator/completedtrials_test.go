package coordinator_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"swath/sweeps"
)

// No rule stops a trial at the length of a complete trial, even after a restart. A trial that keeps training is judged by its next value.
func TestCompleteTrialIsNotStopped(t *testing.T) {
	for _, rule := range []string{
		"hyperband, min_iter: 3", "asha, min_iter: 3", "median, min_iter: 3, min_trials: 1", "threshold, value: 6", "plateau, patience: 2",
	} {
		for _, restart := range []bool{false, true} {
			bubble(t, func(w *world) {
				w.submit("s", 2, "early_terminate: {type: "+rule+"}")
				a := w.connect("a", 1)
				a.run(at("s", 0, 1), sweeps.ClassOK, 3, 2, 1)
				a.said()
				if restart {
					w.restart()
					a = w.connect("a", 1, at("s", 1, 1))
					a.said()
				}
				a.points(at("s", 1, 1), 0, 5, 5, 7)
				a.wantSaid("points of s/1#1 below 3")
				if !strings.HasPrefix(rule, "median") { // which has no other trial to compare a fourth value with
					a.points(at("s", 1, 1), 3, 7)
					a.wantSaid("points of s/1#1 below 4, stop s/1#1")
				}
			})
		}
	}
}

// A trial that was stopped says nothing about the length of a training.
func TestStoppedTrialIsNotComplete(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 2, "early_terminate: {type: threshold, value: 6}")
		a := w.connect("a", 1)
		a.run(at("s", 0, 1), sweeps.ClassStopped, 7)
		a.said()
		a.points(at("s", 1, 1), 0, 7)
		a.wantSaid("points of s/1#1 below 1, stop s/1#1")
	})
}

// A trial that has reported its result is not stopped, even if a bad value arrives together with the result.
func TestTrialWithResultIsNotStopped(t *testing.T) {
	result := sweeps.Point{Metric: "loss", Step: 1, Value: 9, Time: time.Now(), Result: true}
	for _, points := range [][]sweeps.Point{{result}, {{Metric: "loss", Value: 8, Time: time.Now()}, result}} {
		bubble(t, func(w *world) {
			w.submit("s", 1, "early_terminate: {type: threshold, value: 6}")
			a := w.connect("a", 1)
			a.said()
			if err := a.RecordPoints(w.Context(), at("s", 0, 1), 0, points); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if said := a.said(); strings.Contains(said, "stop") {
				t.Errorf("after %d values: %s", len(points), said)
			}
		})
	}
}
