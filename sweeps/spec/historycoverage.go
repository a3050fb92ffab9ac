package spec

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// HistoryCoverage says how many earlier trials an adaptive search can learn from.
type HistoryCoverage struct {
	FinishedTrials, UsableTrials int
	Reason                       string // the most common reason why finished trials are not usable, with their number
}

// IsMostlyUnusable reports whether the search cannot use most of the trials.
func (h HistoryCoverage) IsMostlyUnusable() bool { return 2*h.UsableTrials < h.FinishedTrials }

// HasConfiguration reports whether the file could run a trial with these parameters, apart from the seeds of repeat.
func (p *Plan) HasConfiguration(params sweeps.Params) bool {
	plans := append([]*Plan{p}, p.subplans...)
	if p.spec.IsBaseline(params) {
		if q, err := p.spec.baselinePlan(); err == nil { // the decoder has checked it
			plans = append(plans, q)
		}
	}
	return slices.ContainsFunc(plans, func(q *Plan) bool {
		axes, space := q.spec.Space.searchAxes()
		point, isInside := q.pointOf(axes, space, params)
		isExcluded := q.searchHistory(axes, space, nil, noBlock).IsExcluded
		differs := slices.ContainsFunc(q.differingParameters(params), func(name string) bool { return name != seedParameter || q.spec.Repeat == 0 })
		return isInside && !differs && (isExcluded == nil || !isExcluded(point))
	})
}

// HistoryCoverage checks which trials of another sweep, or of an earlier version of the file, lie in the search space and have a result.
func (p *Plan) HistoryCoverage(trials []*sweeps.Trial) (h HistoryCoverage) {
	axes, space := p.spec.Space.searchAxes()
	reasons := map[string]int{}
	maxCount := 0
	for _, t := range trials {
		if t.State != sweeps.TrialFinished || p.spec.IsBaseline(t.Params) {
			continue
		}
		h.FinishedTrials++
		why := "other conditional parameters"
		if !p.hasResult(t) {
			why = "no value of " + p.spec.Objective.Name
		} else if _, inside := p.pointOf(axes, space, t.Params); inside {
			h.UsableTrials++
			continue
		}
		for i, a := range axes {
			q := p.spec.Space.params[a.param]
			x, ok := a.coordinate(q, t.Params)
			isOutOfRange := x < space[i].Low || x > space[i].High
			if ok && (space[i].Choices > 0 || !isOutOfRange) {
				continue
			}
			if _, has := t.Params.Get(q.name()); has || q.zipMembers != nil {
				why = fmt.Sprintf("a value of %s outside the search space", q.name())
			} else {
				why = "no parameter " + q.name()
			}
			break
		}
		reasons[why]++
		if reasons[why] > maxCount {
			maxCount = reasons[why]
			if maxCount == 1 {
				h.Reason = "1 trial has " + why
			} else {
				h.Reason = fmt.Sprintf("%d trials have %s", maxCount, why)
			}
		}
	}
	return h
}
