package spec

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// identical returns a warm start whose trials ran the same program.
func identical(trials []*sweeps.Trial) []WarmStartSource {
	return []WarmStartSource{{Trials: trials, RanSameProgram: func(*sweeps.Trial) bool { return true }}}
}

const refining = `
program: train.py
method: bayes
metric: {name: loss}
parameters:
  x: {values: [1, 2, 3, 4, 5]}
  y: {values: [1, 2, 3]}
  epochs: {value: 1}
`

var longer = strings.Replace(refining, "epochs: {value: 1}", "epochs: {value: 10}", 1)

// valley is best at x 3, y 2, and better after more epochs.
func valley(p sweeps.Params) float64 {
	x, y := asNumber(p["x"])-3, asNumber(p["y"])-2
	return x*x + x/10 + y*y/2 + y/20 + 10/asNumber(p["epochs"])
}

// searchOn continues a search until it has n trials, or its space is exhausted. A trial fails with the outcome that fails returns.
func searchOn(t *testing.T, p *Plan, trials []*sweeps.Trial, sources []WarmStartSource, n int, fails func(sweeps.PlannedTrial) sweeps.Outcome) []*sweeps.Trial {
	t.Helper()
	for trials = slices.Clone(trials); len(trials) < n; {
		planned, err := p.Propose(int64(len(trials)), trials, sources)
		if errors.Is(err, ErrSearchExhausted) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: planned.Index}, Params: planned.Params, Why: planned.Why, Lineage: planned.Lineage, State: sweeps.TrialFailed}
		if fails != nil {
			trial.Outcome = fails(planned)
		}
		if trial.Outcome.Class == "" {
			trial.State, trial.Outcome.Class = sweeps.TrialFinished, sweeps.ClassOK
			trial.Metrics = map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: valley(planned.Params)})}
		}
		trials = append(trials, trial)
	}
	return trials
}

// editedSweep returns a sweep whose file was edited after some trials.
func editedSweep(t *testing.T, before, after string, trials int) (*sweeps.Sweep, *Plan) {
	t.Helper()
	sw := &sweeps.Sweep{Source: []byte(before), File: "s.yaml", Next: int64(trials), DispatchedTrials: int64(trials)}
	sw.AddFileVersion([]byte(after), "s.yaml", time.Time{})
	_, p, err := ReadSweep(sw)
	if err != nil {
		t.Fatal(err)
	}
	return sw, p
}

func estimatesAmong(trials []*sweeps.Trial) (n int) {
	for _, t := range trials {
		if strings.Contains(t.Why, estimateReason) {
			n++
		}
	}
	return n
}

func TestTheBestEstimatesRunFirst(t *testing.T) {
	short := searchOn(t, mustRead(t, refining), nil, nil, 99, nil)
	for _, method := range proposers() {
		for _, c := range []struct {
			keys         string
			trials, want int
		}{{"run_cap: 8", 8, 2}, {"run_cap: 3", 3, 0}, {"run_cap: 16\nrepeat: 2", 16, 2}, {"", 99, 8}} {
			p := mustRead(t, strings.Replace(longer, "bayes", method, 1)+c.keys)
			trials := searchOn(t, p, nil, identical(short), c.trials, nil)
			if got := estimatesAmong(trials); got != c.want || len(trials) != min(c.trials, 15*int(p.repeat)) {
				t.Errorf("%s with %q: %d trials, of which %d repeat estimates, want %d", method, c.keys, len(trials), got, c.want)
			}
			if first := trials[0].Params; c.want > 0 && valley(first) != 1 {
				t.Errorf("%s with %q begins with %s", method, c.keys, first.JSON())
			}
		}
	}
}

