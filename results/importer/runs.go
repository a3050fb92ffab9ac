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

// Sweep has the runs of a file.
type Sweep struct {
	sweeps.ImportedSweep
	Objective       sweeps.Objective
	Params, Metrics []string // their names
	OmittedColumns  []string // the names of the columns that are left out
	Notes           []string // warnings; each may end in a "hint:" line

	resultRules map[string]sweeps.Aggregation // of the metrics whose best value is not their result
	rules       spec.RankingRules
}

// Read makes a sweep from a file; "-" is stdin. The caller sets the sweep's id.
func (o Options) Read(path string, stdin io.Reader) (*Sweep, error) {
	t, err := readTable(path, stdin, runLimits, o.Metrics...)
	var f *Sweep
	if err == nil {
		t.exportWarnings = readExportWarnings(path)
		f, err = o.sweepFromTable(t)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", sweeps.ErrInvalid, path, err)
	}
	f.File = path
	f.Name = cmp.Or(o.Name, sweeps.SanitizeName(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))), "imported")
	if f.Source, err = spec.WithRoles(generateSweepFile(f), o.Roles); err != nil {
		return nil, err
	}
	return f, nil
}

// sweepFromTable converts the rows of a table to runs.
func (o Options) sweepFromTable(t *table) (*Sweep, error) {
	if err := t.rejectSingleRunHistory(); err != nil {
		return nil, err
	}
	columns, objective, err := o.classifyColumns(t)
	if err != nil {
		return nil, err
	}
	sweep := &Sweep{Notes: t.warnings}
	stateColumn := slices.IndexFunc(columns, func(c column) bool { return c.role == roleState })
	unfinishedCount := 0
	textOnlyRow := t.findTextOnlyRow()
	var rows []int // of the trials
	for i, row := range t.rows {
		trial, ending := t.trialOfRow(columns, i)
		if len(trial.Params) == 0 && len(trial.Points) == 0 {
			continue
		}
		if stateColumn >= 0 && row[stateColumn] == nil && t.lines != nil { // a line of sums or units, as spreadsheets have
			sweep.Notes = append(sweep.Notes, fmt.Sprintf("%s is skipped, because it has no %s", t.rowLocation(i), t.names[stateColumn]))
			continue
		}
		if i == textOnlyRow {
			sweep.Notes = append(sweep.Notes, t.rowLocation(i)+" is skipped, because it has text where the other rows have numbers")
			continue
		}
		if ending.unfinished {
			unfinishedCount++
		}
		sweep.Trials = append(sweep.Trials, trial)
		rows = append(rows, i)
	}
	if len(sweep.Trials) == 0 {
		return nil, errNoRuns
	}

	positions := t.positionsByIndex(columns, rows)
	if t.rules != nil {
		for index, position := range positions {
			sweep.Trials[position].Origin = t.rules.Origins[int64(index)]
			restoreParams(sweep.Trials[position].Params, columns, t.rules.Params[int64(index)])
		}
		t.exportWarnings = t.rules.Warnings
	}
	sweep.Warnings = importedWarnings(t.exportWarnings, positions)
	sweep.Trials = sortTrials(sweep.Trials, positions)

	if unfinishedCount > 0 {
		sweep.Notes = append(sweep.Notes, fmt.Sprintf("%d of %d runs had not ended, and are imported as cancelled", unfinishedCount, len(sweep.Trials)))
	}
	for i, c := range columns {
		if c.role == roleOmitted {
			sweep.OmittedColumns = append(sweep.OmittedColumns, t.names[i])
		}
	}
	sweep.Notes = append(sweep.Notes, t.unreadableCellNotes(columns)...)

	sweep.collectNames()
	sweep.rules = t.rankingRules(columns, sweep)
	var notes []string
	sweep.resultRules, notes = t.inferResultRules(columns, sweep.rules.Goals)
	sweep.Notes = append(sweep.Notes, notes...)
	o.chooseObjective(sweep, t, columns, objective)
	return sweep, nil
}

// chooseObjective sets the objective from the export's rules, the options or the table. objective is its name, if the columns show it.
func (o Options) chooseObjective(f *Sweep, t *table, columns []column, objective string) {
	if len(f.rules.Goals) > 0 && len(o.Metrics) == 0 && o.Goal == "" {
		f.Objective = sweeps.Objective{Name: f.rules.Goals[0].Metric, Goal: f.rules.Goals[0].Goal}
		return
	}
	f.rules.Front = false // the user has chosen the objective
	if objective == "" && len(f.Metrics) == 1 {
		objective = f.Metrics[0]
	}
	f.Objective = sweeps.Objective{Name: objective, Goal: cmp.Or(o.Goal, t.inferGoal(columns, objective), sweeps.InferGoal(objective))}
	if f.Objective.Goal == "" {
		f.Objective = sweeps.Objective{Goal: sweeps.Minimize} // as the file of a sweep without an objective has it
	}
	if f.Objective.Name != objective {
		f.Notes = append(f.Notes, fmt.Sprintf("there is no best trial, because the goal of %q is unknown\nhint: import the file with --goal minimize or --goal maximize", objective))
	}
}

