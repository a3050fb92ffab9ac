package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// notes returns the caveats that follow the summary's main sentences. To add one, add its method to the list.
func (c *Conclusion) notes() (said []string) {
	for _, note := range []func() string{
		c.inferredRoles, c.sharedShifts, c.unevenFolds, c.identicalSeeds, c.repeatedSeed, c.luckySeeds, c.survivorsBehind, c.singleExtension,
		c.misleadingRanks, c.crashed, c.failurePatterns, c.lastValues, c.edges, c.unfairEdges, c.unequalTuning,
		c.stillImproving, c.missingResults,
	} {
		if text := note(); text != "" {
			said = append(said, text)
		}
	}
	return said
}

// inferredRoles reports the roles that swath inferred from the names of parameters.
func (c *Conclusion) inferredRoles() string {
	var names, actions []string
	for _, p := range c.roles.named {
		action := "averaged over "
		if p.Role == spec.Separate {
			action = "kept separate for each "
		}
		if !p.Stated {
			names, actions = append(names, p.Name), append(actions, action+c.namer.called(p.Name))
		}
	}
	if names == nil || c.For != "" {
		return ""
	}
	return fmt.Sprintf("Results are %s (inferred from the name; to override, set `role: tune` on %s).", strings.Join(actions, " and "), strings.Join(names, " or "))
}

// sharedShifts explains why a configuration is significantly worse although its mean is inside the leader's interval.
func (c *Conclusion) sharedShifts() string {
	if c.For != "" {
		return ""
	}
	for _, part := range c.Each() {
		if part.ranking.noise != nil && part.ranking.noise.blocks != nil && slices.ContainsFunc(part.compared, func(s *Configuration) bool { return !s.Rival && s.Behind < part.compared[0].CI }) {
			return fmt.Sprintf("The intervals include the variation between %s, which cancels in comparisons.", c.repetitions())
		}
	}
	return ""
}

// unevenFolds warns if the ranked configurations ran on different folds or seeds, or reports that their means are adjusted for that.
func (c *Conclusion) unevenFolds() string {
	if len(c.compared) < 2 || c.ranking.raced() {
		return ""
	}
	if b := c.ranking.noise.blocks; b != nil && b.covariance != nil {
		return fmt.Sprintf("Means are adjusted for the %s that some configurations did not run.", c.repetitions())
	}
	first := slices.Sorted(slices.Values(c.compared[0].seeds))
	if len(c.Averaged) == 0 || !slices.ContainsFunc(c.compared, func(s *Configuration) bool { return !slices.Equal(slices.Sorted(slices.Values(s.seeds)), first) }) {
		return ""
	}
	return fmt.Sprintf("The configurations ran with different %s, which may affect the ranking.", c.repetitions())
}

// repetitions names what the means are over.
func (c *Conclusion) repetitions() string {
	if len(c.Averaged) == 0 {
		return "seeds"
	}
	return c.namer.labels.Each(strings.Join(c.Averaged, ", ")) + " values"
}

func (c *Conclusion) identicalSeeds() string {
	if c.ranking.ignoredSeeds {
		return "The added seeds only repeated earlier results, so they are not counted. Check that the script uses the parameter seed."
	}
	if !c.ranking.noise.identical() {
		return ""
	}
	return fmt.Sprintf("All %s gave identical results, so the noise is unknown. Check that the script uses them.", c.repetitions())
}

// repeatedSeed warns if a trial without a seed has exactly the result of a seeded trial of its configuration. swath cannot always read a
// script's default seed, so it may have added that seed again, and one run then counts twice.
func (c *Conclusion) repeatedSeed() string {
	unseeded := func(r results.Row) bool { _, has := r.Params[results.SeedParam]; return !has }
	if c.ranking.ignoredSeeds || c.ranking.noise == nil || c.ranking.noise.freedom == 0 || c.ranking.noise.identical() || !slices.ContainsFunc(c.rows, unseeded) {
		return ""
	}
	withoutSeed := func(r *results.Row) string {
		return c.roles.key(r.Params) + pointKey(r.Params, c.roles.besidesSeed()...)
	}
	complete := func(r *results.Row) bool { _, ok := c.ranking.value(r); return ok && !r.Stopped() }
	originals := map[string]*results.Row{}
	for i := range c.rows {
		if r := &c.rows[i]; complete(r) && unseeded(*r) {
			originals[withoutSeed(r)] = r
		}
	}
	// Accuracies often tie by chance. The default seed would repeat the result of every configuration.
	var twins []*results.Row
	ruledOut := map[string]bool{}
	seedOf := func(r *results.Row) string { return sweeps.FormatValue(r.Params[results.SeedParam]) }
	for i := range c.rows {
		r := &c.rows[i]
		if !complete(r) || unseeded(*r) || r.Origin == sweeps.OriginSettled {
			continue
		}
		switch original := originals[withoutSeed(r)]; {
		case original == nil:
		case r.Best[c.Metric] == original.Best[c.Metric] && r.Metrics[c.Metric] == original.Metrics[c.Metric]:
			twins = append(twins, r)
		default:
			ruledOut[seedOf(r)] = true
		}
	}
	for _, twin := range twins {
		if !ruledOut[seedOf(twin)] {
			return fmt.Sprintf("Trials %d and %d have identical results. If seed %s is the script's default, one run counts twice; exclude trial %[2]d with `swath discard`.",
				originals[withoutSeed(twin)].Index, twin.Index, seedOf(twin))
		}
	}
	return ""
}