func TestEarlierTrialsAreResultsOnlyIfIdentical(t *testing.T) {
	const derived = refining + "  steps: {expr: 100 * x}\n"
	earlier := searchOn(t, mustRead(t, derived), nil, nil, 99, nil)
	for file, want := range map[string]string{
		derived: "{15 0 [] false}",
		strings.Replace(derived, "value: 1", "value: 1.0", 1):            "{15 0 [] false}",
		strings.Replace(derived, "value: 1", "value: 2", 1):              "{0 15 [epochs] false}",
		strings.Replace(derived, "100 *", "200 *", 1):                    "{0 15 [steps] false}",
		strings.Replace(derived, "{values: [1, 2, 3]}", "{value: 2}", 1): "{5 10 [y] false}",
		strings.Replace(derived, "3, 4, 5", "6", 1):                      "{6 0 [] false}",
		refining:                           "{0 15 [steps] false}",
		derived + "  size: {value: big}\n": "{0 15 [size] false}",
		derived + "repeat: 3\n":            "{0 15 [seed] false}",
	} {
		if got := fmt.Sprint(mustRead(t, file).SummarizePrior(nil, identical(earlier))); got != want {
			t.Errorf("%s: %s, want %s", file, got, want)
		}
	}
	p, otherCode := mustRead(t, derived), []WarmStartSource{{Trials: earlier}}
	if got := fmt.Sprint(p.SummarizePrior(nil, otherCode)); got != "{0 15 [] true}" {
		t.Errorf("trials of another program: %s", got)
	}
	if same, other := searchOn(t, p, nil, identical(earlier), 99, nil), searchOn(t, p, nil, otherCode, 99, nil); len(same) != 0 || len(other) != 15 {
		t.Errorf("%d results and %d estimates ran again, want none and all", len(same), len(other))
	}
}

func TestAnEditOfAConstantTurnsResultsIntoEstimates(t *testing.T) {
	const starts = "include: [{x: 5, y: 3, epochs: 2}]\nbaseline: {x: 1, y: 1}\n"
	short := searchOn(t, mustRead(t, refining+starts), nil, nil, 99, nil)
	_, p := editedSweep(t, refining+starts, longer+starts, len(short))
	if got := fmt.Sprint(p.SummarizePrior(short, nil), p.UnstartedInitialTrials(short)); got != "{1 14 [epochs] false} 1" {
		t.Errorf("earlier and unstarted trials: %s", got)
	}
	added := searchOn(t, p, short, nil, 99, nil)[len(short):]
	if len(added) != 14 || added[0].Why != baselineReason || valley(added[1].Params) != 1 {
		t.Errorf("%d trials follow, beginning with %s and %s", len(added), added[0].Params.JSON(), added[1].Params.JSON())
	}
	_, p = editedSweep(t, refining+starts, strings.Replace(refining, "4, 5", "4, 5, 6", 1)+starts, len(short))
	if added := searchOn(t, p, short, nil, 99, nil)[len(short):]; len(added) != 3 {
		t.Errorf("%d trials follow a wider range, want its 3 new configurations", len(added))
	}
}

// All estimates are worse than all results here. Unless they are shifted, the model stays near the first results.
func TestEstimatesAreShiftedToTheResults(t *testing.T) {
	short := searchOn(t, mustRead(t, refining), nil, nil, 99, nil)
	p := mustRead(t, longer+"run_cap: 4")
	own, k := p.separatePriorTrials(searchOn(t, p, nil, identical(short), 1, nil), identical(short), 1)
	axes, space := p.spec.Space.searchAxes()
	h := p.searchHistory(axes, space, own, -1)
	p.addPriorToHistory(&h, space, k, p.trialLocator(axes, space))
	for _, r := range h.Results {
		planned, err := p.trialAtPoint(0, axes, r.Point)
		if err != nil || math.Abs(r.Value-valley(planned.Params)) > 1e-9 {
			t.Errorf("the model has %v for %s (%v)", r.Value, planned.Params.JSON(), err)
		}
	}
	if len(h.Results) != 15 {
		t.Errorf("the model has %d values for 15 configurations", len(h.Results))
	}
}

