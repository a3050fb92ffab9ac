package importer

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/sweeps"
)

// "Export as CSV" on a W&B line chart writes the x axis, and then a column "RUN - METRIC" for each curve. Each curve may also have
// columns with the suffixes __MIN and __MAX, for its shaded band.

// splitChartColumn splits the name of a chart's column.
func splitChartColumn(name string) (run, metric string, ok bool) {
	at := strings.LastIndex(name, " - ")
	if at < 0 {
		return "", "", false
	}
	return name[:at], name[at+len(" - "):], true
}

func isBandColumn(name string) bool {
	return strings.HasSuffix(name, "__MIN") || strings.HasSuffix(name, "__MAX")
}

// isChart reports whether the table is the export of a W&B line chart.
func (t *table) isChart() bool {
	x := strings.ToLower(t.names[0])
	curves := t.names[1:]
	return len(curves) > 0 && !slices.ContainsFunc(curves, func(name string) bool { _, _, ok := splitChartColumn(name); return !ok }) &&
		(slices.ContainsFunc(curves, isBandColumn) || strings.HasSuffix(x, "step") || strings.HasSuffix(x, "epoch"))
}

// fromChart converts a chart to one run per name. The file has no hyperparameters, so the name becomes the parameter "run".
func (t *table) fromChart() (*table, error) {
	xIsStep := !t.anyCell(0, func(cell any) bool { x, ok := asNumber(cell); return !ok || x != math.Trunc(x) })
	var runs []map[string]any
	var curves []map[string][]sweeps.Point
	rowOf := map[string]int{}
	for column := 1; column < len(t.names); column++ {
		run, metric, _ := splitChartColumn(t.names[column])
		if isBandColumn(metric) || strings.HasPrefix(metric, "_") {
			continue
		}
		at, known := rowOf[run]
		if !known {
			at, rowOf[run] = len(runs), len(runs)
			runs = append(runs, map[string]any{"params.run": run})
			curves = append(curves, map[string][]sweeps.Point{})
		}
		for _, row := range t.rows {
			value, ok := asNumber(row[column])
			if !ok {
				continue
			}
			step, _ := asNumber(row[0])
			if !xIsStep {
				step = float64(len(curves[at][metric]))
			}
			curves[at][metric] = append(curves[at][metric], sweeps.Point{Metric: metric, Step: int64(step), Value: value})
			runs[at]["metrics."+metric] = row[column]
		}
	}
	out, err := tableWithCurves(runs, curves)
	if err != nil {
		return nil, err
	}
	out.warnings = append(out.warnings, t.warnings...)
	out.warnings = append(out.warnings, "the file is a W&B chart export, which has curves but no hyperparameters\n"+
		"hint: to get the hyperparameters, export the runs table instead, or import the wandb directory")
	if !xIsStep {
		out.warnings = append(out.warnings, fmt.Sprintf("the x axis %q is not a step, so the values of each curve are numbered from 0", t.names[0]))
	}
	return out, nil
}

// rejectSingleRunHistory returns an error if the rows are the steps of one run, as TensorBoard's download and W&B's run.history() have them.
func (t *table) rejectSingleRunHistory() error {
	isCurve := slices.Equal(t.names, []string{"Wall time", "Step", "Value"})
	if step := slices.Index(t.names, "_step"); step >= 0 && len(t.rows) > 2 && t.rows[0][step] == any(int64(0)) {
		isCurve = !slices.ContainsFunc(t.names, func(name string) bool {
			return normalizeName(name) == "name" || classifyByPrefix(name).role == roleParam
		})
		for i, row := range t.rows[1:] {
			before, _ := asNumber(t.rows[i][step])
			now, _ := asNumber(row[step])
			isCurve = isCurve && now > before
		}
	}
	if isCurve {
		return errors.New("the file has the history of one run, with one step per row\nhint: export the table of runs, which has one run per row")
	}
	return nil
}
