package results

import (
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

func TestReusedResultCountsOnceInItsGroup(t *testing.T) {
	file, _ := askable(t)
	trial := func(index int64, f1 float64, hour int, from sweeps.Origin) *sweeps.Trial {
		return &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: index}, State: sweeps.TrialFinished, Attempt: 1, Params: sweeps.Params{"width": int64(8)}, ReusedFrom: from,
			Started: start0.Add(time.Duration(hour) * time.Hour), Metrics: map[string]sweeps.Summary{"f1": sweeps.Summary{}.Add(sweeps.Point{Metric: "f1", Value: f1})},
		}
	}
	origin := sweeps.Origin{SweepName: "a", AttemptRef: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s1", Index: 1}, Attempt: 1}}
	var sources []Source
	for i, trials := range [][]*sweeps.Trial{
		{trial(0, 1, 0, sweeps.Origin{}), trial(1, 2, 1, sweeps.Origin{})},
		{trial(0, 2, 1, origin), trial(1, 6, 2, sweeps.Origin{})},
	} {
		batches, err := TrialsOf(trials).ByColumn()
		if err != nil {
			t.Fatal(err)
		}
		sources = append(sources, Source{Name: []string{"a", "b"}[i], File: file, Batches: batches})
	}
	for by, want := range map[string][]float64{"width": {3, 3}, "sweep": {1.5, 2, 4, 2}} {
		s, err := Question{GroupBy: by, Agg: "mean(f1), count()", Sort: by}.SelectFrom(sources, start0)
		if err != nil {
			t.Fatal(err)
		}
		var got []float64
		for _, g := range s.Groups.Groups {
			got = append(got, g.Aggregates...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("means and counts by %s: got %v, want %v", by, got, want)
		}
	}
}
