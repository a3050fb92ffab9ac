package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Effect describes what a parameter does to the objective.
type Effect struct {
	Parameter string `json:"parameter"`
	Sentence  string `json:"sentence"` // empty if the trials show nothing
	// Difference is by how much the level Better beats the level Worse, on average over the other parameters. CI is half of its 95%
	// confidence interval, corrected for the number of pairs of levels. After an adaptive search, no level is called better.
	Better     string    `json:"better,omitempty"`
	Worse      string    `json:"worse,omitempty"`
	Difference NullFloat `json:"difference"`
	CI         NullFloat `json:"ci"`
	// Pairs is the number of pairs of configurations that differ in nothing else; 0 if all configurations with these levels were compared.
	Pairs int `json:"pairs"`
	// Interacts is true if it depends on the other parameters which level is better.
	Interacts bool `json:"interacts,omitempty"`
	// SettledOn is the value or range on which an adaptive search settled, and SettledFromTrial the trial from which it rarely tried others.
	// They are no evidence of an effect, so no sentence states them.
	SettledOn        string `json:"settled_on,omitempty"`
	SettledFromTrial int64  `json:"settled,omitempty"`
	// Step is set if all trials were compared at this step, because some were stopped early.
	Step int64 `json:"step,omitempty"`
	// PartName is set if the effect is for one value of the separate parameters: "dataset mnist".
	PartName string  `json:"for,omitempty"`
	Levels   []Level `json:"levels"`

	differenceBound  float64 // no two levels differ by more, in the units of the trials; NaN if it is unknown
	allLevelsEqual   bool    // all levels gave the same result
	winnerLevel      string  // the level of the best configuration, if it contradicts the average
	basis            string  // what the interval is based on, unless that is repeated seeds
	constants        string  // the values of changed constants for which it holds
	onlyInBestValues bool    // the last values of the trials do not show the difference
	// The level Better has configurationCount configurations, of which infeasibleCount violate a metric constraint.
	infeasibleCount, configurationCount int
}

// Level is a value of a parameter, or a range of numbers.
type Level struct {
	Label string    `json:"label"`
	Mean  NullFloat `json:"mean"`  // over its configurations
	Best  NullFloat `json:"best"`  // the mean of its best configuration
	Count int       `json:"count"` // of configurations
}

// maxCompared limits the configurations from which effects are estimated. More hardly change the result, and take seconds.
const maxCompared = 20_000

// sampleInTrialOrder returns configurations in the order in which they were tried. Of too many, it returns an evenly spaced sample.
func sampleInTrialOrder(all []*Configuration) []*Configuration {
	all = slices.Clone(all)
	slices.SortFunc(all, func(a, b *Configuration) int { return cmp.Compare(a.Trials[0], b.Trials[0]) })
	list := make([]*Configuration, min(len(all), maxCompared))
	for i := range list {
		list[i] = all[i*len(all)/len(list)]
	}
	return list
}

// estimateEffects estimates the effect of each parameter, the largest first, and lists the parameters for which none was found.
func (c *Conclusion) estimateEffects(winner *Configuration) {
	latest, constants := spec.SelectLatest(c.file.ChangedConstants, c.Configurations, func(s *Configuration) sweeps.Params { return s.Params })
	tried := sampleInTrialOrder(latest)
	list := slices.DeleteFunc(slices.Clone(tried), func(s *Configuration) bool {
		return s.Count == 0 || s.hasSurvivorBias || c.isBaselineWithScriptDefaults(s)
	})
	var factors []*Factor
	comparisons := 0
	for _, name := range slices.Sorted(slices.Values(c.VaryingParams)) {
		if constants != "" && slices.Contains(c.file.ChangedConstants.Names, name) {
			continue
		}
		f := c.newFactor(name, list, false)
		factors = append(factors, f)
		comparisons += len(f.Labels) * (len(f.Labels) - 1) / 2
	}
	c.Adaptive = c.Adaptive || c.looksAdaptive(factors, tried)
	meaningful := c.smallestMeaningfulEffect(tried, list)
	for _, f := range factors {
		e := Effect{Parameter: f.Name, Difference: NullFloat(math.NaN()), CI: NullFloat(math.NaN()), Levels: []Level{}, constants: constants, differenceBound: math.NaN()}
		for i, label := range f.Labels {
			level := Level{Label: label, Best: f.bestAtLevel(i).Mean, Count: len(f.levels[i])}
			means := make([]float64, level.Count)
			for j, s := range f.levels[i] {
				means[j] = float64(s.Mean)
			}
			level.Mean = NullFloat(MeanOf(means, "").Value)
			e.Levels = append(e.Levels, level)
		}
		if c.Adaptive {
			e.SettledOn, e.SettledFromTrial, _ = c.convergedRange(f.Name, tried)
		} else {
			c.setLargestDifference(&e, f, comparisons, winner)
		}
		e.Sentence = c.effectSentence(&e)
		switch {
		case e.Sentence != "":
		case meaningful == 0, math.IsNaN(e.differenceBound), f.lacksLevelOfLostTrial(tried):
			c.UnclearParams = append(c.UnclearParams, f.Name)
		case e.differenceBound < meaningful, c.isInertInLargeSweep(f.Name, list):
			c.NoEffectParams = append(c.NoEffectParams, f.Name)
		default:
			c.UnclearParams = append(c.UnclearParams, f.Name)
		}
		if e.Sentence != "" || e.SettledOn != "" || len(f.Labels) > 1 {
			c.Effects = append(c.Effects, e)
		}
	}
	slices.SortStableFunc(c.Effects, func(a, b Effect) int {
		return cmp.Or(cmp.Compare(min(len(b.Sentence), 1), min(len(a.Sentence), 1)), cmp.Compare(b.Difference, a.Difference))
	})
}

