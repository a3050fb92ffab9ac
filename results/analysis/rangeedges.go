package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
)

// This file advises a wider range if the best value of a parameter is at an edge, as lr=0.1 among 0.001, 0.01 and 0.1. Either the leading
// configurations improve toward that end, or the importance model (anova.go) puts the optimum there.
//
// Positions and distances are fractions of the range, from 0 to 1.

// rangeEdge is a parameter whose best value is at an end of the range that was tried.
type rangeEdge struct {
	name  string
	end   string // "lower" or "upper"
	value any
	bound any // of the range in the sweep file, or else the outermost value that was tried
}

// findRangeEdges returns the parameters for which the results still improve at an end of the range. Those of a search are in
// order of importance.
func (c *Conclusion) findRangeEdges() (found []rangeEdge) {
	if len(c.feasible) == 0 || len(c.feasible)+count(c.Configurations, (*Configuration).isPruned) < 3 || len(c.ParetoFront) > 0 {
		return nil
	}
	tried := sampleInTrialOrder(c.Configurations)
	names, model := c.influentialParams()
	for _, name := range names {
		if c.isDefineByRunParam(name) {
			continue // its range may be wider than the values that were tried
		}
		values := valuesOfParam(tried, name)
		best, _ := c.feasible[0].Params.Get(name)
		position := c.rangeNormalizer(name, values)
		bestNumber, _ := results.AsNumber(best)
		bestPosition := position(best)
		low, high, bounded := c.file.Space.Bounds(name)
		end := "upper"
		var bound any = high
		distance := func(v any) float64 { return 1 - position(v) }
		if bestPosition < 0.5 {
			end = "lower"
			bound = low
			distance = position
		}
		// Zero is a natural bound, as for dropout. With seeds, an effect must be significant to matter.
		isInsignificant := !c.Adaptive && c.ranking.noise.givesInterval(c.Configurations[0]) && slices.Contains(slices.Concat(c.UnclearParams, c.NoEffectParams), name)
		winnerIsNear := distance(best) <= 0.25 && c.isNearBound(name, best, end, 0.25)
		if !winnerIsNear || bestNumber == 0 || isInsignificant {
			continue
		}
		if end == "upper" && c.isTrainingLength(name, c.feasible[0]) && c.lastValueWinnerNote() != "" {
			continue // the best value of a curve improves with its length, even if the model overfits
		}
		leadersAtEnd := distance(best) <= 0.05 && c.isNearBound(name, best, end, 0.1) && c.improvesTowardEdge(name, distance, values)
		// The winner of a random search may be some way from the end, because it owes its rank to the other parameters too.
		// TestEdgeAdvice in package calibration measures these thresholds.
		optimaAtEnd := count(model.optima[name], func(v any) bool { return distance(v) <= 0.1 && c.isNearBound(name, v, end, 0.17) })
		// One of two values always wins at an end, so that is no trend.
		hasInnerValue := slices.ContainsFunc(values, func(v any) bool { return distance(v) > 0 && distance(v) < 1 })
		modelPrefersEnd := hasInnerValue && optimaAtEnd > len(model.optima[name])*3/5
		for _, v := range values {
			if !bounded && distance(v) == 0 {
				bound = v
			}
		}
		if _, isInteger := best.(int64); isInteger {
			bound = sweeps.IntIfIntegral(bound)
		}
		if leadersAtEnd || modelPrefersEnd {
			found = append(found, rangeEdge{name, end, best, bound})
		}
	}
	return found
}

// influentialParams returns the parameters whose ranges are worth checking, and the model that selected them, if one was needed.
func (c *Conclusion) influentialParams() (names []string, model Importances) {
	names = c.VaryingParams
	// A search varies all parameters at once, so only a model tells which of them made the leaders good.
	const minModeled, minShare = 12, 0.03
	if !c.isGrid && c.ComparedParams() == nil && len(c.feasible) >= minModeled {
		model = c.Importances()
		names = nil
		for _, p := range model.Parameters {
			isLikely := c.Adaptive && p.Share >= 0.1 // a narrowed parameter has a wide interval
			if p.Share >= minShare && (p.Low > 0 || isLikely) {
				names = append(names, p.Parameter)
			}
		}
	}
	return names, model
}

