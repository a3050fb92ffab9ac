package spec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestRungs(t *testing.T) {
	for _, c := range []struct{ method, epochs, budget, want string }{
		{"asha", "{min: 1, max: 27}", "epochs", "[1 3 9 27]"},
		{"asha", "{min: 1, max: 10}", "epochs", "[1 3 10]"},
		{"asha", "{min: 2, max: 10}", "{parameter: epochs, eta: 2}", "[2 4 10]"},
		{"asha", "{min: 1, max: 2}", "{parameter: epochs, eta: 4}", "[1 2]"},
		{"hyperband", "{min: 0.25, max: 1.0}", "{parameter: epochs, eta: 2}", "[0.25 0.5 1]"},
		{"hyperband", "{values: [2, 10, 40]}", "epochs", "[2 10 40]"},
		{"pbt", "{min: 2, max: 9}", "epochs", "[2 4 6 8 9]"},
		{"pbt", "{min: 0.5, max: 1.5}", "{parameter: epochs, population: 3}", "[0.5 1 1.5]"},
	} {
		s, err := Parse(fmt.Appendf(nil, "method: %s\nmetric: {name: loss}\ncommand: [x]\nbudget: %s\nparameters: {epochs: %s, lr: {min: 0.0, max: 1.0}}", c.method, c.budget, c.epochs), "s.yaml")
		if err != nil {
			t.Errorf("%+v: %v", c, err)
			continue
		}
		if got := fmt.Sprint(s.Budget.Rungs); got != c.want {
			t.Errorf("%s over epochs %s: rungs %s, want %s", c.method, c.epochs, got, c.want)
		}
	}
}

func TestBadBudgets(t *testing.T) {
	for text, want := range map[string]string{
		"method: asha\nparameters: {epochs: {min: 1, max: 9}}":                                                                                             "1:9: method asha needs the parameter that sets the training length; hint: add budget: epochs; ",
		"method: asha\nparameters: {lr: {min: 0.1, max: 0.9}}":                                                                                             "add budget: epochs, and epochs: {min: 1, max: 27} to the parameters",
		"method: asha\nbudget: epoch\nparameters: {epochs: {min: 1, max: 9}}":                                                                              `2:9: budget: there is no parameter "epoch"; did you mean "epochs"?`,
		"method: asha\nbudget: epochs\nparameters: {epochs: {value: 9}}":                                                                                   "2:9: budget: epochs must have a minimum and a maximum",
		"method: asha\nbudget: epochs\nparameters: {epochs: {values: [9, 3]}}":                                                                             "2:9: budget: the values of epochs must be positive numbers in ascending order",
		"method: asha\nbudget: epochs\nparameters: {epochs: {min: 0, max: 9}}":                                                                             "2:9: budget: the minimum of epochs must be greater than 0",
		"method: asha\nbudget: {parameter: epochs, eta: 1}\nparameters: {epochs: {min: 1, max: 9}}":                                                        "2:34: budget.eta must be greater than 1, not 1",
		"method: asha\nbudget: {parameter: epochs, sampler: grid}\nparameters: {epochs: {min: 1, max: 9}}":                                                 "2:38: budget.sampler must be one of random, bayes, tpe",
		"method: asha\nbudget: {eta: 2}\nparameters: {epochs: {min: 1, max: 9}}":                                                                           "2:9: budget has no parameter",
		"method: asha\nbudget: epochs\nparameters: {epochs: {min: 1, max: 9}, w: {expr: epochs * 2}, lr: {min: 0.1, max: 0.9}}\nconstraints: [w * lr < 3]": "4:15: constraint \"w * lr < 3\" depends on epochs, which grows",
		"method: asha\nbudget: epochs\nrepeat: 3\nparameters: {epochs: {min: 1, max: 9}}":                                                                  "3:1: repeat cannot be combined with method asha",
	} {
		_, err := Parse([]byte(text+"\nmetric: {name: loss}\ncommand: [x]"), "s.yaml")
		if !errors.Is(err, sweeps.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v, want %s", text, err, want)
		}
	}
}

func TestBudgetOfAnotherMethod(t *testing.T) {
	s, err := Parse([]byte("method: random\nbudget: epochs\nparameters: {epochs: {min: 1, max: 9}}\nmetric: {name: loss}\ncommand: [x]"), "s.yaml")
	if err != nil || len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Error(), "2:9: budget has no effect with method random; it applies only to asha, hyperband, pbt") || s.Budget != nil {
		t.Errorf("%v, warnings %v", err, s.Warnings)
	}
}

// promotionSweep has parameters of all kinds, and what depends on the budget.
const promotionSweep = `method: %s
metric: {name: loss}
command: [x]
budget: %s
parameters:
  epochs: {min: 1, max: 9}
  warmup: {expr: epochs * 10}
  lr: {min: 1e-4, max: 1.0, distribution: log_uniform_values}
  noise: {mu: 0, sigma: 1, distribution: normal}
  optimizer: {values: [adam, sgd]}
  width: {values: [16, 32]}
  heads: {values: [2, 4]}
  model: {parameters: {depth: {min: 1, max: 5}}}
zip: [width, heads]
`

