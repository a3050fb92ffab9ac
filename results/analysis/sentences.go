package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// composeText writes the summary as text.
func (c *Conclusion) composeText() {
	if c.Goal != "" && len(c.feasible) > 0 {
		c.Score = new(c.feasible[0].Score())
	}
	c.Settle = c.settlement()
	sentences := c.mainSentences()
	c.leadSentence = sentences[0]
	c.remarks = sentences[1:]
	c.Notes = c.collectNotes()
	own := slices.Clone(c.Notes)
	c.lastValueNotes = nil
	if note := c.lastValueWinnerNote(); note != "" {
		c.lastValueNotes = []string{note}
	}
	c.addPartNotes()
	c.ConvergenceWarning = c.convergenceWarning()
	if c.ConvergenceWarning != "" {
		c.Notes = append(c.Notes, c.ConvergenceWarning)
		own = append(own, c.ConvergenceWarning)
	}
	if len(c.Parts) > 0 {
		c.OwnNotes = own
	}
	c.Answer = strings.Join(slices.Concat(sentences, c.Notes), " ")
}

// Headline returns the summary's text without its notes.
func (c *Conclusion) Headline() string {
	return strings.Join(append([]string{c.leadSentence}, c.remarks...), " ")
}

// LeadSentence returns the first sentence of the headline, without the configurations that a table shows better.
func (c *Conclusion) LeadSentence() string { return cmp.Or(c.shortLead, c.leadSentence) }

// FullLeadSentence returns the first sentence of the headline, which names the winner's values.
func (c *Conclusion) FullLeadSentence() string { return c.leadSentence }

// bestValue is the default of [Conclusion.Rule].
const bestValue = "best value"

// ResultRuleName names the value of a curve that counts for a metric with a goal.
func ResultRuleName(file *spec.Spec, metric string) string { return file.Aggregation(metric).String() }

// configurationLabel lists a configuration's values of the parameters that vary.
func (c *Conclusion) configurationLabel(s *Configuration) string {
	return c.labelWithParams(s, c.VaryingParams)
}

// labelWithParams lists a configuration's values of the named parameters.
func (c *Conclusion) labelWithParams(s *Configuration, names []string) string {
	if c.isBaselineWithScriptDefaults(s) {
		return "the baseline"
	}
	return c.namer.formatParams(s.Params, names, c.Configurations)
}

// setNames sets a configuration's label and its released name.
func (c *Conclusion) setNames(s *Configuration) {
	s.Label = c.configurationLabel(s)
	s.Name = s.Label
	if !c.isBaselineWithScriptDefaults(s) {
		s.Name = c.namer.formatParamsForJSON(s.Params, c.VaryingParams)
	}
}

// mainSentences returns the main sentences of the summary.
func (c *Conclusion) mainSentences() (sentences []string) {
	add := func(format string, args ...any) { sentences = append(sentences, fmt.Sprintf(format, args...)) }
	best := c.Configurations[0]
	metric := c.namer.displayName(c.Metric)
	reached := fmt.Sprintf("%s %s (%s)", metric, best.Score(), best.describeSample())
	extreme := "lowest"
	if c.Goal == sweeps.Maximize {
		extreme = "highest"
	}
	leading := "the " + extreme + " " + reached
	if best.fresh != nil || c.firstWithBetterMean() != nil { // another configuration may have a better mean
		leading = reached
	}
	switch {
	case c.Goal == "":
		add("The sweep file does not specify whether to minimize or maximize %s.", metric)
	case c.Table != nil:
		sentences = c.tableSentences()
	case c.Parts != nil:
		sentences = c.partSentences()
	case c.file.ParetoObjectives() != nil && len(c.feasible) > 0 && len(c.ParetoFront) == 0:
		add("The Pareto front is empty, because no configuration has a value of every objective.")
	case len(c.VaryingParams) == 0:
		add("The trials reach %s.", reached)
	case len(c.feasible) == 0:
		add("No configuration meets the metric constraints. The closest is %s, with %s.", best.Label, reached)
	case len(c.ParetoFront) > 0:
		add("%s", c.paretoFrontSentence())
		c.shortLead = "Pareto front: " + plural.Count(len(c.ParetoFront), "configuration") + "."
	case allTied(c.feasible):
		c.AllTied = true
		add("No configuration is best: all %d have the same %s, %s.", len(c.feasible), metric, results.FormatNumber(float64(best.Mean)))
	case c.file.ChangesParametersDuringTraining():
		sentences = c.populationSentences(extreme)
	default:
		subject := "The best configuration"
		if c.constraints != "" {
			subject += " that meets the constraint " + c.constraints
		}
		add("%s is %s, with %s.", subject, best.Label, leading)
		sentences = slices.Concat(sentences, c.infeasibleSentences(best), c.contenderSentences())
		c.shortLead = subject + " has " + reached + "."
	}
	sentences = slices.Insert(sentences, min(1, len(sentences)), c.baselineSentences()...)
	if c.Settle != nil {
		sentences = append(sentences, c.Settle.Text)
	}
	if c.PartName != "" { // the rest is said once for all parts
		return sentences
	}
	if seeds := c.rankedSeedsSentence(); seeds != "" {
		sentences = append(sentences, seeds)
	}
	return append(sentences, c.rankingRuleSentences()...)
}

