package spec

import (
	"errors"
	"math"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/sweeps/search"
)

const searching = `
program: train.py
method: bayes
metric: {name: acc, goal: maximize}
parameters:
  lr: {min: 0.0001, max: 1.0, distribution: log_uniform_values}
  width: {values: [64, 16, 32]}
  optimizer: {parameters: {name: {values: [adam, sgd]}, momentum: {min: 0.0, max: 0.9}}}
  heads: {min: 1, max: 8}
  dim: {expr: heads * width}
  epochs: {value: 3}
constraints: [dim <= 256]
`

func mustRead(t *testing.T, source string) *Plan {
	t.Helper()
	_, p, err := Read([]byte(source), "sweep.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// propose runs a search whose trials report what score says.
func propose(t *testing.T, p *Plan, trials int64, score func(sweeps.Params) float64) []*sweeps.Trial {
	t.Helper()
	var rows []*sweeps.Trial
	for i := range trials {
		planned, err := p.Propose(i, rows, nil)
		if err != nil {
			t.Fatal(err)
		}
		if planned.Index != i || planned.Why == "" || planned.ID == "" {
			t.Fatalf("trial %d is proposed as %+v", i, planned)
		}
		v := score(planned.Params)
		row := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, State: sweeps.TrialFinished}
		row.Metrics = map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: v}).Add(sweeps.Point{Value: v - 1})}
		rows = append(rows, row)
	}
	return rows
}

func accuracy(p sweeps.Params) float64 {
	lr, _ := p.Get("lr")
	momentum, _ := p.Get("optimizer.momentum")
	return 1 - math.Abs(math.Log10(asNumber(lr))+2)/4 - math.Abs(asNumber(momentum)-0.5)
}

// A search learns as much from a discarded result as from a trial that has none yet.
func TestSearchIgnoresDiscardedResults(t *testing.T) {
	p := mustRead(t, searching)
	rows := propose(t, p, 14, accuracy)
	next := func(state sweeps.TrialState, metrics map[string]sweeps.Summary) sweeps.TrialID {
		rows[5] = &sweeps.Trial{TrialKey: rows[5].TrialKey, Params: rows[5].Params, State: state, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Metrics: metrics}
		planned, err := p.Propose(14, rows, nil)
		if err != nil {
			t.Fatal(err)
		}
		return planned.ID
	}
	wrong := next(sweeps.TrialFinished, map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: 100})})
	if got, want := next(sweeps.TrialCancelled, nil), next(sweeps.TrialRunning, nil); got != want || got == wrong {
		t.Errorf("the next trial is %s, want %s as while the trial runs, and not %s", got, want, wrong)
	}
}

// The best value of a trial counts, and the last one is worse: a search for the last, or in the
// wrong direction, would end elsewhere.
func TestSearchMaximises(t *testing.T) {
	rows := propose(t, mustRead(t, searching), 30, accuracy)
	best := math.Inf(-1)
	for _, r := range rows {
		best = max(best, accuracy(r.Params))
		width, _ := r.Params.Get("width")
		heads, _ := r.Params.Get("heads")
		dim, _ := r.Params.Get("dim")
		if asNumber(dim) != asNumber(width)*asNumber(heads) || asNumber(dim) > 256 {
			t.Errorf("trial %d has dim %v with width %v and %v heads", r.Index, dim, width, heads)
		}
	}
	if best < 0.95 {
		t.Errorf("the best accuracy after 30 trials is %.3f, want nearly 1", best)
	}
}

// proposers are the methods that search for the best value of one metric.
func proposers() (names []string) {
	for _, m := range Methods() {
		if m.Proposer() != nil && m != NSGA2 {
			names = append(names, string(m))
		}
	}
	return names
}