// luckySeeds warns if early stopping judged the seeds of a configuration one by one.
func (c *Conclusion) luckySeeds() string {
	if c.Short || !slices.ContainsFunc(c.compared, func(s *Configuration) bool { return s.Stopped > 0 && s.survivors }) {
		return ""
	}
	return "Early stopping kept only the better seeds, so the means are optimistic."
}

// survivorsBehind explains why a configuration with a better mean is not the winner.
func (c *Conclusion) survivorsBehind() string {
	at := slices.IndexFunc(c.compared, (*Configuration).leadsBySurvivors)
	if at < 0 || len(c.Tradeoffs) > 0 {
		return ""
	}
	s := c.compared[at]
	return fmt.Sprintf("The mean of %s is better, but cannot win, because it has only %s trials (%s).", c.name(s), s.Of(), s.Lost())
}

// singleExtension warns if the winner is one extended trial among means. SWEEP/best is the luckiest seed, on the easiest fold.
func (c *Conclusion) singleExtension() string {
	if len(c.compared) < 2 || c.compared[0].Count > 1 || c.compared[1].Count < 2 || len(c.Tradeoffs) > 0 {
		return ""
	}
	if r := rowAt(c.rows, c.compared[0].Trials[0]); r == nil || !r.Origin.Extends() {
		return ""
	}
	return "The winner extends one selected trial, so its result is optimistic beside the means of the others."
}

// bestCrash returns the failed trial with the best value, if that value beats the leader. A script may crash after its last epoch.
func (c *Conclusion) bestCrash(rows []results.Row) (found *results.Row) {
	if len(c.compared) == 0 || len(c.Tradeoffs) > 0 {
		return nil
	}
	leader := c.compared[0]
	best := float64(leader.Mean)
	for i := range rows {
		r := &rows[i]
		if r.State == sweeps.TrialFailed && r.Class != sweeps.ClassDiverged && r.Qualifies(c.Metric) && c.Goal.Better(r.Best[c.Metric], best) &&
			!slices.Contains(leader.Trials, r.Index) {
			row := *r // a copy does not keep all rows in memory
			found, best = &row, r.Best[c.Metric]
		}
	}
	return found
}

func (c *Conclusion) crashed() string {
	if c.crash == nil {
		return ""
	}
	_, factor := c.namer.labels.Of(c.Metric)
	return fmt.Sprintf("Trial %d reached %s %s and could have won, but it failed and is excluded.",
		c.crash.Index, c.namer.called(c.Metric), results.FormatNumber(factor*c.crash.Best[c.Metric]))
}

const byLastValue = "last value instead of best value"

// lastValues warns if the last values of the trials give another winner than their best values. A noisy curve has a better best value
// than a smooth curve at the same level.
func (c *Conclusion) lastValues() string {
	if !c.peaks || c.Goal == "" || len(c.compared) < 2 || len(c.Tradeoffs) > 0 {
		return ""
	}
	// The last value of a stopped trial is from the middle of its training.
	leader := c.compared[0]
	complete := slices.DeleteFunc(slices.Clone(c.compared), (*Configuration).hasOnlyStoppedTrials)
	if leader.hasOnlyStoppedTrials() {
		return ""
	}
	winner := leaderByLastValue(complete, c.Goal)
	_, factor := c.namer.labels.Of(c.Metric)
	ahead, behind := results.FormatNumber(factor*winner.last), results.FormatNumber(factor*leader.last)
	if ahead == behind {
		return ""
	}
	return fmt.Sprintf("By "+byLastValue+", %s wins (%s vs. %s). To rank by it, set `metrics: [{name: %s, last: 1}]`.",
		c.name(winner), ahead, behind, sweeps.Quoted(c.Metric))
}

// edge is a parameter whose best value is at an end of the range that was tried.
type edge struct {
	name, end string
	value     any
}