// rankingRuleSentences returns the sentences about which values count.
func (c *Conclusion) rankingRuleSentences() (sentences []string) {
	add := func(format string, args ...any) { sentences = append(sentences, fmt.Sprintf(format, args...)) }
	if c.Goal != "" && c.Rule != bestValue {
		add("%s", c.resultRuleSentence())
	}
	if c.ranking.budget > 0 && slices.ContainsFunc(c.rows, func(r results.Row) bool { return c.IsUnpromoted(&r) }) {
		add("Only configurations that reached %s are ranked.", sweeps.ParamText(c.namer.displayName(c.roles.budgetParams[0]), c.ranking.budget))
	}
	if c.AllStoppedEarly {
		add("All trials were stopped early, so their values are from shorter training runs.")
	} else if excluded := c.excludedStoppedTrialsSentence(); excluded != "" {
		add("%s", excluded)
	}
	if ahead := c.rankedStoppedCount(); ahead == 1 {
		add("1 trial counts although it was stopped early, because it had already beaten the complete ones.")
	} else if ahead > 1 {
		add("%d trials count although they were stopped early, because they had already beaten the complete ones.", ahead)
	}
	return append(sentences, c.savingSentences()...)
}

// rankedStoppedCount counts the trials that are ranked although they were stopped early.
func (c *Conclusion) rankedStoppedCount() (ahead int) {
	for _, part := range c.PartsOrSelf() {
		ahead += part.ranking.rankedStoppedCount
	}
	return ahead
}

func (c *Conclusion) excludedStoppedTrialsSentence() string {
	switch excluded := c.StoppedEarly - c.rankedStoppedCount(); {
	case excluded == 1:
		return fmt.Sprintf("1 of %d trials was stopped early and is excluded.", c.Trials)
	case excluded > 1:
		return fmt.Sprintf("%d of %d trials were stopped early and are excluded.", excluded, c.Trials)
	}
	return ""
}

// resultRuleSentence names the value of a curve that counts.
func (c *Conclusion) resultRuleSentence() string {
	if strings.HasPrefix(c.Rule, "mean") {
		return "A trial's result is the " + c.Rule + "."
	}
	return "A trial's result is its " + c.Rule + "."
}

// oneSeedSentence is the sentence about a ranking without repeated seeds.
const oneSeedSentence = "Only one seed was run, so the ranking may be due to noise."

// survivorBiasSentence is the sentence about a leader of which some seeds diverged or were stopped.
const survivorBiasSentence = "The leading mean has only the seeds that survived, so it is optimistic and has no interval."

// firstWithBetterMean returns the first feasible configuration that has a better mean than the winner, or nil.
func (c *Conclusion) firstWithBetterMean() *Configuration {
	if at := slices.IndexFunc(c.feasible, func(s *Configuration) bool { return s.Gap < 0 }); at >= 0 {
		return c.feasible[at]
	}
	return nil
}

// contenderSentences returns the sentences about the configurations that are not significantly worse than the best.
func (c *Conclusion) contenderSentences() (sentences []string) {
	if c.ranking.isRankedByRace() { // the settlement compares the configurations
		return nil
	}
	best := c.feasible[0]
	if best.Diverged+best.Failed > 0 {
		if i := slices.IndexFunc(c.feasible, func(s *Configuration) bool { return s.Diverged+s.Failed == 0 }); i > 0 {
			sentences = append(sentences, fmt.Sprintf("The best configuration without a diverged or failed trial is %s.", c.configurationLabel(c.feasible[i])))
		}
	}
	if s := c.firstWithBetterMean(); s != nil && s.Unchecked {
		sentences = append(sentences, "Better results with fewer seeds rank below the winner, because they may be luck.")
	}
	others := slices.DeleteFunc(slices.Clone(c.feasible[1:]), (*Configuration).leadsBySurvivorBias) // a note is about those
	var contenders []string
	for _, s := range others {
		mayTrailByLuck := s.Baseline && c.Baseline != nil && !c.Baseline.isSignificant() // the added seeds alone may show less than all seeds
		if s.IsContender || mayTrailByLuck {
			contenders = append(contenders, fmt.Sprint(*s.BestTrial))
		}
	}
	switch {
	case len(others) == 0 || c.IdenticalSeeds:
		return sentences
	case best.hasSurvivorBias:
		return append(sentences, survivorBiasSentence)
	case !c.ranking.noise.givesInterval(best):
		return append(sentences, oneSeedSentence)
	case len(contenders) == 1:
		sentences = append(sentences, "1 contender is not significantly worse: see trial "+contenders[0]+".")
	case len(contenders) > 1:
		sentences = append(sentences, fmt.Sprintf("%d contenders are not significantly worse: see trials %s.", len(contenders), plural.JoinAtMost(contenders, maxRows)))
	case len(others) == len(c.Configurations)-1:
		return append(sentences, "All other configurations are significantly worse.")
	case len(others) < len(c.feasible)-1:
		return append(sentences, "All other complete configurations are significantly worse.")
	default:
		return append(sentences, "All other configurations with a result are significantly worse.")
	}
	if distant := count(others, func(s *Configuration) bool { return s.IsDistantContender }); distant > 0 {
		if len(contenders) == 1 {
			return append(sentences, "It is far behind, but too noisy to rule out.")
		}
		sentences = append(sentences, fmt.Sprintf("Far behind, but too noisy to rule out: %d of them.", distant))
	}
	return sentences
}

