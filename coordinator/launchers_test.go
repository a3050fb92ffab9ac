package coordinator_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"swath/sweeps"
)

// A launcher's report explains why a sweep waits, until the report expires.
func TestLauncherReports(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 20, "")
		const text = "1 kubernetes job cannot start: exceeded quota"
		report := func(notable bool) {
			w.ReportLauncher(sweeps.LauncherReport{Launcher: "k", TTL: time.Minute, Sweeps: map[string]sweeps.LaunchStatus{"name-s": {Text: text, Notable: notable}}})
		}
		explains := func(trial string, want ...string) {
			t.Helper()
			if why, err := w.Explain(w.Context(), trial); err != nil || !slices.Equal(why, want) {
				t.Errorf("%s: the explanation is %q (%v), want %q", trial, why, err, want)
			}
		}
		report(true)
		explains("name-s/next", text, "no worker is connected")
		explains("name-s/0", text, "no worker is connected")
		time.Sleep(time.Minute)
		explains("name-s/next", "no worker is connected; hint: start one with `swath worker`, or over SSH with swath up HOST")

		w.connect("a", 1).OnStarted(at("s", 0, 1), 0, &sweeps.Provenance{ID: "r", Command: []string{"true"}})
		synctest.Wait()
		for _, notable := range []bool{true, false} {
			if report(notable); slices.Contains(w.sweep("s").AllWarnings.Notes(), text) != notable {
				t.Errorf("notable is %v, and the notes are %q", notable, w.sweep("s").AllWarnings.Notes())
			}
		}
	})
}
