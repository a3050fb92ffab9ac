package coordinator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"swath/coordinator/dispatch"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
)

// A sweep has no winner while its results mix versions that changed behind the user's back. A user who fixes something, and then reruns,
// resumes or extends the sweep, has asked for the new version. So the user's commands divide the attempts into periods. Any mix within one
// period withholds the winner, and one between periods only if the winner itself may have profited from it.

// HasMixedResults is [sweeps.SweepStatus.HasMixedResults], without the cost of a whole status.
func (c *Coordinator) HasMixedResults(sw *sweeps.Sweep) bool {
	return c.recordedWarnings(sw).Has(sweeps.WarnMixedResults)
}

// withheldWinnerWarning returns the warning that withholds the winner, if the results need one. changes are the warnings that name the
// outdated trials.
func withheldWinnerWarning(sw *sweeps.Sweep, states []sweeps.CodeState, changes sweeps.Warnings, findWinners func(*sweeps.Sweep) ([]int64, error)) sweeps.Warnings {
	mayMix := slices.ContainsFunc(changes.Changes(), func(change sweeps.Change) bool {
		return sweeps.VerdictOn(change.Kind, sweeps.ActionCommand) == sweeps.VerdictWithhold
	})
	if (!mayMix && !sw.Warnings.Has(sweeps.WarnOldCode)) || sw.Counts.Finished+sw.Counts.Running < 2 {
		return nil
	}
	periodStarts := []time.Time{sw.MixAcceptedAt}
	for _, at := range sw.Commands.VersionRequests {
		if at.After(sw.MixAcceptedAt) {
			periodStarts = append(periodStarts, at)
		}
	}
	states = withStartVersions(states)
	var causes []string
	var until time.Time
	for _, from := range slices.Backward(periodStarts) {
		causes = append(causes, mixedSubjects(onlyStartedBetween(states, from, until), sw.Warnings.Has(sweeps.WarnEditApplied))...)
		until = from
	}
	if causes != nil {
		return withholdWinner(sw, plural.List(slices.Compact(slices.Sorted(slices.Values(causes))))+" changed while the sweep ran")
	}
	winners, _ := findWinners(sw) // without a ranking, there is no winner to withhold
	for _, winner := range winners {
		if reason := describeAdvantage(sw, states, periodStarts, winner); reason != "" {
			return withholdWinner(sw, fmt.Sprintf("the leading trial, %d, %s", winner, reason))
		}
	}
	return nil
}

// mixedSubjects names what differs between the results among some states. The code counts only if withCode is set.
func mixedSubjects(states []sweeps.CodeState, withCode bool) (subjects []string) {
	found := sweeps.CompareCode(states)
	for subject, isMixed := range map[string]bool{
		"the code": withCode && len(found.Version.Trials) > 0, "an input file": len(found.Inputs.Trials) > 0,
		"the data": found.HasOtherContent, "an imported package": len(found.Packages.Trials) > 0,
	} {
		if isMixed {
			subjects = append(subjects, subject)
		}
	}
	return slices.Sorted(slices.Values(subjects))
}

// describeAdvantage says how a winner differs from the results before the user's command; empty if it does not, or if the user has accepted that.
func describeAdvantage(sw *sweeps.Sweep, states []sweeps.CodeState, periodStarts []time.Time, winner int64) string {
	i := slices.IndexFunc(states, func(s sweeps.CodeState) bool { return s.Trial == winner && s.Use == sweeps.StateResult })
	if i < 0 || !states[i].Started.After(sw.MixAcceptedAt) {
		return ""
	}
	if sw.Warnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnOldCode }).MayAffectResultOf(winner) {
		return "resumed from a checkpoint of another version"
	}
	own, command := states[i], time.Time{}
	for _, at := range periodStarts {
		if at.Before(own.Started) {
			command = at
		}
	}
	if command.IsZero() {
		return ""
	}
	earlier := onlyStartedBetween(slices.Delete(slices.Clone(states), i, i+1), time.Time{}, command)
	if subjects := mixedSubjects(slices.Insert(earlier, 0, own), true); subjects != nil {
		return "ran with another version of " + plural.List(subjects) + " than earlier trials"
	}
	return ""
}

// withholdWinner returns the warning that withholds a sweep's winner for a reason.
func withholdWinner(sw *sweeps.Sweep, reason string) sweeps.Warnings {
	w := sweeps.Warning{
		Kind: sweeps.WarnMixedResults, Trial: sweeps.WholeSweep, Problem: "the winner is withheld, because " + reason,
		Fix: "to rank the results as they are, accept the mix with `" + shell.Quote("swath", "resume", sw.Name) + "`",
	}
	if !sw.State.Terminal() {
		w.Fix += " after the sweep has ended"
	}
	return sweeps.Warnings{w}
}

// onlyStartedBetween returns the states so that only the attempts of a period are compared. A zero until leaves the period open.
func onlyStartedBetween(states []sweeps.CodeState, from, until time.Time) []sweeps.CodeState {
	states = slices.Clone(states)
	for i, s := range states {
		hasStartedLater := !until.IsZero() && s.Started.After(until)
		if !s.Started.After(from) || hasStartedLater {
			states[i].Use, states[i].Pruner = sweeps.StateEvidence, nil
		}
	}
	return states
}

// withStartVersions returns the states with the version of the code that each attempt started with.
func withStartVersions(states []sweeps.CodeState) []sweeps.CodeState {
	states = slices.Clone(states)
	for i, s := range states {
		states[i].Version = sweeps.CodeAtStart(s.Version)
	}
	return states
}

// acceptMix gives a sweep that has ended its winner back. It runs nothing.
func (c *Coordinator) acceptMix(ctx context.Context, sw *sweeps.Sweep) (*sweeps.SweepStatus, error) {
	if err := c.applyEvent(ctx, dispatch.Resume{Sweep: sw.ID, AcceptsMixOf: sw}); err != nil {
		return nil, err
	}
	c.watchers.Notify(sw.ID)
	return c.Sweep(string(sw.ID))
}
