package results

import (
	"slices"
	"strconv"
	"strings"

	"github.com/expr-lang/expr/ast"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// A record's state says only whether the script ended well. This file has the finer states that pages and tables show, summaries count, and filters accept.

// trialKind says how a trial has ended. The dashboard relies on these numbers.
type trialKind uint8

const (
	kindFinished trialKind = iota
	kindStopped
	kindRunning
	kindDiverged
	kindFailed
	kindShort // it finished with a smaller budget than another trial of a multi-fidelity search
	kindCancelled
	kindNoResult // it finished without a value of an objective
	kindPending
)

var trialKindNames = []string{"finished", "stopped early", "running", "diverged", "failed", "smaller budget", "cancelled", "no result", "pending"}

const infeasibleState = "infeasible"

// finerStates are the states that no record has.
var finerStates = []string{trialKindNames[kindStopped], trialKindNames[kindDiverged], trialKindNames[kindNoResult], infeasibleState}

// stateObjectives returns the objectives that decide a trial's state. A second goal beside `metric` does not, because the winner may lack it.
func stateObjectives(file *spec.Spec) []sweeps.Objective {
	if decisive := file.DecisiveObjectives(); decisive != nil {
		return decisive
	}
	return file.Objectives()
}

// kindOf classifies a trial. completion is as [Row.Completion].
func kindOf(state sweeps.TrialState, completion func(metric string) sweeps.Completion, objectives []sweeps.Objective) trialKind {
	someObjectiveHas := func(wanted sweeps.Completion) bool {
		return slices.ContainsFunc(objectives, func(o sweeps.Objective) bool { return completion(o.Name) == wanted })
	}
	switch {
	case state == sweeps.TrialRunning:
		return kindRunning
	case state == sweeps.TrialCancelled:
		return kindCancelled
	case !state.Terminal():
		return kindPending
	case completion("") == sweeps.CompletionDiverged, someObjectiveHas(sweeps.CompletionDiverged):
		return kindDiverged
	case state == sweeps.TrialFailed:
		return kindFailed
	case completion("") == sweeps.CompletionStopped:
		return kindStopped
	case someObjectiveHas(sweeps.CompletionNone):
		return kindNoResult
	}
	return kindFinished
}

func (c Cursor) state() sweeps.TrialState {
	return sweeps.TrialState(c.value(columns.Key{Name: columns.State}).str)
}

func (c Cursor) kind(objectives []sweeps.Objective) trialKind {
	return kindOf(c.state(), c.completion, objectives)
}

func (k trialKind) shownState(state sweeps.TrialState, isInfeasible bool) string {
	switch {
	case k == kindPending: // it may be waiting on a worker
		return string(state)
	case k == kindFinished && isInfeasible:
		return infeasibleState
	}
	return trialKindNames[k]
}

// ShownState returns the trial's state, or a finer one such as "diverged".
func (r *Row) ShownState(file *spec.Spec) string {
	return kindOf(r.State, r.Completion, stateObjectives(file)).shownState(r.State, len(r.ViolatedConstraints) > 0)
}

// shownState is [Row.ShownState] for a scan.
func (c Cursor) shownState() string {
	file := c.file()
	return c.kind(stateObjectives(file)).shownState(c.state(), len(c.violationsOf(file.MetricConstraints)) > 0)
}

// file returns the file of the trial's own sweep, or an empty one if that is unknown. A client finds it by the column sweep.
func (c Cursor) file() *spec.Spec {
	if c.source != nil && c.source.File != nil {
		return c.source.File
	}
	for _, file := range c.objectives.files {
		if len(c.objectives.files) == 1 || file.Name == c.value(columns.Key{Name: columns.Sweep}).str {
			return file
		}
	}
	return &spec.Spec{}
}

// stateCell returns the state as a table shows it.
func (c Cursor) stateCell() string {
	shown := c.shownState()
	if step, _ := c.earlyStopStep(); shown == trialKindNames[kindStopped] {
		return "stopped at " + strconv.FormatInt(step, 10)
	}
	return shown
}

// ExplainState says why a finished trial has no result. It is empty for other trials.
func (r *Row) ExplainState(file *spec.Spec) string {
	kind := kindOf(r.State, r.Completion, stateObjectives(file))
	if kind == kindDiverged {
		return "it diverged: the last value of an objective is not finite"
	}
	if kind == kindNoResult {
		return "it has no result, because it did not report an objective"
	}
	return ""
}

// DescribeFinerStates counts the finer states among the trials in a state, as in " (2 stopped early, 1 diverged)". It is empty if they have none.
func DescribeFinerStates(rows []Row, state sweeps.TrialState, file *spec.Spec) string {
	counts := map[string]int64{}
	for i := range rows {
		if rows[i].State == state {
			counts[rows[i].ShownState(file)]++
		}
	}
	var parts []string
	for _, name := range finerStates {
		if counts[name] > 0 {
			parts = append(parts, intValue(counts[name]).plainText()+" "+strings.Replace(name, "no result", "with no result", 1))
		}
	}
	if parts == nil {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// withFinerStates returns a node of the shown states in place of the column state, if that is compared with a finer state.
func (c *compiler) withFinerStates(column node, with ast.Node) node {
	words := literalWords(with)
	usesShortForm := slices.Contains(words, string(sweeps.ClassStopped))
	isFiner := func(word string) bool { return slices.Contains(finerStates, word) }
	namesFinerState := usesShortForm || slices.ContainsFunc(words, isFiner)
	isState := func(f field) bool { return f.name == column.name && f.key == columns.Key{Name: columns.State} } // and no parameter of that name
	if !namesFinerState || !slices.ContainsFunc(c.usedFields, isState) {
		return column
	}
	c.usedFields = append(c.usedFields, builtinColumns(columns.Class)[0].field) // so that the comparison is not evaluated on the state alone
	return node{kind: text, eval: func(r Cursor) value {
		shown := r.shownState()
		if shown == trialKindNames[kindStopped] && usesShortForm {
			return textValue(string(sweeps.ClassStopped))
		}
		if slices.Contains(words, shown) {
			return textValue(shown)
		}
		return column.eval(r) // "finished" still includes its finer states
	}}
}
