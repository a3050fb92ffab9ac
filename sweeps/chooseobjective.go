package sweeps

import (
	"slices"
	"strings"

	"swath/internal/datasplit"
)

// MaxTrialsForObjective is how many finished trials may lack a likely objective before swath stops looking.
const MaxTrialsForObjective = 100

// ObjectiveChoice is what the trials so far say about the objective of a sweep whose file leaves its metric open.
type ObjectiveChoice struct {
	// Objective has no name if there is none yet.
	Objective Objective
	// Trial is the last finished trial that was considered; nil if none has finished.
	Trial *Trial
	// Printed are the metrics of that trial with the curves first, and Likely the [LikelyObjectives] among them.
	Printed, Likely []string
	// Undirected are the held-out scores whose goal is unknown, if the likely metrics are not held out. The user must choose then.
	Undirected []string
	// AwaitsFirstTrial says that the choice is put off until trial 0 has ended.
	AwaitsFirstTrial bool
}

// ChooseObjective picks the most likely metric of the first finished trial that has one. trials visits the trials of a sweep by their index.
func ChooseObjective(trials func(visit func(*Trial) bool) error, isSearch bool) (ObjectiveChoice, error) {
	var c ObjectiveChoice
	finished := 0
	isFirstRunning := false
	// A script may give up on a bad configuration before it prints a result, so later trials count too.
	err := trials(func(t *Trial) bool {
		if t.Index == 0 {
			isFirstRunning = t.State == TrialRunning
		}
		if t.State == TrialFinished {
			finished++
			c.Trial = t
			c.Printed = CurvesFirst(t.Metrics)
			c.Likely = LikelyObjectives(c.Printed)
		}
		return c.Likely == nil && finished < MaxTrialsForObjective
	})
	if err != nil || c.Trial == nil {
		return ObjectiveChoice{}, err
	}
	if !slices.ContainsFunc(c.Likely, isHeldOutMetric) {
		c.Undirected = slices.DeleteFunc(slices.Clone(c.Printed), func(name string) bool {
			return !isHeldOutMetric(name) || IsSpeedMetric(name) || isCountOrSetting(name, c.Trial.Metrics[name])
		})
	}
	// A search cannot change its objective later, and a trial that ends early may have given up before its validation.
	c.AwaitsFirstTrial = isSearch && isFirstRunning && !slices.ContainsFunc(c.Likely, IsValidationMetric)
	if !c.AwaitsFirstTrial && len(c.Undirected) == 0 {
		c.Objective = LikelyObjective(c.Printed)
	}
	return c, nil
}

// isHeldOutMetric reports whether a metric's name says that it was measured on validation or test data.
func isHeldOutMetric(metric string) bool {
	return slices.ContainsFunc(metricNameWords(metric), func(word string) bool { return splitPriority[datasplit.Of(word)] > 0 })
}

var countWords = strings.Fields(`n num count size step steps epoch epochs iter iters iteration iterations samples examples images items rows
	tokens batches episodes len length lengths minutes mins hours mem memory bytes mb mib gb gib`)

// isCountOrSetting reports whether a metric with the label of a data split is no score, such as val_samples=500, val=500 or val_ratio=0.1.
func isCountOrSetting(name string, values Summary) bool {
	words := strings.Split(NameWithoutSplit(name), "_")
	last := words[len(words)-1]
	isWhole := values.Last > 1 && values.Last == float64(int64(values.Last))
	isConstant := values.Count > 1 && values.Min == values.Max
	mayBeCount := isConstant || strings.HasSuffix(last, "s") || slices.Contains([]string{"", "set", "data", "dataset", "total", "correct"}, last)
	isCount := slices.Contains(countWords, last) || words[0] == "n" || words[0] == "num"
	isSetting := !slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(settingWords, word) })
	return isCount || isSetting || (isWhole && mayBeCount)
}
