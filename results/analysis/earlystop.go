package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// This file has what the summary says about early stopping and successive halving: how much compute they saved, and whether the early
// values by which they judged predicted the final ranks.

// ComputeSavings estimates the compute that early stopping or successive halving saved, compared with training the same configurations
// to the end.
type ComputeSavings struct {
	Share   float64 `json:"share"` // of the steps or epochs, from 0 to 1
	Seconds float64 `json:"seconds"`
}

// usesSuccessiveHalving reports whether the sweep trains most configurations only for a small budget.
func (c *Conclusion) usesSuccessiveHalving() bool {
	return c.roles.budgetParams != nil && c.file.Method != spec.PBT
}

// estimateSavings returns nil if nothing was saved, or if no trial shows how long a full training is.
func (c *Conclusion) estimateSavings() *ComputeSavings {
	var spent, full float64 // in steps or units of the budget
	var elapsed time.Duration
	finished := slices.DeleteFunc(slices.Clone(c.rows), func(r results.Row) bool { return r.State != sweeps.TrialFinished })
	switch {
	case c.usesSuccessiveHalving():
		for i := range finished { // a promoted trial may have started from scratch, so it counts in full
			spent += c.roles.budget(&finished[i])
		}
		full = c.ranking.budget * float64(len(c.roles.dropSupersededTrials(finished)))
	case c.file.EarlyTerminate != nil && c.StoppedEarly > 0:
		// Of the complete trials, per unit of their length parameter. After an edit or an extension, only some trials may have one.
		steps := map[string][]float64{}
		for i := range finished {
			if r := &finished[i]; !r.IsStoppedEarly() && r.LastStep > 0 {
				name, length := trainingLength(r)
				steps[name] = append(steps[name], float64(r.LastStep)/length)
			}
		}
		typical := map[string]float64{}
		for name, list := range steps {
			typical[name] = results.Quantile(list, 0.5)
		}
		for i := range finished {
			r := &finished[i]
			reached := float64(max(r.LastStep, 1))
			spent += reached
			if r.IsStoppedEarly() {
				name, length := trainingLength(r)
				reached = max(reached, typical[name]*length)
			}
			full += reached
		}
	}
	if !(full > spent) {
		return nil
	}
	// The time per step comes from the longest trials, of which startup is the smallest part.
	units := 0.0
	for i := range finished {
		if r := &finished[i]; c.usesSuccessiveHalving() && !c.IsUnpromoted(r) {
			elapsed += r.Duration
			units += c.ranking.budget
		} else if !c.usesSuccessiveHalving() && !r.IsStoppedEarly() {
			elapsed += r.Duration
			units += float64(r.LastStep)
		}
	}
	return &ComputeSavings{Share: 1 - spent/full, Seconds: elapsed.Seconds() / max(units, 1) * (full - spent)}
}

// trainingLength returns a trial's length parameter, such as epochs, and its value; no name and 1 if it has none or several.
func trainingLength(r *results.Row) (name string, length float64) {
	if lengths := search.LengthParameters(r.Params); len(lengths) == 1 {
		for name, n := range lengths {
			return name, float64(max(n, 1))
		}
	}
	return "", 1
}

// savingSentences says what early stopping saved.
func (c *Conclusion) savingSentences() []string {
	s := c.Savings
	if s == nil || s.Share < 0.01 {
		return nil
	}
	sentence := fmt.Sprintf("Early stopping saved about %.0f%% of the training", min(100*s.Share, 99))
	if c.usesSuccessiveHalving() {
		sentence = fmt.Sprintf("Successive halving saved at least %.0f%% of the training", math.Floor(100*s.Share))
	}
	switch {
	case s.Seconds >= 2*3600:
		sentence += fmt.Sprintf(" (%.0f hours of trial time)", s.Seconds/3600)
	case s.Seconds >= 120:
		sentence += fmt.Sprintf(" (%.0f minutes of trial time)", s.Seconds/60)
	}
	return []string{sentence + "."}
}

// earlyAndFinalCost is a configuration's early value and, if it was trained to the end, its result. Smaller is better.
type earlyAndFinalCost struct {
	trial        int64
	early, final float64 // final is NaN if it is unknown
}