// Rounded values, and corners of the space that differ in the last digit only, are no new points.
func TestNoPointIsTriedTwice(t *testing.T) {
	testutil.E2E(t)
	for _, method := range proposers() {
		rows := propose(t, mustRead(t, `
program: train.py
method: `+method+`
metric: {name: acc, goal: maximize}
parameters:
  dropout: {distribution: q_uniform, min: 0.0, max: 0.5, q: 0.1}
  width: {distribution: q_log_uniform_values, min: 8, max: 64, q: 8}
  noise: {distribution: q_normal, mu: 0.0, sigma: 1.0, q: 1.0}
  share: {min: 0.0, max: 1.0}
`), 60, func(p sweeps.Params) float64 {
			sum := 0.0
			for _, name := range []string{"dropout", "width", "noise", "share"} {
				v, _ := p.Get(name)
				sum += asNumber(v)
			}
			return sum // the best point is a corner
		})
		for i, a := range rows {
			for _, b := range rows[:i] {
				apart := 0.0
				for _, name := range []string{"dropout", "width", "noise", "share"} {
					v, _ := a.Params.Get(name)
					w, _ := b.Params.Get(name)
					apart = max(apart, math.Abs(asNumber(v)-asNumber(w)))
				}
				if apart < 1e-6 {
					t.Errorf("%s: trial %d repeats trial %d: %s", method, a.Index, b.Index, a.Params.JSON())
				}
			}
		}
	}
}

// What plan shows of a search are the trials that will run, until results change them.
func TestFirstTrialsAreKnown(t *testing.T) {
	p := mustRead(t, searching)
	for i, row := range propose(t, p, 10, accuracy) {
		want, err := p.At(int64(i))
		if err != nil {
			t.Fatal(err)
		}
		if string(want.Params.JSON()) != string(row.Params.JSON()) {
			t.Errorf("trial %d was planned with %s and ran with %s", i, want.Params.JSON(), row.Params.JSON())
		}
	}
}

func TestRepeatedPointsCountOnce(t *testing.T) {
	p := mustRead(t, searching+"repeat: 3\nseed: 7\n")
	rows := propose(t, p, 9, accuracy)
	for i, row := range rows {
		seed := row.Params["seed"]
		if seed != int64(7+i%3) {
			t.Errorf("trial %d has seed %v, want %d", i, seed, 7+i%3)
		}
		first, _ := rows[i/3*3].Params.Get("lr")
		if lr, _ := row.Params.Get("lr"); lr != first {
			t.Errorf("trial %d has another point than the first of its three", i)
		}
	}
	axes, space := p.spec.Space.searchAxes()
	h := p.searchHistory(axes, space, rows[:8], -1)
	if len(h.Results) != 3 || len(h.RunningPoints) != 0 {
		t.Errorf("8 trials of 3 points are %d results and %d running points", len(h.Results), len(h.RunningPoints))
	}
}

// Whoever asks why a trial has its parameters reads that they are a random start, and which.
func TestRandomStartsSaySo(t *testing.T) {
	for _, method := range proposers() {
		planned, err := mustRead(t, strings.Replace(searching, "method: bayes", "method: "+method, 1)).Propose(0, nil, nil)
		if want := "random start 1 of 10, spread over the space"; err != nil || planned.Why != want {
			t.Errorf("%s: %q, %v, want %q", method, planned.Why, err, want)
		}
	}
}