// smallestMeaningfulEffect returns half the standard deviation of the results of the better half of the compared configurations. A very bad
// level of one parameter thus cannot hide the effect of another. It returns 0 if trials were stopped early, failed or diverged, because the
// survivors of good and bad levels are alike. A large sweep may lose 1% of its configurations.
func (c *Conclusion) smallestMeaningfulEffect(tried, compared []*Configuration) float64 {
	tolerated := 0
	if len(tried) >= minLargeSweep {
		tolerated = len(tried) / 100
	}
	if count(tried, (*Configuration).hasLostTrials) > tolerated || (c.StoppedEarly > 0 && !c.AllStoppedEarly) {
		return 0
	}
	var values []float64
	for _, s := range c.betterHalf(compared) {
		values = append(values, s.values...)
	}
	_, sd, _ := results.MeanWithInterval(values)
	return sd / 2
}

func (c *Conclusion) betterHalf(list []*Configuration) []*Configuration {
	bestFirst := slices.SortedStableFunc(slices.Values(list), func(a, b *Configuration) int {
		return cmp.Compare(c.Goal.Cost(float64(a.Mean)), c.Goal.Cost(float64(b.Mean)))
	})
	return bestFirst[:(len(bestFirst)+1)/2]
}

// minLargeSweep is the number of configurations from which a sweep is large.
const minLargeSweep = 1000

// isInertInLargeSweep reports whether an analysis of variance finds no effect among the better half of a large sweep. With many levels,
// the largest difference that chance gives may exceed a meaningful effect even after thousands of trials.
func (c *Conclusion) isInertInLargeSweep(name string, list []*Configuration) bool {
	if len(list) < minLargeSweep {
		return false
	}
	levels := c.newFactor(name, c.betterHalf(list), false).levels
	var all []float64
	within := 0.0
	for _, level := range levels {
		if len(level) < minPerLevel {
			return false
		}
		from := len(all)
		for _, s := range level {
			all = append(all, float64(s.Mean))
		}
		within += stat.Variance(all[from:], nil) * float64(len(level)-1)
	}
	if len(levels) < 2 {
		return false
	}
	test := distuv.F{D1: float64(len(levels) - 1), D2: float64(len(all) - len(levels))}
	fStatistic := (stat.Variance(all, nil)*float64(len(all)-1) - within) / test.D1 / (within / test.D2)
	return isFinite(fStatistic) && test.Survival(max(fStatistic, 0)) > significanceLevel
}

func (s *Configuration) hasLostTrials() bool { return s.Failed+s.Diverged > 0 }

// lacksLevelOfLostTrial reports whether a value of the parameter has only trials that failed or diverged, which is an effect.
func (f *Factor) lacksLevelOfLostTrial(tried []*Configuration) bool {
	return slices.ContainsFunc(tried, func(s *Configuration) bool {
		v, _ := s.Params.Get(f.Name)
		return s.hasLostTrials() && f.Level(v) < 0
	})
}

