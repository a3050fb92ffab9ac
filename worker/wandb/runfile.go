package wandb

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/wandbfile"
	"swath/trainer/protocol"
)

// IsRunFile reports whether a path is that of the file to which the client writes a run, wherever it reports.
func IsRunFile(path string) bool {
	return strings.HasSuffix(path, ".wandb") && (isOffline(path) || strings.HasPrefix(filepath.Base(filepath.Dir(path)), "run-"))
}

func isOffline(path string) bool {
	return strings.HasPrefix(filepath.Base(filepath.Dir(path)), "offline-run-")
}

// HasUnreceivedMetrics reports whether a run file has metrics of a trial that the server does not receive. key and dir are those of the [Trial].
// known is false until the client has written the run's configuration.
func HasUnreceivedMetrics(path, key, dir string) (needs, known bool) {
	if isOffline(path) && filepath.Dir(filepath.Dir(path)) == filepath.Join(dir, "wandb") {
		return true, true // even without a mark, which the runs of wandb.agent lack
	}
	err := forEachRecord(path, func(r wandbfile.Record) error {
		if r.Kind != wandbfile.Run {
			return nil
		}
		for _, it := range r.Items {
			if it.Path[0] == markKey {
				found := strings.Trim(string(it.Value), `"`)
				needs = found == attemptMark(key, false) || (isOffline(path) && found == attemptMark(key, true))
			}
		}
		return errStopReading
	})
	return needs, errors.Is(err, errStopReading)
}

// RunReader converts a growing run file to lines of a report.
type RunReader struct {
	run            run
	summary        map[string]wandbfile.Item
	offset         int64
	reportedOffset int64
	modified       time.Time // of the file, when it was read last; the script may remove it
	failed         bool
}

// NewRunReader returns a reader for a file whose history up to an offset is in the report already. It reads that part again for the
// summary and for the definitions of metrics.
func NewRunReader(reported int64) *RunReader {
	return &RunReader{
		run:            run{steps: stepAxes{}, historyMetrics: map[string]bool{}, summary: map[string]string{}},
		summary:        map[string]wandbfile.Item{},
		reportedOffset: reported,
	}
}

// ReadHistoryLines returns up to about a megabyte of new lines, and the offset after their records. The lines are valid even with an error.
func (r *RunReader) ReadHistoryLines(path string) (lines []byte, offset int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, r.reportedOffset, err
	}
	defer func() { _ = f.Close() }() // opened for reading
	if st, err := f.Stat(); err == nil {
		r.modified = st.ModTime()
	}
	err = wandbfile.ForEachRecordFrom(io.NewSectionReader(f, r.offset, math.MaxInt64), r.offset, func(record wandbfile.Record) error {
		r.offset = record.End
		line := r.convertToReportLines(record) // reported records also update the summary and the step axes
		if record.End > r.reportedOffset {
			lines = append(lines, line...)
			r.reportedOffset = record.End
		}
		if len(lines) >= 1<<20 {
			return errStopReading
		}
		return nil
	})
	if errors.Is(err, errStopReading) {
		err = nil
	}
	return lines, r.reportedOffset, err
}

func (r *RunReader) convertToReportLines(record wandbfile.Record) []byte {
	switch record.Kind {
	case wandbfile.Metric:
		r.run.steps.defineMetric(record.Name, record.StepMetric)
	case wandbfile.History:
		metrics, time := r.run.decodeMetricsAndStep(record.Items)
		for name := range metrics {
			r.run.historyMetrics[name] = true
		}
		return r.run.formatReportLines(metrics, time)
	case wandbfile.Summary:
		for _, it := range record.Items {
			r.summary[strings.Join(it.Path, "\x00")] = it
		}
	case wandbfile.Output:
		r.run.appendOutput(record.Text)
	case wandbfile.Exit:
		r.failed = record.Code != 0
	}
	return nil
}

// End returns how the run ended. Call it after the whole history was read.
func (r *RunReader) End() RunEnd { return r.run.end(r.modified, r.failed) }

// SummaryLines returns the lines for the metrics that only the summary has. Call it after the whole history was read.
func (r *RunReader) SummaryLines() []byte {
	metrics, time := r.run.decodeMetricsAndStep(slices.Collect(maps.Values(r.summary)))
	return r.run.formatReportLines(r.run.takeChangedSummaryMetrics(metrics), time)
}

// decodeMetricsAndStep returns the metrics among the items and their time, and stores their step in the run.
func (r *run) decodeMetricsAndStep(items []wandbfile.Item) (metrics map[string]string, time json.RawMessage) {
	metrics = map[string]string{}
	var media []string // the names of images and the like, whose parts are no metrics
	for _, it := range items {
		last := len(it.Path) - 1
		value, err := protocol.DecodeObject(slices.Concat([]byte(`{"value": `), it.Value, []byte("}")))
		switch name := it.Path[last]; {
		case err != nil: // a value that is not JSON is skipped
		case it.Path[0] == "_step":
			r.step = value["value"]
		case it.Path[0] == "_timestamp":
			time = value["value"]
		case name == "_type":
			media = append(media, strings.Join(it.Path[:last], ".")+".")
		case !strings.HasPrefix(it.Path[0], "_"):
			prefix := ""
			if last > 0 {
				prefix = strings.Join(it.Path[:last], ".") + "."
			}
			flattenMetrics(metrics, prefix, map[string]json.RawMessage{name: value["value"]})
		}
	}
	maps.DeleteFunc(metrics, func(name, _ string) bool {
		return slices.ContainsFunc(media, func(m string) bool { return strings.HasPrefix(name, m) })
	})
	return metrics, time
}
