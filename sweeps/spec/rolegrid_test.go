package spec

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"swath/sweeps"
)

const searchHead = "program: t.py\nmetric: {name: loss, goal: minimize}\n"

// searchAll runs a sweep to its end, one trial at a time.
func searchAll(t *testing.T, file string, loss func(sweeps.Params) float64) (trials []*sweeps.Trial) {
	t.Helper()
	s, p := mustPlan(t, searchHead+file)
	for i := range p.Size() {
		planned, err := p.At(i)
		if s.Method.IsAdaptive() {
			planned, err = p.Propose(i, trials, nil)
		}
		if errors.Is(err, ErrSearchExhausted) {
			break
		}
		if err != nil || planned.Index != i {
			t.Fatalf("trial %d: %+v, %v", i, planned, err)
		}
		trials = append(trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: i}, ID: planned.ID, Params: planned.Params, Lineage: planned.Lineage, State: sweeps.TrialFinished,
			Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: loss(planned.Params)})},
		})
	}
	return trials
}

func TestStatedRolesAreNotSearched(t *testing.T) {
	optimum := map[any]float64{"easy": 0.2, "hard": 0.8}
	loss := func(p sweeps.Params) float64 {
		return math.Pow(asNumber(p["lr"])-optimum[p["dataset"]], 2) + optimum[p["dataset"]] + asNumber(p["fold"])
	}
	for _, method := range []string{"random", "sobol", "lhs", "tpe", "cmaes", "bayes"} {
		trials := searchAll(t, "method: "+method+`
run_cap: 168
repeat: 2
zip: [dataset, classes]
parameters:
  lr: {min: 0.0, max: 1.0}
  fold: {min: 0, max: 2, role: average}
  tag: {expr: fold * 10}
  dataset: {values: [easy, hard], role: separate}
  classes: {values: [2, 9]}`, loss)
		runs, ids, share, nearest := map[string]map[string]bool{}, map[sweeps.TrialID]bool{}, map[any]int{}, map[any]float64{"easy": 1, "hard": 1}
		for i, trial := range trials {
			p := trial.Params
			key := fmt.Sprint(i/6, p["dataset"], p["lr"])
			if runs[key] == nil {
				runs[key] = map[string]bool{}
			}
			runs[key][fmt.Sprint(p["fold"], p["seed"])], ids[trial.ID] = true, true
			share[p["dataset"]]++
			nearest[p["dataset"]] = min(nearest[p["dataset"]], math.Abs(asNumber(p["lr"])-optimum[p["dataset"]]))
			if asNumber(p["tag"]) != 10*asNumber(p["fold"]) || (p["classes"] == int64(9)) != (p["dataset"] == "hard") {
				t.Fatalf("%s: trial %d has %v", method, i, p)
			}
		}
		for key, of := range runs {
			if len(of) != 6 {
				t.Errorf("%s: configuration %s ran with the folds and seeds %v", method, key, of)
			}
		}
		if share["easy"] != 84 || share["hard"] != 84 || len(ids) != 168 {
			t.Errorf("%s: the datasets have %v trials, with %d IDs", method, share, len(ids))
		}
		if method == "bayes" && max(nearest["easy"], nearest["hard"]) > 0.02 {
			t.Errorf("bayes missed the optima by %v", nearest)
		}
	}
}

func TestEachProblemIsSearchedToItsEnd(t *testing.T) {
	zero := func(sweeps.Params) float64 { return 0 }
	trials := searchAll(t, `method: tpe
run_cap: 20
constraints: ['dataset == "b" || depth == 1']
include: [{dataset: b, depth: 4}]
parameters: {depth: {values: [1, 2, 3, 4]}, dataset: {values: [a, b], role: separate}}`, zero)
	if len(trials) != 5 || trials[1].Params["depth"] != int64(4) {
		t.Errorf("%d trials, of which the second has %v; want 5, and the included configuration", len(trials), trials[1].Params)
	}
	const hyperband = "method: hyperband\nbudget: epochs\nparameters: {epochs: {min: 1, max: 9}, lr: {min: 0.0, max: 1.0}"
	one, two := searchAll(t, hyperband+"}", zero), searchAll(t, hyperband+", dataset: {values: [a, b], role: separate}}", zero)
	if len(two) != 2*len(one) {
		t.Errorf("hyperband has %d trials for one dataset, and %d for two", len(one), len(two))
	}
	for _, trial := range two {
		if parent := two[trial.Lineage.Parent]; parent.Params["dataset"] != trial.Params["dataset"] {
			t.Errorf("%v continues %v", trial.Params, parent.Params)
		}
	}
}

