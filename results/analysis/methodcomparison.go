package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// Each value of a compared parameter is a part with its own winner, and the winners are compared with each other. A winner's mean is
// optimistic, because it was selected from many. So the fresh seeds of settling count if there are any. Otherwise the interval of a
// difference is widened to hold for all configurations that could have been selected.
//
// A problem is a value of the separate parameters, such as a dataset. Only the parts of one problem are compared.

// tunedResult is the result of a part's winner, in the units of the trials.
type tunedResult struct {
	configuration *Configuration // nil without a result
	// freshSeeds has the fresh seeds, and the noise of all settled winners of the problem; nil unless settling has measured the winner.
	freshSeeds *Configuration
	// difference is the mean minus that of the best value, and differenceHalfWidth half of its interval. They are NaN if there is none.
	difference, differenceHalfWidth float64
	verdict                         PartVerdict
	caveats                         []Caveat
	configurations                  int // with a valid result that meets the metric constraints
}

// partsByProblem groups the parts that are compared with each other.
func (c *Conclusion) partsByProblem() [][]*Conclusion {
	return groupBy(c.Parts, func(part *Conclusion) string { return part.ranking.problemKey() })
}

// configurationOfSeeds returns a configuration with the results of some seeds. numbers gives each seed its index.
func (c *Conclusion) configurationOfSeeds(runs []*seedRun, numbers map[string]int) *Configuration {
	s := &Configuration{}
	for _, run := range runs {
		s.hasSurvivorBias = s.hasSurvivorBias || run.diverged
		if math.IsNaN(run.mean) {
			continue
		}
		if _, known := numbers[run.key]; !known {
			numbers[run.key] = len(numbers)
		}
		s.values = append(s.values, run.mean)
		s.seeds = append(s.seeds, numbers[run.key])
		s.Count += len(run.rows)
		for _, row := range run.rows {
			s.lastMean += row.Metrics[c.Metric] / float64(len(run.rows))
		}
	}
	s.computeMeans()
	return s
}

// setTunedResults sets the tuned results of the parts of one problem.
func (c *Conclusion) setTunedResults(parts []*Conclusion) {
	var all, fresh []*Configuration
	numbers := map[string]int{}
	for _, part := range parts {
		t := &part.tunedResult
		*t = tunedResult{difference: math.NaN(), differenceHalfWidth: math.NaN()}
		t.configurations = count(part.TriedConfigurations(), func(tried TriedConfiguration) bool { return tried.feasible })
		if len(part.Configurations) == 0 || part.Configurations[0].Count == 0 || c.isPrunedPart(part) {
			continue
		}
		t.configuration = part.Configurations[0]
		if t.configuration.InfeasibleTrials > 0 {
			t.verdict = PartInfeasible
		}
		runs := part.ranking.freshSeedRuns()
		if runs == nil {
			continue
		}
		t.freshSeeds = part.configurationOfSeeds(runs, numbers)
		phases := append(part.ranking.race.decidingPhases(), spec.Fresh)
		winnerRuns := part.ranking.race.standings[0].seedsIn(phases...)
		all = append(all, part.configurationOfSeeds(winnerRuns, numbers))
		fresh = append(fresh, t.freshSeeds)
	}
	if len(all) == 0 {
		return
	}
	// Selection biases the mean of the race's seeds, but hardly their spread. So they help three fresh seeds to measure the noise.
	fitNoise(all, len(numbers))
	for i, s := range fresh {
		s.noise = all[i].noise
		s.squares = all[i].squares
		s.freedom = all[i].freedom
	}
}

