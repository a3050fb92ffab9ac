package upload

import (
	"bytes"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/internal/lazyregexp"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// If a script does not print a step with its objective, swath numbers the values, and the curve cannot show that the script trained for
// its whole length again after a resume. The counters elsewhere in its output can.

// counter describes the values of a printed number, such as total_timesteps, that counts up from the beginning of a training.
type counter struct {
	First        int64 `json:"first"`
	Gap          int64 `json:"gap"` // between the first two different values; 0 if there is only one
	Last         int64 `json:"last"`
	hasDecreased bool  // it has gone back, as an index within an epoch does
}

// counters are keyed by their names in lower case.
type counters map[string]counter

const (
	// printedWindow bounds how much is read at each end of a stream, because that happens for every checkpoint.
	printedWindow = 64 << 10
	maxCounters   = 32
	counterUnits  = `epoch|step|iter|update|episode|frame`
)

var (
	// counterPattern matches "epoch 3" or "total_timesteps | 4,096". Its groups are the name, the integer, and the start of a fraction.
	counterPattern = lazyregexp.New(`\b(\w*(?:` + counterUnits + `)(?:ation)?s?)['"]?\s*[:=|]?\s*\[?\s*(\d+(?:,\d{3})*)(\.\d)?`)
	unitPattern    = lazyregexp.New(counterUnits)
	// nonCounterLine matches progress bars, which begin at zero even if the script resumes, and messages that name a checkpoint's step.
	nonCounterLine = lazyregexp.New(`%\||it/s|s/it|resum|restor|\bload(ed|ing)|checkpoint`)
	// partialLengthName matches the parameters that give the length of a part of the training.
	partialLengthName = lazyregexp.New(`(^|[._-])(per|val)[._-]|warm|every|interval|freq|eval|valid|test|save|log|decay|accum|size`)
)

// trainingRecord is what a checkpoint records about the training that led to it.
type trainingRecord struct {
	Counters    counters            `json:"counters,omitempty"`
	Measurement *sweeps.Measurement `json:"measurement,omitempty"`
}

// withTraining adds the trainingRecord to the report of a checkpoint whose files were written at a time.
func (at *Attempt) withTraining(lines []byte, then exec.Moment, written time.Time) (_ []byte, err error) {
	var t trainingRecord
	if t.Measurement, err = at.measurementAtSave(then, written); err != nil {
		return nil, err
	}
	if at.Task.Trainer == "" {
		t.Counters = at.countersAt(then, at.readRestoreRecord().Counters)
	} else if t.Measurement == nil {
		return lines, nil
	}
	value, err := json.Marshal(t)
	return protocol.WithTraining(lines, value), err
}

// savedTraining returns the record in a checkpoint's report.
func savedTraining(lines []byte) (t trainingRecord) {
	_ = json.Unmarshal(protocol.Training(lines), &t) // early releases saved none
	return t
}

// printedLines returns the complete lines at both ends of what the attempt printed before a moment, in lower case.
func (at *Attempt) printedLines(then exec.Moment) (lines []string) {
	const breaks = "\r\n"
	for _, stream := range []struct {
		name string
		size int64
	}{{wire.Stdout, then.PrintedBy}, {wire.Stderr, then.ErrorsBy}} {
		path := filepath.Join(at.Dir, stream.name)
		text := readRange(path, 0, min(stream.size, 2*printedWindow))
		if stream.size > 2*printedWindow {
			tail := readRange(path, stream.size-printedWindow, stream.size)
			text = text[:min(len(text), printedWindow)]
			text = append(text[:bytes.LastIndexAny(text, breaks)+1], tail[bytes.IndexAny(tail, breaks)+1:]...)
		}
		text = text[:bytes.LastIndexAny(text, breaks)+1]
		lines = append(lines, strings.FieldsFunc(strings.ToLower(string(text)), func(r rune) bool { return r == '\n' || r == '\r' })...)
	}
	return lines
}

// countersIn returns the counters that never go back in some lines.
func countersIn(lines []string) counters {
	found := counters{}
	for _, line := range lines {
		if !unitPattern().MatchString(line) || nonCounterLine().MatchString(line) {
			continue
		}
		for _, m := range counterPattern().FindAllStringSubmatch(line, -1) {
			name, digits := m[1], m[2]
			isInteger := m[3] == ""
			if n, err := strconv.ParseInt(strings.ReplaceAll(digits, ",", ""), 10, 64); err == nil && isInteger {
				found.add(name, n)
			}
		}
	}
	_, hasEpochs := found["epoch"] // the others may then count within an epoch, although the output has too few epochs to show it
	maps.DeleteFunc(found, func(name string, c counter) bool {
		return c.hasDecreased || c.Gap == 0 || (hasEpochs && name != "epoch")
	})
	return found
}

func (cs counters) add(name string, n int64) {
	c, known := cs[name]
	if !known {
		if len(cs) < maxCounters {
			cs[name] = counter{First: n, Last: n}
		}
		return
	}
	if c.Gap == 0 {
		c.Gap = n - c.First
	}
	c.hasDecreased = c.hasDecreased || n < c.Last
	c.Last = n
	cs[name] = c
}

// countersAt returns the counters at a checkpoint. earlier are those of the checkpoint that the attempt resumed from.
func (at *Attempt) countersAt(then exec.Moment, earlier counters) counters {
	if !then.Finished { // a script that resumes correctly repeats what it printed after the checkpoint
		then.PrintedBy, then.ErrorsBy = then.PrintedBefore, then.ErrorsBefore
	}
	if found := countersIn(at.printedLines(then)); len(found) > 0 {
		return found
	}
	return earlier
}

// restartedCounter is [findRestartedCounter] for an attempt that has ended.
func (at *Attempt) restartedCounter(r restoreRecord, params map[string]float64) (name, length string) {
	if len(r.Counters) == 0 {
		return "", ""
	}
	return findRestartedCounter(r.Counters, countersIn(at.printedLines(at.currentMoment())), params)
}

// findRestartedCounter returns a counter that began again after a resume and still reached the length of the whole training, and the parameter
// that gives this length. Both are empty if there is none. For example, with epochs=10, a script printed epochs 1 to 4 before its
// checkpoint, and 1 to 10 after it. Both 5 to 10 and 1 to 6 would have been right.
func findRestartedCounter(before, after counters, params map[string]float64) (name, length string) {
	for _, candidate := range slices.Sorted(maps.Keys(after)) {
		old, now := before[candidate], after[candidate]
		param := lengthParameter(params, unitPattern().FindString(candidate))
		total := params[param]
		last := float64(now.Last)
		gap := float64(now.Gap)
		if param == "" || last < total-gap || last >= total+gap {
			continue
		}
		if now.First > now.Gap { // the script counts on from its checkpoint, and stops at the total
			return "", ""
		}
		// Two values must repeat, because a script may print one before it loads its checkpoint. A script that counts only the remaining
		// length is right, too.
		if now.First == old.First && now.Gap == old.Gap && last >= total-float64(old.Last)+gap {
			name, length = candidate, param
		}
	}
	return name, length
}

// lengthParameter returns the parameter that gives the length of the training in a unit; empty for none.
func lengthParameter(params map[string]float64, unit string) (length string) {
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if lower := strings.ToLower(name); strings.Contains(lower, unit) && !partialLengthName().MatchString(lower) && params[name] > params[length] {
			length = name
		}
	}
	return length
}