// A promoted trial differs from the one that it continues from in its budget, and in what is computed from that.
func TestPromotedTrials(t *testing.T) {
	for _, method := range []string{"asha", "hyperband"} {
		for _, budget := range []string{"epochs", "{parameter: epochs, sampler: tpe, resume: true}", "{parameter: epochs, resume: false}"} {
			_, plan, err := Read(fmt.Appendf(nil, promotionSweep, method, budget), "s.yaml")
			if err != nil {
				t.Fatal(err)
			}
			var trials []*sweeps.Trial
			ids := map[sweeps.TrialID]bool{}
			promoted := 0
			for i := range int64(22) {
				p, err := plan.Propose(i, trials, nil)
				if errors.Is(err, ErrSearchExhausted) && method == "hyperband" && int(i) == int(plan.Size()) {
					break
				}
				if err != nil {
					t.Fatalf("%s, trial %d: %v", method, i, err)
				}
				epochs, _ := p.Params["epochs"].(int64)
				if p.Index != i || ids[p.ID] || p.Params["warmup"] != epochs*10 || p.Why == "" {
					t.Errorf("%s, trial %d is %+v", method, i, p)
				}
				ids[p.ID] = true
				if from := p.Lineage.Parent; from != i {
					promoted++
					before := trials[from].Params
					want := sweeps.Params{}
					for name, v := range before {
						want[name] = v
					}
					want["epochs"], want["warmup"] = epochs, epochs*10
					if epochs != before["epochs"].(int64)*3 || string(want.JSON()) != string(p.Params.JSON()) {
						t.Errorf("%s, trial %d has %s and goes on from %s", method, i, p.Params.JSON(), before.JSON())
					}
					if resumes := strings.Contains(budget, "true"); resumes != (p.Checkpoint != nil) || resumes && (p.Checkpoint.Attempt != 0 || p.Checkpoint.Step != from) {
						t.Errorf("%s, trial %d goes on from trial %d with checkpoint %+v", method, i, from, p.Checkpoint)
					}
				}
				lr, _ := p.Params["lr"].(float64)
				params, err := sweeps.ParamsFromJSON(p.Params.JSON()) // as a store has them
				if err != nil {
					t.Fatal(err)
				}
				trials = append(trials, &sweeps.Trial{
					TrialKey: sweeps.TrialKey{Index: i}, Params: params, State: sweeps.TrialFinished, Lineage: p.Lineage,
					Metrics:     map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: lr})},
					Checkpoints: []sweeps.Checkpoint{{Attempt: 1, Step: i}},
				})
			}
			if promoted < 5 {
				t.Errorf("%s: %d of %d trials were promoted", method, promoted, len(trials))
			}
		}
	}
}

// Bad members of a population continue from the state of good ones, with parameters beside theirs.
func TestPopulationExplores(t *testing.T) {
	_, plan, err := Read([]byte(`method: pbt
metric: {name: loss}
command: [x]
budget: {parameter: epochs, population: 8}
constraints: [lr < 0.5]
parameters:
  epochs: {min: 1, max: 6}
  lr: {min: 1e-4, max: 1.0, distribution: log_uniform_values}
  optimizer: {values: [adam, sgd]}
  momentum: {min: 0.0, max: 1.0, when: optimizer == "sgd"}
  half: {expr: lr / 2}
`), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	trials := ended(t, plan, func(p sweeps.Params) float64 { return p["lr"].(float64) })
	if len(trials) != 48 || plan.Size() != 48 {
		t.Fatalf("%d trials, planned are %d", len(trials), plan.Size())
	}
	explored := 0
	for i, row := range trials {
		lr := row.Params["lr"].(float64)
		if _, has := row.Params["momentum"]; lr >= 0.5 || row.Params["half"] != lr/2 || has != (row.Params["optimizer"] == "sgd") {
			t.Errorf("trial %d has %s", i, row.Params.JSON())
		}
		from := trials[row.Lineage.Parent]
		if row.Lineage.First == row.Lineage.Parent || from.Lineage.First == row.Lineage.First {
			continue // it continues as it is
		}
		explored++
		before := from.Params["lr"].(float64)
		if !strings.Contains(row.Why, fmt.Sprintf("trial %d, one of the best, takes its place", from.Index)) || from.Params["epochs"].(int64)+1 != row.Params["epochs"].(int64) {
			t.Errorf("trial %d goes on from trial %d (%s): %s", i, from.Index, from.Params.JSON(), row.Why)
		}
		if before != lr && !strings.Contains(row.Why, fmt.Sprintf("lr=%s instead of %s", sweeps.ValueText(lr, before), sweeps.ValueText(before, lr))) {
			t.Errorf("trial %d has lr %g after %g: %s", i, lr, before, row.Why)
		}
	}
	if explored < 8 {
		t.Errorf("%d of %d trials explore", explored, len(trials))
	}
}

// A finite space is tried point by point; then the best is promoted to the largest budget, and the search is over.
func TestPromotionsOfAFiniteSpace(t *testing.T) {
	for _, method := range []string{"asha", "hyperband"} {
		for _, sampler := range []string{"random", "bayes"} {
			_, plan, err := Read(fmt.Appendf(nil, "method: %s\nmetric: {name: loss}\ncommand: [x]\nbudget: {parameter: epochs, sampler: %s}\nconstraints: [lr + w != 4]\nparameters: {epochs: {min: 1, max: 27}, lr: {values: [3, 1, 2]}, w: {values: [1, 2, 3]}}", method, sampler), "s.yaml")
			if err != nil {
				t.Fatal(err)
			}
			trials := ended(t, plan, func(p sweeps.Params) float64 { return float64(p["lr"].(int64) * p["w"].(int64)) })
			points := map[string]int{}
			for i, row := range trials {
				if row.Lineage.First == int64(i) {
					points[fmt.Sprint(row.Params["lr"], row.Params["w"])]++
				}
				if first, err := plan.At(int64(i)); int64(i) < min(6, plan.TrialsKnownInAdvance()) && (err != nil || string(first.Params.JSON()) != string(row.Params.JSON())) {
					t.Errorf("%s, %s: trial %d is planned as %s (%v), and is %s", method, sampler, i, first.Params.JSON(), err, row.Params.JSON())
				}
			}
			best := slices.IndexFunc(trials, func(row *sweeps.Trial) bool { return row.Params["epochs"] == int64(27) })
			if len(points) != 6 || best < 0 || trials[best].Params["lr"] != int64(1) || trials[best].Params["w"] != int64(1) {
				t.Errorf("%s, %s: it tried %v, and trial %d came to 27 epochs", method, sampler, points, best)
			}
			for point, n := range points {
				if n != 1 {
					t.Errorf("%s, %s: it began %d times at %s", method, sampler, n, point)
				}
			}
		}
	}
}

// ended runs a sweep whose trials end at once.
func ended(t *testing.T, plan *Plan, loss func(sweeps.Params) float64) (trials []*sweeps.Trial) {
	t.Helper()
	for i := int64(0); ; i++ {
		p, err := plan.Propose(i, trials, nil)
		if errors.Is(err, ErrSearchExhausted) {
			return trials
		}
		if err != nil {
			t.Fatal(err)
		}
		trials = append(trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: i}, Params: p.Params, State: sweeps.TrialFinished, Lineage: p.Lineage, Why: p.Why,
			Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: loss(p.Params)})},
		})
	}
}

