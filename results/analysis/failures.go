package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat/combin"

	"swath/results"
	"swath/sweeps"
)

// failurePatternsNote names the parameter values that separate the configurations with an error from those that finished.
func (c *Conclusion) failurePatternsNote() string {
	if c.Parts != nil {
		return "" // each part has its own note
	}
	// Seeds are no independent evidence, so configurations count instead of trials.
	hasFinished := map[int64]bool{}
	for _, r := range c.rows {
		hasFinished[r.Index] = r.State == sweeps.TrialFinished
	}
	var finished, failed, diverged []*Configuration
	for _, s := range c.Configurations {
		switch {
		case s.Failed == s.distinctTrialCount():
			failed = append(failed, s)
		case s.Diverged == s.distinctTrialCount():
			diverged = append(diverged, s)
		case slices.ContainsFunc(slices.Concat(s.Trials, s.OtherTrials), func(trial int64) bool { return hasFinished[trial] }):
			finished = append(finished, s)
		}
	}
	var sentences []string
	byError := groupBy(failed, func(s *Configuration) string { return sweeps.ErrorKind(s.failure) })
	for _, group := range byError {
		if pattern := c.failurePattern(group, slices.Concat(finished, diverged), 0.05/float64(len(byError))); pattern != "" {
			sentences = append(sentences, fmt.Sprintf("%d failed configurations have %s, and no finished one does.", len(group), pattern))
		}
	}
	if pattern := c.failurePattern(diverged, finished, 0.05); pattern != "" {
		sentences = append(sentences, fmt.Sprintf("%d diverged configurations have %s, and none with a result does.", len(diverged), pattern))
	}
	return strings.Join(sentences, " ")
}

// failurePattern returns conditions that all failed configurations meet and no finished one does, if that is significant at the level.
// An example is "optimizer=sgd, lr>=0.1".
func (c *Conclusion) failurePattern(failed, finished []*Configuration, level float64) string {
	// Random failures hit each set of k of the n configurations equally often. A parameter selects at most n/k such sets by a value, and
	// two by a threshold. Each further condition multiplies their number by about k times the number of parameters.
	k, n := float64(len(failed)), float64(len(failed)+len(finished))
	parameters := float64(len(c.VaryingParams))
	chance := parameters * (n/k + 2) / math.Exp(combin.LogGeneralizedBinomial(n, k))
	if k == 0 || chance > level {
		return ""
	}
	values, thresholds := c.sharedConditions(failed)
	// Any shared value may be a part of the cause, so all are named. Some threshold always fits, so only necessary ones are.
	patterns := [][]paramCondition{values}
	for _, a := range thresholds {
		patterns = append(patterns, append(slices.Clip(values), a))
	}
	for i, b := range thresholds {
		for _, a := range thresholds[:i] {
			patterns = append(patterns, append(slices.Clip(values), a, b))
		}
	}
	for _, pattern := range patterns {
		var texts []string
		others := slices.Clone(finished)
		for _, condition := range pattern {
			texts = append(texts, condition.text)
			others = slices.DeleteFunc(others, condition.excludes)
		}
		if len(others) == 0 && chance*math.Pow(k*parameters, float64(len(pattern)-1)) <= level {
			return strings.Join(texts, ", ")
		}
	}
	return ""
}

// paramCondition is a value of a parameter, or a threshold on it.
type paramCondition struct {
	text     string
	excludes func(*Configuration) bool
}

// sharedConditions returns the narrowest conditions that all configurations meet.
func (c *Conclusion) sharedConditions(list []*Configuration) (values, thresholds []paramCondition) {
	for _, name := range c.VaryingParams {
		value := func(s *Configuration) any { v, _ := s.Params.Get(name); return v }
		compare := func(a, b *Configuration) int { return results.CompareValues(value(a), value(b)) }
		// orders are the results of comparing a configuration with limit that satisfy the operator.
		condition := func(operator string, limit *Configuration, orders ...int) paramCondition {
			text := strings.Replace(c.namer.formatParams(limit.Params, []string{name}, nil), "=", operator, 1)
			return paramCondition{text, func(s *Configuration) bool { return value(s) == nil || !slices.Contains(orders, compare(s, limit)) }}
		}
		isNumber := func(s *Configuration) bool { _, is := results.AsNumber(value(s)); return is }
		low, high := slices.MinFunc(list, compare), slices.MaxFunc(list, compare)
		if value(low) != nil && compare(low, high) == 0 {
			values = append(values, condition("=", low, 0))
		} else if isNumber(low) && isNumber(high) {
			thresholds = append(thresholds, condition(">=", low, 0, 1), condition("<=", high, 0, -1))
		}
	}
	return values, thresholds
}
