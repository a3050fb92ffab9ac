package results

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// overfitting is a sweep with the given keys. The accuracy of trial 0 peaks higher than that of trial 1, but ends lower. Trial 2 still runs.
// change may alter the last point of each trial's accuracy.
func overfitting(t *testing.T, name, keys string, change func(last *sweeps.Point)) Source {
	t.Helper()
	file, err := spec.Parse([]byte("program: x\nmethod: grid\nparameters: {lr: {values: [1, 2, 3]}}\n"+keys), name+".yaml")
	if err != nil {
		t.Fatal(err)
	}
	series := make([]map[string][]sweeps.Point, 3)
	var b columns.Builder
	for i, accuracies := range [][]float64{{4, 2, 9, 5}, {1, 8, 7, 6}, {3, 4, 2}} {
		trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: "t", State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{}}
		series[i] = map[string][]sweeps.Point{}
		for step, acc := range accuracies {
			p := sweeps.Point{Metric: "acc", Step: int64(step + 1), Value: acc}
			if change != nil && step == 3 {
				change(&p)
			}
			for _, p := range []sweeps.Point{p, {Metric: "gap", Step: p.Step, Value: acc / 10}} {
				series[i][p.Metric] = append(series[i][p.Metric], p)
				trial.Metrics[p.Metric] = trial.Metrics[p.Metric].Add(p)
			}
		}
		if i == 2 {
			trial.State = sweeps.TrialRunning
		} else if err := file.ResultRule().Apply(trial.Metrics, func(metric string) ([]sweeps.Point, error) { return series[i][metric], nil }); err != nil {
			t.Fatal(err)
		}
		b.Add(trial)
	}
	batch, err := columns.OpenBytes(b.Batch())
	if err != nil {
		t.Fatal(err)
	}
	return Source{Name: name, File: file, Batches: []*columns.Batch{batch}, Points: func(index int64, metric string, fn func(sweeps.Point) bool) error {
		slices.Values(series[index][metric])(fn)
		return nil
	}}
}

const (
	byBestValue = "metric: {name: acc, goal: maximize}"
	byLastValue = "metric: {name: acc, goal: maximize, last: 1}"
)

func TestExtremesAreThoseOfTheCurve(t *testing.T) {
	for _, c := range []struct {
		name, keys string
		change     func(*sweeps.Point)
		results    []string // of the finished trials, the best first
		saysBest   bool
	}{
		{"best", byBestValue, nil, []string{"0 9", "1 8"}, true},
		{"last", byLastValue, nil, []string{"1 6", "0 5"}, false},
		{"window", "metric: {name: acc, goal: maximize, last: 2}", nil, []string{"0 7", "1 6.5"}, false},
		{"mean", "metric: {name: acc, goal: maximize, mean: true}", nil, []string{"1 5.5", "0 5"}, false},
		{"two objectives", byBestValue + "\nmetrics: [{name: gap, goal: minimize}]", nil, []string{"1 6", "0 5"}, false},
		{"constraint", byBestValue + "\nconstraints: ['metrics.gap <= 0.75']", nil, []string{"1 7", "0 5"}, true},
		{"returned", byBestValue, func(p *sweeps.Point) { p.Result = true }, []string{"1 6", "0 5"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			source := overfitting(t, "s", c.keys, c.change)
			check := func(q Question, show string, want ...string) {
				t.Helper()
				if got := q.print(t, show, source); !slices.Equal(got, want) {
					t.Errorf("%+v, columns %s: %q, want %q", q, show, got, want)
				}
			}
			check(Question{Where: "index < 2"}, "index,best.acc", c.results...)
			check(Question{Sort: "index"}, "acc.min,acc.min_step,acc.max,acc.max_step", "2 2 9 3", "1 1 8 2", "2 3 4 2")
			check(Question{Sort: "-acc.max", Limit: 2}, "index,acc.max - acc.min", "0 7", "1 7")
			check(Question{Where: "acc.max_step == 2 && acc.min < 2"}, "index", "1")

			s, err := Question{GroupBy: "acc.max_step", Agg: "max(acc.max), min(acc.min)", Where: "index < 2"}.SelectFrom([]Source{source}, start0)
			if err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(s.Groups.Groups[0].Aggregates, s.Groups.Groups[1].Aggregates); got != "[8 1] [9 2]" {
				t.Errorf("the groups have %s", got)
			}
			hasBestColumn := slices.ContainsFunc(DefaultColumns(s.Fields, s.Objective), func(c Column) bool { return c.Name() == "best.acc" })
			heading := AggregateHeadings([]string{"mean(best.acc)"}, s.Fields.TrialNames().PeakedMetrics, source.File)[0]
			if hasBestColumn != c.saysBest || strings.Contains(heading, "best") != c.saysBest {
				t.Errorf("column best.acc: %v; heading of groups: %s", hasBestColumn, heading)
			}
		})
	}
}

func TestExtremesOfADivergedCurve(t *testing.T) {
	source := overfitting(t, "s", byLastValue, func(p *sweeps.Point) { p.Value = math.NaN() })
	if got := (Question{Where: "index == 0"}).print(t, "acc.max,acc.max_step", source); !slices.Equal(got, []string{"9 3"}) {
		t.Errorf("got %q", got)
	}
}

func TestExtremesReadPointsOnlyIfTheSummaryLacksThem(t *testing.T) {
	for keys, want := range map[string]string{byBestValue: "9 3", byLastValue: " "} {
		source := overfitting(t, "s", keys, nil)
		source.Points = func(int64, string, func(sweeps.Point) bool) error { return nil } // as if they were removed
		if got := (Question{Where: "index == 0"}).print(t, "acc.max,acc.max_step", source); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %q, want %q", keys, got, want)
		}
	}
}

func TestSweepsThatRankByDifferentValuesGetANote(t *testing.T) {
	s, err := Question{}.SelectFrom([]Source{overfitting(t, "a", byBestValue, nil), overfitting(t, "b", byLastValue, nil)}, start0)
	if want := "the sweeps rank by different values: best.acc is the last value in b"; err != nil || !slices.Contains(s.Hints, want) {
		t.Errorf("hints %q, error %v", s.Hints, err)
	}
}
