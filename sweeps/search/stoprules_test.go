package search

import (
	"cmp"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
)

func TestHyperbandBands(t *testing.T) {
	for _, c := range []struct {
		rule Hyperband
		want []int
	}{
		{Hyperband{MaxIter: 27, S: 2, Eta: 3}, []int{3, 9}},
		{Hyperband{MaxIter: 27, S: 9, Eta: 3, MinIter: 5}, []int{1, 3, 9}},
		{Hyperband{MaxIter: 2, S: 2, Eta: 3}, nil},
		{Hyperband{MinIter: 4, Eta: 2.5}, []int{4, 10, 25, 62}},
	} {
		got := c.rule.Bands()
		if c.rule.MaxIter == 0 {
			got = got[:len(c.want)]
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v has the bands %v, want %v", c.rule, got, c.want)
		}
	}
}

// play reports the values of all trials in turn and returns the trials that are stopped, each with
// the number of its last value.
func play(rule Rule, trials ...[]float64) map[int]int {
	j := NewPruner(rule)
	for trial := range trials {
		j.Begin(int64(trial), TrialInfo{})
	}
	stopped := map[int]int{}
	for n := range slices.MaxFunc(trials, func(a, b []float64) int { return len(a) - len(b) }) {
		for trial, values := range trials {
			if _, over := stopped[trial]; over || n >= len(values) {
				continue
			}
			if v := j.Report(int64(trial), sweeps.Point{Step: int64(n), Value: values[n]}); v.Stop {
				if v.Reason(sweeps.Minimize) == "" {
					panic("a trial is stopped without a reason")
				}
				stopped[trial] = n + 1
			}
		}
	}
	return stopped
}

func TestJudges(t *testing.T) {
	nan := math.NaN()
	for _, c := range []struct {
		name   string
		judge  Rule
		trials [][]float64
		want   map[int]int
	}{
		{"hyperband: of three, the best goes on", Hyperband{MinIter: 2, Eta: 3, Strict: true},
			[][]float64{{9, 1, 1}, {9, 2, 2}, {9, 3, 3}}, map[int]int{1: 2, 2: 2}},
		{"hyperband: alone, or as good as the best", Hyperband{MinIter: 2, Eta: 3, Strict: true},
			[][]float64{{1, 1, 1}, {1, 1, 1}}, map[int]int{}},
		{"hyperband: NaN is no value", Hyperband{MinIter: 2, Eta: 3, Strict: true},
			[][]float64{{1, 1, 1}, {nan, 5, 5, 5}}, map[int]int{1: 3}},
		{"hyperband, not strict: the best value so far counts", Hyperband{MinIter: 2, Eta: 3},
			[][]float64{{5, 4}, {3, 9}, {9, 5}, {9, 6}}, map[int]int{3: 2}},
		{"median", Median{MinIter: 2, MinTrials: 2},
			[][]float64{{1, 1, 1}, {2, 2, 2}, {0, 9, 9}, {9, 9, 9}}, map[int]int{3: 2}},
		{"threshold", Threshold{Limit: 3, MinIter: 2},
			[][]float64{{9, 1, 1}, {1, 9, 1}, {3, 3, 3}}, map[int]int{1: 2}},
		{"plateau", Plateau{Patience: 2, MinDelta: 0.1},
			[][]float64{{5, 4, 3, 2}, {5, 4.95, 4.92, 1}, {5, 6, 4, 4, 4}}, map[int]int{1: 3, 2: 5}},
	} {
		got := play(c.judge, c.trials...)
		if len(got) != len(c.want) {
			t.Errorf("%s: stopped %v, want %v", c.name, got, c.want)
			continue
		}
		for trial, at := range c.want {
			if got[trial] != at {
				t.Errorf("%s: trial %d ended after %d values, want %d", c.name, trial, got[trial], at)
			}
		}
	}
}