// setEarlyRankWarningFromStep compares the values by trial at the first step where a trial was stopped with the final results.
func (c *Conclusion) setEarlyRankWarningFromStep(values map[int64]float64) {
	if ranksByEarlyValues, _ := spec.Guard(c.file.EarlyTerminate); !ranksByEarlyValues {
		return
	}
	const fix = "raise `min_iter` in `early_terminate`"
	for _, part := range append(slices.Clip(c.Parts), c) {
		if part.Parts == nil {
			part.EarlyRankWarning = earlyRankWarning(part.earlyAndFinalCosts(values), fmt.Sprint("step ", c.ranking.commonStep), fix)
		}
		if part.leadSentence != "" {
			part.composeText()
		}
	}
}

// earlyAndFinalCosts returns the mean early value and the result of each configuration.
func (c *Conclusion) earlyAndFinalCosts(values map[int64]float64) (list []earlyAndFinalCost) {
	for _, s := range c.Configurations {
		costs := earlyAndFinalCost{trial: s.Trials[0], final: math.NaN()}
		n := 0.0
		for _, index := range s.Trials {
			if v, has := values[index]; has && isFinite(v) {
				costs.early += c.Goal.Cost(v)
				n++
			}
		}
		if s.Count > 0 && !c.AllStoppedEarly {
			costs.final = c.Goal.Cost(float64(s.Mean))
		}
		costs.early /= n
		if n > 0 {
			list = append(list, costs)
		}
	}
	return list
}

// setEarlyRankWarningFromBudgets compares the results at the smallest budget of a multi-fidelity search with those at the largest.
func (c *Conclusion) setEarlyRankWarningFromBudgets() {
	if !c.usesSuccessiveHalving() || c.Goal == "" {
		return
	}
	smallest, _ := results.AsNumber(c.file.Budget.Rungs[0])
	var list []earlyAndFinalCost
	for _, rows := range groupBy(c.rows, func(r results.Row) string { return c.roles.configurationKey(r.Params) }) {
		costs := earlyAndFinalCost{early: math.NaN(), final: math.NaN()}
		for i := range rows {
			switch v, ok := c.ranking.resultOf(&rows[i]); {
			case !ok: // no result
			case c.roles.budget(&rows[i]) == smallest:
				costs.early = c.Goal.Cost(v)
			case c.roles.budget(&rows[i]) == c.ranking.budget:
				costs.trial = rows[i].Index
				costs.final = c.Goal.Cost(v)
			}
		}
		if isFinite(costs.early) {
			list = append(list, costs)
		}
	}
	fix := "raise the minimum of " + c.roles.budgetParams[0]
	if c.file.Method == spec.ASHA && !c.file.Budget.Guard {
		fix = "set `guard: true` in `budget`, or " + fix
	}
	c.EarlyRankWarning = earlyRankWarning(list, c.namer.displayName(c.roles.budgetParams[0])+" "+results.FormatNumber(smallest), fix)
}

// earlyRankWarning returns a warning if early ranks do not predict final ranks: the winner was in the worse half early on, or the
// complete configurations were mostly in the reverse order. The complete ones are a narrow selection, so a merely weak
// correlation is normal.
func earlyRankWarning(list []earlyAndFinalCost, when, fix string) string {
	complete := slices.DeleteFunc(slices.Clone(list), func(r earlyAndFinalCost) bool { return math.IsNaN(r.final) })
	if len(complete) < 2 || len(list) < 5 {
		return ""
	}
	slices.SortStableFunc(complete, func(a, b earlyAndFinalCost) int { return cmp.Compare(a.final, b.final) })
	early := make([]float64, len(complete))
	for i, r := range complete {
		early[i] = r.early
	}
	winner := complete[0]
	n := float64(len(complete))
	ahead := count(list, func(r earlyAndFinalCost) bool { return r.early < winner.early })
	chance := 1.64 * math.Sqrt(2*(2*n+5)/(9*n*(n-1))) // the one-sided 5% bound of Kendall's τ for unrelated ranks
	overtook := winner.final < complete[len(complete)-1].final && winner.early > slices.Min(early)
	if !overtook {
		return ""
	}
	wasInBetterHalf := 2*ahead < len(list)
	if wasInBetterHalf && search.KendallTau(early) > -chance {
		return ""
	}
	return fmt.Sprintf("Early ranks do not predict final ranks: trial %d ranked %d of %d at %s, but is the best at the end. Better configurations may have been stopped; %s.",
		winner.trial, ahead+1, len(list), when, fix)
}

func (c *Conclusion) earlyRankNote() string { return c.EarlyRankWarning }
