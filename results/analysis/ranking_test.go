package analysis

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func rankedFile(t *testing.T, keys string) *spec.Spec {
	t.Helper()
	file, err := spec.Parse([]byte("program: t.py\n"+keys), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// seededRows returns a finished trial for each value: one configuration for each list, and one seed for each of its values.
func seededRows(values ...[]float64) (rows []results.Row) {
	for x, seeds := range values {
		for seed, v := range seeds {
			rows = append(rows, results.Row{
				Index: int64(len(rows)), State: sweeps.TrialFinished, Params: sweeps.Params{"x": int64(x), "seed": int64(seed)},
				Best: map[string]float64{"acc": v}, Metrics: map[string]float64{"acc": v},
			})
		}
	}
	return rows
}

const seededGrid = "method: grid\nrepeat: 3\nmetric: {name: acc, goal: maximize, target: 475}\nparameters: {x: {min: 0, max: 20}}\n"

func TestModelsThatCanStillWinAreKept(t *testing.T) {
	var tied [][]float64
	for i := range 9 {
		tied = append(tied, []float64{float64(100 - i), float64(10 + 7*i%5), 50 + float64(i%2*30)}[:3])
	}
	for name, c := range map[string]struct {
		values [][]float64
		lost   []int64 // trials without a stored model
		want   []int64
		count  int
	}{
		"the winner, not a lucky seed":            {values: [][]float64{{400, 410, 405}, {480, 10, 11}, {50, 51, 52}, {60, 61, 62}}, want: []int64{1}},
		"the complete leader beside a lucky seed": {values: [][]float64{{400, 401, 402}, {50, 51, 52}, {480}}, want: []int64{2, 6}},
		"another seed if the best has no model":   {values: [][]float64{{400, 402, 401}, {50, 51, 52}}, lost: []int64{1}, want: []int64{2}},
		"the best stored model if the winner has none": {
			values: [][]float64{{400, 402, 401}, {50, 51, 52}, {10, 11, 12}}, lost: []int64{0, 1, 2}, want: []int64{5},
		},
		"at most five contenders": {values: tied, count: 6},
	} {
		rows := seededRows(c.values...)
		var stored []int64
		for _, r := range rows {
			if !slices.Contains(c.lost, r.Index) {
				stored = append(stored, r.Index)
			}
		}
		verdicts := Rank(rankedFile(t, seededGrid), rows).DecideModelRetention(stored)
		maps.DeleteFunc(verdicts, func(_ int64, v Verdict) bool { return v == Beaten })
		kept := slices.Sorted(maps.Keys(verdicts))
		if c.count > 0 && len(kept) != c.count || c.count == 0 && (!slices.Equal(kept[:min(len(kept), len(c.want))], c.want) || len(kept) > len(c.want)+1) {
			t.Errorf("%s: the models of trials %v are kept, want %v", name, kept, c.want)
		}
	}
}

func TestTargetIsReachedByACompleteMean(t *testing.T) {
	for _, c := range []struct {
		values [][]float64
		want   string
	}{
		{[][]float64{{480}}, ""},
		{[][]float64{{480, 120, 90}, {478, 479}}, ""},
		{[][]float64{{480, 120, 90}, {478, 479, 471}}, "the configuration of trial 4 reached a mean acc of 476 in 3 trials, the target is 475"},
	} {
		if got := Rank(rankedFile(t, seededGrid), seededRows(c.values...)).TargetReachedMessage(); got != c.want {
			t.Errorf("%v: %q, want %q", c.values, got, c.want)
		}
	}
	file := rankedFile(t, "method: grid\nmetric: {name: acc, goal: maximize, target: 5}\nparameters: {x: {values: [0, 1], role: separate}}\n")
	for values, reached := range map[[2]float64]bool{{9, 4}: false, {9, 5}: true} {
		if got := Rank(file, seededRows(values[:1], values[1:])).TargetReachedMessage(); (got != "") != reached {
			t.Errorf("datasets with %v: %q", values, got)
		}
	}
}

// The ranking of a large sweep reads few rows, and finds what the ranking of all rows does.
func TestShortlistHasTheWinner(t *testing.T) {
	const objective = "metric: {name: acc, goal: maximize}\n"
	for _, keys := range []string{
		objective + "parameters: {x: {min: 0, max: 2999}}",
		objective + "constraints: [metrics.size <= 0.3]\nparameters: {x: {min: 0, max: 2999}}",
		objective + "repeat: 3\nconstraints: [metrics.size <= 0.8]\nparameters: {x: {min: 0, max: 1999}}",
		objective + "repeat: 2\nparameters: {x: {min: 0, max: 1999}, dataset: {values: [a, b]}}",
		"metrics: [{name: acc, goal: maximize}, {name: size, goal: minimize}]\nparameters: {x: {min: 0, max: 2999}}",
	} {
		file, random := rankedFile(t, "method: grid\n"+keys), rand.New(rand.NewPCG(8, 4))
		plan, err := file.Plan()
		if err != nil {
			t.Fatal(err)
		}
		trials := make([]*sweeps.Trial, plan.Size())
		for i := range trials {
			p, err := plan.At(int64(i))
			if err != nil {
				t.Fatal(err)
			}
			point := func() sweeps.Point { return sweeps.Point{Value: random.Float64()} }
			trials[i] = &sweeps.Trial{
				TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: p.ID, Params: p.Params, State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: sweeps.ClassOK},
				Metrics: map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(point()).Add(point()), "size": sweeps.Summary{}.Add(point())},
			}
			switch random.IntN(10) {
			case 0:
				trials[i].State = sweeps.TrialFailed
			case 1:
				trials[i].Outcome.Class = sweeps.ClassStopped
			}
		}
		batches, err := results.TrialsOf(trials).ByColumn()
		if err != nil {
			t.Fatal(err)
		}
		d := results.NewDataset(results.Source{File: file, Batches: batches}, start0)
		all, err := d.Rows()
		if err != nil {
			t.Fatal(err)
		}
		short, err := d.Shortlist([]int64{7})
		if err != nil || len(short) > len(all)/5 || rowAt(short, 7) == nil {
			t.Fatalf("%s: the shortlist has %d of %d trials, %v", keys, len(short), len(all), err)
		}
		winners := func(rows []results.Row) []int64 {
			r := Rank(file, rows)
			indices := r.FrontTrials()
			for _, w := range r.Winners() {
				indices = append(indices, w.Trial.Index)
			}
			return indices
		}
		if got, want := winners(short), winners(all); !slices.Equal(got, want) || len(want) <= strings.Count(keys, "dataset") {
			t.Errorf("%s: the shortlist gives %v, and all trials give %v", keys, got, want)
		}
	}
}

