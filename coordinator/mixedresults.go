package coordinator

import (
	"context"
	"slices"
	"strings"
	"time"

	"swath/coordinator/dispatch"
	"swath/internal/shell"
	"swath/sweeps"
)

// A sweep has no winner while its results mix versions that changed behind the user's back. A user who fixes something, and then reruns,
// resumes or extends the sweep, has asked for the new version. So the user's commands divide the attempts into periods, and only a mix within
// one period withholds the winner.

// HasMixedResults is [sweeps.SweepStatus.HasMixedResults], without the cost of a whole status.
func (c *Coordinator) HasMixedResults(sw *sweeps.Sweep) bool {
	return c.recordedWarnings(sw).Has(sweeps.WarnMixedResults)
}

// withheldWinnerWarning returns the warning that withholds the winner, if the results need one. changes are the warnings that name the
// outdated trials.
func withheldWinnerWarning(sw *sweeps.Sweep, states []sweeps.CodeState, changes sweeps.Warnings) sweeps.Warnings {
	mayMixCode := changes.Has(sweeps.WarnCodeChanged) && sw.Warnings.Has(sweeps.WarnEditApplied)
	mayMix := mayMixCode || changes.Has(sweeps.WarnDataChanged) || changes.Has(sweeps.WarnPackages)
	if !mayMix || sw.Counts.Finished+sw.Counts.Running < 2 {
		return nil
	}
	periodStarts := []time.Time{sw.MixAcceptedAt}
	for _, at := range sw.Commands.VersionRequests {
		if at.After(sw.MixAcceptedAt) {
			periodStarts = append(periodStarts, at)
		}
	}
	var causes []string
	var until time.Time
	for _, from := range slices.Backward(periodStarts) {
		found := sweeps.CompareCode(withStartVersions(onlyStartedBetween(states, from, until)))
		until = from
		if mayMixCode && len(found.Version.Trials) > 0 {
			causes = append(causes, "the code")
		}
		if found.HasOtherContent {
			causes = append(causes, "the data")
		}
		if len(found.Packages.Trials) > 0 {
			causes = append(causes, "an imported package")
		}
	}
	if causes == nil {
		return nil
	}
	slices.Sort(causes)
	return withholdWinner(sw, strings.Join(slices.Compact(causes), " and ")+" changed while the sweep ran")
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
