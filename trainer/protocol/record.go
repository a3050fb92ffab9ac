package protocol

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// Record is what one line of a report file says.
type Record struct {
	// Line is the line's number in the file, from 1.
	Line int64
	// Points are the line's measurements, sorted by metric.
	Points []Point
	// Printed says that an earlier attempt printed the points, and did not report them.
	Printed bool
	// Logged says that a logger recorded the points, and the program did not report them.
	Logged bool
	// Place is where the training was at the points, as far as the script stated it. It is set only with Points.
	Place Place
	// Resumed says that an attempt resumed from the checkpoint that this line names.
	Resumed bool
	// Continued says that the attempt was the first of a trial which continues another one. Length is then the new trial's length
	// in epochs or steps; 0 if it is unknown.
	Continued bool
	Length    int64
	// Memory is the state of the reader of printed metrics at that checkpoint, as JSON; empty for none.
	Memory string
	// Progress is the fraction done, 0 to 1; nil where the line has none.
	Progress *float64
	// End is how the trainer says that it ends; nil where it does not.
	End *End
	// Error is the trainer's explanation of its failure; empty where it gives none.
	Error string
	// Suggest is the JSON object that defines a parameter, or empty.
	Suggest string
	// Device is the JSON object of a [DeviceReport], or empty.
	Device string
	// Warning says which parts of the line were skipped and why, with the line's number.
	// It is empty for a good line.
	Warning string
	// Restarted says that the file was truncated or replaced, and that this is the first
	// line of the new file.
	Restarted bool
}

// End is what the trainer says about how it ends.
type End struct {
	Class   string `json:"class"` // one of the Class constants
	Message string `json:"message,omitempty"`
}

// MaxName bounds the length of a metric's name: a longer text is not a name.
const MaxName = 256

// errNotRecord says that a line has none of the protocol's keys.
var errNotRecord = errors.New("no metric, progress, checkpoint, end or error in it")

// parseRecord parses one line. It returns an error if no part of the line could be used.
//
// A flat line, such as {"step": 3, "loss": 0.2}, has its metrics beside the protocol's keys. Any other line has them under metrics,
// printed or logged, or has none because it is an end, an error or a suggestion.
func parseRecord(line []byte, counter *stepCounter) (Record, error) {
	fields, err := DecodeObject(line)
	if err != nil {
		return Record{}, err
	}
	var r Record
	var warnings []string
	flat := true
	values := fields                                // the object that has the metrics
	for _, name := range []string{"end", "error"} { // structured logs have all keys in each line
		if raw := string(fields[name]); raw == "null" || raw == "false" {
			delete(fields, name)
		}
	}
	if _, isNumber := ParseNumber(string(fields["error"])); isNumber { // it is a metric
		values = maps.Clone(fields)
		delete(fields, "error")
	}

	if raw, ok := fields["end"]; ok {
		flat = false
		end, warning := parseEnd(raw)
		r.End = end
		if warning != "" {
			warnings = append(warnings, warning)
		}
	}
	if raw, ok := fields["error"]; ok {
		flat = false
		r.Error = errorMessageOf(raw)
	}
	if raw := fields["suggest"]; isSuggestion(raw) {
		flat = false
		r.Suggest = strings.ToValidUTF8(string(raw), "\uFFFD")
	}
	rawProgress, hasProgress := fields["progress"]
	if hasProgress {
		if v, ok := parseJSONNumber(rawProgress); ok && !math.IsNaN(v) {
			v = min(max(v, 0), 1)
			r.Progress = &v
		} else {
			warnings = append(warnings, "progress is not a number")
		}
	}
	_, hasCheckpoint := parseCheckpoint(fields)
	if hasCheckpoint {
		r.Resumed = string(fields[resumedKey]) == "true"
		r.Memory = stringOrEmpty(fields[memoryKey])
		if raw, has := fields[continuedKey]; has {
			r.Length, r.Continued = parseJSONInteger(raw)
		}
	}

	if !flat {
		values = nil
	}
	if raw, ok := fields["metrics"]; ok {
		flat = false
		values = nil
		if err := json.Unmarshal(raw, &values); err != nil {
			warnings = append(warnings, "metrics is not an object")
		}
	} else if printed := parseWorkerMetrics(fields, "printed"); printed != nil {
		flat = false
		r.Printed = true
		values = printed
		counter = new(stepCounter) // reported points have a counter of their own
	} else if logged := parseWorkerMetrics(fields, "logged"); logged != nil {
		flat = false
		r.Logged = true
		values = logged
		counter = new(stepCounter)
	}

	step, hasStep, isStepInvalid := counter.stepOf(fields)
	if isStepInvalid {
		warnings = append(warnings, "step is not an integer")
	}
	values = flattenNestedObjects(values, flat)
	point := pointAttributes(fields, flat, r.Printed)
	for _, name := range metricNames(values, flat, hasCheckpoint) {
		v, ok := parseJSONNumber(values[name])
		switch {
		case !ok:
			if !flat && !isNull(values[name]) {
				warnings = append(warnings, fmt.Sprintf("metric %.40q is not a number", name))
			}
		case name == "" || len(name) > MaxName:
			warnings = append(warnings, fmt.Sprintf("%.40q cannot be a metric's name", name))
		default:
			point.Metric, point.Value = name, v
			point.Step = counter.Take(name, step, hasStep)
			r.Points = append(r.Points, point)
		}
	}
	switch {
	case len(r.Points) == 0: // only points have a place
	case r.Printed:
		r.Place = parsePlace(fields)
	default:
		r.Place = statedPlace(fields, step, hasStep)
	}

	r.Device = string(fields[deviceKey])
	hasProtocolKey := !flat || hasProgress || hasCheckpoint || r.Device != ""
	if !hasProtocolKey && len(r.Points) == 0 && len(warnings) == 0 {
		return Record{}, errNotRecord
	}
	r.Warning = strings.Join(warnings, "; ")
	return r, nil
}

