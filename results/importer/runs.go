package importer

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// Options say what a file does not tell, or tells wrongly.
type Options struct {
	Name string // of the sweep; empty for the name of the file
	// Params and Metrics name columns, the objective first. loss=value imports the column value under the name
	// loss. Some column names do not show a role. These columns are parameters if only metrics are named,
	// metrics if only parameters are named, and left out if both are.
	Params, Metrics []string
	Roles           []string    // of parameters, each as NAME=ROLE
	Goal            sweeps.Goal // of the objective; empty to derive it from the file or from the objective's name
}

// Found are the runs of a file.
type Found struct {
	sweeps.Imported
	Objective       sweeps.Objective
	Params, Metrics []string // their names
	Left            []string // the names of the columns that are left out
	Notes           []string // warnings; each may end in a "hint:" line

	countings map[string]sweeps.Counting // of the metrics whose best value is not their result
	rules     spec.RankingRules
}

// Read makes a sweep from a file; "-" is stdin. The caller sets the sweep's id.
func (o Options) Read(path string, stdin io.Reader) (*Found, error) {
	t, err := read(path, stdin, o.Metrics...)
	var f *Found
	if err == nil {
		t.doubts = warningsBeside(path)
		f, err = o.runs(t)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", sweeps.ErrInvalid, path, err)
	}
	f.File = path
	f.Name = cmp.Or(o.Name, sweeps.AsName(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))), "imported")
	if f.Source, err = spec.WithRoles(describe(f), o.Roles); err != nil {
		return nil, err
	}
	return f, nil
}

// runs converts the rows of a table to runs.
func (o Options) runs(t *table) (*Found, error) {
	if err := t.checkNotCurve(); err != nil {
		return nil, err
	}
	columns, objective, err := o.columns(t)
	if err != nil {
		return nil, err
	}
	f := &Found{Notes: t.warnings}
	states := slices.IndexFunc(columns, func(c column) bool { return c.role == state })
	open := 0
	words := t.words()
	var rows []int // of the trials
	for i, row := range t.rows {
		trial, ending := t.trial(columns, i)
		if len(trial.Params) == 0 && len(trial.Points) == 0 {
			continue
		}
		if states >= 0 && row[states] == nil && t.lines != nil { // a line of sums or units, as spreadsheets have
			f.Notes = append(f.Notes, fmt.Sprintf("%s is skipped, because it has no %s", t.where(i), t.names[states]))
			continue
		}
		if i == words {
			f.Notes = append(f.Notes, t.where(i)+" is skipped, because it has text where the other rows have numbers")
			continue
		}
		if ending.open {
			open++
		}
		f.Trials, rows = append(f.Trials, trial), append(rows, i)
	}
	if len(f.Trials) == 0 {
		return nil, errNoRuns
	}
	positions := t.indices(columns, rows)
	if t.rules != nil {
		for index, position := range positions {
			f.Trials[position].Origin = t.rules.Origins[int64(index)]
		}
		t.doubts = t.rules.Warnings
	}
	f.Warnings = importedWarnings(t.doubts, positions)
	f.Trials = ordered(f.Trials, positions)
	if open > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("%d of %d runs had not ended, and are imported as cancelled", open, len(f.Trials)))
	}
	for i, c := range columns {
		if c.role == left {
			f.Left = append(f.Left, t.names[i])
		}
	}
	f.Notes = append(f.Notes, t.strange(columns)...)
	var notes []string
	f.countings, notes = t.countings(columns)
	f.Notes = append(f.Notes, notes...)
	f.name()
	f.rules = t.rankingRules(columns, f)
	o.chooseObjective(f, t, columns, objective)
	return f, nil
}

// chooseObjective sets the objective from the export's rules, the options or the table. objective is its name, if the columns show it.
func (o Options) chooseObjective(f *Found, t *table, columns []column, objective string) {
	if len(f.rules.Goals) > 0 && len(o.Metrics) == 0 && o.Goal == "" {
		f.Objective = sweeps.Objective{Name: f.rules.Goals[0].Metric, Goal: f.rules.Goals[0].Goal}
		return
	}
	f.rules.Front = false // the user has chosen the objective
	if objective == "" && len(f.Metrics) == 1 {
		objective = f.Metrics[0]
	}
	f.Objective = sweeps.Objective{Name: objective, Goal: cmp.Or(o.Goal, t.goal(columns, objective), sweeps.InferGoal(objective))}
	if f.Objective.Goal == "" {
		f.Objective = sweeps.Objective{Goal: sweeps.Minimize} // as the file of a sweep without an objective has it
	}
	if f.Objective.Name != objective {
		f.Notes = append(f.Notes, fmt.Sprintf("there is no best trial, because the goal of %q is unknown\nhint: import the file with --goal minimize or --goal maximize", objective))
	}
}