// IsFullFactorial reports whether the results come from a grid of several parameters in which all values of a parameter have equally many
// configurations, each trained to its end. Only then can the means of its [Level]s be compared.
func (c *Conclusion) IsFullFactorial() bool {
	lacksResult := slices.ContainsFunc(c.Configurations, func(s *Configuration) bool { return s.Count == 0 || s.hasSurvivorBias })
	hasGaps := lacksResult || c.StoppedEarly > 0 || (c.file.Space != nil && len(c.file.Space.Constraints()) > 0)
	if !c.isGrid || hasGaps || c.Parts != nil || len(c.Effects) < 2 {
		return false
	}
	tried := slices.DeleteFunc(slices.Clone(c.Configurations), c.isBaselineWithScriptDefaults)
	for _, e := range c.Effects {
		groups := groupBy(tried, func(s *Configuration) string { return paramValuesKey(s.Params, e.Parameter) })
		if slices.ContainsFunc(groups, func(group []*Configuration) bool { return len(group) != len(groups[0]) }) {
			return false
		}
	}
	return true
}

// setLargestDifference finds the largest significant difference between two levels, and checks whether anything contradicts it.
func (c *Conclusion) setLargestDifference(e *Effect, f *Factor, comparisons int, winner *Configuration) {
	var largest Estimate
	better, worse := -1, -1
	var bounds []float64
	for a := range f.Labels {
		for b := range a {
			d := f.Difference(a, b)
			bounds = append(bounds, math.Abs(d.Value)+d.HalfWidth(1)) // all pairs must pass, so no correction is needed
			if d.isSignificant(comparisons) && math.Abs(d.Value) > math.Abs(largest.Value) {
				largest = d
				better = a
				worse = b
				if c.Goal.Cost(d.Value) > 0 {
					better, worse = b, a
				}
			}
		}
	}
	if bounds != nil {
		e.differenceBound = slices.Max(bounds)
	}
	// loses reports whether level a is significantly worse than level b with some values of the other parameters.
	loses := func(a, b, among int) bool {
		return c.ranking.noise.freedom > 0 && slices.ContainsFunc(f.pairs, func(row []*Configuration) bool {
			x, y := row[a], row[b]
			return x != nil && y != nil && c.Goal.Better(float64(y.Mean), float64(x.Mean)) && meanDifference(x, y).isSignificant(among*len(f.pairs))
		})
	}
	orderReverses := func(a, b int) bool { return loses(a, b, comparisons) && loses(b, a, 1) }
	if better < 0 { // no difference is significant
		e.allLevelsEqual = f.IsPaired() && !slices.ContainsFunc(f.pairs, func(row []*Configuration) bool {
			row = slices.DeleteFunc(slices.Clone(row), func(s *Configuration) bool { return s == nil })
			return slices.ContainsFunc(row, func(s *Configuration) bool { return s.Mean != row[0].Mean })
		})
		for a := range f.Labels {
			for b := range a {
				e.Interacts = e.Interacts || orderReverses(a, b) || orderReverses(b, a)
			}
		}
		return
	}
	e.Better, e.Worse = f.Labels[better], f.Labels[worse]
	e.Difference, e.CI = NullFloat(math.Abs(largest.Value)), NullFloat(largest.HalfWidth(comparisons))
	e.Pairs = len(f.Pairs(better, worse))
	e.Interacts = loses(better, worse, 1)
	e.onlyInBestValues = largest.isOnlyInBestValues()
	e.infeasibleCount = count(f.levels[better], func(s *Configuration) bool { return s.InfeasibleTrials > 0 })
	e.configurationCount = len(f.levels[better])
	if largest.Unit != "trial" {
		e.basis = fmt.Sprintf("%d %ss", largest.N, largest.Unit)
	}

	// The winner may have another level than the one that is better on average.
	v, _ := winner.Params.Get(f.Name)
	if level := f.Level(v); level >= 0 && level != better && winner.InfeasibleTrials == 0 {
		tuned, candidates := f.DifferenceOfBest(level, better)
		ahead := tuned.B.InfeasibleTrials == 0 && c.Goal.Cost(tuned.Value) < 0 && tuned.isSignificant(candidates)
		e.Interacts = e.Interacts || ahead
		if ahead || (level == worse && e.infeasibleCount == 0) {
			e.winnerLevel = labelOf(v)
		}
	}
}

