package analysis

import (
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// collectNotes returns the caveats that follow the summary's main sentences. To add one, add its method to the list.
func (c *Conclusion) collectNotes() (notes []string) {
	for _, note := range []func() string{
		c.UnscoredTrialsNote, c.failedLeadersNote, c.cancelledLeadersNote,
		c.inferredRolesNote, c.seedShiftsNote, c.unevenFoldsNote, c.identicalSeedsNote, c.repeatedSeedNote, c.prunedSeedsNote, c.survivorBiasNote, c.singleExtensionNote,
		c.earlyRankNote, c.failurePatternsNote, c.lastValueWinnerNote, c.rangeEdgesNote, c.partEdgesNote, c.unequalTuningNote,
		c.stillImprovingNote, c.missingResultsNote,
	} {
		if text := note(); text != "" {
			notes = append(notes, text)
		}
	}
	return notes
}

// inferredRolesNote reports the roles that swath inferred from the names of parameters.
func (c *Conclusion) inferredRolesNote() string {
	var names, actions []string
	for _, p := range c.roles.reportedRoles {
		action := "averaged over "
		if p.Role == spec.Separate {
			action = "kept separate for each "
		}
		if !p.Stated {
			names = append(names, p.Name)
			actions = append(actions, action+c.namer.displayName(p.Name))
		}
	}
	if names == nil || c.PartName != "" {
		return ""
	}
	return fmt.Sprintf("Results are %s (inferred from the name; to override, set `role: tune` on %s).", strings.Join(actions, " and "), strings.Join(names, " or "))
}

// seedShiftsNote explains why a configuration is significantly worse although its mean is inside the leader's interval.
func (c *Conclusion) seedShiftsNote() string {
	if c.PartName != "" {
		return ""
	}
	for _, part := range c.PartsOrSelf() {
		if part.ranking.noise != nil && part.ranking.noise.seedShifts != nil && slices.ContainsFunc(part.feasible, func(s *Configuration) bool { return !s.IsContender && s.Gap < part.feasible[0].CI }) {
			return fmt.Sprintf("The intervals include the variation between %s, which cancels in comparisons.", c.repetitionsNoun())
		}
	}
	return ""
}

// unevenFoldsNote warns if the ranked configurations ran on different folds or seeds, or reports that their means are adjusted for that.
func (c *Conclusion) unevenFoldsNote() string {
	if len(c.feasible) < 2 || c.ranking.isRankedByRace() {
		return ""
	}
	if b := c.ranking.noise.seedShifts; b != nil && b.covariance != nil {
		return fmt.Sprintf("Means are adjusted for the %s that some configurations did not run.", c.repetitionsNoun())
	}
	first := slices.Sorted(slices.Values(c.feasible[0].seeds))
	if len(c.AveragedParams) == 0 || !slices.ContainsFunc(c.feasible, func(s *Configuration) bool { return !slices.Equal(slices.Sorted(slices.Values(s.seeds)), first) }) {
		return ""
	}
	return fmt.Sprintf("The configurations ran with different %s, which may affect the ranking.", c.repetitionsNoun())
}

// repetitionsNoun names what the means are over.
func (c *Conclusion) repetitionsNoun() string {
	if len(c.AveragedParams) == 0 {
		return "seeds"
	}
	return c.namer.labels.OfList(strings.Join(c.AveragedParams, ", ")) + " values"
}

func (c *Conclusion) identicalSeedsNote() string {
	if c.ranking.ignoredSeeds {
		return "The added seeds only repeated earlier results, so they are not counted. Check that the script uses the parameter seed."
	}
	if !c.ranking.noise.hasIdenticalSeeds() {
		return ""
	}
	return fmt.Sprintf("All %s gave identical results, so the noise is unknown. Check that the script uses them.", c.repetitionsNoun())
}

// repeatedSeedNote warns if a trial without a seed has exactly the result of a seeded trial of its configuration. swath cannot always read a
// script's default seed, so it may have added that seed again, and one run then counts twice.
func (c *Conclusion) repeatedSeedNote() string {
	unseeded := func(r results.Row) bool { _, has := r.Params[results.SeedParam]; return !has }
	if c.ranking.ignoredSeeds || c.ranking.noise == nil || c.ranking.noise.freedom == 0 || c.ranking.noise.hasIdenticalSeeds() || !slices.ContainsFunc(c.rows, unseeded) {
		return ""
	}
	withoutSeed := func(r *results.Row) string {
		return c.roles.configurationKey(r.Params) + paramValuesKey(r.Params, c.roles.foldAndBudgetParams()...)
	}
	complete := func(r *results.Row) bool { _, ok := c.ranking.resultOf(r); return ok && !r.IsStoppedEarly() }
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
		case original == nil: // no unseeded trial to compare with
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

// prunedSeedsNote warns if early stopping judged the seeds of a configuration one by one.
func (c *Conclusion) prunedSeedsNote() string {
	if c.AllStoppedEarly || !slices.ContainsFunc(c.feasible, func(s *Configuration) bool { return s.StoppedEarly > 0 && s.hasSurvivorBias }) {
		return ""
	}
	return "Early stopping kept only the better seeds, so the means are optimistic."
}

// survivorBiasNote explains why a configuration with a better mean is not the winner.
func (c *Conclusion) survivorBiasNote() string {
	at := slices.IndexFunc(c.feasible, (*Configuration).leadsBySurvivorBias)
	if at < 0 || len(c.ParetoFront) > 0 {
		return ""
	}
	s := c.feasible[at]
	return fmt.Sprintf("The mean of %s is better, but cannot win, because it has only %s trials (%s).", c.configurationLabel(s), s.TrialCountText(), s.MissingTrialsText())
}

// singleExtensionNote warns if the winner is one extended trial among means. SWEEP/best is the luckiest seed, on the easiest fold.
func (c *Conclusion) singleExtensionNote() string {
	if len(c.feasible) < 2 || c.feasible[0].Count > 1 || c.feasible[1].Count < 2 || len(c.ParetoFront) > 0 {
		return ""
	}
	if r := rowAt(c.rows, c.feasible[0].Trials[0]); r == nil || !r.Origin.Extends() {
		return ""
	}
	return "The winner extends one selected trial, so its result is optimistic beside the means of the others."
}

// lastValueWinnerNote warns if the last values of the trials give another winner than their best values. A noisy curve has a better best value
// than a smooth curve at the same level.
func (c *Conclusion) lastValueWinnerNote() string {
	if !c.bestDiffersFromLast || c.Goal == "" || len(c.feasible) < 2 || len(c.ParetoFront) > 0 {
		return ""
	}
	// The last value of a stopped trial is from the middle of its training.
	leader := c.feasible[0]
	complete := slices.DeleteFunc(slices.Clone(c.feasible), (*Configuration).hasOnlyStoppedTrials)
	if leader.hasOnlyStoppedTrials() {
		return ""
	}
	winner := leaderByLastValue(complete, c.Goal)
	_, factor := c.namer.labels.Of(c.Metric)
	ahead, behind := results.FormatNumber(factor*winner.lastMean), results.FormatNumber(factor*leader.lastMean)
	if ahead == behind {
		return ""
	}
	return fmt.Sprintf("By last value instead of best value, %s wins (%s vs. %s). To rank by it, set `metrics: [{name: %s, last: 1}]`.",
		c.configurationLabel(winner), ahead, behind, sweeps.QuoteIfNeeded(c.Metric))
}
