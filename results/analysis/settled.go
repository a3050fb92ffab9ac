package analysis

import (
	"fmt"
	"math"
	"slices"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps/spec"
)

// findRace sets c.race if settling has added trials, and returns the rows from which the configurations and effects are estimated.
// Fresh seeds must not affect the ranking, and the repeated finalists of a search would distort its effects.
func (c *Conclusion) findRace(rows []results.Row) []results.Row {
	if c.file.Settle == nil || c.Metric != c.file.Objective.Name {
		return rows
	}
	seeds := c.file.SeedParameters()
	phaseOf := c.file.Phases()
	kept := slices.DeleteFunc(slices.Clone(rows), func(row results.Row) bool {
		phase := phaseOf(row.Origin, row.Params)
		return phase == spec.Fresh || (phase == spec.Race && c.file.SettlesFinalists())
	})
	if len(kept) == 0 || slices.ContainsFunc(seeds, func(name string) bool { return !slices.Contains(c.roles.average, name) }) {
		return rows // a filter selects the added trials, or the trials are grouped by seed
	}
	if r := newRace(c.file, rows, c.roles); r.added {
		c.race = r
	}
	return kept
}

// raced reports whether the ranking is that of a race.
func (c *Conclusion) raced() bool {
	return c.race != nil && c.race.stuck == noObstacle && len(c.race.ranked) > 0
}

// adoptRace puts the ranking of the race first. The configurations that took no part in it follow, without a comparison. Only an
// extension that a user added afterward, such as a longer run of the winner, can beat the settled winner.
func (c *Conclusion) adoptRace() {
	if !c.raced() {
		return
	}
	c.compared = standings(c.race.ranked)
	inRace := map[string]bool{}
	for _, s := range c.compared {
		inRace[c.roles.key(s.Params)] = true
	}
	rest := slices.DeleteFunc(c.Settings, func(s *Setting) bool { return inRace[c.roles.key(s.Params)] })
	var better []*Setting
	rest = slices.DeleteFunc(rest, func(s *Setting) bool {
		wins := slices.Contains(c.race.extensions, s.Trials[0]) && s.competesWith(c.compared[0]) && c.beatsSettledWinner(s)
		if wins {
			better = append(better, s)
		}
		return wins
	})
	uncompared := rest
	if better != nil {
		c.overtaken = true
		c.compared = slices.Concat(better, c.compared)
		uncompared = slices.Concat(c.compared[1:], rest)
		compare(c.compared[:1], c.Goal, 0, 0)
	}
	for _, s := range uncompared {
		s.Behind = NullFloat(c.Goal.Cost(float64(s.Mean)) - c.Goal.Cost(float64(c.compared[0].Mean)))
		s.BehindCI, s.Rival, s.leader = NullFloat(math.NaN()), false, false
	}
	c.Settings = slices.Concat(c.compared, rest)
	for _, s := range c.Settings[:min(len(c.Settings), mostListed)] {
		c.setNames(s)
	}
	c.Baseline = c.findBaseline()
	c.compareBaseline()
}

