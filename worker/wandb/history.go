package wandb

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/protocol"
)

// trial is a trial whose clients may report.
type trial struct {
	mu                 sync.Mutex
	report             string        // the file; empty when the trial has ended
	dir                string        // has the client's directory
	earlierArtifactDir func() string // returns the artifacts of the trial's earlier attempts; may be nil
	params             sweeps.Params
	paramsSent         bool // W&B's agent has received the parameters; see agent.go
	stopped            bool // the trial should end
	hasOpenRun         bool // the last request was not the last of its run; see runend.go
	runs               map[string]*run

	artifacts artifacts
}

// run is how much of a run was received.
type run struct {
	nextLine       int64             // the number of the next line of its history
	step           json.RawMessage   // of the last line; nil before the first
	steps          stepAxes          // nil before the first line
	historyMetrics map[string]bool   // the metrics that occur in the history
	summary        map[string]string // the other metrics of its summary, as they were written last
	// pendingSummary is a summary that was not processed yet. The client may send a summary before the
	// history of the same step, which then comes with the next request.
	pendingSummary string
	output         []byte // the end of what the script printed during the run
}

// reportStreamedMetrics writes the metrics that a client sent to the report, and reports whether the run should end.
// complete says that the client sends nothing more for the run.
func (t *trial) reportStreamedMetrics(id string, files map[string]json.RawMessage, complete bool) (stopped bool, err error) {
	history, err := parseFileChunk(files["wandb-history.jsonl"])
	if err != nil {
		return false, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.report == "" {
		return true, nil
	}
	r := t.runs[id]
	if r == nil {
		r = &run{historyMetrics: map[string]bool{}, summary: map[string]string{}}
		t.runs[id] = r
	}
	if r.steps == nil && len(history.Content) > 0 {
		t.mu.Unlock() // the trial may be stopped meanwhile
		steps := readStepAxes(t.dir, id)
		t.mu.Lock()
		r.steps = steps
		if t.report == "" {
			return true, nil
		}
	}
	summary, err := parseFileChunk(files["wandb-summary.json"])
	if err != nil {
		return false, err
	}
	var out []byte
	for i, line := range history.Content {
		if history.Offset+int64(i) >= r.nextLine {
			out = append(out, r.convertHistoryLine(line)...)
		}
	}
	out = append(out, r.flushSummary()...) // that of the previous request
	if n := len(summary.Content); n > 0 {
		r.pendingSummary = summary.Content[n-1]
	}
	if complete {
		out = append(out, r.flushSummary()...)
	}
	if err := appendToFile(t.report, out); err != nil {
		clear(r.summary) // the client sends it again
		return false, err
	}
	r.nextLine = max(r.nextLine, history.Offset+int64(len(history.Content)))
	return t.stopped, nil
}

// close writes the metrics that are left. Afterwards nothing more is written to the report.
func (t *trial) close() (reported bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []byte
	for _, r := range t.runs {
		out = append(out, r.flushSummary()...)
	}
	file := t.report
	t.report = ""
	return len(t.runs) > 0, appendToFile(file, out)
}

// fileChunk is a piece of one of a run's files.
type fileChunk struct {
	Offset  int64    `json:"offset"` // the number of the first line
	Content []string `json:"content"`
}

func parseFileChunk(raw json.RawMessage) (l fileChunk, err error) {
	if raw != nil {
		err = json.Unmarshal(raw, &l)
	}
	return l, err
}

// appendToFile appends whole lines to a report file, in one call: the script may write there, too.
func appendToFile(file string, lines []byte) error {
	if len(lines) == 0 {
		return nil
	}
	return fileio.Append(file, lines)
}

// convertHistoryLine converts a line of the history to a line of the report. A line that is no JSON object
// stays as it is: the reader of the report warns of it.
func (r *run) convertHistoryLine(line string) []byte {
	fields, err := protocol.DecodeObject([]byte(line))
	if err != nil {
		return append(bytes.ReplaceAll([]byte(line), []byte("\n"), []byte(" ")), '\n')
	}
	if step := fields["_step"]; step != nil {
		r.step = step
	}
	metrics := map[string]string{}
	flattenMetrics(metrics, "", fields)
	for name := range metrics {
		r.historyMetrics[name] = true
	}
	return r.formatReportLines(metrics, fields["_timestamp"])
}

// flushSummary returns the metrics of the latest summary that are not in the history, if they have
// changed. The summary may also hold a metric's minimum, for example, as a part of the metric.
func (r *run) flushSummary() []byte {
	fields, err := protocol.DecodeObject([]byte(r.pendingSummary))
	r.pendingSummary = ""
	if err != nil {
		return nil // there is none
	}
	metrics := map[string]string{}
	flattenMetrics(metrics, "", fields)
	return r.formatReportLines(r.takeChangedSummaryMetrics(metrics), fields["_timestamp"])
}

// takeChangedSummaryMetrics removes a summary's metrics that are in the history or have not changed.
func (r *run) takeChangedSummaryMetrics(metrics map[string]string) map[string]string {
	maps.DeleteFunc(metrics, func(name, value string) bool {
		for prefix := name; ; { // val.loss.min, then val.loss, then val
			if r.historyMetrics[prefix] {
				return true
			}
			dot := strings.LastIndexByte(prefix, '.')
			if dot < 0 {
				return r.summary[name] == value
			}
			prefix = prefix[:dot]
		}
	})
	maps.Copy(r.summary, metrics)
	return metrics
}

// formatReportLines returns a line of the report, or several if the metrics have different steps; none without metrics.
func (r *run) formatReportLines(metrics map[string]string, time json.RawMessage) []byte {
	if len(metrics) == 0 {
		return nil
	}
	names := slices.Sorted(maps.Keys(metrics))
	stepByMetric := map[string]string{}
	for _, name := range names {
		stepByMetric[name] = r.steps.stepOf(name, metrics, string(r.step))
	}
	var b []byte
	for len(names) > 0 {
		step := stepByMetric[names[0]]
		b = append(b, '{')
		if step != "" {
			b = fmt.Appendf(b, `"step": %s, `, step)
		}
		if time != nil {
			b = fmt.Appendf(b, `"time": %s, `, time)
		}
		b = append(b, `"metrics": {`...)
		var others []string // the metrics that have other steps get a line of their own
		for i, name := range names {
			if stepByMetric[name] != step {
				others = append(others, name)
				continue
			}
			if i > 0 {
				b = append(b, ", "...)
			}
			quoted, _ := json.Marshal(name) // a text
			b = fmt.Appendf(b, "%s: %s", quoted, metrics[name])
		}
		b = append(b, "}}\n"...)
		names = others
	}
	return b
}

// flattenMetrics adds the fields that are numbers to the metrics, with their text as it is. Numbers in an
// object get the object's name as a prefix. Names with an underscore in front are the client's own. An
// object with a _type is an image or a table, and no metric.
func flattenMetrics(metrics map[string]string, prefix string, fields map[string]json.RawMessage) {
	if fields["_type"] != nil {
		return
	}
	for name, raw := range fields {
		if strings.HasPrefix(name, "_") || len(raw) == 0 {
			continue
		}
		switch c := raw[0]; {
		case c == '{':
			if inner, err := protocol.DecodeObject(raw); err == nil {
				flattenMetrics(metrics, prefix+name+".", inner)
			}
		case c == '-', c >= '0' && c <= '9', slices.Contains(nonFinite, string(raw)):
			metrics[prefix+name] = string(raw)
		}
	}
}

// nonFinite are the numbers that JSON lacks, as DecodeObject leaves them.
var nonFinite = []string{`"NaN"`, `"Infinity"`, `"-Infinity"`}
