package analysis

import (
	"cmp"
	"math"
	"slices"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Winner is the best configuration of a sweep, or of one value of its separate parameters.
type Winner struct {
	Label    string        // names the value, such as "dataset=mnist"; empty if the sweep has one ranking
	PartName string        // the same in the released form of JSON output: "dataset mnist"
	Separate sweeps.Params // the values of the separate parameters, by dotted name
	// Configuration is nil as long as no trial has finished with a result. Trial is then the best of the unfinished ones.
	Configuration *Configuration
	Trial         *results.Row     // the best trial of the configuration
	Front         []*Configuration // the Pareto front, if the sweep has several objectives
	// Feasible is false if no configuration satisfies the metric constraints. This one is then the closest.
	Feasible bool
	Score    Score // that of Configuration; without one, the value that Trial has reached, with a count of 0

	partParams sweeps.Params // of the first trial of the part
	problemKey string        // identifies the values of the separate parameters, without the compared ones
	// sortKey orders the winners of a sweep, the best first. It is {0, violation, 1 for survivor bias, cost} for a configuration, and
	// {1, violation, cost} for an unfinished trial.
	sortKey []float64
}

// winners returns the winner of each part that has one, without the name of the part.
func (r Ranking) winners() (list []Winner) {
	for _, part := range r.parts() {
		if w := part.winner(); w.Trial != nil {
			list = append(list, w)
		}
	}
	return list
}

// winner returns the best of the winners; its Trial is nil if there is none.
func (r Ranking) winner() Winner {
	list := r.winners()
	if len(list) == 0 {
		return Winner{}
	}
	return slices.MinFunc(list, func(a, b Winner) int { return slices.Compare(a.sortKey, b.sortKey) })
}

// winner returns the best configuration of a part, or its best unfinished trial if none has a result.
func (p *partRanking) winner() (w Winner) {
	if p.goal == "" || len(p.rows) == 0 {
		return w
	}
	w = Winner{Separate: sweeps.Params{}, Front: p.front, partParams: p.rows[0].Params, problemKey: p.problemKey()}
	for _, name := range p.roles.partParamNames() {
		w.Separate[name], _ = p.rows[0].Params.Get(name)
	}
	if len(p.configurations) > 0 && p.configurations[0].BestTrial != nil {
		s := p.configurations[0]
		w.Configuration = s
		w.Trial = rowAt(p.rows, *s.BestTrial)
		w.Feasible = s.InfeasibleTrials == 0
		w.Score = s.Score()
		mean := float64(s.Mean)
		biased := 0.0
		if p.roles.comparedParamNames() != nil {
			mean = float64(w.Score.Value)
			if s.hasSurvivorBias {
				biased = 1
			}
		}
		w.sortKey = []float64{0, s.violation, biased, p.goal.Cost(mean)}
		return w
	}

	// No configuration has a result, so single trials are compared.
	isBetter := func(a, b *results.Row) bool {
		byValue := cmp.Compare(p.goal.Cost(a.Best[p.metric]), p.goal.Cost(b.Best[p.metric]))
		return cmp.Or(cmp.Compare(a.Violation, b.Violation), byValue, cmp.Compare(a.Index, b.Index)) < 0
	}
	for i := range p.rows {
		r := &p.rows[i]
		v, has := r.Best[p.metric]
		if !has || !isFinite(v) || r.HasDiverged(p.metric) {
			continue
		}
		if w.Trial == nil || isBetter(r, w.Trial) {
			w.Trial = r
			w.Score = Score{Value: NullFloat(v), CI: NullFloat(math.NaN()), Basis: BasisTrials}
			w.Feasible = r.Violation == 0
			w.sortKey = []float64{1, r.Violation, p.goal.Cost(v)}
		}
	}
	return w
}

// Summary counts trials by state, and names the winner among them. The rows may have more fields than those that were ranked.
func (r Ranking) Summary(rows []results.Row) results.Summary {
	return r.winner().summary(rows, r.root.file)
}

func (w Winner) summary(rows []results.Row, file *spec.Spec) results.Summary {
	objective := file.Objective
	var best, nearest *results.Row
	switch {
	case w.Trial == nil || objective.Name == "": // no winner
	case w.Feasible:
		best = rowAt(rows, w.Trial.Index)
	case !math.IsInf(w.Trial.Violation, 1):
		nearest = rowAt(rows, w.Trial.Index)
	}
	s := results.Summarize(rows, objective, file, best, nearest)
	if w.Configuration != nil && w.Configuration.Count > 1 { // the means decide, so single trials do not tie
		s.TiedTrial = nil
	}
	return s
}

// IsWinningTrial reports whether the configuration of a trial is the winner, or ties with it.
func (r Ranking) IsWinningTrial(trial int64) bool {
	winner := r.winner().Configuration
	isOwn := func(c *Configuration) bool {
		return slices.Contains(c.Trials, trial) || slices.Contains(c.OtherTrials, trial)
	}
	return winner == nil || slices.ContainsFunc(r.parts(), func(p *partRanking) bool {
		return slices.ContainsFunc(p.configurations, func(c *Configuration) bool { return isOwn(c) && (c == winner || c.Mean == winner.Mean) })
	})
}