// A search that knows the results of another sweep does not begin anew.
func TestWarmStart(t *testing.T) {
	p := mustRead(t, searching)
	earlier := propose(t, p, 30, accuracy)
	earlier[3].State = sweeps.TrialFailed
	earlier[4].Params["lr"] = 100.0 // not in this space
	var rows []*sweeps.Trial
	best := math.Inf(-1)
	for i := range int64(6) {
		planned, err := p.Propose(i, rows, identical(earlier))
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(planned.Why, "random start") {
			t.Errorf("trial %d begins anew", i)
		}
		v := accuracy(planned.Params)
		best = max(best, v)
		rows = append(rows, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, State: sweeps.TrialFinished,
			Metrics: map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: v})}})
	}
	if best < 0.9 {
		t.Errorf("the best of the first 6 trials has accuracy %.2f, want nearly 1 as the earlier search found", best)
	}
	for _, method := range proposers() { // even one result is used from the first trial on
		p := mustRead(t, strings.Replace(searching, "method: bayes", "method: "+method, 1)+"warm_start: [other]\n")
		planned, err := p.Propose(0, nil, identical(earlier[:1]))
		if err != nil || strings.Contains(planned.Why, "random start") {
			t.Errorf("%s begins anew beside one result: %s, %v", method, planned.Why, err)
		}
		if p.TrialsKnownInAdvance() != 0 {
			t.Errorf("%s: plan claims to know %d trials, which depend on another sweep", method, p.TrialsKnownInAdvance())
		}
	}
	if n := p.SummarizePrior(nil, identical(earlier)); n.Results != 28 || n.Estimates != 0 {
		t.Errorf("of 30 earlier trials, the search knows %+v, want 28 results", n)
	}
}

func TestASearchEnds(t *testing.T) {
	p := mustRead(t, "program: a\nmethod: tpe\nmetric: {name: acc}\nparameters: {a: {values: [1, 2]}, b: {values: [x, y, z]}}\nconstraints: ['a == 1 || b == \"x\"']\n")
	rows := propose(t, p, 4, func(sweeps.Params) float64 { return 1 })
	if _, err := p.Propose(4, rows, nil); !errors.Is(err, ErrSearchExhausted) {
		t.Errorf("after all four points: %v, want that none is left", err)
	}
}

func TestEarlyTerminate(t *testing.T) {
	const base = "program: a\nmethod: grid\nmetric: {name: acc, goal: maximize}\nparameters: {a: {values: [1, 2]}}\nearly_terminate: "
	for text, want := range map[string]EarlyStop{
		"{type: hyperband, min_iter: 3}":                  search.Hyperband{MinIter: 3, Eta: 3, Strict: true, Guard: true},
		"{type: hyperband, min_iter: 3, max_iter: 27}":    search.Hyperband{MinIter: 3, Eta: 3, Strict: true, Guard: true},
		"{type: hyperband, max_iter: 27, s: 2, eta: 2.5}": search.Hyperband{MaxIter: 27, S: 2, Eta: 2.5, Strict: true, Guard: true},
		"{type: asha, strict: false}":                     search.Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true, Guard: true},
		"{type: median}":                                  search.Median{MinIter: 1, MinTrials: 5, Guard: true},
		"{type: median, guard: false}":                    search.Median{MinIter: 1, MinTrials: 5},
		"{type: asha, guard: false}":                      search.Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true},
		"{type: threshold, value: 0.3, min_iter: 2}":      search.Threshold{Limit: -0.3, MinIter: 2},
		"{type: plateau, patience: 4, min_delta: 0.01}":   search.Plateau{Patience: 4, MinDelta: 0.01},
	} {
		s, err := Parse([]byte(base+text), "sweep.yaml")
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if s.EarlyTerminate != want {
			t.Errorf("%s is %+v, want %+v", text, s.EarlyTerminate, want)
		}
	}
	for text, want := range map[string]string{
		"{type: asha, eta: 1}": "greater than 1",
		"{type: threshold}":    "has no value",
	} {
		if _, err := Parse([]byte(base+text), "sweep.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", text, err, want)
		}
	}
	for text, want := range map[string]string{
		"{type: hyperband}":                    "neither min_iter nor max_iter",
		"{type: hyperband, max_iter: 2, s: 1}": "never compares trials",
		"{type: hyperband, max_iter: 9}":       "without s",
		"{min_iter: 3}":                        "has no type",
		"{type: hyperbrand}":                   "unknown type",
	} {
		s, err := Parse([]byte(base+text), "sweep.yaml")
		if err != nil || s.EarlyTerminate != nil || len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Message, want) {
			t.Errorf("%s: %v, %+v, want no rule and a warning with %q", text, err, s, want)
		}
	}
}
