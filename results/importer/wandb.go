package importer

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"swath/internal/wandbfile"
	"swath/sweeps"
)

// fromWandb reads the files that W&B's client wrote, one of each run.
func fromWandb(files []string) (*table, error) {
	var runs []map[string]any
	var curves []map[string][]sweeps.Point
	for _, file := range files {
		run, points, err := readWandbRun(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if len(run) > 0 {
			runs = append(runs, run)
			curves = append(curves, points)
		}
	}
	return tableWithCurves(runs, curves)
}

// readWandbRun reads a run; empty if nothing was written. The file of a killed run is read as far as it goes.
func readWandbRun(file string) (run map[string]any, points map[string][]sweeps.Point, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, nil, errors.Unwrap(err)
	}
	defer func() { _ = f.Close() }() // opened for reading
	run, points = map[string]any{}, map[string][]sweeps.Point{}
	err = wandbfile.ForEachRecord(f, func(r wandbfile.Record) error {
		switch r.Kind {
		case wandbfile.Run, wandbfile.Config:
			if r.Kind == wandbfile.Run {
				run["name"] = r.Name
				run["state"] = "crashed" // until an exit record follows
				run["created"] = r.StartTime.UTC().Format("2006-01-02T15:04:05.999Z")
			}
			return flattenWandbItems("config", r.Items, run)
		case wandbfile.Summary:
			return flattenWandbItems("summary", r.Items, run)
		case wandbfile.Exit:
			run["state"] = "finished"
			if r.Code != 0 {
				run["state"] = "failed"
			}
		case wandbfile.History:
			line := map[string]any{}
			if err := flattenWandbItems("summary", r.Items, line); err != nil {
				return err
			}
			step, _ := asNumber(line["summary._step"])
			at, _ := parseTime(line["summary._timestamp"])
			for name, cell := range line {
				metric := strings.TrimPrefix(name, "summary.")
				if value, ok := asNumber(cell); ok && !strings.HasPrefix(metric, "_") {
					points[metric] = append(points[metric], sweeps.Point{Metric: metric, Step: int64(step), Value: value, Time: at})
					run[name] = cell
				}
			}
		}
		return nil
	})
	return run, points, err
}

// flattenWandbItems writes the items of a record as cells.
func flattenWandbItems(group string, items []wandbfile.Item, cells map[string]any) error {
	whole := map[string]any{}
	for _, it := range items {
		value, err := parsePythonValue(string(it.Value))
		if err != nil {
			return fmt.Errorf("%s: %w", strings.Join(it.Path, "."), err)
		}
		in := whole
		last := len(it.Path) - 1
		for _, name := range it.Path[:last] {
			inner, ok := in[name].(map[string]any)
			if !ok {
				inner = map[string]any{}
				in[name] = inner
			}
			in = inner
		}
		in[it.Path[last]] = value
	}
	return flatten(group, whole, cells)
}
