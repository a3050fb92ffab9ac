package analysis

import (
	"fmt"
	"math"
	"slices"

	"swath/results"
)

// Baseline compares the best configuration with the sweep file's baseline.
type Baseline struct {
	Trials []int64   `json:"trials"` // the indices of the baseline's trials, one for each seed
	Mean   NullFloat `json:"mean"`   // null until it has a result
	// Gain is the best configuration's lead, and 0 if the baseline is the best. GainCI is half of its 95% confidence interval, and null
	// without repeated seeds. Once both have added seeds, only those count, so the gain can be negative.
	Gain   NullFloat `json:"gain"`
	GainCI NullFloat `json:"gain_ci"`

	configuration *Configuration
	// winnerScore and baselineScore are the means behind the gain.
	winnerScore, baselineScore NullFloat
	usesAddedSeeds             bool
	hasIdenticalSeeds          bool // the script may ignore the seed, so the noise is unknown
}

// isSignificant reports whether the difference from the winner is more than noise.
func (b *Baseline) isSignificant() bool {
	return !b.hasIdenticalSeeds && math.Abs(float64(b.Gain)) > float64(b.GainCI)
}

// isUnbeaten reports whether no configuration has a better score than the baseline.
func (b *Baseline) isUnbeaten() bool { return !b.usesAddedSeeds && !(b.Gain > 0) }

// markBaseline marks the baseline among the ranked configurations. It returns nil if no trial has run it.
func (c *Conclusion) markBaseline() *Baseline {
	found := c.ranking.findBaseline(c.Configurations)
	if found == nil {
		return nil
	}
	found.Baseline = true
	return &Baseline{Trials: found.Trials, Mean: found.Mean, Gain: found.Gap, GainCI: found.GapCI, configuration: found}
}

// setGainOverBaseline completes the comparison, once the configurations have been compared with the best one.
func (c *Conclusion) setGainOverBaseline() {
	b := c.Baseline
	if b == nil || b.configuration.Count == 0 {
		return
	}
	winner, baseline := c.Configurations[0], b.configuration
	b.Gain, b.GainCI = baseline.Gap, baseline.GapCI
	if baseline.isLeader {
		b.Gain = 0
		return
	}
	ranked := c.ranking.rankByAddedSeeds(winner)
	addedOfWinner, addedOfBaseline := findSubset(ranked, winner), findSubset(ranked, baseline)
	b.usesAddedSeeds = addedOfWinner != nil && addedOfBaseline != nil && !baseline.hasSurvivorBias
	if b.usesAddedSeeds {
		winner, baseline = addedOfWinner, addedOfBaseline
		b.Gain = NullFloat(c.Goal.Cost(float64(baseline.Mean)) - c.Goal.Cost(float64(winner.Mean)))
		// The added seeds have helped to select the winner among the ranked ones, so the interval must hold for all of those.
		b.GainCI = NullFloat(meanDifference(baseline, winner).HalfWidth(len(ranked) - 1))
	}
	b.winnerScore, b.baselineScore = winner.Mean, baseline.Mean
	b.hasIdenticalSeeds = winner.noise.hasIdenticalSeeds()
}

// findSubset returns the entry of a list that has some of a configuration's trials, or nil.
func findSubset(list []*Configuration, whole *Configuration) *Configuration {
	for _, s := range list {
		if slices.Contains(whole.Trials, s.Trials[0]) {
			return s
		}
	}
	return nil
}

// isBaselineWithScriptDefaults reports whether a configuration is a baseline for which the script chose a value that swath does not know.
func (c *Conclusion) isBaselineWithScriptDefaults(s *Configuration) bool {
	return c.file.IsBaseline(s.Params) && slices.ContainsFunc(c.VaryingParams, func(name string) bool {
		_, has := s.Params.Get(name)
		return !has && c.file.Baseline.Omits(name)
	})
}

