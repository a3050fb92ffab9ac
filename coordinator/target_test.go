package coordinator_test

import (
	"math"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestOnlyATrialWithAResultReachesTheTarget(t *testing.T) {
	for name, c := range map[string]struct {
		last  float64
		class sweeps.Class // empty if the trial keeps running
		ends  bool
	}{
		"it gets worse":                 {0.3, sweeps.ClassOK, true},
		"it diverges":                   {math.NaN(), sweeps.ClassOK, false},
		"it diverges to minus infinity": {math.Inf(-1), sweeps.ClassOK, false},
		"it diverges and keeps running": {math.NaN(), "", false},
		"it fails":                      {0.05, sweeps.ClassExit, false},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m := w.connect("a", 2)
				s := submission("s", 9, "retries: 0")
				s.Source = []byte(strings.Replace(string(s.Source), "name: loss", "name: loss, target: 0.1", 1))
				if _, err := w.Submit(w.Context(), s); err != nil {
					w.Fatal(err)
				}
				m.wantSaid("start s/0#1, start s/1#1")
				m.points(at("s", 0, 1), 0, 0.05)
				m.said()
				m.run(at("s", 1, 1), sweeps.ClassOK, 0.5)
				if n := w.sweep("s").DispatchedTrials; n != 2 {
					w.Errorf("%d trials have started, although the first one is on target", n)
				}
				m.points(at("s", 0, 1), 1, c.last)
				if m.said(); c.class != "" {
					m.exit(at("s", 0, 1), c.class)
				}
				sw := w.sweep("s")
				if (sw.State == sweeps.SweepFinished) != c.ends || (sw.DispatchedTrials == 2) != c.ends {
					w.Errorf("the sweep is %s after %d trials: %s", sw.State, sw.DispatchedTrials, sw.Reason)
				}
			})
		})
	}
}
