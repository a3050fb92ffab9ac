package search

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// epochMethods has the methods that are measured in epochs instead of trials. Each has its part of a sweep file.
var epochMethods = map[string]map[string]any{
	"asha":            {"method": "asha", "budget": map[string]any{"parameter": "epochs"}},
	"asha-guard":      {"method": "asha", "budget": map[string]any{"parameter": "epochs", "guard": true}},
	"bayes-full":      {"method": "bayes"},
	"bayes-stop":      {"method": "bayes", "early_terminate": map[string]any{"type": "asha", "guard": false}},
	"bayes-guard":     {"method": "bayes", "early_terminate": map[string]any{"type": "asha"}},
	"hyperband":       {"method": "hyperband", "budget": map[string]any{"parameter": "epochs", "passes": 100}},
	"hyperband-bayes": {"method": "hyperband", "budget": map[string]any{"parameter": "epochs", "passes": 100, "sampler": "bayes"}},
}

// epochCounter counts the epochs of a search, and keeps the lowest loss so far.
type epochCounter struct {
	epochsPerRun int // a full training has this many
	count        int
	lowestLoss   float64
	regret       []float64 // after the epochs of 1, 2, 3, … full training runs
}

func newEpochCounter(p *Problem) *epochCounter {
	return &epochCounter{epochsPerRun: p.fullRunEpochs(), lowestLoss: math.Inf(1)}
}

// recordEpoch counts an epoch that ended with a loss.
func (e *epochCounter) recordEpoch(loss float64) {
	e.lowestLoss = min(e.lowestLoss, loss)
	e.count++
	if e.count%e.epochsPerRun == 0 {
		e.regret = append(e.regret, e.lowestLoss)
	}
}

// fullRunEpochs is the length of a full training.
func (p *Problem) fullRunEpochs() int {
	if p.Curve == nil {
		return 1
	}
	return len(p.Curve(search.Random(p.Space, search.History{}, 0).Point))
}

// RunWithEpochBudget is [Run] for a method that stops trials early or begins with short training runs. The search has the epoch budget of
// `trials` full training runs.
func RunWithEpochBudget(p *Problem, method string, trials int, seed uint64) (regrets []float64, _ error) {
	if p.Curve == nil {
		return nil, fmt.Errorf("method %s: problem %s has no learning curves; the models in bench/search/models/curves have them", method, p.Name)
	}
	if epochMethods[method] == nil {
		return nil, fmt.Errorf("unknown method %q: want one of %v", method, slices.Sorted(maps.Keys(epochMethods)))
	}
	counter := newEpochCounter(p)
	file, plan, err := planSweep(p.Space, method, counter.epochsPerRun, seed)
	if err != nil {
		return nil, err
	}
	var rows []*sweeps.Trial
	var pruner *search.Pruner
	if file.EarlyTerminate != nil {
		pruner = search.NewPruner(file.EarlyTerminate)
	}
	for index := int64(0); len(counter.regret) < trials; index++ {
		planned, err := plan.Propose(index, rows, nil)
		if err != nil {
			return nil, err
		}
		epochs, _ := planned.Params.Get("epochs") // a promoted trial trains from the beginning
		if pruner != nil {
			pruner.Begin(index, file.PrunerTrialInfo(index, planned.Params, planned.Origin.Kind))
		}
		var summary sweeps.Summary
		class := sweeps.ClassOK
		for k, loss := range p.Curve(pointOf(p.Space, planned.Params))[:epochs.(int64)] {
			counter.recordEpoch(loss)
			point := sweeps.Point{Step: int64(k + 1), Value: loss}
			summary = summary.Add(point)
			if pruner != nil && pruner.Report(index, point).Stop {
				class = sweeps.ClassStopped
				break
			}
		}
		if pruner != nil {
			pruner.End(index, class == sweeps.ClassOK)
		}
		rows = append(rows, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: index}, Params: planned.Params, Lineage: planned.Lineage,
			State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: class}, Metrics: map[string]sweeps.Summary{"loss": summary},
		})
	}
	return counter.regret[:trials], nil
}

// planSweep plans a sweep over a space.
func planSweep(space search.Space, method string, maxEpochs int, seed uint64) (*spec.Spec, *spec.Plan, error) {
	parameters := map[string]any{"epochs": map[string]any{"min": 1, "max": maxEpochs}}
	if epochMethods[method]["budget"] == nil {
		parameters["epochs"] = map[string]any{"value": maxEpochs}
	}
	for _, d := range space {
		p := map[string]any{"min": d.Low, "max": d.High, "distribution": "uniform"}
		switch {
		case d.Choices > 0:
			p = map[string]any{"values": choiceNames(d)}
		case d.Integer && d.Log:
			p["distribution"], p["q"] = "q_log_uniform_values", 1
		case d.Integer:
			p["distribution"] = "int_uniform"
		case d.Log:
			p["distribution"] = "log_uniform_values"
		}
		parameters[d.Name] = p
	}
	sweep := map[string]any{"program": "train.py", "seed": seed, "metric": map[string]any{"name": "loss"}, "parameters": parameters}
	maps.Copy(sweep, epochMethods[method])
	text, err := json.Marshal(sweep)
	if err != nil {
		return nil, nil, err
	}
	return spec.Read(text, "sweep.yaml")
}

// choiceNames names the choices of a dimension.
func choiceNames(d search.Dimension) []string {
	names := make([]string, d.Choices)
	for i := range names {
		names[i] = fmt.Sprint("choice ", i)
	}
	return names
}

// pointOf returns the point of a trial's parameters.
func pointOf(space search.Space, params sweeps.Params) search.Point {
	point := make(search.Point, len(space))
	for i, d := range space {
		switch v, _ := params.Get(d.Name); v := v.(type) {
		case int64:
			point[i] = float64(v)
		case float64:
			point[i] = v
		case string:
			point[i] = float64(slices.Index(choiceNames(d), v))
		}
	}
	return point
}
