package coordinator_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator"
	"swath/sweeps"
)

func TestExtendedTrialStartsFromItsParentsCheckpoint(t *testing.T) {
	for _, c := range []struct {
		name, change string
		loss         float64 // of the new trial; its parent has 3
		inherits     bool
		want         sweeps.TrialState
	}{
		{"longer", "epochs=20", 2, true, sweeps.TrialFinished},
		{"longer, without a new result", "epochs=20", 3, true, sweeps.TrialFailed},
		{"shorter", "epochs=5", 3, false, sweeps.TrialFinished},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(w *world) {
				m, s := w.connect("a", 1), submission("s", 1, "")
				s.Source = []byte(strings.Replace(string(s.Source), "{x:", "{epochs: {value: 10}, x:", 1))
				_, err := w.Submit(w.Context(), s)
				must(w.T, err)
				synctest.Wait()
				extension := []coordinator.Extension{{Changes: []string{c.change}}}
				if _, _, err := w.Extend(w.Context(), "s", extension, nil, sweeps.ContinueByDefault); !errors.Is(err, sweeps.ErrConflict) {
					w.Errorf("extending a running trial: %v", err)
				}
				m.train(0, 3)
				m.said()
				_, _, err = w.Extend(w.Context(), "s", extension, nil, sweeps.ContinueResume)
				must(w.T, err)
				if said := m.said(); strings.Contains(said, "from step 1") != c.inherits {
					w.Errorf("the worker is told %q", said)
				}
				m.runPrinting(at("s", 1, 1), sweeps.ClassOK, "", c.loss)
				if trial, err := w.FindTrial("s/1"); err != nil || trial.State != c.want {
					w.Errorf("the new trial is %+v, %v; want %s", trial, err, c.want)
				}
			})
		})
	}
}
