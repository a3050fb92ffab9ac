package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"swath/results"
	"swath/sweeps"
)

// A group, such as all configurations with lr=0.1, is itself represented as a Configuration, whose values are the means of its members.
// So groups are sorted and compared by the same code as configurations.

// GroupBy returns the summary for groups of configurations that share the values of the named parameters. Each configuration counts once.
// If possible, groups are compared only on the combinations of the other parameters that all of them have.
// GroupBy returns nil if a name is the seed, or is not a parameter.
func (c *Conclusion) GroupBy(names []string) *Conclusion {
	if slices.ContainsFunc(names, func(name string) bool {
		return c.roles.isNotSeed(name) && (slices.Contains(c.roles.average, name) || slices.Contains(c.roles.budgetParams, name))
	}) {
		c = ConcludeFor(c.Metric, c.file, c.rows, names...)
	}
	if slices.ContainsFunc(names, func(name string) bool {
		return !slices.ContainsFunc(c.Configurations, func(s *Configuration) bool { _, has := s.Params.Get(name); return has })
	}) {
		return nil
	}

	grouped := *c
	grouped.VaryingParams = names
	grouped.Configurations = nil
	grouped.Parts = nil
	members := groupBy(c.Configurations, func(s *Configuration) string { return paramValuesKey(s.Params, names...) })
	others := slices.DeleteFunc(slices.Clone(c.VaryingParams), func(name string) bool { return slices.Contains(names, name) })
	isInMean, paired := grouped.matchWithinEdits(members, names, others)
	allHaveOneMember, hasRepeatedSeeds := true, false
	for _, list := range members {
		group := &Configuration{Params: make(sweeps.Params, len(names)), violation: math.Inf(1), goals: map[string][]float64{}}
		for _, name := range names {
			group.Params[name], _ = list[0].Params.Get(name) // null is a missing value
		}
		for _, s := range list {
			group.addMember(s, s.Count > 0 && isInMean[s])
			hasRepeatedSeeds = hasRepeatedSeeds || (s.Count > 0 && s.noise.givesInterval(s))
		}
		grouped.Configurations = append(grouped.Configurations, group)
		allHaveOneMember = allHaveOneMember && len(group.members) < 2
	}
	// If the groups have the same configurations, only their seeds are random. Otherwise the configurations are a sample, too.
	membersAreSample := !allHaveOneMember && !((paired || c.isGrid) && hasRepeatedSeeds)
	for _, group := range grouped.Configurations {
		group.computeMeans()
		if len(group.members) == 1 && !membersAreSample {
			group.values = group.members[0].values
		}
		if membersAreSample {
			group.members = nil
		}
	}
	grouped.ranking.sortBestFirst(grouped.Configurations)
	valued := withResult(grouped.Configurations)
	if c.Goal == "" || len(valued) == 0 {
		return &grouped
	}
	if membersAreSample {
		fitNoise(valued, 0)
	}

	var notes []string
	if grouped.groupingNote != "" {
		notes = append(notes, grouped.groupingNote)
	}
	if c.Adaptive && !paired && !allHaveOneMember {
		notes = append(notes, fmt.Sprintf("an adaptive search chose %s for each group, so differences between groups are not effects", strings.Join(others, ", ")))
	}
	onlyAtBest := c.compareGroups(valued, names, others)
	if onlyAtBest {
		notes = append(notes, "the groups differ in the best values of their trials, but much less in the last values")
	}
	grouped.groupingNote = strings.Join(notes, "; ")
	return &grouped
}

// compareGroups compares each group with the leader of its part. The groups differ in the parameters names, and average over others.
// onlyAtBest is true if the last values of the trials hardly show a significant difference.
func (c *Conclusion) compareGroups(groups []*Configuration, names, others []string) (onlyAtBest bool) {
	separate := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(c.roles.separate, name) })
	for _, list := range groupBy(groups, func(s *Configuration) string { return paramValuesKey(s.Params, separate...) }) {
		// Groups of single configurations agree with the summary. Other groups are read as effects, so all their pairs count.
		comparisons := len(list) - 1
		if len(others) > 0 {
			comparisons = len(list) * (len(list) - 1) / 2
		}
		compareWithLeader(list, c.Goal, comparisons, 0)
		if c.bestDiffersFromLast && !onlyAtBest {
			onlyAtBest = slices.ContainsFunc(list[1:], func(s *Configuration) bool { return !s.IsContender && meanDifference(s, list[0]).isOnlyInBestValues() })
		}
	}
	return onlyAtBest
}