// effectSentence returns the sentence for an effect, or "" if the trials show nothing.
func (c *Conclusion) effectSentence(e *Effect) string {
	sentence := c.namer.displayName(e.Parameter)
	better := "better"
	if e.PartName != "" {
		sentence += " for " + c.Label
	}
	if e.constants != "" {
		sentence += " with " + e.constants
	}
	if len(c.Goals) > 0 { // what is better for one objective may be worse for another
		better += " in " + c.namer.displayName(c.Metric)
	}
	switch {
	case e.allLevelsEqual:
		sentence += ": all values gave the same " + c.namer.displayName(c.Metric)
	case e.Better != "" && c.IdenticalSeeds && e.basis == "":
		sentence += fmt.Sprintf(": %s is %s %s than %s", e.Better, results.FormatNumber(float64(e.Difference)), better, e.Worse)
	case e.Better != "":
		sentence += fmt.Sprintf(": %s is %s %s than %s", e.Better, PlusMinus(float64(e.Difference), float64(e.CI)), better, e.Worse)
	case e.Interacts:
		sentence += ": which value is " + better + " depends on the other parameters"
	default:
		return ""
	}
	return sentence + c.effectCaveats(e)
}

// IsPlainDifference reports whether an effect is a difference between two levels, without caveats.
func (c *Conclusion) IsPlainDifference(e *Effect) bool {
	return e.Better != "" && !e.allLevelsEqual && c.effectCaveats(e) == ""
}

func (c *Conclusion) effectCaveats(e *Effect) (text string) {
	if e.basis != "" {
		text += " (across " + e.basis + ")"
	}
	if e.Step > 0 {
		text += earlyStepCaveat(e.Step)
	}
	switch {
	case e.winnerLevel != "" && e.Interacts:
		text += " on average, but the parameters interact, and the best configuration has " + e.winnerLevel
	case e.winnerLevel != "":
		text += " on average, but the best configuration has " + e.winnerLevel + ", so the parameters may interact"
	case e.Better != "" && e.Interacts:
		text += " on average, but the parameters interact, and it is worse in some configurations"
	}
	if e.infeasibleCount > 0 {
		text += fmt.Sprintf("; with %s, the constraint %s is violated in %d of %s", e.Better, c.constraints, e.infeasibleCount, plural.Count(e.configurationCount, "configuration"))
	}
	if e.onlyInBestValues {
		text += "; this holds for best values, but not for last values"
	}
	return text
}

func earlyStepCaveat(step int64) string {
	return fmt.Sprintf(" at step %d, which shows only early progress", step)
}

// EffectSentences returns the sentences about effects, followed by those about the parameters for which none was found.
func (c *Conclusion) EffectSentences() (sentences []string) {
	for _, e := range c.Effects {
		if e.Sentence != "" {
			sentences = append(sentences, e.Sentence)
		}
	}
	return append(sentences, c.effectNotes()...)
}

// effectNotes returns the sentences about the parameters that have no meaningful effect, and about those that need more trials.
func (c *Conclusion) effectNotes() (notes []string) {
	if c.Adaptive {
		return nil
	}
	list := func(names []string) string { return c.namer.labels.OfList(strings.Join(names, ", ")) }
	if _, names := c.splitByProvenImportance(c.NoEffectParams); names != nil {
		bound, caveat := 0.0, ""
		for _, part := range c.PartsOrSelf() {
			for _, e := range part.Effects {
				if !slices.Contains(names, e.Parameter) {
					continue
				}
				bound = max(bound, e.differenceBound)
				if e.Step > 0 {
					caveat = earlyStepCaveat(e.Step)
				}
			}
		}
		metric, factor := c.namer.labels.Of(c.Metric)
		notes = append(notes, fmt.Sprintf("No effect was found for %s: the mean %s differs by at most %s between values%s",
			list(names), metric, results.FormatDigits(factor*bound, 2), caveat))
	}
	proven, unproven := c.splitByProvenImportance(c.UnclearParams)
	if proven != nil {
		notes = append(notes, "There are too few trials to tell the best value of "+list(proven))
	}
	if unproven != nil {
		notes = append(notes, "There are too few trials to tell the effect of "+list(unproven))
	}
	return notes
}

// splitByProvenImportance separates the parameters whose importance proves an effect that no pair of levels shows, such as an interaction.
func (c *Conclusion) splitByProvenImportance(names []string) (proven, unproven []string) {
	for _, name := range names {
		if slices.ContainsFunc(c.Importances().Parameters, func(p Importance) bool { return p.Parameter == name && p.Low > 0 }) {
			proven = append(proven, name)
		} else {
			unproven = append(unproven, name)
		}
	}
	return proven, unproven
}
