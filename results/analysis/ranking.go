package analysis

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A part is the trials that share their values of the separate parameters (such as dataset=mnist) and of the compared parameters
// (such as optimizer=lion). Each part has its own ranking and winner. Most sweeps have only one part.
//
// This file has the queries on a finished ranking. partranking.go computes it.

// Ranking orders the configurations of a sweep, separately for each value of its separate parameters. It accounts for seeds, folds,
// constraints, several objectives, budgets and settling. Everything that names a winner, or keeps a model, reads it.
type Ranking struct{ root *partRanking }

// Rank ranks the trials of a sweep. [Conclude] describes the same ranking.
func Rank(file *spec.Spec, rows []results.Row) Ranking {
	return Ranking{rank(RankedMetric(file, rows), file, rows, rolesOf(file, rows))}
}

// RankDataset is like [Rank], but reads only the leading configurations of a large sweep, and those that have a trial in include.
func RankDataset(d *results.Dataset, include ...int64) (Ranking, error) {
	rows, err := d.Shortlist(include)
	return Rank(d.Source().File, rows), err
}

// RankedMetric returns the metric that orders the configurations: the first objective, or any metric if no trial has reported that.
// For a final model, it is the main score.
func RankedMetric(file *spec.Spec, rows []results.Row) string {
	if score := mainFinalScore(file, rows); score != "" {
		return score
	}
	first := file.Objective
	if goals := file.Objectives(); len(goals) > 0 {
		first = goals[0]
	}
	return results.DefaultMetric(first, rows)
}

// mainFinalScore returns a final model's first score, or else its most relevant metric. It is empty for other sweeps.
func mainFinalScore(file *spec.Spec, rows []results.Row) string {
	if !results.IsFinalModel(file) {
		return ""
	}
	for _, r := range rows {
		names := append(results.FinalScores(file, nil, r.Metrics), sweeps.SortedByRelevance(slices.Collect(maps.Keys(r.Metrics)))...)
		if len(names) > 0 {
			return names[0]
		}
	}
	return ""
}

// parts returns the ranking of each part; none if the sweep has no objective with a value.
func (r Ranking) parts() []*partRanking {
	if goals := r.root.file.Objectives(); len(goals) == 0 || goals[0].Name != r.root.metric {
		return nil
	}
	return r.root.partsOrSelf()
}

// rowAt returns the row of a trial, or nil.
func rowAt(rows []results.Row, index int64) *results.Row {
	if at := slices.IndexFunc(rows, func(r results.Row) bool { return r.Index == index }); at >= 0 {
		return &rows[at]
	}
	return nil
}

// trialIndicesBestFirst returns the trials of a configuration that have a result, the best first.
func (s *Configuration) trialIndicesBestFirst() []int64 {
	indices := make([]int64, len(s.rankedTrials))
	for i, t := range s.rankedTrials {
		indices[i] = t.index
	}
	return indices
}

// TrialOrder returns the trials with a result, by the rank of their configurations and then by their own results. The best
// configurations of all parts come first, then the second best of each, and so on.
func (r Ranking) TrialOrder() (indices []int64) {
	parts := slices.Clone(r.parts())
	for place := 0; len(parts) > 0; place++ {
		parts = slices.DeleteFunc(parts, func(p *partRanking) bool { return place >= len(p.configurations) })
		for _, part := range parts {
			indices = append(indices, part.configurations[place].trialIndicesBestFirst()...)
		}
	}
	return indices
}

// Front returns the configurations on the Pareto front of each part, in the order of the first objective.
func (r Ranking) Front() (list []*Configuration) {
	for _, part := range r.parts() {
		list = append(list, part.front...)
	}
	return list
}

// FrontTrials returns the trials of the configurations on the Pareto front. It is not nil.
func (r Ranking) FrontTrials() []int64 {
	indices := []int64{}
	for _, s := range r.Front() {
		indices = append(indices, s.trialIndicesBestFirst()...)
	}
	return indices
}

// WithParetoFrontTrials makes a question about the Pareto front of a sweep's objectives list the trials of the configurations on the front. It
// returns other questions unchanged.
func WithParetoFrontTrials(q results.Question, d *results.Dataset) (results.Question, error) {
	file := d.Source().File
	if strings.TrimSpace(q.Pareto) != results.Goals || len(file.Objectives()) < 2 {
		return q, nil
	}
	if q.Where == "" {
		r, err := RankDataset(d)
		q.Front = r.FrontTrials()
		return q, err
	}
	matching, err := d.Where(q.Where)
	if err != nil {
		return q, err
	}
	rows, err := matching.Read()
	q.Front = Rank(file, rows).FrontTrials()
	return q, err
}

// TopTrials returns the trials of the n best feasible configurations of each part. If fewer than n have a mean, as in a
// multi-fidelity search, the best of the others follow.
func (r Ranking) TopTrials(n int) (indices []int64) {
	for _, part := range r.parts() {
		indices = append(indices, part.topTrials(n)...)
	}
	return indices
}

// topTrials is [Ranking.TopTrials] for one part.
func (p *partRanking) topTrials(n int) (indices []int64) {
	remaining := p
	for needed := n; needed > 0 && len(remaining.feasible) > 0; {
		taken := map[string]bool{}
		for _, s := range remaining.feasible[:min(needed, len(remaining.feasible))] {
			indices = append(indices, s.trialIndicesBestFirst()...)
			taken[remaining.roles.configurationKey(s.Params)] = true
		}
		needed -= len(taken)
		if needed == 0 {
			break
		}
		// Only the largest budget has means. Without its configurations, the next budget is ranked.
		remaining = remaining.rerankWithout(taken)
	}
	return indices
}

// leaderByLastValue returns the configuration that would win if the last values of the trials counted. feasible has the winner first.
func leaderByLastValue(feasible []*Configuration, goal sweeps.Goal) *Configuration {
	winner := feasible[0]
	candidates := slices.DeleteFunc(slices.Clone(feasible), func(s *Configuration) bool {
		canOvertake := !s.Unchecked && s.isComparableByMean(winner)
		return s != winner && !canOvertake
	})
	return slices.MinFunc(candidates, func(a, b *Configuration) int { return cmp.Compare(goal.Cost(a.lastMean), goal.Cost(b.lastMean)) })
}

// configurationsAtTarget returns the best complete, feasible configuration of each part that reaches the sweep's target. It is nil unless every part has one.
func (r Ranking) configurationsAtTarget() (reached []*Configuration) {
	file := r.root.file
	parts := r.parts()
	if file.Target == nil {
		return nil
	}
	if plannedParts := max(file.GridSize(spec.Separate)*file.GridSize(spec.Compared), 1); int64(len(parts)) < plannedParts {
		return nil
	}
	plannedTrials := int(file.TrialsPerConfiguration())
	for _, part := range parts {
		at := slices.IndexFunc(part.feasible, func(s *Configuration) bool {
			complete := s.Count >= plannedTrials && s.Diverged == 0
			return complete && !part.goal.Better(*file.Target, float64(s.Mean))
		})
		if at < 0 {
			return nil
		}
		reached = append(reached, part.feasible[at])
	}
	return reached
}
