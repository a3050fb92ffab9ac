package localrun

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/plural"
	"swath/internal/suggest"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// This file continues a sweep whose file has other ranges, values or objectives, so that its trials are not trained again.

// newSearch is how a sweep continues.
type newSearch struct {
	target Target
	file   *sweepfile.File
}

// obstacle says why a sweep does not continue. The text is empty if that is obvious.
type obstacle struct {
	text           string
	hasOtherInputs bool // so its results are not worth reusing either
}

// planNewSearch returns how the sweep of t continues with a file that changes only its search. If it must not, it returns nil, and the
// obstacle. f is the file as a version of the sweep.
func planNewSearch(ctx context.Context, cl *home.Client, f *sweepfile.File, st *sweeps.SweepStatus, t Target, changes sweeps.Changes) (_ *newSearch, found obstacle, err error) {
	isInterrupted := !t.ended && cl.Offline
	mayChange := t.ended || (isInterrupted && !t.change.ChangesSpace) // the interrupted trials may be outside the new space
	if !mayChange || st.Counts.Finished == 0 || !sweepfile.IsSubmittedByUser(cl, st) {
		return nil, found, nil
	}
	var trials []*sweeps.Trial
	if err := cl.Trials(ctx, string(st.ID), func(t *sweeps.Trial) bool { trials = append(trials, t); return true }); err != nil {
		return nil, found, err
	}
	inputs := describeOtherInputs(st, changes)
	text := cmp.Or(inputs, describeEarlyEnd(f.Spec, st, t), describeOtherSettings(f, st, t), describeWinnerOutside(ctx, cl, f, t, trials))
	if text != "" {
		return nil, obstacle{text, inputs != ""}, nil
	}

	t.Resumed = true
	if !t.ended { // it has the rest of its trials and time
		return &newSearch{t, f}, found, nil
	}
	t.startsSearch = true
	for _, trial := range trials {
		// A grid skips the configurations that it has had, but a new sweep would have their results.
		lacksResult := trial.State != sweeps.TrialFinished && !trial.IsSetAside()
		if lacksResult && f.Spec.Method == spec.Grid && f.Plan.HasConfiguration(trial.Params) {
			t.unfinishedTrials = append(t.unfinishedTrials, trial.Index)
		}
	}
	if st.Counts.Failed > 0 && t.unfinishedTrials == nil {
		t.firstOwnTrial = st.Next
	}
	return &newSearch{t, f.WithRunCapAfter(st.DispatchedTrials - st.TrialsBeforeSearch)}, found, nil
}

// describeEarlyEnd says why a sweep would not get the trials of a new one; "" if it would.
func describeEarlyEnd(file *spec.Spec, st *sweeps.SweepStatus, t Target) string {
	switch {
	case file.Method == spec.Hyperband, file.Method == spec.PBT:
		return fmt.Sprintf("method %s has a fixed schedule", file.Method)
	case file.Patience > 0 && t.ended:
		return "its earlier trials would count for `patience`"
	case st.TargetReached && !t.change.ChangesObjective:
		return "it has reached its target"
	}
	return ""
}

// searchKeys are the keys that a line writes for its search.
var searchKeys = []string{"name", "description", "parameters", "baseline", "metric", "metrics", "run_cap", "time_limit"}

// describeOtherSettings names the settings in which another file differs from the sweep's own; "" for none. A later line may lack some
// of the user's edits to the first line's file, and must not take them from the sweep.
func describeOtherSettings(f *sweepfile.File, st *sweeps.SweepStatus, t Target) string {
	own, _ := os.ReadFile(sweepfile.PathOf(st.Sweep)) // without it, all its settings differ
	written := spec.DigestKeys(own)
	keys := slices.DeleteFunc(slices.Clone(t.change.Keys), func(key string) bool {
		return slices.Contains(searchKeys, key) || (len(own) > 0 && !written.DifferAt(f.Written, key))
	})
	if len(keys) == 0 || f.Path == st.File {
		return ""
	}
	return fmt.Sprintf("%s differs from %s in %s too", f.DisplayName(), st.File, plural.List(keys))
}

// describeOtherInputs says why the results of new trials may not be comparable with a sweep's; "" if nothing suggests that.
func describeOtherInputs(st *sweeps.SweepStatus, changes sweeps.Changes) string {
	if reason := changes.ReasonToStartAnew(sweeps.ActionWiden); reason != "" {
		return "it " + reason
	}
	if st.HasMixedResults() {
		return "its results are mixed"
	}
	return ""
}

// describeWinnerOutside names a trial that the file does not have, and that could win; "" for none. With another objective, or without one
// winner, that is any finished trial.
func describeWinnerOutside(ctx context.Context, cl *home.Client, f *sweepfile.File, t Target, trials []*sweeps.Trial) string {
	isOutside := func(trial *sweeps.Trial) bool {
		return trial.State == sweeps.TrialFinished && !f.Plan.HasConfiguration(trial.Params)
	}
	if best, err := cl.FindTrials(ctx, string(t.ID)+"/best"); err == nil && !t.change.ChangesObjective {
		winner := best[0]
		for _, trial := range slices.Backward(trials) { // the file need not have an added seed, or a longer training
			if winner.Origin.Kind != "" && trial.Index == winner.Origin.Parent {
				winner = trial
			}
		}
		if isOutside(winner) {
			return fmt.Sprintf("its winner, trial %d, is outside the new search space", best[0].Index)
		}
		return ""
	}
	i := slices.IndexFunc(trials, func(trial *sweeps.Trial) bool { return trial.Origin.Kind == "" && isOutside(trial) })
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("its trial %d could win, and is outside the search space", trials[i].Index)
}

// beginNewSearch runs the trials that the edit has given to an ended sweep.
func (a *Runner) beginNewSearch(ctx context.Context, cl *home.Client, f *sweepfile.File, t Target, st *sweeps.SweepStatus) error {
	a.Note("%s continues after its %s, with the changes to %s; to start afresh, pass --name",
		t.Name, console.TrialCount(st.TrialsBeforeSearch), t.describeChangedKeys())
	if err := a.resendChangedFiles(ctx, cl, f, t, st); err != nil || st.State.Terminal() {
		return err
	}
	_, err := cl.Resume(ctx, string(t.ID))
	return err
}

// describeChangedKeys lists the keys in which the file differs from the sweep, except those that differ with every new search.
func (t Target) describeChangedKeys() string {
	return plural.List(slices.DeleteFunc(slices.Clone(t.change.Keys), func(key string) bool { return key == "name" || key == "run_cap" }))
}

// checkSpelling refuses an objective that no trial of a sweep has, if they have a metric with a similar name. A new sweep would not have it either.
func checkSpelling(ctx context.Context, cl *home.Client, sw *sweeps.Sweep, objectives []string) error {
	trials := func(visit func(*sweeps.Trial) bool) error { return cl.ExportTrials(ctx, sw.ID, true, visit) }
	choice, _ := sweeps.ChooseObjective(trials, false) // after an error, no name is similar
	for _, name := range objectives {
		if near := suggest.Closest(name, choice.Printed); near != "" && !slices.Contains(choice.Printed, name) {
			return fmt.Errorf("%w: the trials of %s have no value of %s; did you mean %s?\nhint: correct the objective's name, or start a new sweep with --name",
				sweeps.ErrInvalid, sw.Name, name, near)
		}
	}
	return nil
}
