package progress

import (
	"context"
	"fmt"
	"strings"

	"swath/cli/home"
	"swath/internal/shell"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Warnings returns the warnings that are printed while a sweep runs. Its summary lists the candidates of an ambiguous objective.
func Warnings(st *sweeps.SweepStatus) sweeps.Warnings {
	list := st.AllWarnings.AtLeastLevel(sweeps.LevelWarning).WithoutKind(sweeps.WarnAmbiguous)
	if st.State == sweeps.SweepRunning { // the next trial may be better
		return list.WithoutKind(sweeps.WarnBetterEarlier).WithoutKind(sweeps.WarnContinued)
	}
	return list
}

// missingMetrics returns the objectives and constrained metrics without any finite value in a sweep that has ended or is paused.
func missingMetrics(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) (missing []string) {
	hasFinishedTrials := st.Counts.Finished > 0
	if !st.State.Terminal() && (st.State != sweeps.SweepPaused || !hasFinishedTrials) {
		return nil
	}
	goals := results.GoalsOf(file)
	for _, name := range file.RequiredMetrics() {
		isWorthReporting := hasFinishedTrials || name == file.Objective.Name // if all trials have failed, one warning is enough
		if isWorthReporting && lacksValue(ctx, cl, st, sweeps.Objective{Name: name, Goal: goals[name]}) {
			missing = append(missing, name)
		}
	}
	return missing
}

// lacksValue reports whether no trial has a finite value of a metric. If the coordinator does not answer, it returns false.
func lacksValue(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, o sweeps.Objective) bool {
	order := results.BestName(o.Name)
	found := false
	if o.Goal == sweeps.Maximize {
		order = "-" + order
	}
	// An infinite value sorts first or last, so the other trials are read only if the first has no finite value.
	keepSearching := func(t *sweeps.Trial) bool {
		s, has := t.Metrics[o.Name]
		v, _ := s.Best(o.Goal)
		found = has && !sweeps.IsDiverged(v)
		return !found
	}
	// Trial 0 usually has a value, which saves sorting a large sweep.
	if first, err := cl.FindTrials(ctx, string(st.ID)+"/0"); err == nil && len(first) == 1 && !keepSearching(first[0]) {
		return false
	}
	if _, _, err := cl.QueryTrials(ctx, string(st.ID), "", order, 1, keepSearching); err == nil && found {
		return false
	}
	return cl.Trials(ctx, string(st.ID), keepSearching) == nil && !found
}

// MissingMetricWarnings warns about each objective and constrained metric of which a sweep has ended without a value. The client checks that,
// because it may have to read all trials.
func MissingMetricWarnings(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) sweeps.Warnings {
	return describeMissingMetrics(st, file, missingMetrics(ctx, cl, st, file))
}

func describeMissingMetrics(st *sweeps.SweepStatus, file *spec.Spec, missing []string) (list sweeps.Warnings) {
	if !st.State.Terminal() { // the warnings about its trials say as much
		return nil
	}
	hasBetterHint := st.AllWarnings.Hint().Text != "" || st.MayBe.WithholdWinner() || st.AllWarnings.Has(sweeps.WarnDerived)
	for _, name := range missing {
		hasBetterHint := hasBetterHint || file.IsMeasured(name)
		w := sweeps.NewWarning(sweeps.WarnNoObjective, fmt.Sprintf("the sweep ended without any value of its %s, %q", file.PurposeOfMetric(name), name))
		if st.Counts.Finished > 0 && !hasBetterHint {
			w.Fix = fmt.Sprintf("compare the name with what the program prints: `swath logs %s`", shell.Quote(st.Name+"/0"))
		}
		list = append(list, w)
	}
	return list
}

// warnings returns all warnings that apply at the end.
func (e *sweepOutcome) warnings(file *spec.Spec) sweeps.Warnings {
	list := Warnings(&e.SweepStatus)
	list = append(list, e.AllWarnings.Where(sweeps.WarningKind.IsNoteOnResults)...)
	return append(list, describeMissingMetrics(&e.SweepStatus, file, e.missingMetrics)...)
}

// warningKey identifies a warning. The same problem of another trial is not printed again, and neither is a refusal with other numbers
// or a failed write of another file.
func warningKey(w sweeps.Warning) string {
	switch w.Kind {
	case sweeps.WarnRefused, sweeps.WarnCodeChanged, sweeps.WarnDataChanged, sweeps.WarnStorage:
		return string(w.Kind)
	case sweeps.WarnPackages:
		if w.Trial == sweeps.WholeSweep { // its text lists the outdated trials so far
			return string(w.Kind)
		}
	case sweeps.WarnSilent: // its text has a time
		return fmt.Sprint(w.Kind, w.Trial)
	}
	return string(w.Kind) + " " + w.Problem
}

// printNewWarnings prints the warnings that have not been printed yet. timeSuffix follows the problem, because a hint may end with a command.
func (r *reporter) printNewWarnings(list sweeps.Warnings, timeSuffix string) {
	if r.printedWarnings == nil {
		r.printedWarnings = map[string]bool{}
	}
	for _, w := range list {
		if key := warningKey(w); !r.printedWarnings[key] {
			r.printedWarnings[key] = true
			w.Problem, w.Trial = w.Message()+timeSuffix, sweeps.WholeSweep // the message names the trials
			r.a.PrintWarning("", r.withoutRepeatedRemedy(w))
		}
	}
}

// withoutRepeatedRemedy removes the fix for shared files from a warning if the run has already printed it, as it may have before the first trial.
func (r *reporter) withoutRepeatedRemedy(w sweeps.Warning) sweeps.Warning {
	if r.a.JSON || w.Kind != sweeps.WarnShared {
		return w
	}
	remedy := strings.ReplaceAll(w.Fix, "\n", "\nhint: ")
	if remedy == r.printedRemedy || remedy == r.f.OutputsRemedy {
		w.Fix = ""
	}
	r.printedRemedy = remedy
	return w
}
