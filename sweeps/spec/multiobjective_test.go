package spec

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

const twoGoals = `
program: train.py
metrics: [{name: acc, goal: maximize}, {name: size, goal: minimize}, lr]
parameters: {width: {min: 1, max: 100}, depth: {min: 1, max: 10}, act: {values: [relu, gelu]}}
`

// Several metrics with a goal make a search for their front, and trials that failed are on none.
func TestSeveralGoals(t *testing.T) {
	t.Run("nsga2", func(t *testing.T) { searchFront(t, twoGoals, NSGA2, 60) })
	t.Run("bayes", func(t *testing.T) { searchFront(t, twoGoals+"method: bayes", Bayes, 32) })
}

func searchFront(t *testing.T, file string, method Method, trials int64) {
	t.Helper()
	p := mustRead(t, file)
	if s := p.spec; s.Method != method || len(s.ParetoObjectives()) != 2 || s.Objective.Name != "acc" {
		t.Fatalf("method %s with the goals %v and the objective %v", s.Method, s.ParetoObjectives(), s.Objective)
	}
	var rows []*sweeps.Trial
	for i := range trials {
		planned, err := p.Propose(i, rows, nil)
		if err != nil {
			t.Fatal(err)
		}
		width, depth := asNumber(planned.Params["width"]), asNumber(planned.Params["depth"])
		row := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, State: sweeps.TrialFinished}
		row.Metrics = map[string]sweeps.Summary{
			"acc":  sweeps.Summary{}.Add(sweeps.Point{Value: width - 10*depth}).Add(sweeps.Point{Value: 0}),
			"size": sweeps.Summary{}.Add(sweeps.Point{Value: width * depth}),
		}
		if i%10 == 9 {
			row.State = sweeps.TrialFailed
		}
		rows = append(rows, row)
	}
	shallow := 0 // the front has depth 1
	for _, row := range rows[trials-20:] {
		if asNumber(row.Params["depth"]) <= 2 {
			shallow++
		}
	}
	if shallow < 14 {
		t.Errorf("%d of the last 20 trials are near the front, want most", shallow)
	}
	axes, space := p.spec.Space.searchAxes()
	h := p.searchHistory(axes, space, rows[:10], -1)
	if got := h.Results[0].Costs; got[0] != -max(0, asNumber(rows[0].Params["width"])-10*asNumber(rows[0].Params["depth"])) || got[1] <= 0 {
		t.Errorf("the costs of trial 0 are %v", got)
	}
	if got := h.Results[9].Costs; got[0] == got[0] || got[1] == got[1] {
		t.Errorf("the costs of a failed trial are %v, want NaN", got)
	}
}

func TestGoalsAndMethods(t *testing.T) {
	for change, want := range map[string]string{
		"lr] -> lr]\nmethod: tpe":                                        "use method: bayes",
		"lr] -> lr]\nmethod: bayes\npatience: 5":                         "patience does not apply",
		"minimize}, lr] -> minimize}]\nmethod: grid":                     "",
		", {name: size, goal: minimize} -> ":                             "method is missing",
		"{name: size, goal: minimize}, lr] -> lr]\nmethod: nsga2":        "needs several objectives",
		"lr] -> lr]\nmethod: bayes\nmetric: {name: acc, goal: maximize}": "",
	} {
		from, to, _ := strings.Cut(change, " -> ")
		s, err := Parse([]byte(strings.Replace(twoGoals, from, to, 1)), "sweep.yaml")
		switch {
		case want == "" && err != nil, want != "" && (err == nil || !strings.Contains(err.Error(), want)):
			t.Errorf("%s: %v, want an error with %q", change, err, want)
		case err == nil && s.Method == Bayes && s.ParetoObjectives() != nil:
			t.Errorf("bayes has one goal, not %v", s.ParetoObjectives())
		}
	}
}

func TestSeveralGoalsWithoutAMethodGetAHint(t *testing.T) {
	for keys, want := range map[string]string{
		"":                     "hint: add method: bayes",
		"metric: {name: loss}": "hint: move metric to metrics, and add method: bayes",
		"method: nsga2":        "",
		"method: bayes":        "",
	} {
		warnings := mustRead(t, twoGoals+keys).spec.Warnings
		if len(warnings) != min(len(want), 1) || want != "" && !strings.Contains(warnings[0].Error(), want) {
			t.Errorf("with %q, the warnings are %v, want %q", keys, warnings, want)
		}
	}
}

// The model learns from the mean over the seeds of a configuration, and predicts each goal in its own direction.
func TestBayesPredictsEveryGoal(t *testing.T) {
	p := mustRead(t, twoGoals+"method: bayes\nrepeat: 2")
	var rows []*sweeps.Trial
	var why []string
	for i := range int64(22) {
		planned, err := p.Propose(i, rows, nil)
		if err != nil {
			t.Fatal(err)
		}
		width, luck := asNumber(planned.Params["width"]), float64(i%2*200-100)
		rows = append(rows, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{
			"acc":  sweeps.Summary{}.Add(sweeps.Point{Value: 520 + width/2 + luck}),
			"size": sweeps.Summary{}.Add(sweeps.Point{Value: 720 + width/2 + luck}),
		}})
		why = append(why, planned.Why)
	}
	want := regexp.MustCompile(`hypervolume.*; the model predicted acc 5\d\d\S*, and size 7\d\d\S*$`)
	if !want.MatchString(why[20]) || !strings.Contains(why[21], "another seed") {
		t.Errorf("the reasons of the last two trials are %q", why[20:])
	}
}

func TestDefineByRunWithSeveralGoals(t *testing.T) {
	p := mustRead(t, "program: t.py\ndefine_by_run: true\nmethod: bayes\nmetrics: [{name: loss, goal: minimize}, {name: size, goal: minimize}]")
	trials := runByRun(t, p, 25, 3, nil, branching)
	if why := trials[24].Why; !strings.Contains(why, "hypervolume") || !strings.Contains(why, ", and size") {
		t.Errorf("the reason of the last trial is %q", why)
	}
	if !slices.ContainsFunc(trials, func(t *sweeps.Trial) bool { return t.Metrics["loss"].Min < 0.1 }) {
		t.Error("no trial is near the optimum")
	}
}