func TestTransientFailuresAreMissingResults(t *testing.T) {
	rateLimit := sweeps.Outcome{Class: sweeps.ClassExit, Message: "exit code 1: RateLimitError: Error code: 429"}
	finished := func(trials []*sweeps.Trial) (list []string) {
		for _, t := range trials {
			if t.State == sweeps.TrialFinished {
				list = append(list, string(t.Params.JSON()))
			}
		}
		return list
	}
	everyFourth := func(out sweeps.Outcome) func(sweeps.PlannedTrial) sweeps.Outcome {
		return func(p sweeps.PlannedTrial) sweeps.Outcome { return map[bool]sweeps.Outcome{true: out}[p.Index%4 == 1] }
	}
	for _, method := range proposers() {
		p := mustRead(t, strings.NewReplacer("bayes", method, "{values: [1, 2, 3]}", "{min: 0.0, max: 5.0}").Replace(refining))
		want := finished(searchOn(t, p, nil, nil, 15, nil))
		if got := finished(searchOn(t, p, nil, nil, 20, everyFourth(rateLimit))); !slices.Equal(got, want) {
			t.Errorf("%s: rate limits changed the search:\n%s\nwant\n%s", method, got, want)
		}
		axes, space := p.spec.Space.searchAxes()
		h := p.searchHistory(axes, space, searchOn(t, p, nil, nil, 2, everyFourth(sweeps.Outcome{Class: sweeps.ClassOOM, Message: rateLimit.Message})), -1)
		if len(h.Results) != 2 || !math.IsNaN(h.Results[1].Value) {
			t.Errorf("%s: running out of memory gives the history %+v", method, h)
		}
	}
	always := func(sweeps.PlannedTrial) sweeps.Outcome { return rateLimit }
	if n := len(searchOn(t, mustRead(t, refining), nil, nil, 99, always)); n != 30 {
		t.Errorf("15 configurations that always fail got %d trials, want two each", n)
	}
	if n := len(ReplacedFailures(searchOn(t, mustRead(t, refining), nil, nil, 99, always))); n != 15 {
		t.Errorf("%d of their trials are replaced, want one each", n)
	}
	if got := ReplacedFailures(searchOn(t, mustRead(t, refining), nil, nil, 6, everyFourth(rateLimit))); len(got) != 1 || !got[1] {
		t.Errorf("the replaced trials are %v, want 1 but not the last one", got)
	}
}

func TestTriedParameters(t *testing.T) {
	const before = "program: a\nmethod: random\nparameters: {lr: {min: 0.1, max: 0.9}, epochs: {value: 15}, size: {value: 3}}"
	describe := func(sw *sweeps.Sweep, p *Plan, trials map[int64]sweeps.Params) (lines []string) {
		for _, info := range TriedParameters(sw, p.spec, maps.All(trials)) {
			lines = append(lines, fmt.Sprintf("%s %v %s", info.Name, info.Distribution == Constant, info.Text))
		}
		return lines
	}
	sw, p := editedSweep(t, before, strings.Replace(before, "0.9", "0.3", 1), 10)
	sw.State = sweeps.SweepFinished
	if got, want := describe(sw, p, nil), []string{"epochs true 15", "lr false 0.1 to 0.9", "size true 3"}; !slices.Equal(got, want) {
		t.Errorf("an edit without trials: %q, want %q", got, want)
	}
	sw.Next = 15
	got := describe(sw, p, map[int64]sweeps.Params{
		3:  {"lr": 0.8, "epochs": int64(15), "size": int64(3)},
		14: {"lr": 0.2, "epochs": int64(40), "size": int64(3), "seed": int64(1), "decay": 0.5},
	})
	want := []string{"epochs false 15; also 40", "lr false 0.1 to 0.9 (trials 0–9); 0.1 to 0.3 (from trial 10)", "size true 3", "decay false not set; also 0.5"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestWithTimeLimit(t *testing.T) {
	for text, want := range map[string]time.Duration{"90": 90 * time.Second, "1h30m": 90 * time.Minute, "soon": 0, "0": 0, "1h\nseed: 3": 0} {
		source, err := WithTimeLimit([]byte(refining+"time_limit: 5s\n"), text)
		if want == 0 && !errors.Is(err, sweeps.ErrInvalid) || want > 0 && (err != nil || mustRead(t, string(source)).spec.TimeLimit != want) {
			t.Errorf("%q gives %q, %v", text, source, err)
		}
	}
}