// matchWithinEdits applies selectSharedCombinations to the groups of each value of the changed constants, so that a test run with a smaller grid
// removes nothing from the means of the real run. Groups that differ only in these constants are matched with each other.
func (c *Conclusion) matchWithinEdits(groups [][]*Configuration, names, others []string) (isInMean map[*Configuration]bool, allPaired bool) {
	constants := c.file.ChangedConstants.Except(others...)
	if !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(constants, name) }) {
		constants = nil
	}
	isInMean, allPaired = map[*Configuration]bool{}, true
	for _, same := range groupBy(groups, func(list []*Configuration) string { return paramValuesKey(list[0].Params, constants...) }) {
		counts, paired := c.selectSharedCombinations(same, others)
		allPaired = allPaired && paired
		for _, s := range slices.Concat(same...) {
			isInMean[s] = counts(s)
		}
	}
	return isInMean, allPaired
}

// selectSharedCombinations selects the configurations on which groups are compared. paired is true if all groups then have the same combinations of the
// other parameters. Outside a grid, these must cover half of the configurations, because a random sample is fair as it is.
func (c *Conclusion) selectSharedCombinations(groups [][]*Configuration, others []string) (counts func(*Configuration) bool, paired bool) {
	all := func(*Configuration) bool { return true }
	found := map[string]int{} // the number of groups with each combination
	compared, total := 0, 0
	for _, list := range groups {
		list = withResult(list)
		for _, s := range list {
			found[paramValuesKey(s.Params, others...)]++
		}
		compared += min(len(list), 1)
		total += len(list)
	}
	shared := 0
	for _, n := range found {
		if n == compared {
			shared++
		}
	}
	switch names := strings.Join(others, ", "); {
	case shared == len(found):
		return all, true
	case shared == 0 && c.isGrid:
		c.groupingNote = fmt.Sprintf("no combination of %s occurs in all groups, so their means are not directly comparable", names)
	case shared > 0 && (c.isGrid || 2*shared*compared >= total):
		c.groupingNote = fmt.Sprintf("only %d of %d combinations of %s have a result in all groups, and the groups are compared on these", shared, len(found), names)
		c.omitsUnmatched = true
		return func(s *Configuration) bool { return found[paramValuesKey(s.Params, others...)] == compared }, true
	}
	return all, false
}

// OmitsUnmatched reports whether the groups of [Conclusion.GroupBy] omit configurations that not all of them have.
func (c *Conclusion) OmitsUnmatched() bool { return c.omitsUnmatched }

// addMember adds a configuration to a group. isInMean is true if it is part of the group's mean.
func (s *Configuration) addMember(member *Configuration, isInMean bool) {
	s.Trials = append(s.Trials, member.Trials...)
	s.TransientFailures += member.TransientFailures
	s.Redundant += member.Redundant
	s.StoppedEarly += member.StoppedEarly
	s.Diverged += member.Diverged
	s.Failed += member.Failed
	s.InfeasibleTrials += member.InfeasibleTrials
	if !isInMean {
		return
	}
	s.Count += member.Count
	s.lastMean += member.lastMean
	s.hasSurvivorBias = s.hasSurvivorBias || member.hasSurvivorBias
	s.Time += member.Time * time.Duration(member.Count)
	s.violation = min(s.violation, member.violation)
	for name, v := range member.Goals {
		s.goals[name] = append(s.goals[name], float64(v))
	}
	s.members = append(s.members, member)
	s.values = append(s.values, float64(member.Mean))
}

// GroupOptions describes a table of groups.
type GroupOptions struct {
	HasUserAggregates bool // the user chose the aggregates, so the summary's means do not replace them
	HasUserOrder      bool // the user chose the order
	Display           bool // add the intervals and the marks of leading groups for display
}

