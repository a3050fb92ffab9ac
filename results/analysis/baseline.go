package analysis

import (
	"fmt"
	"slices"

	"swath/results"
)

// Baseline compares the best configuration with the sweep file's baseline.
type Baseline struct {
	Trials []int64   `json:"trials"` // the indices of the baseline's trials, one for each seed
	Mean   NullFloat `json:"mean"`   // null until it has a result
	// Gain is how much better the best configuration is, and 0 if none beat the baseline. GainCI is half of its 95% confidence
	// interval, and null without repeated seeds.
	Gain   NullFloat `json:"gain"`
	GainCI NullFloat `json:"gain_ci"`

	configuration *Configuration
}

// markBaseline marks the baseline among the ranked configurations. It returns nil if no trial has run it.
func (c *Conclusion) markBaseline() *Baseline {
	if c.file.Baseline == nil {
		return nil
	}
	var found *Configuration
	for _, s := range c.Configurations { // a baseline that was extended is another configuration, with later trials
		if c.file.IsBaseline(s.Params) && (found == nil || s.Trials[0] < found.Trials[0]) {
			found = s
		}
	}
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
	b.Gain, b.GainCI = b.configuration.Gap, b.configuration.GapCI
	if b.configuration.isLeader {
		b.Gain = 0
	}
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
	name := fmt.Sprintf("the baseline (trial %d, %s %s)", s.Trials[0], c.namer.displayName(c.Metric), results.FormatNumber(factor*float64(b.Mean)))
	gain := PlusMinus(factor*float64(b.Gain), factor*float64(b.GainCI))
	var sentence string
	switch {
	case s.Count == 0 && s.MissingTrialsText() == "":
		sentence = fmt.Sprintf("The baseline (trial %d) has no result yet.", s.Trials[0])
	case s.Count == 0:
		sentence = fmt.Sprintf("The baseline (trial %d) has no result: %s.", s.Trials[0], s.MissingTrialsText())
	case s.InfeasibleTrials > 0:
		sentence = fmt.Sprintf("A metric constraint excludes %s.", name)
	case !(b.Gain > 0):
		sentence = fmt.Sprintf("No configuration beat %s.", name)
	case s.IsContender && isFinite(float64(b.GainCI)):
		sentence = fmt.Sprintf("The best configuration is %s better than %s, which is not statistically significant.", gain, name)
	default:
		sentence = fmt.Sprintf("The best configuration is %s better than %s.", gain, name)
	}
	return []string{sentence}
}