// What nobody can know before a running trial has ended is told apart from the end of the search.
// With warm_start, a search learns from trials of other sweeps, whatever their budgets.
func TestEarlierTrialsOfAnyBudget(t *testing.T) {
	_, plan, err := Read([]byte("method: asha\nmetric: {name: loss}\ncommand: [x]\nwarm_start: [other]\nbudget: epochs\nparameters: {epochs: {min: 1, max: 27}, lr: {min: 0.1, max: 0.9}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for epochs, want := range map[any]string{int64(27): "model", int64(3): estimateReason, int64(50): estimateReason, nil: estimateReason} {
		var earlier []*sweeps.Trial
		for i := range 12 {
			params := sweeps.Params{"lr": 0.1 + 0.05*float64(i)}
			if epochs != nil {
				params["epochs"] = epochs
			}
			earlier = append(earlier, &sweeps.Trial{Params: params, State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: float64(i)})}})
		}
		if p, err := plan.Propose(0, nil, identical(earlier)); err != nil || !strings.Contains(p.Why, want) {
			t.Errorf("after trials with epochs %v, the first point is chosen by %q (%v), want %q", epochs, p.Why, err, want)
		}
	}
}

func TestHyperbandWaits(t *testing.T) {
	// Three points with one epoch and two with three, and then the best of the first.
	for budget, want := range map[string]string{"epochs": "[1 1 1 3 3 3]", "{parameter: epochs, passes: 2}": "[1 1 1 3 3 1 1 1 3 3 3 3]"} {
		hyperbandWaits(t, budget, want)
	}
}

func hyperbandWaits(t *testing.T, budget, want string) {
	_, plan, err := Read([]byte("method: hyperband\nmetric: {name: loss}\ncommand: [x]\nbudget: "+budget+"\nparameters: {epochs: {values: [1, 3]}, lr: {min: 0.0, max: 1.0}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var trials []*sweeps.Trial
	var epochs []any
	for {
		p, err := plan.Propose(int64(len(trials)), trials, nil)
		if errors.Is(err, sweeps.ErrNotYet) {
			i := slices.IndexFunc(trials, func(t *sweeps.Trial) bool { return !t.State.Terminal() })
			trials[i].State = sweeps.TrialFinished
			trials[i].Metrics = map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: float64(i)})}
			continue
		}
		if errors.Is(err, ErrSearchExhausted) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		epochs = append(epochs, p.Params["epochs"])
		trials = append(trials, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: p.Index}, Params: p.Params, State: sweeps.TrialRunning, Lineage: p.Lineage})
	}
	if got := fmt.Sprint(epochs); got != want || int64(len(epochs)) != plan.Size() || !plan.Count().Bounded {
		t.Errorf("trials with epochs %s, of %d", got, plan.Size())
	}
}
