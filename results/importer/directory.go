package importer

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
)

var errUnknownDirectory = errors.New("the directory was not written by MLflow (mlruns), W&B (wandb) or swath's export\nhint: import a CSV, JSON or Parquet file instead")

// fromDirectory reads the directories in which tools keep runs.
func fromDirectory(dir string) (*table, error) {
	for _, extension := range []string{".parquet", ".csv"} {
		if t, err := fromExport(dir, extension); !errors.Is(err, fs.ErrNotExist) {
			return t, err
		}
	}
	for _, pattern := range []string{"run-*.wandb", "*/run-*.wandb", "wandb/*/run-*.wandb"} {
		if files, _ := fileio.Glob(dir, pattern); len(files) > 0 { // Glob fails only for malformed patterns
			return fromWandb(slices.DeleteFunc(files, func(f string) bool { return filepath.Base(filepath.Dir(f)) == "latest-run" }))
		}
	}
	for _, pattern := range []string{"*/meta.yaml", "*/*/meta.yaml", "mlruns/*/*/meta.yaml"} {
		files, _ := fileio.Glob(dir, pattern)
		files = slices.DeleteFunc(files, func(f string) bool { return readMLflowMeta(f)["run_id"] == "" })
		if len(files) > 0 {
			return fromMLflow(files)
		}
	}
	return nil, errUnknownDirectory
}

// fromExport reads what `swath export` wrote: the trials, and their points.
func fromExport(dir, extension string) (*table, error) {
	t, err := readTable(filepath.Join(dir, "trials"+extension), nil, runLimits)
	if err != nil {
		return nil, err
	}
	if t.rules, err = readRankingRules(dir); err != nil {
		return nil, err
	}
	series, err := readTable(filepath.Join(dir, "series"+extension), nil, seriesLimits)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errNoRuns) {
		return t, nil
	}
	if err != nil {
		return nil, fmt.Errorf("series%s: %w", extension, err)
	}
	trials := map[any]int{} // the row of each trial index
	indexColumn := slices.Index(t.names, "index")
	for i, row := range t.rows {
		trials[row[max(indexColumn, 0)]] = i
	}
	columnOf := map[string]int{}
	for _, name := range []string{"index", "metric", "step", "value", "time"} {
		columnOf[name] = slices.Index(series.names, name)
		if columnOf[name] < 0 {
			return nil, fmt.Errorf("series%s has no column %s", extension, name)
		}
	}
	t.curves = make([]map[string][]sweeps.Point, len(t.rows))
	t.exported = true
	for _, row := range series.rows {
		i, known := trials[row[columnOf["index"]]]
		if !known {
			continue
		}
		step, _ := asNumber(row[columnOf["step"]])
		value, _ := asNumber(row[columnOf["value"]])
		at, _ := parseTime(row[columnOf["time"]])
		t.addPoint(i, sweeps.Point{Metric: textOf(row[columnOf["metric"]]), Step: int64(step), Value: value, Time: at})
	}
	return t, nil
}

// addPoint adds a point to a run.
func (t *table) addPoint(row int, p sweeps.Point) {
	if t.curves[row] == nil {
		t.curves[row] = map[string][]sweeps.Point{}
	}
	t.curves[row][p.Metric] = append(t.curves[row][p.Metric], p)
}

// mlflowStates maps the numbers in MLflow's directories to states.
var mlflowStates = map[string]string{"1": "running", "2": "scheduled", "3": "finished", "4": "failed", "5": "killed"}

// fromMLflow reads the runs of one experiment. Each file is the meta.yaml of a run.
func fromMLflow(files []string) (*table, error) {
	counts := map[string]int{} // the number of runs of each experiment, by its directory
	for _, file := range files {
		counts[filepath.Dir(filepath.Dir(file))]++
	}
	if len(counts) > 1 {
		var list []string
		for dir, n := range counts {
			list = append(list, fmt.Sprintf("%s (%s, %d runs)", dir, readMLflowMeta(filepath.Join(dir, "meta.yaml"))["name"], n))
		}
		slices.Sort(list)
		return nil, fmt.Errorf("the directory has several experiments\nhint: import one of %s", strings.Join(list, ", "))
	}
	var runs []map[string]any
	var curves []map[string][]sweeps.Point
	for _, file := range files {
		meta := readMLflowMeta(file)
		if meta["lifecycle_stage"] == "deleted" {
			continue
		}
		run := map[string]any{"status": mlflowStates[meta["status"]], "start_time": parseCell(meta["start_time"]), "end_time": parseCell(meta["end_time"])}
		dir := filepath.Dir(file)
		points := map[string][]sweeps.Point{}
		err := errors.Join(
			eachFile(filepath.Join(dir, "params"), func(name, text string) error {
				run["params."+name] = parseCell(strings.TrimRight(text, "\n"))
				return nil
			}),
			eachFile(filepath.Join(dir, "metrics"), func(name, text string) error {
				for i, line := range strings.Split(strings.TrimSpace(text), "\n") { // time, value and step
					words := strings.Fields(line)
					if len(words) < 2 {
						return fmt.Errorf("line %d of the metric %s has no time and value: %q", i+1, name, line)
					}
					value, _ := asNumber(words[1])
					at, _ := parseTime(parseCell(words[0]))
					step := int64(0) // old versions of MLflow write none
					if len(words) > 2 {
						step, _ = strconv.ParseInt(words[2], 10, 64) // the name and the digest of a dataset may follow
					}
					points[name] = append(points[name], sweeps.Point{Metric: name, Step: step, Value: value, Time: at})
					run["metrics."+name] = words[1]
				}
				return nil
			}))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		runs = append(runs, run)
		curves = append(curves, points)
	}
	return tableWithCurves(runs, curves)
}

// tableWithCurves makes a table of runs and the points of their metrics.
func tableWithCurves(runs []map[string]any, curves []map[string][]sweeps.Point) (*table, error) {
	if len(runs) == 0 {
		return nil, errNoRuns
	}
	t := tableOf(runs)
	t.curves = curves
	return t, nil
}

// readMLflowMeta reads the names and values in a file meta.yaml of MLflow. Each line has one.
func readMLflowMeta(file string) map[string]string {
	source, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	meta := map[string]string{}
	for line := range bytes.Lines(source) {
		if name, value, ok := strings.Cut(strings.TrimSpace(string(line)), ":"); ok {
			meta[name] = strings.Trim(value, ` '"`)
		}
	}
	return meta
}

// eachFile calls fn with each file below a directory. Names in MLflow may have slashes, so files may be in subdirectories.
func eachFile(dir string, fn func(name, text string) error) error {
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasPrefix(d.Name(), ".") {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, filepath.FromSlash(path)))
		if err != nil {
			return err
		}
		return fn(path, string(text))
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the run has no such values
	}
	return err
}
