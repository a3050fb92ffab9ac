package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// This file says which of several sweeps is better, for `swath compare`, reports and the dashboard.

// ComparedSweep is a sweep with the values that its trials' parameters have.
type ComparedSweep struct {
	Name   string
	File   *spec.Spec
	Values map[string]*results.ParamValues

	trials int
}

// AddTrials adds the parameters of some trials. Those that extend has added may have parameters that the file lacks.
func (s *ComparedSweep) AddTrials(b *columns.Batch) error {
	if s.Values == nil {
		s.Values = map[string]*results.ParamValues{}
	}
	s.trials += b.Rows()
	return results.CollectParamValues(s.Values, b)
}

// ParamsOf returns the names of the parameters of several sweeps.
func ParamsOf(list []ComparedSweep) (names []string) {
	for _, s := range list {
		names = slices.AppendSeq(names, maps.Keys(s.Values))
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// PairTrials compares the objective between those feasible trials of two sweeps that have the same parameters; nil if there are none. A parameter that is
// constant within each sweep is part of the change between them. group answers a question about the trials of both.
func PairTrials(list []ComparedSweep, objective string, group func(results.Question) (sweeps.TrialGroups, error)) (*Pairs, error) {
	var shared, seeds []string
	for _, name := range ParamsOf(list) {
		varies := slices.ContainsFunc(list, func(s ComparedSweep) bool { return s.Values[name].Varies(s.trials) })
		isSeed := name == results.SeedParam || slices.ContainsFunc(list, func(s ComparedSweep) bool { return slices.Contains(s.File.SeedParameters(), name) })
		switch {
		case varies && isSeed:
			seeds = append(seeds, name)
		case varies:
			shared = append(shared, name)
		}
	}
	if objective == "" || len(shared) == 0 || len(list) != 2 {
		return nil, nil
	}
	by := "sweep"
	for _, name := range slices.Concat(shared, seeds) {
		by += ",params[" + strconv.Quote(name) + "]"
	}
	q := results.Question{GroupBy: by, Agg: "mean(best[" + strconv.Quote(objective) + "])"}
	if len(list[0].File.MetricConstraints)+len(list[1].File.MetricConstraints) > 0 {
		q.Where = results.FeasibleFilter(list[0].File, list[1].File)
	}
	groups, err := group(q)
	if errors.Is(err, sweeps.ErrInvalid) {
		return nil, nil // too many groups to pair them
	}
	if err != nil {
		return nil, err
	}
	pairs := PairedDifference(objective, []string{list[0].Name, list[1].Name}, shared, seeds, groups)
	if pairs != nil {
		pairs.hasOnlyFeasible = q.Where != ""
	}
	return pairs, nil
}

// BetterSweepSentences say which sweep has the best winner, and how their pairs of trials differ; pairs may be nil. There are none unless the sweeps are
// comparable, and each has one ranking that is not withheld.
func BetterSweepSentences(list []*sweeps.SweepStatus, rankings []Ranking, pairs *Pairs) (sentences []string) {
	type contestant struct {
		name  string
		score Score
	}
	var names []string
	var files []*spec.Spec
	var contestants []contestant
	for i, r := range rankings {
		if list[i].WithholdsWinner() || r.root.parts != nil || len(r.root.file.ParetoObjectives()) > 0 {
			return nil
		}
		names, files = append(names, list[i].Name), append(files, r.root.file)
		if w := r.Winner(); w.Configuration != nil && w.Feasible && isFinite(float64(w.Score.Value)) {
			contestants = append(contestants, contestant{list[i].Name, w.Score})
		}
	}
	if len(contestants) < 2 || WhyNotComparable(names, files) != nil {
		return nil
	}
	objective := files[0].Objective
	slices.SortStableFunc(contestants, func(a, b contestant) int {
		return cmp.Compare(objective.Goal.Cost(float64(a.score.Value)), objective.Goal.Cost(float64(b.score.Value)))
	})
	first, second := contestants[0], contestants[1]
	metric, factor := files[0].Labels.Of(objective.Name)
	texts := results.FormatMeans([]float64{factor * float64(first.score.Value), factor * float64(second.score.Value)}, []float64{factor * float64(first.score.CI), factor * float64(second.score.CI)})
	lead := fmt.Sprintf("The winner of %s is the best, with %s %s against %s in %s.", first.name, metric, texts[0], texts[1], second.name)
	switch gap, comparisons := first.score.estimate().minus(second.score.estimate()), PairCount(len(contestants)); {
	case gap.Value == 0:
		lead = fmt.Sprintf("The winners of %s and %s are tied, with %s %s.", first.name, second.name, metric, texts[0])
	case math.IsNaN(gap.HalfWidth(comparisons)):
		lead += " Without repeated seeds in both, the difference may be due to noise."
	case gap.isSignificant(comparisons):
		lead += " The difference is significant."
	default:
		lead += " The difference is not significant."
	}
	if pairs == nil {
		return []string{lead}
	}
	labeled := *pairs
	labeled.Metric, labeled.Difference, labeled.CI = metric, factor*pairs.Difference, factor*pairs.CI
	return []string{lead, "On average, " + labeled.Sentence(names) + "."}
}