// BenchmarkRankLargeSweep compares the ranking of a million trials with a query for the ten best.
func BenchmarkRankLargeSweep(b *testing.B) {
	for _, repeat := range []int{1, 4} {
		file, err := spec.Parse(fmt.Appendf(nil, "program: t.py\nmethod: grid\nmetric: {name: acc, goal: maximize}\nrepeat: %d\nparameters: {x: {min: 0, max: 999999}}", repeat), "s.yaml")
		if err != nil {
			b.Fatal(err)
		}
		random := rand.New(rand.NewPCG(8, 4))
		batches, err := results.Trials(func(fn func(*sweeps.Trial) bool) error {
			for i := range 1_000_000 {
				fn(&sweeps.Trial{
					TrialKey: sweeps.TrialKey{Index: int64(i)}, State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: sweeps.ClassOK},
					Params:  sweeps.Params{"x": int64(i / repeat), "seed": int64(i % repeat)},
					Metrics: map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: random.Float64()})},
				})
			}
			return nil
		}).ByColumn()
		if err != nil {
			b.Fatal(err)
		}
		d := results.NewDataset(results.Source{File: file, Batches: batches}, start0)
		for name, run := range map[string]func() error{
			"winner": func() error { _, err := RankDataset(d); return err },
			"top-10": func() error { _, err := d.Select(results.Question{Limit: 10}); return err },
		} {
			b.Run(fmt.Sprintf("seeds=%d/%s", repeat, name), func(b *testing.B) {
				for b.Loop() {
					if err := run(); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