// findTextOnlyRow returns the only row of a text that has no number, if it has words in a column of numbers: units below the names, or a line around the
// table. It returns -1 if there is none.
func (t *table) findTextOnlyRow() int {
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

// trialOfRow converts a row to a trial.
func (t *table) trialOfRow(columns []column, row int) (sweeps.ImportedTrial, outcome) {
	trial := sweeps.ImportedTrial{Params: sweeps.Params{}}
	end := outcome{state: sweeps.TrialFinished}
	var duration time.Duration
	var last []sweeps.Point // points of metrics without a curve: the last value, and the best
	step := 0.0
	stopped := false
	var withoutBest []string // objectives
	for _, c := range columns {
		cell := t.rows[row][c.index]
		if cell == nil {
			continue
		}
		switch c.role {
		case roleParam:
			trial.Params[c.name] = cell
		case roleMetric, roleBest:
			if best, ok := asNumber(cell); ok && c.role == roleBest && math.IsNaN(best) {
				withoutBest = append(withoutBest, c.name)
				continue
			}
			if curve := t.curve(row, c.unprefixedName); len(curve) > 0 {
				if c.role == roleMetric {
					for _, p := range curve {
						p.Metric = c.name
						trial.Points = append(trial.Points, p)
					}
				}
				continue
			}
			value, ok := asNumber(cell)
			if !ok {
				continue // unreadableCellNotes reports it
			}
			point := sweeps.Point{Metric: c.name, Value: value}
			if c.role == roleMetric {
				last = append(last, point)
			} else if !slices.Contains(last, point) {
				last = slices.Insert(last, 0, point) // in front, so that the metric's last value stays last
			}
		case roleState:
			if known, ok := parseOutcome(cell); ok {
				end = known
			}
		case roleStartTime:
			trial.Started, _ = parseTime(cell)
		case roleEndTime:
			trial.Ended, _ = parseTime(cell)
		case roleDuration:
			duration = parseDuration(cell)
		case roleStep:
			step, _ = asNumber(cell)
		case roleError:
			trial.Error = textOf(cell)
		case roleAttempts:
			if n, _ := asNumber(cell); n >= 1 && n <= math.MaxInt32 {
				trial.Attempts = int(n)
			}
		case roleClass:
			stopped = textOf(cell) == string(sweeps.ClassStopped)
		}
	}
	switch {
	case trial.Ended.IsZero() && !trial.Started.IsZero():
		trial.Ended = trial.Started.Add(duration)
	case trial.Started.IsZero() && !trial.Ended.IsZero():
		trial.Started = trial.Ended.Add(-duration)
	}
	trial.State, trial.Stopped = end.state, end.stopped || stopped
	for _, p := range last {
		p.Time = trial.Ended
		p.Step = int64(step)
		trial.Points = append(trial.Points, p)
	}
	trial.Pruned = slices.ContainsFunc(trial.Points, func(p sweeps.Point) bool { return !math.IsNaN(p.Value) && slices.Contains(withoutBest, p.Metric) })
	return trial, end
}

// unreadableCellNotes describes values that do not fit their column, the first of each column. Such values are left out.
func (t *table) unreadableCellNotes(columns []column) (notes []string) {
	readable := map[role]func(any) bool{
		roleMetric:    func(cell any) bool { return isNumber(cell) || missingValueWords[strings.ToLower(textOf(cell))] },
		roleState:     func(cell any) bool { _, ok := parseOutcome(cell); return ok },
		roleStartTime: func(cell any) bool { _, ok := parseTime(cell); return ok },
	}
	readable[roleEndTime] = readable[roleStartTime]
	what := map[role]string{roleMetric: "number", roleState: "run state", roleStartTime: "time", roleEndTime: "time"}
	for _, c := range columns {
		for i, row := range t.rows {
			if ok := readable[c.role]; ok != nil && row[c.index] != nil && !ok(row[c.index]) {
				notes = append(notes, fmt.Sprintf("%s has %q as %s, which cannot be read as a %s", t.rowLocation(i), textOf(row[c.index]), t.names[c.index], what[c.role]))
				break
			}
		}
	}
	return notes
}

// missingValueWords are words that stand for a missing value.
var missingValueWords = map[string]bool{"n/a": true, "na": true, "#n/a": true, "none": true, "null": true, "-": true}

// inferGoal derives the goal of the objective from a run whose best value differs from its last one; empty if there is none.
func (t *table) inferGoal(columns []column, objective string) sweeps.Goal {
	at := func(r role) int {
		return slices.IndexFunc(columns, func(c column) bool { return c.name == objective && c.role == r })
	}
	lastColumn, bestColumn := at(roleMetric), at(roleBest)
	if lastColumn < 0 || bestColumn < 0 {
		return ""
	}
	for _, row := range t.rows {
		lastValue, hasLast := asNumber(row[lastColumn])
		bestValue, hasBest := asNumber(row[bestColumn])
		switch {
		case !hasLast || !hasBest: // nothing to compare
		case bestValue < lastValue:
			return sweeps.Minimize
		case bestValue > lastValue:
			return sweeps.Maximize
		}
	}
	return ""
}

// collectNames sets Params and Metrics from the names in the trials.
func (f *Sweep) collectNames() {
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