// beatsSettledWinner reports whether an extension has a better mean than the winner of the race, or better results with the seeds and folds
// that both ran. The race selected its winner for lucky seeds, so that mean alone could hide a real gain.
func (c *Conclusion) beatsSettledWinner(extension *Setting) bool {
	winner := c.race.ranked[0].setting
	seedOf := func(t rankedTrial) string { return pointKey(rowAt(c.rows, t.index).Params, c.roles.average...) }
	costs := map[string]float64{}
	for _, t := range winner.ranked {
		costs[seedOf(t)] = t.cost
	}
	gain, pairs := 0.0, 0
	for _, t := range extension.ranked {
		if cost, shared := costs[seedOf(t)]; shared {
			gain += cost - t.cost
			pairs++
		}
	}
	return c.rank(extension, winner) < 0 || (pairs >= spec.MinSeeds && gain > 0)
}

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
	r, unknown := c.race, NullFloat(math.NaN())
	if r == nil {
		return nil
	}
	out := &Settlement{Unfinished: len(r.next) > 0, Within: unknown, Value: unknown, CI: unknown}
	switch {
	case r.stuck == addedSeedsFail:
		out.Text = "Not settled: the trials with added seeds ended without a result."
		return out
	case r.stuck == seedsHaveNoEffect:
		out.Text = "Not settled: the added seeds do not change the results."
		return out
	case len(r.ranked) == 0:
		out.Text = "Not settled yet: no configuration has a result with an added seed."
		return out
	case c.overtaken:
		out.Text = fmt.Sprintf("The winner was added after settling, which chose %s.", c.name(r.ranked[0].setting))
		return out
	}
	leader, kind := r.ranked[0], "configuration"
	if c.file.SettlesFinalists() {
		kind = "finalist"
	}
	out.Seeds = r.seedsOf(leader)
	seeds := plural.Count(out.Seeds, "seed")
	if len(r.next) > 0 && r.next[0].Phase == spec.Race || r.racing() {
		out.Text = fmt.Sprintf("Not settled yet: it leads after %s.", seeds)
		return out
	}
	_, factor := c.labels.Of(c.Metric)
	within := results.FormatNumber(factor * r.within)
	if r.file.Settle.Within == 0 {
		within += ", the standard deviation between seeds"
	}
	out.Within, out.Settled = NullFloat(r.within), len(r.open) == 0 && out.Seeds >= spec.MinSeeds
	switch {
	case !out.Settled:
		why := fmt.Sprintf("max_seeds is %d", r.file.Settle.MaxSeeds)
		if slices.ContainsFunc(append([]*entrant{leader}, r.open...), (*entrant).failing) {
			why = "added trials ended without a result"
		}
		out.Text = fmt.Sprintf("Not settled after %s, because %s", seeds, why)
		if len(r.open) > 0 && isFinite(r.within) {
			rivals := c.name(r.open[0].setting)
			if len(r.open) > 1 {
				rivals += " and " + plural.Count(len(r.open)-1, "other "+kind)
			}
			out.Text += fmt.Sprintf(": %s may be better by more than %s", rivals, within)
		}
		out.Text += "."
	case len(r.ranked) == 1:
		out.Text = fmt.Sprintf("Settled after %s: no other %s can win.", seeds, kind)
	default:
		others := fmt.Sprintf("none of the %d other %ss is", len(r.ranked)-1, kind)
		if len(r.ranked) == 2 {
			others = "the other " + kind + " is not"
		}
		out.Text = fmt.Sprintf("Settled after %s: with 95%% confidence, %s better by more than %s. "+
			"This assumes similar noise in all configurations, and no rare bad runs that the seeds missed.", seeds, others, within)
	}
	if r.diverged > 0 {
		out.Text += fmt.Sprintf(" %s cannot win, because a seed diverged.", plural.Count(r.diverged, "configuration"))
	}
	c.measureWinner(out)
	return out
}

// racing reports whether trials of the race have not ended.
func (r *race) racing() bool {
	for _, e := range r.all {
		if count(e.in(spec.Planned, spec.Race), func(s *seedRun) bool { return s.pending }) > 0 {
			return true
		}
	}
	return false
}

// measureWinner adds the results of the leader's fresh seeds, once all have ended.
func (c *Conclusion) measureWinner(out *Settlement) {
	fresh := c.race.ranked[0].in(spec.Fresh)
	if len(c.race.next) > 0 || count(fresh, func(s *seedRun) bool { return s.pending }) > 0 {
		return
	}
	found := c.freshResult()
	if found == nil {
		out.Text += " The fresh seeds ended without a result."
		return
	}
	_, factor := c.labels.Of(c.Metric)
	out.Value, out.CI = found.Mean, found.CI
	out.Text += fmt.Sprintf(" The unbiased %s, from %s, is %s", c.called(c.Metric), plural.Count(found.Seeds, "fresh seed"),
		MeanText(factor*float64(found.Mean), factor*float64(found.CI)))
	if found.Lost > 0 {
		out.Text += fmt.Sprintf("; it may be too good, because %d more diverged or failed", found.Lost)
	}
	out.Text += "."
}
