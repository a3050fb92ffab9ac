package loggers

import (
	"cmp"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/trainer/protocol"
	"swath/worker/exec"
)

// A resumed attempt finds the event files of earlier attempts in its checkpoint directory, and often writes its own to a new directory
// beside them, as Lightning does with version_1. All of them are one run. The report begins with the earlier values up to the
// checkpoint, so the inherited files only fill the gap between these and the attempt's first value.

// isInherited reports whether an event file in the checkpoint directory was written before the attempt began.
func (t *trial) isInherited(path string) bool {
	if from, ok := parseEventFileName(path); ok && from.createdAt.Before(t.Began.Truncate(time.Second)) {
		return true
	}
	return !isModifiedSince(path, t.Began)
}

// inheritedCurves returns the curves in the inherited files. Where an attempt repeated steps of an earlier one, its values count.
func (t *trial) inheritedCurves() map[string][]protocol.Point {
	paths := slices.DeleteFunc(findLoggerFiles(t.CheckpointDir, "", t.Began), func(path string) bool { return !t.isInherited(path) || t.state.hasFile(path) })
	slices.SortFunc(paths, compareCreationTime)
	curves := map[string][]protocol.Point{}
	namer := metricNamer{oneRun: true}
	for _, path := range paths {
		f := &file{Path: path}
		seenInFile := map[string]bool{}
		for {
			values, next, err := tensorBoardClient.read(f)
			for _, v := range values {
				v.Metric = namer.metricName(v.run, v.Metric)
				if !seenInFile[v.Metric] {
					seenInFile[v.Metric] = true
					curves[v.Metric] = slices.DeleteFunc(curves[v.Metric], func(p protocol.Point) bool { return p.Step >= v.Step })
				}
				curves[v.Metric] = append(curves[v.Metric], v.Point)
			}
			if err != nil || next == f.Offset { // the file of a killed program may be damaged at its end
				break
			}
			f.Offset = next
		}
	}
	return curves
}

// compareCreationTime orders event files by the time in their names.
func compareCreationTime(a, b string) int {
	return cmp.Or(strings.Compare(filepath.Base(a), filepath.Base(b)), strings.Compare(a, b))
}

// loadMissingPoints finds the inherited values that follow the last one of their metric in the report.
func (t *trial) loadMissingPoints() {
	if t.missingPoints != nil {
		return
	}
	t.missingPoints = t.inheritedCurves()
	if len(t.missingPoints) == 0 {
		return
	}
	last := map[string]int64{}
	r := protocol.NewReader(exec.ReportFile(t.Dir), protocol.Position{})
	defer func() { _ = r.Close() }() // opened for reading
	for rec, err := r.Next(); err == nil; rec, err = r.Next() {
		for _, p := range rec.Points {
			if rec.Logged {
				last[p.Metric] = p.Step
			}
		}
	}
	for metric, step := range last {
		t.missingPoints[metric] = slices.DeleteFunc(t.missingPoints[metric], func(p protocol.Point) bool { return p.Step <= step })
	}
}

// appendMissingPoints appends report lines for the missing values of a metric below a step.
func (t *trial) appendMissingPoints(lines []byte, metric string, below int64) []byte {
	t.loadMissingPoints()
	for _, p := range t.missingPoints[metric] {
		if p.Step < below {
			lines = protocol.AppendLogged(lines, p)
		}
	}
	return lines
}

// reportMissingPoints adds the missing values of the metrics that the ended attempt did not log, because it resumed after their last value.
func (t *trial) reportMissingPoints() {
	t.loadMissingPoints()
	var lines []byte
	for _, metric := range slices.Sorted(maps.Keys(t.missingPoints)) {
		if t.state.ToolByMetric[metric] == "" && len(t.missingPoints[metric]) > 0 {
			lines = t.appendMissingPoints(lines, metric, math.MaxInt64)
			t.state.setMetricTool(metric, tensorBoardClient.tool)
		}
	}
	if len(lines) == 0 {
		return
	}
	if err := t.appendToReport(lines); err != nil {
		t.watcher.Log.Warn("metrics that an earlier attempt logged are not recorded", "attempt", t.Key, "err", err)
	}
}