// isPrunedPart reports whether all trials of a part were stopped for being behind, so that its scores are from the middle of training.
// Compared values keep their scores, with a caveat, because their differences need them.
func (c *Conclusion) isPrunedPart(part *Conclusion) bool {
	_, plateau := c.file.EarlyTerminate.(search.Plateau)
	if !part.AllStoppedEarly || c.file.EarlyTerminate == nil || plateau || c.ComparedParams() != nil {
		return false
	}
	return slices.ContainsFunc(c.Parts, func(other *Conclusion) bool {
		return !other.AllStoppedEarly && len(other.feasible) > 0 && c.Goal.Better(float64(other.feasible[0].Mean), float64(part.Configurations[0].Mean))
	})
}

// winnerCandidateCount returns how many configurations could have been selected instead of the winner, including it.
func (c *Conclusion) winnerCandidateCount() int {
	if c.tunedResult.freshSeeds != nil {
		return 1
	}
	return 1 + count(c.Configurations, func(s *Configuration) bool { return s.IsContender || s.isPruned() })
}

// isWinnerStoppedEarly reports whether a part's tuned result includes trials that were stopped for being behind others, so that it is only
// a bound. Under the plateau rule, stopping is how training ends.
func (c *Conclusion) isWinnerStoppedEarly() bool {
	_, plateau := c.file.EarlyTerminate.(search.Plateau)
	s := c.tunedResult.configuration
	return s != nil && c.tunedResult.freshSeeds == nil && s.StoppedEarly > 0 && !s.hasSurvivorBias && !plateau
}

// weightedPart is the tuned result of a part in a weighted sum.
type weightedPart struct {
	*Conclusion
	weight float64
}

// weightedSumOfWinners estimates a weighted sum of tuned results. Its interval allows for the selection of the winners.
func weightedSumOfWinners(parts ...weightedPart) Estimate {
	var terms []term
	selections := 1
	known := true
	for _, p := range parts {
		s := p.tunedResult.configuration
		if p.tunedResult.freshSeeds != nil {
			s = p.tunedResult.freshSeeds
		}
		terms = append(terms, term{s, p.weight})
		selections = min(selections*p.winnerCandidateCount(), 1e6)
		// A mean of survivors is too good, a truncated one too bad, and seeds without effect say nothing about the noise.
		known = known && !s.hasSurvivorBias && !p.isWinnerStoppedEarly() && !s.noise.hasIdenticalSeeds()
	}
	e := weightedSum(slices.Clone(terms)...)
	if b := terms[0].noise.seedShifts; b != nil && slices.ContainsFunc(terms, func(t term) bool { return t.noise == terms[0].noise && !slices.Equal(t.seeds, terms[0].seeds) }) {
		// A fresh seed was replaced, so the shifts of the seeds do not cancel.
		e.seedShiftHalfWidth = max(e.seedShiftHalfWidth, b.halfWidth*math.Abs(terms[0].weight))
	}
	if !known {
		e.freedom = 0
	}
	if e.freedom > 0 && selections > 1 && e.variance > 0 {
		own := Estimate{variance: 1, freedom: e.freedom}
		e.variance *= math.Pow(own.HalfWidth(selections)/own.HalfWidth(1), 2)
	}
	return e
}

// PairCount returns the number of comparisons for which a difference between tuned values is corrected. Any of the values could
// have been the best, so the intervals must hold for all pairs.
func PairCount(values int) int { return values * (values - 1) / 2 }

// compareParts measures the winners of all parts, and compares those of each problem with the best one.
func (c *Conclusion) compareParts() {
	for _, parts := range c.partsByProblem() {
		c.setTunedResults(parts)
		feasible := slices.DeleteFunc(slices.Clone(parts), func(p *Conclusion) bool {
			return p.tunedResult.configuration == nil || p.tunedResult.configuration.InfeasibleTrials > 0
		})
		if c.ComparedParams() != nil && len(feasible) > 0 {
			best := feasible[0]
			best.tunedResult.verdict = PartBest
			for _, part := range parts {
				if len(part.feasible) == 0 { // the part has no leader of its own to measure its trials against
					c.unfinishedLeaders = append(c.unfinishedLeaders, part.findUnfinishedLeaders(best.tunedResult.configuration)...)
				}
			}
			for _, part := range feasible[1:] {
				e := weightedSumOfWinners(weightedPart{part, 1}, weightedPart{best, -1})
				t := &part.tunedResult
				t.difference = e.Value
				t.differenceHalfWidth = e.HalfWidth(PairCount(len(feasible)))
				t.verdict = PartUndecided
				if math.Abs(t.difference) > t.differenceHalfWidth {
					t.verdict = PartWorse
				}
			}
		}
		for _, part := range parts {
			part.tunedResult.caveats = part.findCaveats(parts)
		}
	}
}