// words returns the only row of a text that has no number, if it has words in a column of numbers: units below the names, or a line around the
// table. It returns -1 if there is none.
func (t *table) words() int {
	hasNone := func(row []any) bool { return !slices.ContainsFunc(row, isNumber) }
	found := slices.IndexFunc(t.rows, hasNone)
	if found < 0 || t.lines == nil || len(t.rows) < 3 {
		return -1
	}
	others := slices.Delete(slices.Clone(t.rows), found, found+1)
	for column, cell := range t.rows[found] {
		if cell != nil && !slices.ContainsFunc(others, func(row []any) bool { return !isNumber(row[column]) }) {
			return found
		}
	}
	return -1
}

// trial converts a row to a trial.
func (t *table) trial(columns []column, row int) (sweeps.ImportedTrial, ending) {
	trial, how := sweeps.ImportedTrial{Params: sweeps.Params{}}, ending{state: sweeps.TrialFinished}
	var took time.Duration
	var last []sweeps.Point // points of metrics without a curve: the last value, and the best
	step, stopped := 0.0, false
	for _, c := range columns {
		cell := t.rows[row][c.at]
		if cell == nil {
			continue
		}
		switch c.role {
		case param:
			trial.Params[c.name] = cell
		case metric, best:
			if curve := t.curve(row, c.plain); len(curve) > 0 {
				if c.role == metric {
					for _, p := range curve {
						p.Metric = c.name
						trial.Points = append(trial.Points, p)
					}
				}
				continue
			}
			value, ok := number(cell)
			if !ok {
				continue // strange reports it
			}
			point := sweeps.Point{Metric: c.name, Value: value}
			if c.role == metric {
				last = append(last, point)
			} else if !slices.Contains(last, point) {
				last = slices.Insert(last, 0, point) // in front, so that the metric's last value stays last
			}
		case state:
			if known, ok := endingOf(cell); ok {
				how = known
			}
		case started:
			trial.Started, _ = timeOf(cell)
		case ended:
			trial.Ended, _ = timeOf(cell)
		case duration:
			took = lasted(cell)
		case stepOf:
			step, _ = number(cell)
		case failure:
			trial.Error = textOf(cell)
		case attempts:
			if n, _ := number(cell); n >= 1 && n <= math.MaxInt32 {
				trial.Attempts = int(n)
			}
		case class:
			stopped = textOf(cell) == string(sweeps.ClassStopped)
		}
	}
	switch {
	case trial.Ended.IsZero() && !trial.Started.IsZero():
		trial.Ended = trial.Started.Add(took)
	case trial.Started.IsZero() && !trial.Ended.IsZero():
		trial.Started = trial.Ended.Add(-took)
	}
	trial.State, trial.Stopped = how.state, how.stopped || stopped
	for _, p := range last {
		p.Time, p.Step = trial.Ended, int64(step)
		trial.Points = append(trial.Points, p)
	}
	return trial, how
}

// strange describes values that do not fit their column, the first of each column. Such values are left out.
func (t *table) strange(columns []column) (notes []string) {
	readable := map[role]func(any) bool{
		metric:  func(cell any) bool { return isNumber(cell) || missing[strings.ToLower(textOf(cell))] },
		state:   func(cell any) bool { _, ok := endingOf(cell); return ok },
		started: func(cell any) bool { _, ok := timeOf(cell); return ok },
	}
	readable[ended] = readable[started]
	what := map[role]string{metric: "number", state: "run state", started: "time", ended: "time"}
	for _, c := range columns {
		for i, row := range t.rows {
			if ok := readable[c.role]; ok != nil && row[c.at] != nil && !ok(row[c.at]) {
				notes = append(notes, fmt.Sprintf("%s has %q as %s, which cannot be read as a %s", t.where(i), textOf(row[c.at]), t.names[c.at], what[c.role]))
				break
			}
		}
	}
	return notes
}

// missing are words that stand for a missing value.
var missing = map[string]bool{"n/a": true, "na": true, "#n/a": true, "none": true, "null": true, "-": true}

// goal derives the goal of the objective from a run whose best value differs from its last one; empty if there is none.
func (t *table) goal(columns []column, objective string) sweeps.Goal {
	at := func(r role) int {
		return slices.IndexFunc(columns, func(c column) bool { return c.name == objective && c.role == r })
	}
	last, top := at(metric), at(best)
	if last < 0 || top < 0 {
		return ""
	}
	for _, row := range t.rows {
		a, some := number(row[last])
		b, both := number(row[top])
		switch {
		case !some || !both:
		case b < a:
			return sweeps.Minimize
		case b > a:
			return sweeps.Maximize
		}
	}
	return ""
}

// name sets Params and Metrics from the names in the trials.
func (f *Found) name() {
	params, metrics := map[string]bool{}, map[string]bool{}
	for _, t := range f.Trials {
		for name := range t.Params {
			params[name] = true
		}
		for _, p := range t.Points {
			metrics[p.Metric] = true
		}
	}
	f.Params, f.Metrics = slices.Sorted(maps.Keys(params)), slices.Sorted(maps.Keys(metrics))
}