// baselineSentences says how the best configuration compares with the baseline.
func (c *Conclusion) baselineSentences() []string {
	b := c.Baseline
	if b == nil || c.Goal == "" || len(c.ParetoFront) > 0 || len(c.feasible) == 0 || len(c.Configurations) < 2 {
		return nil
	}
	s := b.configuration
	_, factor := c.namer.labels.Of(c.Metric)
	score := c.namer.displayName(c.Metric) + " " + results.FormatNumber(factor*float64(b.Mean))
	name := fmt.Sprintf("the baseline (trial %d, %s)", s.Trials[0], score)
	if s.Count > 1 { // a table names the configuration by its best trial
		name = fmt.Sprintf("the baseline (mean %s; its best trial is %d)", score, *s.BestTrial)
	}
	var sentence string
	switch {
	case s.Count == 0 && s.MissingTrialsText() == "":
		sentence = fmt.Sprintf("The baseline (trial %d) has no result yet.", s.Trials[0])
	case s.Count == 0:
		sentence = fmt.Sprintf("The baseline (trial %d) has no result: %s.", s.Trials[0], s.MissingTrialsText())
	case s.InfeasibleTrials > 0:
		sentence = fmt.Sprintf("A metric constraint excludes %s.", name)
	case !c.hasSeveralResults():
		return nil
	case b.isUnbeaten():
		sentence = fmt.Sprintf("No configuration beat %s.", name)
	default:
		sentence = c.gainSentence()
	}
	return []string{sentence}
}

// hasSeveralResults reports whether there is anything to compare. A configuration without a result has not lost.
func (c *Conclusion) hasSeveralResults() bool { return len(withResult(c.Configurations)) > 1 }

// gainSentence gives the scores of the winner and the baseline, and says what their difference shows.
func (c *Conclusion) gainSentence() string {
	b := c.Baseline
	_, factor := c.namer.labels.Of(c.Metric)
	subject := "The winner"
	if b.usesAddedSeeds {
		subject = "On the added seeds, the winner"
	} else if c.Configurations[0].fresh != nil { // its score is from other seeds, which the baseline has not run
		subject = "On the seeds that selected it, the winner"
	}
	scores := fmt.Sprintf("%s has %s %s and the baseline (trial %d) has %s", subject, c.namer.displayName(c.Metric),
		results.FormatNumber(factor*float64(b.winnerScore)), b.Trials[0], results.FormatNumber(factor*float64(b.baselineScore)))
	difference := PlusMinus(factor*math.Abs(float64(b.Gain)), factor*float64(b.GainCI))
	hasInterval := isFinite(float64(b.GainCI))
	switch {
	case b.hasIdenticalSeeds: // a note says what that means
		return scores + "."
	case !hasInterval && b.Gain > 0:
		return fmt.Sprintf("%s, but the best of %d configurations may be ahead by luck.", scores, len(withResult(c.Configurations)))
	case !hasInterval:
		return scores + ", which may be luck."
	case !b.isSignificant():
		return fmt.Sprintf("%s, but the difference of %s is not significant, and may be luck.", scores, difference)
	case b.Gain > 0:
		return fmt.Sprintf("%s, so the winner is %s better.", scores, difference)
	}
	return fmt.Sprintf("%s, so the winner is %s worse, and leads only because of its earlier trials.", scores, difference)
}

// gainNote is the short form of [Conclusion.gainSentence], for a table row that has the winner's score.
func (c *Conclusion) gainNote() string {
	b := c.Baseline
	_, factor := c.namer.labels.Of(c.Metric)
	switch {
	case !c.hasSeveralResults():
		return "only the baseline has a result"
	case b.isUnbeaten():
		return "none beat the baseline"
	case b.isSignificant() && b.Gain > 0:
		return PlusMinus(factor*float64(b.Gain), factor*float64(b.GainCI)) + " better than the baseline"
	case b.isSignificant():
		return "worse than the baseline on the added seeds"
	}
	return fmt.Sprintf("may lead the baseline (%s) by luck", results.FormatNumber(factor*float64(b.Mean)))
}
