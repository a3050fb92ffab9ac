package coordinator

import (
	"cmp"
	"maps"
	"slices"

	"swath/sweeps"
)

// joinedOutput is what rules find in the output of a whole training: an attempt, and those that it resumed or continued.
type joinedOutput struct {
	parsedOutput
	own     curveSet // the values of the latest attempt that printed each metric
	printed curveSet // the values of all attempts in turn, including those that a later attempt repeated
}

// readOutput is parseOutput for a whole training, in the units of the sweep. It omits the metrics that only other trials printed.
func (c *Coordinator) readOutput(ref sweeps.AttemptRef, rules []sweeps.MetricRule) (all joinedOutput, err error) {
	all = joinedOutput{own: curveSet{}, printed: curveSet{}}
	all.series, all.doubts, all.incomplete = curveSet{}, map[string]sweeps.Hint{}, map[string]bool{}
	if rules, err = c.inUnits(ref.Sweep, rules); err != nil {
		return all, err
	}
	attempts, err := c.training(ref)
	if err != nil {
		return all, err
	}
	printedBy := map[string]sweeps.TrialKey{}
	for _, attempt := range attempts {
		found, err := c.parseOutput(attempt, rules)
		if err != nil {
			return all, err
		}
		maps.Copy(all.doubts, found.doubts)
		for metric, own := range found.series {
			head, form := all.series[metric], found.forms[metric]
			isRetry := printedBy[metric] == attempt.TrialKey
			isResultOfShorter := !isRetry && len(head) == 1 && len(own) == 1 && own[0].Step != head[0].Step+1 // such as a test score
			hasSteps := form.Stepped || own[0].HasEpoch
			isSingle := slices.ContainsFunc(rules, func(r sweeps.MetricRule) bool { return r.Name == metric && (r.Last || r.Mean) })
			if isSingle || isResultOfShorter || len(head) > 0 && !hasSteps && c.startedOver(attempt, isRetry) {
				head = nil
			}
			all.series[metric] = joinCurves(head, own, form)
			all.incomplete[metric] = found.incomplete[metric] || all.incomplete[metric] && len(all.series[metric]) > len(own)
			all.own[metric], all.printed[metric], printedBy[metric] = own, append(all.printed[metric], own...), attempt.TrialKey
		}
	}
	maps.DeleteFunc(all.series, func(metric string, _ []sweeps.Point) bool { return printedBy[metric] != ref.TrialKey })
	for _, r := range rules {
		if r.Mean && len(all.series[r.Name]) > 0 && len(attempts) > 1 {
			if err := c.joinMean(attempts, r, &all); err != nil {
				return all, err
			}
		}
	}
	return all, nil
}

// joinMean replaces the mean that a resumed attempt printed with that of the whole training. It joins the text, because only that shows
// which folds were repeated.
func (c *Coordinator) joinMean(attempts []sweeps.AttemptRef, rule sweeps.MetricRule, all *joinedOutput) error {
	_, t, err := readRecords(c.store, attempts[len(attempts)-1].TrialKey)
	if err != nil || len(t.Checkpoints) == 0 {
		return err
	}
	var whole recordedOutput
	for _, attempt := range attempts {
		err = cmp.Or(err, c.withOutput(attempt, func(o *recordedOutput) error {
			for i, text := range o.text {
				whole.text[i] = append(append(whole.text[i], text...), '\n')
				whole.omits[i] = max(whole.omits[i], o.omits[i])
			}
			return nil
		}))
	}
	if err != nil {
		return err
	}
	found, err := c.applyRules(&whole, []sweeps.MetricRule{rule})
	if points := found.series[rule.Name]; len(points) > 0 {
		all.series[rule.Name], all.incomplete[rule.Name] = points, found.incomplete[rule.Name]
	}
	return err
}

// joinCurves appends an attempt's own values to those before it, without the ones that it repeats.
func joinCurves(head, own []sweeps.Point, form sweeps.PrintedForm) []sweeps.Point {
	first := own[0]
	isRepeated := func(p sweeps.Point) bool {
		switch {
		case first.HasEpoch && p.HasEpoch:
			return p.Epoch >= first.Epoch
		case form.Counted: // the steps show only whether it started over
			return form.Stepped && first.Step <= head[0].Step
		}
		return p.Step >= first.Step
	}
	joined, shift := slices.DeleteFunc(slices.Clone(head), isRepeated), int64(0)
	if len(joined) > 0 {
		shift = max(joined[len(joined)-1].Step+1-first.Step, 0)
	}
	for _, p := range own {
		p.Step += shift
		joined = append(joined, p)
	}
	return joined
}

// startedOver reports whether an attempt's recorded objective has only its own values, which output without steps does not show. If it
// printed no objective, only a retry is assumed to have started over.
func (c *Coordinator) startedOver(ref sweeps.AttemptRef, isRetry bool) bool {
	file, _ := c.currentSpec(ref.Sweep) // the caller has just read all of this
	recorded, _ := c.metrics.Summaries(ref)
	if file == nil {
		return isRetry
	}
	found, _ := c.parseOutput(ref, sweeps.WithFinalValues(file.ReadRules(), file.ReadsFinalValues()))
	printed := int64(len(found.series[file.ReadObjective()]))
	if printed == 0 {
		return isRetry
	}
	return recorded[file.ReadObjective()].Count <= printed
}

// confirms reports whether a recorded curve is what the rules find. It is then more exact than the joined
// one, because its worker knew which values came after the checkpoint.
func (o joinedOutput) confirms(metric string, recorded []sweeps.Point) bool {
	own, printed := o.own[metric], o.printed[metric]
	if len(printed) == len(own) || !endsWith(recorded, own) {
		return false
	}
	// The values of a trial that it continued may differ by now, because of a rerun.
	return len(recorded) == len(o.series[metric]) || sameValue(recorded[0], printed[0]) && isSampleOf(printed, recorded)
}

// beforeSingle returns the last value of the earlier attempts, if the latest one has printed only one, which may be a final value.
func (o joinedOutput) beforeSingle(metric string) []sweeps.Point {
	printed := o.printed[metric]
	if len(o.own[metric]) != 1 || len(printed) < 2 {
		return nil
	}
	return printed[len(printed)-2 : len(printed)-1]
}
