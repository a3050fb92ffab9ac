package analysis

import (
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
)

func TestIdenticalTrialsAndTransientFailuresAreNotSeeds(t *testing.T) {
	ran := func(v float64, x int64, more ...any) results.Row {
		return finishedRow(v, append([]any{"x", x}, more...)...)
	}
	limited := func(x int64, more ...any) results.Row {
		r := ran(0, x, more...)
		r.State, r.Class, r.Error, r.Best, r.Metrics = sweeps.TrialFailed, sweeps.ClassExit, "HTTP Error 429: Too Many Requests", nil, nil
		return r
	}
	for name, c := range map[string]struct {
		rows        []results.Row
		best, table string // how the best configuration is counted, and what the table of means is over
	}{
		"a replaced failure": {[]results.Row{limited(1), ran(0.9, 1), ran(0.5, 2)}, "one trial", ""},
		"two failures":       {[]results.Row{limited(1), limited(1), ran(0.5, 2)}, "one trial", ""},
		"a copy":             {[]results.Row{ran(0.9, 1), ran(0.9, 1), ran(0.5, 2)}, "one trial", ""},
		"a noisy script":     {[]results.Row{ran(0.9, 1), ran(0.9, 1), ran(0.5, 2), ran(0.6, 2)}, "mean of 2 trials, 95% confidence interval", "repeated trials"},
		"a missing seed": {[]results.Row{ran(0.9, 1, "seed", int64(0)), limited(1, "seed", int64(1)), ran(0.5, 2, "seed", int64(0))},
			"mean of 1 of 2 trials; 1 missing after a transient error", "seeds"},
	} {
		found := conclusionOf(t, "method: grid\n", c.rows)
		if got := found.Configurations[0].describeSample(); got != c.best || found.IdenticalSeeds || strings.Contains(found.Answer, "failed") {
			t.Errorf("%s: the best configuration is %q, and the summary is %q", name, got, found.Answer)
		}
		if found.hasRepeatedTrials() != (c.table != "") || c.table != "" && found.averagedOverLabel() != c.table {
			t.Errorf("%s: the means are over %q: %t", name, found.averagedOverLabel(), found.hasRepeatedTrials())
		}
		if got, want := len(found.Ranking().TrialOrder()), count(c.rows, func(r results.Row) bool { return r.State == sweeps.TrialFinished }); got != want {
			t.Errorf("%s: %d of %d finished trials are ranked", name, got, want)
		}
	}
}