// ApplyMeansToGroups gives a table of groups the means and intervals of the summary, in place of those that each group has on its own.
// note explains what the groups were compared on; it is empty if all have the same configurations.
func (c *Conclusion) ApplyMeansToGroups(t sweeps.TrialGroups, opt GroupOptions) (out sweeps.TrialGroups, note string) {
	groups := c.GroupBy(t.By)
	if groups == nil || c.Goal == "" {
		return t, ""
	}
	notes := []string{groups.groupingNote}
	switch {
	case opt.HasUserAggregates && (groups.omitsUnmatched || groups.ranking.budget > 0):
		return t, "the groups have different configurations or budgets, so these aggregates are not directly comparable; omit --agg to compare them"
	case groups.ranking.budget > 0:
		notes = append(notes, fmt.Sprintf("only the trials that reached %s count", sweeps.ParamText(groups.roles.budgetParams[0], groups.ranking.budget)))
	}
	note = strings.Trim(strings.Join(notes, "; "), "; ")

	byKey := map[string]*Configuration{}
	for _, s := range groups.Configurations {
		byKey[paramValuesKey(s.Params, t.By...)] = s
	}
	summaryOf := func(g sweeps.TrialGroup) *Configuration { return byKey[paramValuesKey(g.By, t.By...)] }
	column := func(function string) int {
		return slices.Index(t.Aggregates, function+"("+results.BestName(c.Metric)+")")
	}
	t.Groups = slices.Clone(t.Groups)
	changed := false
	for i, g := range t.Groups {
		s := summaryOf(g)
		cells := slices.Clone(g.Aggregates)
		if s == nil {
			continue
		}
		set := func(function string, v float64) {
			if at := column(function); at >= 0 {
				cells[at] = v
			}
		}
		set("ci", float64(s.CI))
		// The query's mean differs if it includes unmatched configurations or shorter budgets, or lacks the adjustment for missing seeds.
		if at, mean := column("mean"), float64(s.Mean); at >= 0 && !opt.HasUserAggregates && isFinite(cells[at]) && !(math.Abs(cells[at]-mean) <= 1e-9*math.Abs(mean)) {
			_, sd, _ := results.MeanWithInterval(s.values)
			set("mean", mean)
			set("sd", sd)
			set("count", float64(s.Count))
			changed = true
		}
		t.Groups[i].Aggregates = cells
	}
	if changed && !opt.HasUserOrder {
		cost := func(g sweeps.TrialGroup) float64 {
			if v := c.Goal.Cost(g.Aggregates[column("mean")]); isFinite(v) {
				return v
			}
			return math.Inf(1)
		}
		slices.SortStableFunc(t.Groups, func(a, b sweeps.TrialGroup) int { return cmp.Compare(cost(a), cost(b)) })
	}
	if opt.Display && slices.ContainsFunc(groups.Configurations, func(s *Configuration) bool { return s.CI > 0 }) {
		t = c.groupsForDisplay(t, summaryOf, opt.HasUserAggregates)
	}
	return t, note
}

// groupsForDisplay marks the leading groups. Unless the user chose the columns, it reduces them to the mean, its interval and the counts.
func (c *Conclusion) groupsForDisplay(t sweeps.TrialGroups, summaryOf func(sweeps.TrialGroup) *Configuration, hasUserAggregates bool) sweeps.TrialGroups {
	out := sweeps.TrialGroups{By: t.By, Groups: make([]sweeps.TrialGroup, len(t.Groups))}
	addColumn := func(name string, cell func(g sweeps.TrialGroup, s *Configuration) float64) {
		out.Aggregates = append(out.Aggregates, name)
		for i, g := range t.Groups {
			v := math.NaN()
			if s := summaryOf(g); s != nil {
				v = cell(g, s)
			}
			out.Groups[i] = sweeps.TrialGroup{By: g.By, Aggregates: append(out.Groups[i].Aggregates, v)}
		}
	}
	countColumn := -1
	for at, name := range t.Aggregates {
		function, field, _ := strings.Cut(name, "(")
		recorded := func(g sweeps.TrialGroup, _ *Configuration) float64 { return g.Aggregates[at] }
		if function == "mean" && slices.Contains([]string{c.Metric, results.MetricName(c.Metric), results.BestName(c.Metric)}, strings.TrimSuffix(field, ")")) {
			addColumn(results.LeadingPrefix+field, func(_ sweeps.TrialGroup, s *Configuration) float64 {
				if s.IsBestOrContender() && !s.IsDistantContender {
					return 1
				}
				return 0
			})
		}
		if hasUserAggregates || function == "mean" {
			addColumn(name, recorded)
		}
		if !hasUserAggregates && function == "mean" {
			addColumn("ci("+field, func(_ sweeps.TrialGroup, s *Configuration) float64 { return float64(s.CI) })
		}
		if function == "count" && name != results.TrialCount {
			countColumn = at
		}
	}
	if !hasUserAggregates && countColumn >= 0 {
		addColumn("trials", func(g sweeps.TrialGroup, _ *Configuration) float64 { return g.Aggregates[countColumn] })
	}
	if at := slices.Index(t.Aggregates, results.TrialCount); !hasUserAggregates && at >= 0 {
		addColumn(results.TrialCount, func(g sweeps.TrialGroup, _ *Configuration) float64 { return g.Aggregates[at] })
	}
	return out
}
