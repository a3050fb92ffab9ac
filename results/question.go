package results

import (
	"fmt"
	"strings"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// Question is what a user asks about the trials of a sweep, as it was typed.
type Question struct {
	Where string // an expression that a trial must match; empty for all trials
	Sort  string // the keys, as ParseOrder parses them; empty for the best value of the objective first
	Limit int    // how many rows at most; 0 for all

	// GroupBy and Agg ask for groups of trials instead of trials. GroupBy has the columns whose values the
	// trials of a group share, separated by commas. Agg has the aggregates, as in "mean(loss), count()"; empty
	// for the mean of the objective and its uncertainty.
	GroupBy, Agg string
	// ErrorsByKind puts the errors of one [sweeps.ErrorKind] into one group, which shows the first of them.
	ErrorsByKind bool

	// Pareto asks for the trials that no other trial dominates in the given numbers: names as in Sort, or Goals.
	Pareto string
	// Front replaces the comparison of single trials for Pareto, unless it is nil: it has the trials to list.
	Front []int64
	// Shortlist asks only for the trials of [Dataset.Shortlist], if the question is about all trials of one sweep.
	Shortlist bool
}

// Goals in Question.Pareto stands for the best values of all metrics that have a goal in the sweep's file.
const Goals = "goals"

// IsGrouped reports whether the question is about groups of trials.
func (q Question) IsGrouped() bool { return q.GroupBy != "" || q.Agg != "" }

// Answer is the answer to a question.
type Answer struct {
	Objective sweeps.Objective
	Fields    Fields             // the names that a question about the sweep may use
	Rows      []Row              // the rows that were asked for
	Groups    sweeps.TrialGroups // or the groups
	Hints     []string           // about ambiguous names in the question, and trials that distort the answer

	objectives Objectives
}

// Ask answers a question about the trials of a sweep. now bounds the duration of trials that still run.
func (q Question) Ask(file *spec.Spec, trials Trials, now time.Time) (*Answer, error) {
	batches, err := trials.ByColumn()
	if err != nil {
		return nil, err
	}
	s, err := q.SelectFrom([]Source{{File: file, Batches: batches}}, now)
	if err != nil {
		return nil, err
	}
	s.Rows, err = s.Read()
	return &s.Answer, err
}

// IsValidFor reports whether the question is valid for a dataset, and so are the columns that show names.
func (q Question) IsValidFor(d *Dataset, show string) bool {
	answer := d.Answer // compile adds hints
	_, _, err := q.compile(&answer)
	if err == nil && show != "" {
		_, err = ParseColumns(show, d.Fields)
	}
	return err == nil
}

// compile resolves the names in the question. groups is nil if the question asks for trials.
func (q Question) compile(a *Answer) (found query, groups *grouping, err error) {
	found = query{limit: q.Limit, order: a.bestFirstOrder()}
	if q.Where != "" {
		if found.where, err = Compile(q.Where, a.Fields); err != nil {
			return found, nil, fmt.Errorf("--where: %w", err)
		}
		a.Hints = append(a.Hints, found.where.Hints()...)
	}
	if q.IsGrouped() {
		groups, err = newGrouping(q, a)
		return found, groups, err
	}
	if q.Sort != "" {
		if found.order, err = ParseOrder(q.Sort, a.Fields); err != nil {
			return found, nil, fmt.Errorf("--sort: %w", err)
		}
		a.Hints = append(a.Hints, found.order.Hints()...)
	}
	if q.Pareto != "" {
		found.front, err = parseParetoFront(q.Pareto, a)
		if err == nil && q.Front != nil {
			found.front.rankedFront = setOf(q.Front)
		}
	}
	return found, nil, err
}

// declaredFields returns the names in the files of sweeps.
func declaredFields(files ...*spec.Spec) Fields {
	objectives := ObjectivesOf(files...)
	f := Fields{isMultiSweep: len(files) > 1, constraints: objectives.MetricConstraints, constraintsDiffer: ConstraintMismatchNote(files...) != ""}
	for _, file := range files {
		for _, p := range file.Space.Parameters() {
			f.AddParam(p.Name)
		}
		if objectives.Goals[file.Objective.Name] != "" {
			f.AddObjective(file.Objective)
		}
		for _, m := range file.MetricRules() {
			if !strings.Contains(m.Name, "(") && m.Name != "" && m.Name != sweeps.EveryMetric {
				f.AddMetric(m.Name)
			}
		}
	}
	return f
}

// SweptParams returns the parameters that differ between the trials of a sweep, according to its file.
func SweptParams(file *spec.Spec) []string {
	var names []string
	for _, p := range file.Space.Parameters() {
		if p.Distribution != spec.Constant && p.Size != 1 {
			names = append(names, p.Name)
		}
	}
	if file.Repeat > 1 {
		names = append(names, SeedParam)
	}
	return names
}

// DefaultMetric returns a metric that the rows have: the objective if they have it, else the first by name; empty if
// they have none.
func DefaultMetric(objective sweeps.Objective, rows []Row) (first string) {
	for _, r := range rows {
		if _, has := r.Metrics[objective.Name]; has {
			return objective.Name
		}
		for name := range r.Metrics {
			if first == "" || name < first {
				first = name
			}
		}
	}
	return first
}

// CheckpointUnit returns what the steps of a sweep's checkpoints count. A built-in trainer also saves within an epoch.
func CheckpointUnit(file *spec.Spec) string {
	if file.Trainer != "" {
		return "optimizer step"
	}
	return sweeps.UnitStep
}
