package protocol

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strconv"
)

// WholeFolder is the name with which the worker announces the whole checkpoint directory, for a program that names no checkpoint.
const WholeFolder = "."

// Checkpoint is a report line that names a complete entry of the checkpoint directory.
type Checkpoint struct {
	Name string // of the file or directory, relative to the checkpoint directory
	Step int64  // of the training; the checkpoint's number, from 1, if the line has no step
	End  int64  // offset in the report file behind the line

	Counted bool // the line has no step
}

// parseCheckpoint returns the name of the checkpoint in a line's fields. It returns false if
// they have none, or a metric with the name checkpoint.
func parseCheckpoint(fields map[string]json.RawMessage) (name string, ok bool) {
	raw, ok := fields["checkpoint"]
	if !ok || len(raw) == 0 || raw[0] != '"' || json.Unmarshal(raw, &name) != nil {
		return "", false
	}
	return name, name != ""
}

// CheckpointsAfter returns how many checkpoints a report names after the line with a number.
func CheckpointsAfter(report []byte, number int64) (n int) {
	for line := range bytes.Lines(report) {
		number--
		if number < 0 && bytes.Contains(line, []byte(`"checkpoint"`)) {
			fields, _ := DecodeObject(bytes.TrimSpace(line)) // a line that is no object has no keys
			if _, ok := parseCheckpoint(fields); ok {
				n++
			}
		}
	}
	return n
}

// CheckpointReader follows a report file and finds the checkpoints in it. It reads only when
// Last is called. It is not safe for concurrent use.
type CheckpointReader struct {
	// Named says that the program has named a checkpoint. Then lines with [WholeFolder] do not count: the worker may write such a line
	// before it has read the program's line.
	Named bool

	lines  *Lines
	count  int64
	epochs stepCounter
}

// NewCheckpointReader returns a reader of the file at path from an offset on. A line must
// begin there. The file need not exist yet.
func NewCheckpointReader(path string, from int64) *CheckpointReader {
	return &CheckpointReader{lines: newLines(path, "\n", from)}
}

// Last returns the last checkpoint in the lines that were added since the previous call;
// false if they have none.
func (r *CheckpointReader) Last() (last Checkpoint, ok bool, err error) {
	for {
		line, _, err := r.lines.Next()
		if errors.Is(err, errLineTooLong) {
			continue
		}
		if errors.Is(err, io.EOF) {
			return last, ok, nil
		}
		if err != nil {
			return last, ok, err
		}
		if !bytes.Contains(line, []byte(`"checkpoint"`)) {
			continue
		}
		fields, err := DecodeObject(bytes.TrimSpace(line))
		if err != nil {
			continue // the reader of the points reports the bad line
		}
		name, isCheckpoint := parseCheckpoint(fields)
		if !isCheckpoint || (r.Named && name == WholeFolder) {
			continue
		}
		r.Named = name != WholeFolder
		r.count++
		step, known, _ := r.epochs.stepOf(fields)
		if !known {
			step = r.count
		}
		last, ok = Checkpoint{Name: name, Step: step, End: r.lines.offset, Counted: !known}, true
	}
}

// Close closes the file.
func (r *CheckpointReader) Close() error { return r.lines.Close() }

// appendPoint begins a report line that has a point under a key.
func appendPoint(b []byte, key string, p Point) []byte {
	b = append(b, `{"`+key+`":{`...)
	b = appendJSONString(b, p.Metric)
	b = append(b, ':')
	b = appendJSONFloat(b, p.Value)
	b = append(b, `},"step":`...)
	return strconv.AppendInt(b, p.Step, 10)
}

// AppendPrinted appends a report line to b for a point that was printed rather than
// reported. The worker writes such lines into the report file with which the next attempt
// begins.
func AppendPrinted(b []byte, p Point) []byte {
	b = appendPoint(b, "printed", p)
	if p.Partial {
		b = append(b, `,"partial":true`...)
	}
	if p.HasEpoch {
		b = appendJSONFloat(append(b, `,"at_epoch":`...), p.Epoch)
	}
	if p.LineEpoch > 0 {
		b = appendJSONFloat(append(b, `,"line_epoch":`...), p.LineEpoch)
	}
	if p.Anew {
		b = append(b, `,"`+anewKey+`":true`...)
	}
	if p.Rewound {
		b = append(b, `,"rewound":true`...)
	}
	return append(b, "}\n"...)
}

// parseWorkerMetrics returns the metrics of a line that the worker wrote, under the key printed or logged; nil for any
// other line.
func parseWorkerMetrics(fields map[string]json.RawMessage, key string) (metrics map[string]json.RawMessage) {
	raw := fields[key]
	if len(raw) == 0 || raw[0] != '{' || json.Unmarshal(raw, &metrics) != nil {
		return nil // a number is a metric with the name of the key
	}
	return metrics
}

// Checkpoint reports that an entry of the checkpoint directory is complete: the state of the
// training at a step.
func (s *Session) Checkpoint(name string, step int64) error {
	return s.BuiltinCheckpoint(name, step, true)
}

// BuiltinCheckpoint is [Session.Checkpoint] for a built-in trainer. hasScore is false if the weights have changed since the last evaluation.
func (s *Session) BuiltinCheckpoint(name string, step int64, hasScore bool) error {
	if s.ReportPath == "" {
		return nil
	}
	b := append([]byte(`{"checkpoint":`), appendJSONString(nil, name)...)
	b = append(b, `,"step":`...)
	b = strconv.AppendInt(b, step, 10)
	if !hasScore {
		b = append(b, `,"`+unscoredKey+`":true`...)
	}
	return s.appendLine(append(b, "}\n"...))
}

// unscoredKey marks the line of a checkpoint whose weights no reported value describes.
const unscoredKey = "_unscored"

// IsUnscored reports whether the last of a report's lines names a checkpoint that has no score.
func IsUnscored(lines []byte) bool { return fieldOfLastLine(lines, unscoredKey) != nil }

// Reported says whether the report file already has lines from before the checkpoint from
// which this attempt resumes. These need not be reported again. Call it before anything is
// reported.
func (s *Session) Reported() bool {
	info, err := os.Stat(s.ReportPath)
	return err == nil && info.Size() > 0
}
