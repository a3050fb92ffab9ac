package protocol

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Reader follows a report file while a trainer appends to it. It reads only when its
// methods are called, and starts no goroutine. It is not safe for concurrent use.
type Reader struct {
	lines        *Lines
	line         int64
	skippedLines int64
	count        stepCounter
	suggestions  string
	overLimit    string
	device       DeviceReport
}

// maxSuggested bounds the suggestions of an attempt, which are sent in one message.
const maxSuggested = 1 << 20

// NewReader returns a reader of the file at path that continues at a position. The file
// need not exist yet.
func NewReader(path string, from Position) *Reader {
	return &Reader{
		lines:        newLines(path, "\n", from.Offset),
		line:         from.Line,
		skippedLines: from.Skipped,
		overLimit:    from.OverLimit,
		suggestions:  from.Suggested,
		device:       from.Device,
		count:        stepCounter{maps.Clone(from.Steps), from.Page.Fractions},
	}
}

// Next returns the contents of the next line. It returns io.EOF if no further line is
// complete; a later call may find one. A line that is not of the protocol yields a Record
// with nothing but a Warning. Any other error means that the file cannot be read.
func (r *Reader) Next() (Record, error) {
	for {
		line, restarted, err := r.lines.Next()
		if restarted {
			r.line = 0
		}
		if err != nil && !errors.Is(err, errLineTooLong) {
			return Record{}, err
		}
		r.line++
		var rec Record
		if err == nil {
			line = bytes.TrimSpace(line)
			if len(line) == 0 {
				continue
			}
			rec, err = parseRecord(line, &r.count)
		}
		if err != nil {
			r.skippedLines++
			rec = Record{Warning: fmt.Sprintf("skipped: %v", err)}
		}
		if errors.Is(err, errLineTooLong) {
			rec.End, rec.Error = parseTruncatedEnd(r.lines.head)
			if rec.End != nil || rec.Error != "" {
				rec.Warning = fmt.Sprintf("truncated: %v", err)
			} else {
				r.overLimit = fmt.Sprintf("a report %v was skipped", err)
			}
		}
		if rec.Suggest != "" && len(r.suggestions)+len(rec.Suggest) >= maxSuggested {
			rec.Warning = fmt.Sprintf("the parameter is not recorded, because the trial's suggestions exceed %d bytes", maxSuggested)
			r.overLimit = rec.Warning
		} else if rec.Suggest != "" {
			r.suggestions += rec.Suggest + "\n"
		}
		if rec.Device != "" {
			_ = json.Unmarshal([]byte(rec.Device), &r.device) // a script may use the key for anything else
		}
		if rec.Warning != "" {
			rec.Warning = fmt.Sprintf("report line %d: %s", r.line, rec.Warning)
		}
		rec.Line, rec.Restarted = r.line, restarted
		return rec, nil
	}
}

// parseTruncatedEnd returns the end and the error in the beginning of a line that is cut off within their message.
func parseTruncatedEnd(head []byte) (end *End, errText string) {
	for cut := range min(len(head), len(`\u0000`)) { // the cut may be within an escape sequence
		for _, closing := range []string{`"}`, `"}}`} {
			if rec, err := parseRecord(slices.Concat(head[:len(head)-cut], []byte(closing)), new(stepCounter)); err == nil {
				return rec.End, rec.Error
			}
		}
	}
	return nil, ""
}

// Finish says that the trainer writes no more. Next then returns a last line without a
// line feed, too.
func (r *Reader) Finish() { r.lines.Finish() }

// Until treats an offset as the end of the file, as [Lines.Until] does.
func (r *Reader) Until(offset int64) { r.lines.Until(offset) }

// Position returns how far the file has been read: the offset behind the line that Next
// returned last.
func (r *Reader) Position() Position {
	return Position{
		Offset: r.lines.offset, Line: r.line, Skipped: r.skippedLines, Steps: maps.Clone(r.count.Steps),
		Page: parserState{Fractions: r.count.hasFractionalEpochs}, Suggested: r.suggestions, Device: r.device, OverLimit: r.overLimit,
	}
}

// Offset returns the offset behind the line that Next returned last.
func (r *Reader) Offset() int64 { return r.lines.offset }

// Close closes the file.
func (r *Reader) Close() error { return r.lines.Close() }