// infeasibleSentences names the configurations that have a better mean or a better trial than the winner, and that only some of their
// seeds make infeasible. Their other trials show no violation, so nothing else explains the exclusion.
func (c *Conclusion) infeasibleSentences(winner *Configuration) []string {
	var trials []string
	for _, s := range c.Configurations {
		if s.InfeasibleTrials == 0 || s.InfeasibleTrials >= s.Count {
			continue
		}
		hasBetterTrial := s.rankedTrials[0].cost < winner.rankedTrials[0].cost
		if hasBetterTrial || c.ranking.goal.Better(float64(s.Mean), float64(winner.Mean)) {
			trials = append(trials, fmt.Sprint("trial ", *s.BestTrial))
		}
	}
	if trials == nil {
		return nil
	}
	return []string{"Excluded despite a better result, because a seed of the configuration violates the constraint: " + plural.JoinAtMost(trials, maxRows) + "."}
}

// DescribeStanding compares the configuration of a trial with the best one. It is empty if the configuration has no result.
func (c *Conclusion) DescribeStanding(index int64) string {
	for _, part := range c.Parts {
		if text := part.DescribeStanding(index); text != "" {
			return "for " + part.Label + ", " + text
		}
	}
	at := slices.IndexFunc(c.Configurations, func(s *Configuration) bool {
		return slices.Contains(s.Trials, index) || (c.ranking.isRankedByRace() && slices.Contains(s.OtherTrials, index))
	})
	if at < 0 || c.Configurations[at].Count == 0 || c.Goal == "" || len(c.VaryingParams) == 0 || len(c.ParetoFront) > 0 || c.Parts != nil {
		return ""
	}
	s, best := c.Configurations[at], c.Configurations[0]
	text := fmt.Sprintf("%s reaches %s %s (%s)", c.configurationLabel(s), c.Metric, s.Score(), s.describeSample())
	switch {
	case s == best:
		return text + ", the best of all configurations"
	case s.InfeasibleTrials > 0:
		return text + ", and violates a metric constraint"
	case s.leadsBySurvivorBias():
		return text + ", but follows " + best.Label + ", because this mean omits its bad seeds"
	case s.Gap < 0:
		return text + ", but follows " + best.Label + ", which was checked with more seeds"
	case !isFinite(float64(s.GapCI)) || c.IdenticalSeeds:
		return text + fmt.Sprintf(", %s behind %s, which may be noise", results.FormatNumber(float64(s.Gap)), best.Label)
	case s.IsDistantContender:
		return text + fmt.Sprintf(", %s behind %s, but still a contender because of noise", PlusMinus(float64(s.Gap), float64(s.GapCI)), best.Label)
	case s.IsContender:
		return text + fmt.Sprintf(", not significantly worse than the best configuration, %s", best.Label)
	default:
		return text + fmt.Sprintf(", %s worse than the best configuration, %s", PlusMinus(float64(s.Gap), float64(s.GapCI)), best.Label)
	}
}

// String formats the value, with its interval if that is known.
func (s Score) String() string { return MeanText(float64(s.Value), float64(s.CI)) }

func (s Score) countText() string { return plural.Count(s.Count, string(s.Basis)) }

// DescribeSample says what the score is the mean of.
func (s Score) DescribeSample() string {
	if s.Lost > 0 {
		return fmt.Sprintf("mean of %s; %d more diverged or failed", s.countText(), s.Lost)
	}
	return "mean of " + s.countText()
}