// isNearBound reports whether a value is within a margin of an end of a parameter's range in the sweep file, if it has one. The outermost of a few
// samples may be far from the bound, and then a wider range does not help.
func (c *Conclusion) isNearBound(name string, value any, end string, margin float64) bool {
	low, high, bounded := c.file.Space.Bounds(name)
	if !bounded {
		return true
	}
	at := c.rangeNormalizer(name, []any{low, high})(value)
	return (end == "upper" && at >= 1-margin) || (end == "lower" && at <= margin)
}

// improvesTowardEdge reports whether the three best distinct values of a parameter lead to an end of its range: the three outermost in
// order if there are few values, and three close to the end otherwise. distance is that of a value from the end. The values that early
// stopping eliminated are worse than the others, but have no order among them, so the outermost one stands for all.
func (c *Conclusion) improvesTowardEdge(name string, distance func(any) float64, values []any) bool {
	var triedDistances, leaderDistances []float64
	for _, v := range values {
		if d := distance(v); isFinite(d) {
			triedDistances = append(triedDistances, d)
		}
	}
	slices.Sort(triedDistances)
	triedDistances = slices.Compact(triedDistances)
	// An adaptive search puts its trials on the bound itself, and has no reason to try the values beside it.
	isInside := func(s *Configuration) bool { v, _ := s.Params.Get(name); return distance(v) != 0 }
	if c.Adaptive && len(triedDistances) > 2 && slices.IndexFunc(c.feasible, isInside) >= 3 {
		return true
	}
	previous := c.feasible[0]
	leadersNeeded := 3
	maxDistance := 0.25
	if c.ComparedParams() != nil { // a missed edge makes a comparison unfair, and each value has few trials
		leadersNeeded = 2
		maxDistance = max(maxDistance, triedDistances[len(triedDistances)/3])
	}
	// newDistance returns the distance of a configuration's value, unless a better configuration has that value.
	newDistance := func(s *Configuration) (float64, bool) {
		v, _ := s.Params.Get(name)
		d := distance(v)
		return d, isFinite(d) && !slices.Contains(leaderDistances, d)
	}
	for _, s := range c.feasible {
		if d, isNew := newDistance(s); isNew {
			if len(leaderDistances) > 0 && s.Mean == previous.Mean {
				return false
			}
			leaderDistances = append(leaderDistances, d)
			previous = s
			if len(leaderDistances) == leadersNeeded {
				break
			}
		}
	}
	if len(leaderDistances) < leadersNeeded {
		outermost := math.Inf(1)
		for _, s := range c.Configurations {
			if d, isNew := newDistance(s); isNew && s.isPruned() {
				outermost = min(outermost, d)
			}
		}
		leaderDistances = append(leaderDistances, outermost)
	}
	if len(leaderDistances) != leadersNeeded {
		return false
	}
	if len(triedDistances) > maxGridValues {
		return slices.Max(leaderDistances) <= maxDistance
	}
	return len(triedDistances) > 2 && slices.Equal(leaderDistances, triedDistances[:leadersNeeded])
}

func (c *Conclusion) rangeEdgesNote() string {
	if len(c.rangeEdges) == 0 || c.lastValueWinnerNote() != "" { // the trend may be that of the best values alone
		return ""
	}
	return "Consider a wider range, because the best value is at its edge: " + c.formatRangeEdges() + "."
}

func (c *Conclusion) formatRangeEdges() string {
	var each []string
	for _, e := range c.rangeEdges {
		place := e.end + " end"
		if bound := sweeps.ValueText(e.bound); bound != sweeps.ValueText(e.value) {
			place += ": " + bound
		}
		each = append(each, fmt.Sprintf("%s (%s)", sweeps.ParamText(c.namer.displayName(e.name), e.value), place))
	}
	return strings.Join(each, ", ")
}