// CaveatKind names a reason why a tuned result may mislead.
type CaveatKind string

// The kinds of caveats.
const (
	CaveatEdge      CaveatKind = "edge"      // a best value is at the edge of its range
	CaveatUnequal   CaveatKind = "unequal"   // another value was tuned more
	CaveatImproving CaveatKind = "improving" // the search was still improving
	CaveatMissing   CaveatKind = "missing"   // trials failed, fresh seeds have no result, or the winner was stopped early
)

// Caveat says why a tuned result may mislead.
type Caveat struct {
	Kind CaveatKind `json:"kind"`
	Text string     `json:"text"`
}

// fairShare is the share of the best-tuned value's configurations that another value needs to count as equally tuned.
const fairShare = 0.8

// findCaveats returns the caveats of a part, among the parts of its problem.
func (c *Conclusion) findCaveats(parts []*Conclusion) (found []Caveat) {
	add := func(kind CaveatKind, format string, args ...any) {
		found = append(found, Caveat{kind, fmt.Sprintf(format, args...)})
	}
	for _, e := range c.rangeEdges {
		add(CaveatEdge, "%s at %s edge", e.name, e.end)
	}
	maxConfigurations, longest := 0, 0.0
	for _, part := range parts {
		maxConfigurations, longest = max(maxConfigurations, part.tunedResult.configurations), max(longest, part.ranking.budget)
	}
	switch own := c.tunedResult.configurations; {
	case own == 0: // no result that could mislead
	case float64(own) < fairShare*float64(maxConfigurations):
		add(CaveatUnequal, "%d vs. %d configurations", own, maxConfigurations)
	case c.ranking.budget < longest:
		add(CaveatUnequal, "%s=%s vs. %s", c.roles.budgetParams[0], results.FormatNumber(c.ranking.budget), results.FormatNumber(longest))
	}
	// The last quarter of the search gained more than the value is behind, so another quarter might close the gap.
	if curve := c.TuningCurve(); !c.isGrid && c.file.Trainer != spec.ImportedTrainer && len(curve) >= 4 &&
		math.Abs(curve[len(curve)-1]-curve[len(curve)*3/4-1]) > math.Abs(c.tunedResult.difference) {
		add(CaveatImproving, "still improving")
	}
	failed := count(c.rows, func(r results.Row) bool { // tuning rules out the configurations that diverge
		return r.State == sweeps.TrialFailed && r.Completion(c.Metric) != sweeps.CompletionDiverged
	})
	if failed > 0 && (c.ComparedParams() != nil || c.ranking.race != nil) {
		add(CaveatMissing, "%s failed", plural.Count(failed, "trial"))
	}
	if c.ComparedParams() != nil && c.isWinnerStoppedEarly() {
		add(CaveatMissing, "winner stopped early")
	}
	if fresh := c.ranking.freshScore(); fresh != nil && fresh.Count < freshSeeds {
		add(CaveatMissing, "only %s", fresh.countText())
	}
	return found
}

