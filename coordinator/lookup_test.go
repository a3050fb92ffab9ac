package coordinator_test

import (
	"errors"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestMistypedNamesAreExplained(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 1, "")
		w.finish("s", 1)
		for name, want := range map[string]string{"nmae-s": "did you mean name-s?", "name-s/0": "is a trial of sweep name-s"} {
			if _, err := w.Sweep(name); !errors.Is(err, sweeps.ErrNotFound) || !strings.Contains(err.Error(), want) {
				w.Errorf("%s: got %v, want %q", name, err, want)
			}
		}
	})
}

func TestLogSelectsAnAttempt(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 1, "retries: 1")
		m.runPrinting(at("s", 0, 1), sweeps.ClassExit, "first")
		w.idle(lease, m)
		m.runPrinting(at("s", 0, 2), sweeps.ClassOK, "second")
		for _, c := range []struct {
			attempt, machine int
			want             string
		}{{0, 0, "second"}, {1, 0, "first"}, {3, 0, ""}, {0, 2, ""}} {
			got := ""
			err := w.ReadLog(w.Context(), "s/0", c.attempt, c.machine, false, func(_ int, _ string, data []byte) bool { got += string(data); return true })
			if got != c.want || errors.Is(err, sweeps.ErrNotFound) != (c.want == "") {
				w.Errorf("attempt %d, machine %d: %q, %v", c.attempt, c.machine, got, err)
			}
		}
	})
}
