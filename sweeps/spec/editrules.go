package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// Change is what a new version of a sweep's file changes.
type Change struct {
	Keys []string // the top-level keys that differ
	// Errors are the changes that the sweep cannot take; nil if it can take them all.
	Errors FileErrors
	// NewSweepReason says why a run of the file is another sweep: its trials differ, or the change is impossible. It follows
	// "the files differ in". It is empty if the run resumes the sweep.
	NewSweepReason string
	// ChangesTrials says that the versions may differ in the trials that they have, and in their number.
	ChangesTrials bool
	// ChangesSpace and ChangesObjective say that the configurations, or what ranks them, differ.
	ChangesSpace, ChangesObjective bool
	// ChangesOnlySearch says that one of these does, that no constant is new, that the other differences are settings, and that an edit can apply them.
	ChangesOnlySearch bool
	// CorrectedMetrics are the metrics that replace an objective without values, or one that has guided a search. The sweep can take
	// the change only if its finished trials have values of them, or their output does. ClassifyEdit cannot read that, so the coordinator checks it.
	CorrectedMetrics []string
}

// Has reports whether a top-level key differs.
func (c Change) Has(key string) bool { return slices.Contains(c.Keys, key) }

// TrialScan visits the trials of a sweep until visit returns false.
type TrialScan func(visit func(*sweeps.Trial) bool) error

// ClassifyEdit decides what another version of a sweep's file means for the sweep. before is the current version.
//
// It answers three questions for each key that differs: whether running the file makes another sweep ([Change.NewSweepReason]), whether
// the set of trials may change ([Change.ChangesTrials]), and whether an edit of the existing sweep is refused ([Change.Errors]). They depend
// on the key's edit rule in keytable.go. A setting is a change that keeps the configurations, such as another timeout.
//
// trials is called only if the objective changes. If it is nil or fails, finished trials are assumed to have values.
func ClassifyEdit(sw *sweeps.Sweep, before, after *Spec, trials TrialScan) Change {
	var c Change
	a, b := topLevelValues(before.source), topLevelValues(after.source)
	for _, key := range keyNames {
		if !sameNode(a[key], b[key]) {
			c.Keys = append(c.Keys, key)
		}
	}
	refuse := func(key, format string, args ...any) {
		c.Errors = append(c.Errors, after.ErrorAt(key, format, args...))
	}
	var newSweepKeys, reasons []string
	for _, key := range c.Keys {
		edit := keyNamed(key).edit
		if key == "outputs" && after.onlyAddsOutputsTo(before, sw) { // see [sweeps.ChangeOfOutputs]
			edit = editable
		}
		changesPoints := edit == replans && !sameNode(before.configurationPartOfKey(a, key), after.configurationPartOfKey(b, key))
		if key == "repeat" {
			changesPoints = before.Method == Grid && after.Method == Grid // other methods number their draws by it
		}
		keepsConfigurations := edit == replans && !changesPoints && key != "repeat"
		isSetting := edit == editable || keepsConfigurations
		addsSeedsToGrid := key == "repeat" && changesPoints && after.Repeat >= before.Repeat
		if !isSetting && !addsSeedsToGrid {
			newSweepKeys = append(newSweepKeys, key)
		}

		affectsRanking := key == "metric" || key == "metric_constraints" || key == "constraints"
		affectsTarget := affectsRanking && (before.Target != nil || after.Target != nil)
		changesTrials := key == "run_cap" || key == "patience" || changesPoints || affectsTarget
		c.ChangesTrials = c.ChangesTrials || changesTrials
		c.ChangesSpace = c.ChangesSpace || (changesPoints && !addsSeedsToGrid)

		hasFixedStart := after.DefineByRun || (after.Method != Grid && !after.Method.IsAdaptive())
		refusal := ""
		switch {
		case !isSetting && !changesPoints && edit != editOnly:
			refuse(key, "%s cannot change after the sweep was submitted; hint: %s", key, editRemedy)
			continue
		case changesPoints && after.Unique:
			refusal = "with unique: true, it determines the order of all configurations"
		case (key == "include" || key == "baseline") && hasFixedStart && sw.DispatchedTrials > 0:
			refusal = fmt.Sprintf("method %s starts with these configurations, and the sweep has already started", after.Method)
		case key == "parameters" && !after.enumeratesGrid() && sw.DispatchedTrials > 0 && before.Repeat == after.Repeat && before.TrialsPerConfiguration() != after.TrialsPerConfiguration():
			refusal = "the number of averaged values decides which trials form a configuration"
		case changesTrials && after.Continue != "":
			refusal = "the sweep's trials continue each other"
		case key == "metric" && before.Objective != after.Objective, (key == "metric" || key == "metrics") && !before.sameSelectionMetrics(after):
			c.ChangesObjective = true
			use := before.describeObjectiveUse(sw.Counts.Finished)
			hasNoValue := sw.Counts.Finished > 0 && trials != nil && before.ObjectiveHasNoValue(trials)
			switch {
			case hasNoValue:
				c.ChangesTrials = c.ChangesTrials || use != "" // the search may have ended because it had no trial to promote
				c.CorrectedMetrics = after.objectiveInputsAddedTo(before)
				refusal = after.describeSpentBudget(sw)
			case use == "":
			case before.mayHavePrunedOrPromoted(sw, trials):
				refusal = use
			default: // the trials are complete, whatever chose them
				c.CorrectedMetrics = after.objectiveInputsAddedTo(before)
				if before.Method.IsAdaptive() {
					reasons = append(reasons, fmt.Sprintf("%s, and method %s has used it to choose trials", key, before.Method))
				}
			}
		}
		if refusal == "" {
			continue
		}
		c.Errors = append(c.Errors, after.editError(key, refusal))
		if isSetting {
			reasons = append(reasons, newSweepReason(key, refusal))
		}
	}
	if a, b := before.Budget, after.Budget; a != nil && b != nil && !slices.EqualFunc(a.Rungs, b.Rungs, identicalValues) {
		refuse("parameters", "the values of %s cannot change, because method %s compares trials at these values", a.Parameter, after.Method)
	}
	for _, p := range before.Space.params {
		if isRemoved := p.zipMembers == nil && !slices.Contains(after.Space.names(), p.name()); isRemoved && sw.DispatchedTrials > 0 {
			refuse("parameters", "parameter %s cannot be removed, because trials have already used it; hint: fix it to one value, as in %s: {value: 1}", p.name(), p.path[len(p.path)-1])
		}
	}
	if len(newSweepKeys) > 0 {
		reasons = slices.Insert(reasons, 0, strings.Join(newSweepKeys, ", ")+", which changes the trials")
	}
	c.NewSweepReason = strings.Join(reasons, "; and in ")
	hasEditOnlyKey := slices.ContainsFunc(c.Keys, func(key string) bool { return keyNamed(key).edit == editOnly })
	c.ChangesOnlySearch = (c.ChangesSpace || c.ChangesObjective) && c.Errors == nil && !hasEditOnlyKey && after.hasOnlyConstantsOf(before)
	SortByPosition(c.Errors)
	return c
}