// metricNames returns the sorted names of the values that are metrics. On a flat line, the protocol's own keys are not.
func metricNames(values map[string]json.RawMessage, flat, hasCheckpoint bool) []string {
	names := make([]string, 0, len(values))
	for name := range values {
		isProtocolKey := isReservedKey(name) || (hasCheckpoint && name == "checkpoint")
		if !flat || !isProtocolKey {
			names = append(names, name)
		}
	}
	slices.Sort(names) // map iteration has no fixed order
	return names
}

// pointAttributes returns a point with the attributes that all points of a line share.
func pointAttributes(fields map[string]json.RawMessage, flat, isPrinted bool) Point {
	p := Point{Time: timeOf(fields), LineEpoch: lineEpochOf(fields, isPrinted), Result: !flat && string(fields["result"]) == "true"}
	if isPrinted {
		p.Epoch, p.HasEpoch = parseJSONNumber(fields["at_epoch"])
		p.Partial = string(fields["partial"]) == "true"
		p.Anew = string(fields[anewKey]) == "true"
		p.Rewound = string(fields["rewound"]) == "true"
	}
	return p
}

// isSuggestion reports whether raw is an object with a name and a value. Any other object has nested metrics.
func isSuggestion(raw json.RawMessage) bool {
	var s struct {
		Name  string
		Value json.RawMessage
	}
	return raw != nil && json.Unmarshal(raw, &s) == nil && s.Name != "" && s.Value != nil
}

// maxNesting is how deep in nested objects metrics are found.
const maxNesting = 8

// flattenNestedObjects replaces nested objects with their members, whose names are joined with dots: val.loss for {"val": {"loss": 0.2}}. A name that
// is written out wins over a joined one. flat says that the values are the keys of a line, some of which are reserved.
func flattenNestedObjects(values map[string]json.RawMessage, flat bool) map[string]json.RawMessage {
	for range maxNesting {
		var objects []string
		for name, raw := range values {
			if len(raw) > 0 && raw[0] == '{' && (!flat || !isReservedKey(name)) {
				objects = append(objects, name)
			}
		}
		if len(objects) == 0 {
			break
		}
		slices.Sort(objects) // map iteration has no fixed order
		for _, name := range objects {
			var members map[string]json.RawMessage
			if json.Unmarshal(values[name], &members) != nil || len(members) == 0 || members["_type"] != nil { // an image or a table of W&B
				continue
			}
			delete(values, name)
			for member, raw := range members {
				if joined := name + "." + member; values[joined] == nil {
					values[joined] = raw
				}
			}
		}
	}
	return values
}

func isReservedKey(name string) bool {
	switch name {
	case "step", "epoch", "time", "timestamp", "progress":
		return true
	}
	return strings.HasPrefix(name, "_")
}

// stepCounter numbers the points of a report.
type stepCounter struct {
	Steps
	// hasFractionalEpochs says that epochs have fractions. Then integral epochs are not steps
	// either.
	hasFractionalEpochs bool
}

// stepOf returns the line's step. A fractional epoch is common and is not a step. A
// fractional step is a mistake worth a warning.
func (c *stepCounter) stepOf(fields map[string]json.RawMessage) (step int64, known, invalid bool) {
	if raw, ok := fields["step"]; ok && !isNull(raw) {
		v, ok := parseJSONInteger(raw)
		return v, ok, !ok
	}
	if raw, ok := fields["epoch"]; ok {
		v, ok := parseJSONInteger(raw)
		if _, isNumber := parseJSONNumber(raw); isNumber && !ok {
			c.hasFractionalEpochs = true
		}
		return v, ok && !c.hasFractionalEpochs, false
	}
	return 0, false, false
}

