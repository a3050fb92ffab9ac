package sweeps

import (
	"maps"
	"slices"
)

// MaxTrialsForObjective is how many finished trials may lack a likely objective before swath stops looking.
const MaxTrialsForObjective = 100

// ObjectiveChoice is what the trials so far say about the objective of a sweep whose file leaves its metric open.
type ObjectiveChoice struct {
	// Objective has no name if there is none yet.
	Objective Objective
	// Trial is the last finished trial that was considered; nil if none has finished.
	Trial *Trial
	// Printed are the metrics of that trial, and Likely the [LikelyObjectives] among them.
	Printed, Likely []string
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
			c.Printed = slices.Sorted(maps.Keys(t.Metrics))
			c.Likely = LikelyObjectives(c.Printed)
		}
		return c.Likely == nil && finished < MaxTrialsForObjective
	})
	if err != nil || c.Trial == nil {
		return ObjectiveChoice{}, err
	}
	// A search cannot change its objective later, and a trial that ends early may have given up before its validation.
	c.AwaitsFirstTrial = isSearch && isFirstRunning && !slices.ContainsFunc(c.Likely, IsValidationMetric)
	if !c.AwaitsFirstTrial {
		c.Objective = LikelyObjective(c.Printed)
	}
	return c, nil
}
