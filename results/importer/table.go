package importer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/csvtable"
	"swath/internal/fileio"
	"swath/internal/textfile"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// table has a run in each row, whatever kind of file it came from.
type table struct {
	names []string
	rows  [][]any // values as in sweeps.Params; nil where a run has none
	lines []int   // the line number of each row in the file; nil if the format has none
	// curves has the points of each run, by metric; nil if only the last values are known.
	curves         []map[string][]sweeps.Point
	exported       bool               // by swath, with curves
	rules          *spec.RankingRules // of an export; nil if the file does not have them
	exportWarnings sweeps.Warnings    // the warnings of the sweep that the table was exported from
	warnings       []string
}

// limits bound the size of a file.
type limits struct {
	rows  int // 0 for any number
	bytes int64
}

var (
	runLimits    = limits{sweeps.MaxImportedTrials, 1 << 30} // 10 KiB for each run
	seriesLimits = limits{bytes: math.MaxInt64 - 1}          // curves may have any length
)

var errNoRuns = errors.New("the file has no runs")

// unsupportedFormats has the first bytes of files that are not tables, and says what to do instead.
var unsupportedFormats = []struct{ magic, what string }{
	{"PK\x03\x04", "an Excel workbook or another ZIP archive\nhint: save the table as CSV"},
	{"\x1f\x8b", "compressed\nhint: decompress it first"},
}

// databaseFileError says how to export a table from a database. Reading databases would need a library as large as
// all other readers together.
func databaseFileError(path string, source []byte) error {
	extension := filepath.Ext(path)
	csv := strings.TrimSuffix(path, extension) + ".csv"
	has := func(table string) bool {
		return bytes.Contains(source, []byte("CREATE TABLE "+table)) || bytes.Contains(source, []byte(`CREATE TABLE "`+table+`"`))
	}
	switch {
	case has("studies"):
		return fmt.Errorf("the file is an Optuna database\nhint: convert it to CSV with: "+`python -c "import optuna; optuna.load_study(study_name=None, storage='sqlite:///%s').trials_dataframe().to_csv('%s')"`, path, csv)
	case has("experiments"):
		return fmt.Errorf("the file is an MLflow database\nhint: convert it to CSV with: MLFLOW_TRACKING_URI=sqlite:///%s mlflow experiments csv -x 1 -o %s", path, csv)
	}
	return errors.New("the file is a database\nhint: save the table as CSV")
}

// readTable reads a table from a file or a directory; "-" is stdin. metrics are the columns that the user named with --metric.
func readTable(path string, stdin io.Reader, limit limits, metrics ...string) (*table, error) {
	if fileio.IsDir(path) {
		return fromDirectory(path)
	}
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, errors.Unwrap(err) // the caller adds the path
		}
		defer func() { _ = f.Close() }() // opened for reading
		stdin = f
	}
	if filepath.Ext(path) == ".wandb" { // the curves of one run
		limit = seriesLimits
	}
	source, err := fileio.ReadLimited(stdin, limit.bytes)
	if err != nil {
		return nil, err
	}
	for _, f := range unsupportedFormats {
		if bytes.HasPrefix(source, []byte(f.magic)) {
			return nil, fmt.Errorf("the file is %s", f.what)
		}
	}
	if bytes.HasPrefix(source, []byte("SQLite format 3\x00")) {
		return nil, databaseFileError(path, source)
	}
	if bytes.HasPrefix(source, []byte("PAR1")) {
		return fromParquet(source, limit.rows)
	}
	text := textfile.Decode(source)
	if strings.HasPrefix(text, ":W&B") {
		return fromWandb([]string{path})
	}
	if err := csvtable.CheckEncoding(text); err != nil {
		return nil, err
	}
	if begin := strings.TrimSpace(text); strings.HasPrefix(begin, "{") || strings.HasPrefix(begin, "[") || strings.HasPrefix(strings.ToLower(filepath.Ext(path)), ".json") {
		return fromJSON(begin)
	}
	return fromCSV(text, limit.rows, metrics)
}

// checkRunCount returns an error if a table has more runs than a sweep can have. It is asked before the rest of the work.
func checkRunCount(runs int64) error {
	if runs <= sweeps.MaxImportedTrials {
		return nil
	}
	return fmt.Errorf("the file has %d runs, but the limit is %d\nhint: split the file, and import the parts as separate sweeps", runs, sweeps.MaxImportedTrials)
}

// tableOf makes a table from runs, which map names of columns to values.
func tableOf(runs []map[string]any) *table {
	has := map[string]bool{}
	for _, run := range runs {
		for name := range run {
			has[name] = true
		}
	}
	t := &table{names: slices.Sorted(maps.Keys(has))}
	for _, run := range runs {
		row := make([]any, len(t.names))
		for i, name := range t.names {
			row[i] = run[name]
		}
		t.rows = append(t.rows, row)
	}
	return t
}

// curve returns the points of a run's metric, or none if they are unknown.
func (t *table) curve(row int, metric string) []sweeps.Point {
	if t.curves == nil {
		return nil
	}
	return t.curves[row][metric]
}

// hasCurves reports whether any run has points of the metric.
func (t *table) hasCurves(metric string) bool {
	return slices.ContainsFunc(t.curves, func(of map[string][]sweeps.Point) bool { return len(of[metric]) > 0 })
}

// rowLocation names a row for a message.
func (t *table) rowLocation(row int) string {
	if t.lines == nil {
		return fmt.Sprintf("run %d", row+1)
	}
	return fmt.Sprintf("line %d", t.lines[row])
}

// anyCell reports whether fn holds for a value of the column.
func (t *table) anyCell(column int, fn func(cell any) bool) bool {
	return slices.ContainsFunc(t.rows, func(row []any) bool { return row[column] != nil && fn(row[column]) })
}

func isNumber(cell any) bool { _, ok := asNumber(cell); return ok }
