package results

import (
	"fmt"
	"io"
	"slices"

	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// WriteLeaderboard prints a compact table of the trials: first those in ranked, in that order, and then the others by their own values.
// For a multi-objective sweep, it prints only those in ranked. limit bounds the rows and maxWidth the
// width; 0 means no limit. The limit keeps both ends of a Pareto front. If the width is limited, arrange puts the parameters first that must not be dropped.
func (d *Dataset) WriteLeaderboard(w io.Writer, ranked []int64, limit, maxWidth int, catalog sweeps.MetricCatalog, arrange func([]Column)) error {
	fields := d.fieldsInFileOrder()
	s := d.Selection
	if err := s.findTrials(query{order: d.bestFirstOrder()}); err != nil {
		return err
	}
	indices, err := s.Indices()
	if err != nil {
		return err
	}

	position := make(map[int64]int, len(ranked))
	for at, index := range ranked {
		position[index] = at
	}
	picks := make([]columns.Place, len(ranked))
	empty := "no trial was started"
	for i, index := range indices {
		if at, is := position[index]; is {
			picks[at] = s.places[i]
			delete(position, index)
		} else if d.sweep.File.ParetoObjectives() == nil {
			picks = append(picks, s.places[i])
		}
	}
	if len(position) > 0 {
		return fmt.Errorf("the ranking has %d trials that the sweep does not have", len(position))
	}
	s.places = picks
	if len(indices) > 0 {
		empty = "the Pareto front is empty"
	}

	total := s.Count()
	if limit > 0 && d.sweep.File.ParetoObjectives() != nil {
		s.places = EvenlySpaced(s.places, limit)
	} else if limit > 0 {
		s.places = s.places[:min(total, limit)]
	}
	rows, err := s.Read()
	if err != nil {
		return err
	}
	isFinalModel := IsFinalModel(d.sweep.File)
	shown := d.leaderboardColumns(fields, rows, catalog, isFinalModel)
	if maxWidth > 0 {
		arrange(shown)
	}
	isDescribed := isFinalModel && d.sweep.File.Description != ""
	if isDescribed {
		fmt.Fprintln(w, tabular.Clean(d.sweep.File.Description), "(last values)")
	}
	err = s.Write(w, Table, Layout{Columns: shown, MaxWidth: maxWidth, Empty: empty, Brief: true, omitDroppedNames: isDescribed})
	if omitted := total - s.Count(); omitted > 0 && err == nil {
		_, err = fmt.Fprintf(w, "... and %d more\n", omitted)
	}
	return err
}

// EvenlySpaced returns at most n items of a list, including the first and the last.
func EvenlySpaced[T any](list []T, n int) []T {
	sample := make([]T, min(n, len(list)))
	for i := range sample {
		sample[i] = list[i*(len(list)-1)/max(len(sample)-1, 1)]
	}
	return sample
}

// leaderboardColumns returns the trial, the objective, the state unless all listed trials ran to their end, the parameters, and the other
// metrics that the sweep file names. A final model has its scores in place of the objective.
func (d *Dataset) leaderboardColumns(fields Fields, rows []Row, catalog sweeps.MetricCatalog, isFinalModel bool) (list []Column) {
	file, objective := d.sweep.File, d.Objective.Name
	varied := SweptParams(file)
	allComplete := !slices.ContainsFunc(rows, func(r Row) bool { return kindOf(r.State, r.Completion, stateObjectives(file)) != kindFinished })
	hasObjective := slices.ContainsFunc(rows, func(r Row) bool { _, has := r.Metrics[objective]; return has })
	hasObjective = hasObjective || file.ParetoObjectives() != nil // the trials of a front have all objectives
	var finalValues map[string]float64
	if isFinalModel && len(rows) > 0 {
		finalValues = rows[0].Metrics
	}
	scores := FinalScores(file, catalog, finalValues)
	// One trial does not show what varies. A final model's description says what is special about it.
	hidesConstants := fields.rows == 1 && (varied != nil || (isFinalModel && file.Description != ""))
	showsOnlyScores := slices.ContainsFunc(scores, file.NamesMetric) // results shows the other metrics
	position := func(c Column) int { return slices.Index(scores, c.field.metricName()) }
	var scoreColumns []Column
	for _, c := range DefaultColumns(fields, d.Objective) {
		metric := c.field.metricName()
		role := catalog.Info(metric).Role(finalValues[metric])
		switch param, isParam := c.ParamName(); {
		case isParam && hidesConstants && !slices.Contains(varied, param):
		case isParam:
			if short := d.ShortName(param, catalog); short != param {
				c.field.name = short
			}
			list = append(list, c)
		case metric != "" && metric == objective:
			if fields.bestDiffersFromLast[objective] {
				c.field.name = "best " + objective
			}
			if c.rank == rankObjective { // otherwise, it is the last value
				list = slices.Insert(list, 1, c)
			}
		case fields.best.has[metric] && file.ParetoObjectives() != nil:
			c.rank = rankObjective
			list = append(list, c)
		case position(c) >= 0:
			c.rank = rankParam
			if file.NamesMetric(metric) {
				c.rank = rankObjective
			}
			scoreColumns = append(scoreColumns, c)
		case metric != "" && isFinalModel && role != sweeps.DisplayFinalScore && (showsOnlyScores || role == sweeps.DisplayHidden):
		case metric != "" && hasObjective && !file.NamesMetric(metric): // without the objective, the other metrics are all there is
		case c.Name() == columns.State && allComplete, c.field.isDuration, c.field.key == columns.Key{Name: columns.Code}: // left out for brevity
		default:
			list = append(list, c)
		}
	}
	slices.SortStableFunc(scoreColumns, func(a, b Column) int { return position(a) - position(b) })
	return slices.Insert(list, min(len(list), 1), scoreColumns...)
}

// ShortName returns the shortest name by which a query can refer to a parameter.
func (d *Dataset) ShortName(param string, catalog sweeps.MetricCatalog) string {
	taken := slices.Concat(d.Fields.params.list, d.Fields.metrics.list, namespaces)
	for _, f := range builtinFields {
		taken = append(taken, f.name)
	}
	for _, m := range catalog {
		if m.Kind != sweeps.MetricSetting { // that would be the parameter itself, as the script prints it
			taken = append(taken, m.Name)
		}
	}
	return sweeps.ShortName(param, taken)
}

// InlineParams formats the named parameters as " (lr=0.01, width=128)". It returns "" if there are none.
func InlineParams(params sweeps.Params, names []string) string {
	if text := params.Text(names); text != "" {
		return " (" + tabular.Clean(text) + ")"
	}
	return ""
}

// VaryingParams returns the parameters that differ between the trials, or all parameters if none does.
func (d *Dataset) VaryingParams() []string {
	fields := d.fieldsInFileOrder()
	if names := fields.VaryingParams(); len(names) > 0 {
		return names
	}
	return fields.params.list
}