func TestBaselineRunsWithEveryFold(t *testing.T) {
	trials := searchAll(t, `method: tpe
run_cap: 4
baseline: defaults
parameters: {lr: {min: 0.0, max: 1.0}, decay: {expr: lr / 10}, fold: {values: [0, 1], role: average}}`, func(sweeps.Params) float64 { return 0 })
	for i, trial := range trials {
		if want := []int{1, 3}[i/2]; len(trial.Params) != want || trial.Params["fold"] != int64(i%2) {
			t.Errorf("trial %d has %v", i, trial.Params)
		}
	}
}

func TestInferredRoleKeepsTheTrialsAndWarns(t *testing.T) {
	const file = "method: bayes\nrun_cap: 12\nparameters: {lr: {min: 0.0, max: 1.0}, %s: {values: [1, 2, 3]%s}}"
	loss := func(p sweeps.Params) float64 { return asNumber(p["lr"]) }
	for name, fix := range map[string]string{"seed": "repeat: 3", "fold": "role: average", "dataset": "role: separate"} {
		inferred, tuned := fmt.Sprintf(file, name, ""), fmt.Sprintf(file, name, ", role: tune")
		if s, _ := mustPlan(t, searchHead+inferred); len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Error(), fix) {
			t.Errorf("%s: warnings %v, want one with %q", name, s.Warnings, fix)
		}
		if s, _ := mustPlan(t, searchHead+tuned); len(s.Warnings) > 0 {
			t.Errorf("%s with role: tune has the warnings %v", name, s.Warnings)
		}
		want := searchAll(t, tuned, loss)
		for i, got := range searchAll(t, inferred, loss) {
			if got.ID != want[i].ID {
				t.Errorf("%s: trial %d has %v, want %v", name, i, got.Params, want[i].Params)
			}
		}
	}
}

func TestRolesThatCannotBeHonored(t *testing.T) {
	for file, want := range map[string]string{
		"method: random\nparameters: {a: {min: 0.0, max: 1.0, role: average}}":                                  "list a few values",
		"method: random\nparameters: {a: {min: 0, max: 99999, role: separate}}":                                 "list a few values",
		"method: random\nunique: true\nrun_cap: 2\nparameters: {a: {values: [1, 2], role: average}}":            "remove unique",
		"method: bayes\nconstraints: [a > 1]\nparameters: {a: {values: [1, 2], role: average}}":                 "all of its values",
		"method: bayes\nexclude: [{a: 1}]\nparameters: {a: {values: [1, 2], role: average}}":                    "all of its values",
		"method: asha\nbudget: e\nparameters: {e: {min: 1, max: 9}, a: {values: [1, 2], role: average}}":        "method asha",
		"method: bayes\nzip: [a, b]\nparameters: {a: {values: [1, 1, 2], role: average}, b: {values: [1,2,3]}}": "each row of zip",
	} {
		if _, _, err := Read([]byte(searchHead+file), "s.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v, want %q", file, err, want)
		}
	}
}

func TestEditOfARole(t *testing.T) {
	const file = "method: %s\nparameters: {lr: {values: [1, 2]}, site: {values: [a, b]%s}}"
	for method, possible := range map[string]bool{"grid": true, "bayes": false} {
		before, _ := mustPlan(t, searchHead+fmt.Sprintf(file, method, ""))
		after, _ := mustPlan(t, searchHead+fmt.Sprintf(file, method, ", role: average"))
		if c := ClassifyEdit(&sweeps.Sweep{DispatchedTrials: 1}, before, after, nil); (c.Errors == nil) != possible || (c.NewSweepReason == "") != possible {
			t.Errorf("%s: %+v", method, c)
		}
	}
}