// hasOnlyConstantsOf reports whether an earlier version of the file has each constant, with the same value.
func (s *Spec) hasOnlyConstantsOf(before *Spec) bool {
	return !slices.ContainsFunc(s.Space.params, func(p *param) bool {
		isSame := func(q *param) bool {
			return q.name() == p.name() && q.dist == Constant && equalValues(q.values[0], p.values[0])
		}
		return p.dist == Constant && p.zipMembers == nil && !slices.ContainsFunc(before.Space.params, isSame)
	})
}

// objectiveInputsAddedTo returns the metrics that the script must provide for the objectives, unlike for those of an earlier version.
func (s *Spec) objectiveInputsAddedTo(before *Spec) []string {
	return slices.DeleteFunc(s.objectiveInputs(), func(name string) bool {
		return slices.Contains(before.objectiveInputs(), name) || s.IsMeasured(name)
	})
}

// mayHavePrunedOrPromoted reports whether the objective has decided for how long trials train, or may be doing so now.
func (s *Spec) mayHavePrunedOrPromoted(sw *sweeps.Sweep, trials TrialScan) bool {
	if s.EarlyTerminate == nil || s.Method.Promotes() {
		return s.Method.Promotes()
	}
	if sw.Counts.Running > 0 || trials == nil {
		return true
	}
	hasPruned := false
	err := trials(func(t *sweeps.Trial) bool {
		hasPruned = t.Outcome.Class == sweeps.ClassStopped
		return !hasPruned
	})
	return hasPruned || err != nil
}

const editRemedy = "revert the change, or run the file as a new sweep"

func (s *Spec) editError(key, refusal string) *FileError {
	return s.ErrorAt(key, "%s cannot change, because %s; hint: %s", key, refusal, editRemedy)
}

func newSweepReason(key, refusal string) string {
	return fmt.Sprintf("%s, which cannot change, because %s", key, refusal)
}

// RefuseCorrection refuses the change, because rereading finds no value of some of its [Change.CorrectedMetrics].
func (c *Change) RefuseCorrection(after *Spec, missing []string) {
	key := "metrics"
	if c.Has("metric") {
		key = "metric"
	}
	refusal := "reading the finished trials again finds no value of " + strings.Join(missing, " or ")
	c.Errors = append(c.Errors, after.editError(key, refusal))
	c.NewSweepReason, c.ChangesOnlySearch = newSweepReason(key, refusal), false
}

// configurationPartOfKey returns what a top-level key says about the points of the sweep: constraints other than metric constraints, which
// may change at any time.
func (s *Spec) configurationPartOfKey(keys map[string]*yaml.Node, key string) *yaml.Node {
	n := keys[key]
	if key == "parameters" && (s.Method == Grid || s.Trainer == ImportedTrainer) {
		return withoutRoles(n)
	}
	if key != "constraints" || n == nil || len(s.metricConstraintSources) == 0 {
		return n
	}
	items := slices.DeleteFunc(itemsOf(n), func(n *yaml.Node) bool { return slices.Contains(s.metricConstraintSources, strings.TrimSpace(n.Value)) })
	if len(items) == 0 {
		return nil
	}
	return &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Content: items}
}

// sameSelectionMetrics reports whether another version of the file has the same Pareto front, and the same expressions for the metrics by which
// this version chooses, stops and promotes trials.
func (s *Spec) sameSelectionMetrics(after *Spec) bool {
	used := []string{s.Objective.Name}
	for _, goal := range s.ParetoObjectives() {
		used = append(used, goal.Name)
	}
	if s.EarlyTerminate != nil || s.Method.Promotes() {
		used = append(used, s.SecondaryPruningCriteria().Metrics()...)
	}
	return slices.Equal(s.ParetoObjectives(), after.ParetoObjectives()) && maps.Equal(s.metricExpressions(used...), after.metricExpressions(used...))
}

// describeObjectiveUse says what has used the sweep's objective. It is empty if nothing has.
// Both a search and early stopping need finished trials, and a trial that was stopped early is finished.
func (s *Spec) describeObjectiveUse(finished int64) string {
	switch {
	case finished == 0, s.AwaitsObjective():
		return ""
	case s.EarlyTerminate != nil:
		return "early_terminate has used it to compare trials"
	case s.Method.IsAdaptive():
		return fmt.Sprintf("method %s has used it to choose trials", s.Method)
	}
	return ""
}