// describeSample describes the trials behind the score, and those that it lacks.
func (s *Configuration) describeSample() string {
	if s.fresh != nil {
		return s.fresh.DescribeSample()
	}
	text := "mean of " + s.TrialCountText() + " trials"
	if s.distinctTrialCount() == 1 {
		text = "one trial"
	}
	if s.CI > 0 {
		text += ", 95% confidence interval"
	}
	if lost := s.MissingTrialsText(); lost != "" {
		text += "; " + lost
	}
	return text
}

// TrialCountText returns how many of the configuration's trials are behind its score: "3", "2 of 4" or "3 fresh seeds".
func (s *Configuration) TrialCountText() string {
	if s.fresh != nil {
		return s.fresh.countText()
	}
	if s.Count < s.distinctTrialCount() {
		return fmt.Sprintf("%d of %d", s.Count, s.distinctTrialCount())
	}
	return strconv.Itoa(s.Count)
}

// MissingTrialsText returns why trials are missing from the mean: "1 diverged, 1 stopped early". It is empty if none is.
func (s *Configuration) MissingTrialsText() string {
	var reasons []string
	for _, c := range []struct {
		n    int
		what string
	}{{s.Diverged, "diverged"}, {s.Failed, "failed"}, {s.TransientFailures, "missing after a transient error"}, {s.StoppedEarly, "stopped early"}} {
		if c.n > 0 {
			reasons = append(reasons, fmt.Sprintf("%d %s", c.n, c.what))
		}
	}
	return strings.Join(reasons, ", ")
}

// maxFrontInSentence is how many trade-offs a sentence has.
const maxFrontInSentence = 7

// paretoFrontSentence lists the Pareto front, or an evenly spaced sample of a large front.
func (c *Conclusion) paretoFrontSentence() string {
	var goals, each []string
	for _, goal := range c.Goals {
		goals = append(goals, c.namer.displayName(goal.Name))
	}
	n := min(len(c.ParetoFront), maxFrontInSentence)
	for _, s := range results.EvenlySpaced(c.ParetoFront, n) {
		var values []string
		for j, goal := range c.Goals {
			values = append(values, goals[j]+" "+results.FormatNumber(float64(s.Goals[goal.Name])))
		}
		if lost := s.MissingTrialsText(); lost != "" {
			values = append(values, lost)
		}
		each = append(each, fmt.Sprintf("%s (%s)", c.configurationLabel(s), strings.Join(values, ", ")))
	}
	if len(c.ParetoFront) == 1 {
		return fmt.Sprintf("The best configuration in %s is %s.", strings.Join(goals, " and "), each[0])
	}
	some := ""
	if n < len(c.ParetoFront) {
		some = fmt.Sprintf(", %d of %d", n, len(c.ParetoFront))
	}
	return fmt.Sprintf("Pareto front of %s%s: %s.", strings.Join(goals, " and "), some, strings.Join(each, "; "))
}

// isRoundingError reports whether half of a value's interval is 0, but for rounding errors.
func isRoundingError(half, v float64) bool { return !(half > 1e-9*math.Abs(v)) }

// PlusMinus formats a difference with half of its interval for a sentence: 0.065 ± 0.003. The interval has one digit, or two if the first is 1.
// It is left out if it is unknown, or 0 but for rounding errors.
func PlusMinus(v, half float64) string {
	if !isFinite(half) || isRoundingError(half, v) {
		return results.FormatNumber(v)
	}
	places := -int(math.Floor(math.Log10(half)))
	if half*math.Pow10(places) < 1.95 {
		places++
	}
	places = min(max(places, 0), 12)
	return strconv.FormatFloat(v, 'f', places, 64) + " ± " + strconv.FormatFloat(half, 'f', places, 64)
}

// MeanText formats a mean with half of its interval, as a table would. The interval is left out as in [PlusMinus].
func MeanText(v, half float64) string {
	if !isFinite(half) || isRoundingError(half, v) {
		return results.FormatNumber(v)
	}
	return results.FormatMeans([]float64{v}, []float64{half})[0]
}

// FormatMeans formats the scores of a column of configurations alike, with their intervals.
func FormatMeans(list []*Configuration) []string {
	means, uncertainties := make([]float64, len(list)), make([]float64, len(list))
	for i, s := range list {
		score := s.Score()
		means[i], uncertainties[i] = float64(score.Value), float64(score.CI)
	}
	return results.FormatMeans(means, uncertainties)
}

// populationSentences names the best member of a population.
func (c *Conclusion) populationSentences(extreme string) []string {
	best := c.feasible[0]
	among := ""
	if c.constraints != "" {
		among = " among the trials that meet the constraint " + c.constraints
	}
	return []string{
		fmt.Sprintf("The best member is trial %d, with the %s %s %s%s.", *best.BestTrial, extreme, c.namer.displayName(c.Metric), best.Score(), among),
		fmt.Sprintf("Its last round used %s, but population based training changes hyperparameters between rounds, "+
			"so training with these values alone may give another result.", best.Label),
	}
}