// lineEpochOf returns the [Point.LineEpoch] of a record.
func lineEpochOf(fields map[string]json.RawMessage, isPrinted bool) float64 {
	raw, offset := fields["epoch"], 1.0 // LineEpoch is the epoch plus 1, so that 0 means none
	if isPrinted {
		raw, offset = fields["line_epoch"], 0
	}
	if raw == nil || fields["step"] == nil || isNull(fields["step"]) {
		return 0
	}
	if epoch, isNumber := parseJSONNumber(raw); isNumber && epoch >= 0 && epoch < math.MaxInt64 {
		return epoch + offset
	}
	return 0
}

func timeOf(fields map[string]json.RawMessage) time.Time {
	raw, ok := fields["time"]
	if !ok {
		raw = fields["timestamp"]
	}
	var text string
	if json.Unmarshal(raw, &text) == nil {
		if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
			return t
		}
	}
	// A number beyond the year 9999 is not in seconds, but probably in milliseconds.
	if v, ok := parseJSONNumber(raw); ok && v > 0 && v < 253402300800 {
		whole, part := math.Modf(v)
		return time.Unix(int64(whole), int64(part*1e9)).UTC()
	}
	return time.Time{}
}

// parseEnd parses the value of the key end: an object, or only the class as a string.
func parseEnd(raw json.RawMessage) (end *End, warning string) {
	var e End
	if err := json.Unmarshal(raw, &e); err != nil {
		e = End{}
		if err := json.Unmarshal(raw, &e.Class); err != nil {
			return nil, "end must be an object with class and message, or only a class"
		}
	}
	if !isKnownClass(e.Class) {
		warning = fmt.Sprintf("unknown end class %.40q, treated as %q", e.Class, ClassExit)
		e.Class = ClassExit
	}
	return &e, warning
}

// errorMessageOf returns a string's text, the message of an object that has one, or else the
// JSON itself.
func errorMessageOf(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text
	}
	var object struct {
		Message string `json:"message"`
	}
	if json.Unmarshal(raw, &object) == nil && object.Message != "" {
		return object.Message
	}
	return string(raw)
}

func isNull(raw json.RawMessage) bool { return string(raw) == "null" }

// parseJSONNumber parses a JSON number, or a string that spells a number.
func parseJSONNumber(raw json.RawMessage) (float64, bool) {
	if len(raw) == 0 {
		return 0, false
	}
	if raw[0] != '"' {
		return ParseNumber(string(raw))
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return 0, false
	}
	return ParseNumber(strings.TrimSpace(text))
}

// parseJSONInteger parses an integral number that fits into an int64.
func parseJSONInteger(raw json.RawMessage) (int64, bool) {
	var n int64
	if json.Unmarshal(raw, &n) == nil && !isNull(raw) {
		return n, true
	}
	v, ok := parseJSONNumber(raw)
	if !ok {
		return 0, false
	}
	return Integral(v)
}

// Integral converts v to an int64 if it is integral and fits.
func Integral(v float64) (int64, bool) {
	if v != math.Trunc(v) || v < -(1<<63) || v >= 1<<63 {
		return 0, false
	}
	return int64(v), true
}

// DecodeObject decodes a line as a JSON object. JSON has no tokens such as NaN and
// Infinity, but Python and printf write them. They are decoded as strings.
func DecodeObject(line []byte) (map[string]json.RawMessage, error) {
	var fields map[string]json.RawMessage
	err := json.Unmarshal(line, &fields)
	if err != nil {
		if quoted, changed := quoteNonFinite(line); changed {
			err = json.Unmarshal(quoted, &fields)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("not a JSON object: %w", err)
	}
	if fields == nil {
		return nil, errNotRecord // the line is null
	}
	return fields, nil
}

// quoteNonFinite puts quotes around the words that spell NaN or an infinity, except
// inside strings.
func quoteNonFinite(line []byte) (quoted []byte, changed bool) {
	out := make([]byte, 0, len(line)+16)
	for i := 0; i < len(line); {
		switch c := line[i]; {
		case c == '"':
			end := i + 1
			for end < len(line) && line[end] != '"' {
				if line[end] == '\\' {
					end++
				}
				end++
			}
			end = min(end+1, len(line))
			out = append(out, line[i:end]...)
			i = end
		case c == '+' || c == '-' || isLetter(c):
			end := i + 1
			for end < len(line) && isLetter(line[end]) {
				end++
			}
			word := line[i:end]
			// Only words that parse as numbers are quoted: not a number's sign, nor true,
			// false and null.
			if _, ok := ParseNumber(string(word)); ok {
				out = append(append(append(out, '"'), word...), '"')
				changed = true
			} else {
				out = append(out, word...)
			}
			i = end
		default:
			out = append(out, c)
			i++
		}
	}
	return out, changed
}
