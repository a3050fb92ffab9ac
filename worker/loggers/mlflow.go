package loggers

import (
	"bytes"
	"cmp"
	"io/fs"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/trainer/protocol"
)

// MLflow's client can keep its runs in a directory, without a server. An attempt gets such a directory. A metric of a run is
// the file EXPERIMENT/RUN/metrics/NAME, with a line for each value: its time in milliseconds, the value and the step.
// The client refuses a directory below one with the name artifacts. So what the program logs becomes artifacts at the end.

var mlflowClient = client{
	tool: "mlflow", title: "MLflow",
	read:         func(f *file) ([]loggedValue, int64, error) { return f.readIfGrown(f.readMLflowMetric) },
	locationVars: []string{"MLFLOW_TRACKING_URI"}, idVars: []string{"MLFLOW_EXPERIMENT_ID", "MLFLOW_RUN_ID"},
	environ: mlflowEnviron, findFiles: (*trial).addMLflowFiles,
	artifactGlobs: []string{"mlruns/*/*/artifacts", "mlruns/*/models/*/artifacts"}, artifactName: func(dir string) string { return filepath.Base(filepath.Dir(dir)) },
}

// mlflowEnviron returns the variables by which the client finds the directory for its runs.
func mlflowEnviron(attemptDir string) []string {
	path := filepath.ToSlash(mlflowDir(attemptDir))
	if strings.Contains(path, "/artifacts/") {
		return nil
	}
	uri := url.URL{Scheme: "file", Path: path}
	return []string{
		"MLFLOW_TRACKING_URI=" + uri.String(),
		"MLFLOW_ALLOW_FILE_STORE=true", // recent versions refuse a directory without it
		"MLFLOW_DISABLE_TELEMETRY=true",
	}
}

func mlflowDir(attemptDir string) string { return filepath.Join(attemptDir, "mlruns") }

// addMLflowFiles adds the metrics of MLflow's runs to the trial's files.
func (t *trial) addMLflowFiles() {
	found, _ := fileio.Glob(mlflowDir(t.Dir), "*", "*", "metrics") // the pattern is valid
	began := func(metrics string) int64 {
		st, err := os.Stat(filepath.Join(filepath.Dir(metrics), "tags", "mlflow.user")) // written first, and once
		if err != nil {
			return 0
		}
		return st.ModTime().UnixNano()
	}
	if len(found) > 1 {
		slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(began(a), began(b)) })
	}
	for _, dir := range found {
		_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error { // a run may be removed meanwhile
			if err == nil && d.Type().IsRegular() && !t.state.hasFile(path) {
				name, _ := filepath.Rel(dir, path) // it is below
				t.state.Files = append(t.state.Files, &file{Tool: "mlflow", Path: path, Metric: filepath.ToSlash(name), Run: filepath.Dir(dir)})
			}
			return nil
		})
	}
}

// readMLflowMetric returns the next values of a metric in MLflow, and the offset behind them.
func (f *file) readMLflowMetric(opened *os.File) (values []loggedValue, next int64, err error) {
	st, err := opened.Stat()
	if err != nil || st.Size() <= f.Offset {
		return nil, f.Offset, err
	}
	piece := make([]byte, min(maxRead, st.Size()-f.Offset))
	if _, err := opened.ReadAt(piece, f.Offset); err != nil {
		return nil, f.Offset, err
	}
	piece = piece[:bytes.LastIndexByte(piece, '\n')+1]
	if f.entryOffsets == nil { // an earlier agent may have read a part of the file
		f.entryOffsets = map[mlflowEntry]int64{}
		before := make([]byte, min(f.Offset, maxDeduplicatedBytes))
		if _, err := opened.ReadAt(before, 0); err != nil {
			return nil, f.Offset, err
		}
		f.parseMLflowEntries(before[:bytes.LastIndexByte(before, '\n')+1], 0)
	}
	for _, e := range f.parseMLflowEntries(piece, f.Offset) {
		p := protocol.Point{Metric: f.Metric, Step: e.step, Value: math.Float64frombits(e.bits)}
		if e.millis != 0 {
			p.Time = time.UnixMilli(e.millis)
		}
		if p.Step == 0 { // log_metric without a step
			p.Step = f.NextStep
		}
		f.NextStep = p.Step + 1
		values = append(values, loggedValue{p, f.Run})
	}
	return values, f.Offset + int64(len(piece)), nil
}

// mlflowEntry is a line in the file of a metric. MLflow identifies a value by these three fields.
type mlflowEntry struct {
	millis, step int64
	bits         uint64 // of the number
}

// maxDeduplicatedBytes is how many bytes at the beginning of a metric's file are remembered in order to recognize repetitions.
const maxDeduplicatedBytes = 256 << 10

// parseMLflowEntries parses the lines that begin at an offset of the file. It leaves out repetitions of earlier lines: autologging writes values
// again when it links them to a model.
func (f *file) parseMLflowEntries(lines []byte, offset int64) (list []mlflowEntry) {
	for line := range strings.Lines(string(lines)) {
		offset += int64(len(line))
		words := strings.Fields(line)
		if len(words) < 2 || len(f.Metric) > protocol.MaxName {
			continue
		}
		number, ok := protocol.ParseNumber(words[1])
		if !ok {
			continue
		}
		e := mlflowEntry{bits: math.Float64bits(number)}
		e.millis, _ = strconv.ParseInt(words[0], 10, 64) // the time may be missing
		if len(words) > 2 {
			e.step, _ = strconv.ParseInt(words[2], 10, 64)
		}
		if first, seen := f.entryOffsets[e]; seen && first != offset { // after a failure, a line is read again
			continue
		}
		if offset <= maxDeduplicatedBytes {
			f.entryOffsets[e] = offset
		}
		list = append(list, e)
	}
	return list
}