// findEdges returns the parameters for which the results still improve at an end of the range. Those of a search are in
// order of importance.
func (c *Conclusion) findEdges() (found []edge) {
	if len(c.compared) == 0 || len(c.compared)+count(c.Configurations, (*Configuration).pruned) < 3 || len(c.Tradeoffs) > 0 {
		return nil
	}
	tried := inOrder(c.Configurations)
	names := c.Names
	// A search varies all parameters at once, so only a model tells which of them made the leaders good.
	const fewestModeled, leastShare = 12, 0.03
	var model Importances
	if !c.grid && c.Compared() == nil && len(c.compared) >= fewestModeled {
		model, names = ImportancesFor(c.Metric, c.file, c.rows), nil
		for _, p := range model.Parameters {
			isLikely := c.Adaptive && p.Share >= 0.1 // a narrowed parameter has a wide interval
			if p.Share >= leastShare && (p.Low > 0 || isLikely) {
				names = append(names, p.Parameter)
			}
		}
	}
	for _, name := range names {
		if c.definedByTrials(name) {
			continue // its range may be wider than the values that were tried
		}
		values := make([]any, len(tried))
		for i, s := range tried {
			values[i], _ = s.Params.Get(name)
		}
		best, _ := c.compared[0].Params.Get(name)
		position := c.scale(name, values)
		x, _ := results.AsNumber(best)
		at, end := position(best), "upper"
		distance := func(v any) float64 { return 1 - position(v) }
		if at < 0.5 {
			end, distance = "lower", position
		}
		// Zero is a natural bound, as for dropout. With seeds, an effect must be significant to matter.
		isInsignificant := !c.Adaptive && c.ranking.noise.freedom > 0 && slices.Contains(c.Unclear, name)
		if !(distance(best) <= 0.4) || x == 0 || isInsignificant {
			continue
		}
		if end == "upper" && c.isLength(name, c.compared[0]) && c.lastValues() != "" {
			continue // the best value of a curve improves with its length, even if the model overfits
		}
		leadersAtEnd := distance(best) <= 0.05 && c.nearBound(name, best, end, 0.1) && c.improvesToward(name, distance, values)
		// The winner of a random search may be some way from the end, because it owes its rank to the other parameters too.
		// TestEdgeAdvice in package calibration measures these thresholds.
		optimaAtEnd := count(model.optima[name], func(v any) bool { return distance(v) <= 0.1 && c.nearBound(name, v, end, 0.17) })
		// One of two values always wins at an end, so that is no trend.
		hasInnerValue := slices.ContainsFunc(values, func(v any) bool { return distance(v) > 0 && distance(v) < 1 })
		modelPrefersEnd := hasInnerValue && optimaAtEnd > len(model.optima[name])*3/5
		if leadersAtEnd || modelPrefersEnd {
			found = append(found, edge{name, end, best})
		}
	}
	return found
}

// nearBound reports whether a value is within a margin of an end of a parameter's range in the sweep file, if it has one. The outermost of a few
// samples may be far from the bound, and then a wider range does not help.
func (c *Conclusion) nearBound(name string, value any, end string, margin float64) bool {
	low, high, bounded := c.file.Space.Bounds(name)
	if !bounded {
		return true
	}
	at := c.scale(name, []any{low, high})(value)
	return (end == "upper" && at >= 1-margin) || (end == "lower" && at <= margin)
}

// improvesToward reports whether the three best distinct values of a parameter lead to an end of its range: the three outermost in
// order if there are few values, and three close to the end otherwise. distance is that of a value from the end. The values that early
// stopping eliminated are worse than the others, but have no order among them, so the outermost one stands for all.
func (c *Conclusion) improvesToward(name string, distance func(any) float64, values []any) bool {
	var all, best []float64
	for _, v := range values {
		if d := distance(v); isFinite(d) {
			all = append(all, d)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	// An adaptive search puts its trials on the bound itself, and has no reason to try the values beside it.
	isInside := func(s *Configuration) bool { v, _ := s.Params.Get(name); return distance(v) != 0 }
	if c.Adaptive && len(all) > 2 && slices.IndexFunc(c.compared, isInside) >= 3 {
		return true
	}
	previous := c.compared[0]
	enough := 3
	near := 0.25
	if c.Compared() != nil { // a missed edge makes a comparison unfair, and each value has few trials
		enough, near = 2, max(near, all[len(all)/3])
	}
	// further returns the distance of a configuration's value, unless a better configuration has that value.
	further := func(s *Configuration) (float64, bool) {
		v, _ := s.Params.Get(name)
		d := distance(v)
		return d, isFinite(d) && !slices.Contains(best, d)
	}
	for _, s := range c.compared {
		if d, is := further(s); is {
			if len(best) > 0 && s.Mean == previous.Mean {
				return false
			}
			best, previous = append(best, d), s
			if len(best) == enough {
				break
			}
		}
	}
	if len(best) < enough {
		outermost := math.Inf(1)
		for _, s := range c.Configurations {
			if d, is := further(s); is && s.pruned() {
				outermost = min(outermost, d)
			}
		}
		best = append(best, outermost)
	}
	if len(best) != enough {
		return false
	}
	if len(all) > few {
		return slices.Max(best) <= near
	}
	return len(all) > 2 && slices.Equal(best, all[:enough])
}

func (c *Conclusion) edges() string {
	if len(c.atEdge) == 0 || c.lastValues() != "" { // the trend may be that of the best values alone
		return ""
	}
	return "Consider a wider range, because the best value is at its edge: " + c.edgeList() + "."
}

func (c *Conclusion) edgeList() string {
	var each []string
	for _, e := range c.atEdge {
		each = append(each, fmt.Sprintf("%s (%s end)", sweeps.ParamText(c.namer.called(e.name), e.value), e.end))
	}
	return strings.Join(each, ", ")
}
