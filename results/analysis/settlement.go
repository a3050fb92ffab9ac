package analysis

import (
	"fmt"
	"math"
	"slices"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps/spec"
)

// This file puts the outcome of settling into words. settle.go defines its terms: the race, contenders, finalists and fresh seeds.

// Settlement is the state of a sweep that adds seeds until its best configuration is settled.
type Settlement struct {
	// Settled is true if no other configuration is better than the first by more than Within, with 95% confidence.
	Settled bool `json:"settled"`
	// Unfinished is true if the sweep needs more trials than it has.
	Unfinished bool      `json:"unfinished"`
	Within     NullFloat `json:"within"`
	Seeds      int       `json:"seeds"` // of the first configuration, without the fresh ones
	// Value is the mean of the fresh seeds, and CI half of its 95% confidence interval. They are unknown until those trials have ended.
	Value NullFloat `json:"value"`
	CI    NullFloat `json:"ci"`
	Text  string    `json:"text"` // the sentences of the summary about all this
}

// settlement describes the race; nil if there is none.
func (c *Conclusion) settlement() *Settlement {
	r := c.ranking.race
	unknown := NullFloat(math.NaN())
	if r == nil {
		return nil
	}
	out := &Settlement{Unfinished: len(r.nextRound) > 0, Within: unknown, Value: unknown, CI: unknown}
	switch {
	case r.obstacle == addedSeedsFail:
		out.Text = "Not settled: the trials with added seeds ended without a result."
		return out
	case r.obstacle == seedsHaveNoEffect:
		out.Text = "Not settled: the added seeds do not change the results."
		return out
	case len(r.standings) == 0:
		out.Text = "Not settled yet: no configuration has a result with an added seed."
		return out
	case c.ranking.overtaken:
		out.Text = fmt.Sprintf("The winner was added after settling, which chose %s.", c.configurationLabel(r.standings[0].configuration))
		return out
	}
	leader := r.standings[0]
	kind := "configuration"
	if c.file.SettlesOnlyFinalists() {
		kind = "finalist"
	}
	out.Seeds = r.seedCount(leader)
	seeds := plural.Count(out.Seeds, "seed")
	needsAnotherRound := len(r.nextRound) > 0 && r.nextRound[0].Phase == spec.Race
	if needsAnotherRound || r.hasPendingTrials() {
		out.Text = fmt.Sprintf("Not settled yet: it leads after %s.", seeds)
		return out
	}
	_, factor := c.namer.labels.Of(c.Metric)
	within := results.FormatNumber(factor * r.tolerance)
	if r.file.Settle.Within == 0 {
		within += ", the standard deviation between seeds"
	}
	out.Within = NullFloat(r.tolerance)
	out.Settled = len(r.contenders) == 0 && out.Seeds >= spec.MinSeeds
	switch {
	case !out.Settled:
		why := fmt.Sprintf("max_seeds is %d", r.file.Settle.MaxSeeds)
		if slices.ContainsFunc(append([]*candidate{leader}, r.contenders...), (*candidate).hasTooManyLostSeeds) {
			why = "added trials ended without a result"
		}
		out.Text = fmt.Sprintf("Not settled after %s, because %s", seeds, why)
		if len(r.contenders) > 0 && isFinite(r.tolerance) {
			contenders := c.configurationLabel(r.contenders[0].configuration)
			if len(r.contenders) > 1 {
				contenders += " and " + plural.Count(len(r.contenders)-1, "other "+kind)
			}
			out.Text += fmt.Sprintf(": %s may be better by more than %s", contenders, within)
		}
		out.Text += "."
	case len(r.standings) == 1:
		out.Text = fmt.Sprintf("Settled after %s: no other %s can win.", seeds, kind)
	default:
		others := fmt.Sprintf("none of the %d other %ss is", len(r.standings)-1, kind)
		if len(r.standings) == 2 {
			others = "the other " + kind + " is not"
		}
		out.Text = fmt.Sprintf("Settled after %s: with 95%% confidence, %s better by more than %s. "+
			"This assumes similar noise in all configurations, and no rare bad runs that the seeds missed.", seeds, others, within)
	}
	if r.divergedCount > 0 {
		out.Text += fmt.Sprintf(" %s cannot win, because a seed diverged.", plural.Count(r.divergedCount, "configuration"))
	}
	c.addFreshResult(out)
	return out
}

// addFreshResult adds the results of the leader's fresh seeds, once all have ended.
func (c *Conclusion) addFreshResult(out *Settlement) {
	fresh := c.ranking.race.standings[0].seedsIn(spec.Fresh)
	if len(c.ranking.race.nextRound) > 0 || count(fresh, func(s *seedRun) bool { return s.pending }) > 0 {
		return
	}
	found := c.ranking.configurations[0].fresh
	if found == nil {
		out.Text += " The fresh seeds ended without a result."
		return
	}
	out.Value, out.CI = found.Value, found.CI // in the units of the trials
	out.Text += fmt.Sprintf(" The unbiased %s, from %s, is %s", c.namer.displayName(c.Metric), found.countText(), c.Score)
	if found.Lost > 0 {
		out.Text += fmt.Sprintf("; it may be too good, because %d more diverged or failed", found.Lost)
	}
	out.Text += "."
}

// rankedSeedsSentence says which seeds decide the order of a settled ranking. It is empty if all do.
func (c *Conclusion) rankedSeedsSentence() string {
	switch {
	case c.ranking.isRankedByRace() && c.file.SettlesOnlyFinalists():
		return "Finalists are ranked by settling's seeds only; the best trial may have any seed."
	case c.ranking.freshSeedRuns() != nil:
		return "Fresh seeds do not affect the ranking; the best trial may have any seed."
	}
	return ""
}
