package progress

import (
	"context"
	"fmt"
	"math"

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

// LacksObjective reports whether a sweep has ended without any finite value of its objective. If the coordinator does not answer, it
// returns false.
func LacksObjective(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) bool {
	o := file.Objective
	if o.Name == "" || !st.State.Terminal() {
		return false
	}
	order := results.BestName(o.Name)
	found := false
	if o.Goal == sweeps.Maximize {
		order = "-" + order
	}
	// An infinite value sorts first or last, so the other trials are read only if the first has no finite value.
	keepSearching := func(t *sweeps.Trial) bool {
		s, has := t.Metrics[o.Name]
		v, _ := s.Best(o.Goal)
		found = has && isFinite(v)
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

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// NoObjectiveWarning is the warning for [LacksObjective]. The client checks that, because it may have to read all trials.
func NoObjectiveWarning(st *sweeps.SweepStatus, file *spec.Spec) sweeps.Warning {
	w := sweeps.NewWarning(sweeps.WarnNoObjective, fmt.Sprintf("the sweep ended without any value of its objective, %q", file.Objective.Name))
	if st.Counts.Finished > 0 && st.AllWarnings.Hint().Text == "" && !st.MayBe.WithholdWinner() && !st.AllWarnings.Has(sweeps.WarnDerived) { // otherwise another warning has a better hint
		w.Fix = fmt.Sprintf("compare metric.name with what the program prints: `swath logs %s`", shell.Quote(st.Name+"/0"))
	}
	return w
}

// warnings returns all warnings that apply at the end.
func (e *sweepOutcome) warnings(file *spec.Spec) sweeps.Warnings {
	list := Warnings(&e.SweepStatus)
	list = append(list, e.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnFilesChanged })...)
	if e.lacksObjective {
		list.Add(NoObjectiveWarning(&e.SweepStatus, file))
	}
	return list
}

// warningKey identifies a warning. The same problem of another trial is not printed again, and neither is a refusal with other numbers
// or a failed write of another file.
func warningKey(w sweeps.Warning) string {
	switch w.Kind {
	case sweeps.WarnRefused, sweeps.WarnCodeChanged, sweeps.WarnDataChanged, sweeps.WarnStorage:
		return string(w.Kind)
	}
	return string(w.Kind) + " " + w.Problem
}

// printNewWarnings prints the warnings that have not been printed yet.
func (r *reporter) printNewWarnings(list sweeps.Warnings) {
	if r.printedWarnings == nil {
		r.printedWarnings = map[string]bool{}
	}
	for _, w := range list {
		if key := warningKey(w); !r.printedWarnings[key] {
			r.printedWarnings[key] = true
			r.a.PrintWarning("", w)
		}
	}
}