// trialsByConfiguration returns the trials of each configuration that has a valid result, in the order in which the method chose them. The trials
// that settling added are left out.
func (c *Conclusion) trialsByConfiguration() [][]*results.Row {
	phaseOf := c.file.PhaseClassifier()
	var valid []*results.Row
	for i := range c.rows {
		r := &c.rows[i]
		_, hasResult := c.ranking.resultOf(r)
		isPruned := r.IsStoppedEarly() && !r.HasDiverged(c.Metric)
		if (hasResult || isPruned) && phaseOf(r.Origin, r.Params) == spec.Planned {
			valid = append(valid, r)
		}
	}
	slices.SortFunc(valid, func(a, b *results.Row) int { return cmp.Compare(a.Index, b.Index) })
	return groupBy(valid, func(r *results.Row) string { return c.roles.configurationKey(r.Params) })
}

// TriedConfiguration is a configuration that a search chose, with the mean of its planned trials.
type TriedConfiguration struct {
	Params sweeps.Params
	Mean   float64 // NaN if it is infeasible, or was not trained to the end

	feasible bool
}

// TriedConfigurations returns the configurations of a part that have a valid result, in the order in which they were chosen.
func (c *Conclusion) TriedConfigurations() (list []TriedConfiguration) {
	tried := c.trialsByConfiguration()
	allEvidence := feasibilityOf(slices.Concat(tried...), c.Metric)
	for _, rows := range tried {
		var values []float64
		for _, r := range rows {
			if v, ok := c.ranking.resultOf(r); ok && (!r.IsStoppedEarly() || c.AllStoppedEarly) && !c.IsUnpromoted(r) {
				values = append(values, v)
			}
		}
		evidence := feasibilityOf(rows, c.Metric)
		if values == nil { // only other configurations can show that training would have satisfied a constraint
			evidence = allEvidence
		}
		t := TriedConfiguration{Params: rows[0].Params, Mean: math.NaN(), feasible: !anyViolates(evidence, rows, c.Metric)}
		if values != nil && t.feasible {
			t.Mean = MeanOf(values, "").Value
		}
		list = append(list, t)
	}
	return list
}

// TuningCurve returns the best mean after each configuration of [Conclusion.TriedConfigurations]; NaN before the first one that counts.
func (c *Conclusion) TuningCurve() (curve []float64) {
	best := math.NaN()
	for _, t := range c.TriedConfigurations() {
		if math.IsNaN(best) || c.Goal.Better(t.Mean, best) {
			best = t.Mean
		}
		curve = append(curve, best)
	}
	return curve
}

// The notes on what makes a comparison unfair.

func (c *Conclusion) partEdgesNote() string {
	if c.ComparedParams() == nil {
		return c.caveatNote(CaveatEdge, "Consider a wider range, because a best value is at its edge")
	}
	return c.caveatNote(CaveatEdge, "The comparison may be unfair, because a best value is at the edge of its range")
}

func (c *Conclusion) unequalTuningNote() string {
	return c.caveatNote(CaveatUnequal, "The comparison may be unfair, because the values were not tuned equally")
}

func (c *Conclusion) stillImprovingNote() string {
	return c.caveatNote(CaveatImproving, "The comparison may change with more trials, because a search was still improving")
}

func (c *Conclusion) missingResultsNote() string {
	return c.caveatNote(CaveatMissing, "The table may be biased, because results are missing")
}

// caveatNote names the parts that have a kind of caveat.
func (c *Conclusion) caveatNote(kind CaveatKind, problem string) string {
	if c.Table == nil {
		return ""
	}
	var each []string
	for _, row := range c.Table.Rows {
		texts := row.caveatTexts(kind)
		switch {
		case len(texts) == 0: // the row has no such caveat
		case kind == CaveatImproving:
			each = append(each, row.Label)
		default:
			each = append(each, row.Label+" ("+strings.Join(texts, ", ")+")")
		}
	}
	switch {
	case each == nil:
		return ""
	case c.Table.isMatrix() && len(each) > 2:
		return fmt.Sprintf("%s, in %d of %d cells (%s).", problem, len(each), len(c.Table.Rows), caveatMarks[kind])
	}
	return problem + ": " + joinFirstFew(each) + "."
}
