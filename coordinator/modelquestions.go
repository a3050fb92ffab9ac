package coordinator

import (
	"fmt"
	"slices"

	"swath/internal/plural"
	"swath/sweeps"
)

const functionModelRemedy = "let the function save and load its model as `swath.path(NAME)`, which is separate for each trial"

// modelQuestionWarnings asks the user about the models from before the sweep that trials have used as their own.
func (c *Coordinator) modelQuestionWarnings(sw *sweeps.Sweep) sweeps.Warnings {
	questions := sw.ModelWatch.Questions
	if len(questions) == 0 {
		return nil
	}
	var refs []sweeps.AttemptRef
	for _, q := range questions {
		refs = append(refs, q.Ref)
	}
	trials, _ := c.TrialsAt(sw.ID, indicesOf(refs)) // after an error, no question is known to be open
	var indices []int64
	var paths []string
	var entries sweeps.Outputs
	isAccepted := true
	for _, t := range trials {
		for _, q := range questions {
			isWithdrawn := t.StartedOverSince(q.Ref.Attempt) || (t.IsDiscarded() && t.Unranked != sweeps.UnrankedSpoiled)
			if q.Ref.Index == t.Index && !isWithdrawn {
				indices, paths, entries = append(indices, t.Index), append(paths, q.Path), append(entries, q.Entry)
				isAccepted = isAccepted && t.State.Terminal() && t.Ended.Before(sw.MixAcceptedAt)
			}
		}
	}
	if indices == nil {
		return nil
	}
	indices, paths = slices.Compact(indices), slices.Compact(slices.Sorted(slices.Values(paths)))
	if parsed, err := c.specs.get(sw); err == nil {
		entries = slices.Concat(parsed.spec.Outputs, entries, sw.ModelWatch.Shared)
	}
	fix := sweeps.StartingModelHints(sw.Data, paths, entries)
	if questions[0].ByFunction {
		fix = "if it is left over from an earlier run, " + functionModelRemedy + "; hint: to start each trial from it, save under another name"
	}
	list := sweeps.Warnings{sweeps.NewWarning(sweeps.WarnUsersModel, fmt.Sprintf(
		"%s %s used %s, which no trial of this sweep had saved, as a checkpoint, and swath cannot tell a base model from a leftover; hint: %s",
		trialNoun(indices), plural.List(indexRanges(indices)), plural.List(paths), fix))}
	if isAccepted {
		return list
	}
	return append(list, withholdWinner(sw, "some trials may have had a head start")...)
}
