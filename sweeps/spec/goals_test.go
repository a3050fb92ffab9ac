package spec

import (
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
	p := mustRead(t, twoGoals)
	if s := p.spec; s.Method != NSGA2 || len(s.Front()) != 2 || s.Objective.Name != "acc" {
		t.Fatalf("method %s with the goals %v and the objective %v", s.Method, s.Front(), s.Objective)
	}
	var rows []*sweeps.Trial
	for i := range int64(60) {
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
	for _, row := range rows[40:] {
		if asNumber(row.Params["depth"]) <= 2 {
			shallow++
		}
	}
	if shallow < 14 {
		t.Errorf("%d of the last 20 trials are near the front, want most", shallow)
	}
	axes, space := p.spec.Space.axes()
	h := p.history(axes, space, rows[:10], -1)
	if got := h.Finished[0].Costs; got[0] != -max(0, asNumber(rows[0].Params["width"])-10*asNumber(rows[0].Params["depth"])) || got[1] <= 0 {
		t.Errorf("the costs of trial 0 are %v", got)
	}
	if got := h.Finished[9].Costs; got[0] == got[0] || got[1] == got[1] {
		t.Errorf("the costs of a failed trial are %v, want NaN", got)
	}
}

func TestGoalsAndMethods(t *testing.T) {
	for change, want := range map[string]string{
		"lr] -> lr]\nmethod: bayes":                                      "use method: nsga2",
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
		case err == nil && s.Method == Bayes && s.Front() != nil:
			t.Errorf("bayes has one goal, not %v", s.Front())
		}
	}
}