// A trial that begins anew must not be compared with its own earlier values.
func TestRestart(t *testing.T) {
	j := NewPruner(Hyperband{MinIter: 1, Eta: 3, Strict: true})
	j.Begin(1, TrialInfo{})
	j.Report(1, sweeps.Point{Value: 5})
	j.Begin(1, TrialInfo{})
	if v := j.Report(1, sweeps.Point{Value: 6}); v.Stop {
		t.Errorf("a restarted trial is stopped by its own earlier value: %s", v.Reason(sweeps.Minimize))
	}
}

// W&B's engine answered for real sweep files which of some given runs it would stop. The files
// are not part of the project.
func TestHyperbandAsWandB(t *testing.T) {
	testutil.E2E(t)
	files, _ := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("SWATH_CORPUS"), "../../../shared/corpus"), "expected_hyperband", "*.json"))
	if len(files) == 0 {
		t.Skip("the corpus of W&B's answers is not here")
	}
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var answer struct {
			Filled struct {
				MinIter int     `json:"min_iter"`
				MaxIter int     `json:"max_iter"`
				S       int     `json:"s"`
				Eta     float64 `json:"eta"`
				Strict  bool    `json:"strict"`
			}
			Metric struct{ Name, Goal string }
			Runs   []struct {
				Name, State string
				History     []map[string]any
			}
			Stop map[string][]string
		}
		// Bare NaN is no JSON.
		if err := json.Unmarshal([]byte(strings.ReplaceAll(string(b), "NaN", "null")), &answer); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for variant, want := range answer.Stop {
			f := answer.Filled
			rule := Hyperband{MinIter: f.MinIter, MaxIter: f.MaxIter, S: f.S, Eta: f.Eta, Strict: f.Strict}
			if variant != "as_given" {
				rule.Strict = variant == "True"
			}
			j := NewPruner(rule)
			for i, run := range answer.Runs {
				j.Begin(int64(i), TrialInfo{})
				for n, row := range run.History {
					if v, ok := row[answer.Metric.Name].(float64); ok {
						if answer.Metric.Goal == "maximize" {
							v = -v
						}
						j.Report(int64(i), sweeps.Point{Step: int64(n), Value: v})
					}
				}
			}
			var got []string
			for i, run := range answer.Runs {
				if run.State == "running" && rule.judge(j, j.trials[int64(i)]).Stop {
					got = append(got, run.Name)
				}
			}
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("%s, strict %s: stops %v, W&B %v", filepath.Base(file), variant, got, want)
			}
		}
	}
}

// The reason shows the values as users know them, whether minimizing or maximizing.
func TestReasonsOfStops(t *testing.T) {
	for goal, want := range map[sweeps.Goal][]string{
		sweeps.Minimize: {
			"hyperband: at iteration 2, 5 ranks 3 of 3; only the best 1/3 continue, with 4 or better",
			"median: at step 1, the best value so far is 5, and the median of 3 trials is 4",
			"threshold: at step 1, 5 is worse than the threshold of 4.5",
			"plateau: no improvement on 5 for 1 iterations",
		},
		sweeps.Maximize: {
			"hyperband: at iteration 2, -5 ranks 3 of 3; only the best 1/3 continue, with -4 or better",
			"median: at step 1, the best value so far is -5, and the median of 3 trials is -4",
			"threshold: at step 1, -5 is worse than the threshold of -4.5",
			"plateau: no improvement on -5 for 1 iterations",
		},
	} {
		for i, rule := range []Rule{
			Hyperband{MinIter: 2, Eta: 3, Strict: true}, Median{MinIter: 1, MinTrials: 2}, Threshold{Limit: 4.5, MinIter: 1}, Plateau{Patience: 1},
		} {
			judge, why := NewPruner(rule), ""
			for trial, value := range []float64{3, 4, 5} {
				judge.Begin(int64(trial), TrialInfo{})
				for step := range int64(2) {
					if v := judge.Report(int64(trial), sweeps.Point{Step: step + 1, Value: value}); trial == 2 && why == "" {
						why = v.Reason(goal)
					}
				}
			}
			if why != want[i] {
				t.Errorf("%s: %q, want %q", goal, why, want[i])
			}
		}
	}
}
