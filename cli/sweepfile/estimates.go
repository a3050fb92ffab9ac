package sweepfile

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"swath/cli/console"
	"swath/results"
	"swath/sweeps"
	"swath/trainer/builtin"
)

// SecondsToDuration converts seconds to a duration, capped at the maximum duration.
func SecondsToDuration(s float64) time.Duration {
	if s >= math.MaxInt64/float64(time.Second) {
		return math.MaxInt64
	}
	return time.Duration(s * float64(time.Second))
}

// DescribeCost describes the cost of the sweep for a given trial duration and number of slots.
func (f *File) DescribeCost(trial time.Duration, slots int) string {
	if limit := f.Spec.MaxConcurrentTrials; limit > 0 {
		slots = min(slots, limit)
	}
	trialSeconds := trial.Seconds()
	var b strings.Builder
	fmt.Fprintf(&b, "trials of %s, %d at a time: ", console.FineDuration(trial), slots)
	if f.Count.Bounded && f.Count.Exact {
		totalSeconds := trialSeconds * float64(f.Count.Trials)
		rounds := math.Ceil(float64(f.Count.Trials) / float64(slots))
		take := "take"
		if f.Count.Trials == 1 {
			take = "takes"
		}
		fmt.Fprintf(&b, "%s %s %s", console.TrialCount(f.Count.Trials), take, console.Duration(SecondsToDuration(rounds*trialSeconds)))
		if gpus := f.MeanGPUs(); totalSeconds*gpus >= 180 { // less would print as 0.0 hours
			fmt.Fprintf(&b, " and %.1f GPU hours", totalSeconds*gpus/3600)
		}
	} else {
		fmt.Fprintf(&b, "a day is enough for %s", console.TrialCount(f.trialsWithin(24*time.Hour, trial, slots)))
	}
	if soft := f.Spec.SoftTimeLimit; soft > 0 {
		lastEnd := (soft - 1).Truncate(trial) + trial // of the last trial that starts in time
		lastEnd = min(lastEnd, cmp.Or(f.Spec.TimeLimit, lastEnd))
		fmt.Fprintf(&b, "; the soft time limit of %s is enough for %s", console.Duration(soft), console.TrialCount(f.trialsWithin(lastEnd, trial, slots)))
	} else if limit := f.Spec.TimeLimit; limit > 0 {
		fmt.Fprintf(&b, "; the time limit of %s is enough for %s", console.Duration(limit), console.TrialCount(f.trialsWithin(limit, trial, slots)))
	}
	return b.String()
}

// trialsWithin is how many trials fit into a time.
func (f *File) trialsWithin(limit, trial time.Duration, slots int) int64 {
	n := int64(limit/trial) * int64(slots)
	if f.Count.Bounded {
		n = min(n, f.Count.Trials)
	}
	return n
}

// epochParamNames are the names of parameters that say for how many epochs a program trains.
var epochParamNames = []string{"epochs", "num_epochs", "n_epochs", "max_epochs", "num_train_epochs", "nepochs"}

// epochCount returns for how many epochs a trial trains; 0 if nothing tells.
func (f *File) epochCount(p sweeps.Params) float64 {
	for _, name := range epochParamNames {
		v, has := p[name]
		if !has {
			v = f.numericDefault(name)
		}
		switch n := v.(type) {
		case int64:
			return float64(n)
		case float64:
			return n
		}
	}
	return 0
}

// numericDefault returns the value of an option that is no parameter: that of the command, or else the default; nil if there is none.
func (f *File) numericDefault(name string) any {
	if t, ok := builtin.Lookup(f.Spec.Trainer); ok {
		for _, p := range t.Params {
			if p.Name == name {
				return sweeps.IntIfIntegral(p.Default)
			}
		}
		return nil
	}
	text, isInCommand := f.script().Parse(f.Spec.Task().Command).Value(name)
	if !isInCommand {
		text, _ = f.script().OptionDefault(name)
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return nil
	}
	return n
}

// ExpectedValueCount returns how many values of the objective a running trial will report, if it reports one per epoch, and otherwise 0.
func (f *File) ExpectedValueCount(t *sweeps.Trial) int64 {
	s := t.Metrics[f.Spec.Objective.Name]
	all := int64(math.Ceil(f.epochCount(t.Params)))
	isPerEpoch := s.Count > 2 && (s.LastStep == s.Count || s.LastStep == s.Count-1) // a program may print more often than once an epoch
	if s.Count > all || (f.Spec.Trainer == "" && !isPerEpoch) {
		return 0
	}
	return all
}

// Chain describes the trials that continue each other, as seen from one of them.
type Chain struct {
	Predecessors, Successors int64   // the numbers of earlier and later trials
	Growth                   float64 // the length of the last trial's training, divided by that of this one
}

// ChainOf returns the chain of a trial. Without the key continue, it has only that trial.
func (f *File) ChainOf(t *sweeps.Trial) Chain {
	chain := Chain{Growth: 1}
	if f.Spec.Continue == "" || t.Origin.Kind != "" {
		return chain
	}
	for i, ok := f.Plan.ChainPrev(t.Index); ok; i, ok = f.Plan.ChainPrev(i) {
		chain.Predecessors++
	}
	last := t.Index
	for i, ok := f.Plan.ChainNext(last); ok; i, ok = f.Plan.ChainNext(i) {
		chain.Successors++
		last = i
	}
	length := func(p sweeps.Params) float64 {
		v, _ := p.Get(f.Spec.Continue)
		n, _ := results.AsNumber(v)
		return n
	}
	if end, err := f.Plan.At(last); err == nil && length(t.Params) > 0 {
		chain.Growth = length(end.Params) / length(t.Params)
	}
	return chain
}
