package importer

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"swath/sweeps"
)

// outcome is how a run ended.
type outcome struct {
	state      sweeps.TrialState
	stopped    bool // early, by a pruner
	unfinished bool // it had not ended
}

// outcomesByState are the states of W&B, MLflow, Optuna and swath, in lower case.
var outcomesByState = map[string]outcome{
	"finished": {state: sweeps.TrialFinished}, "complete": {state: sweeps.TrialFinished}, "completed": {state: sweeps.TrialFinished},
	"pruned": {state: sweeps.TrialFinished, stopped: true},
	"failed": {state: sweeps.TrialFailed}, "fail": {state: sweeps.TrialFailed}, "crashed": {state: sweeps.TrialFailed},
	"killed": {state: sweeps.TrialCancelled}, "cancelled": {state: sweeps.TrialCancelled}, "preempted": {state: sweeps.TrialCancelled},
	"running": {state: sweeps.TrialCancelled, unfinished: true}, "pending": {state: sweeps.TrialCancelled, unfinished: true}, "waiting": {state: sweeps.TrialCancelled, unfinished: true},
	"scheduled": {state: sweeps.TrialCancelled, unfinished: true}, "preempting": {state: sweeps.TrialCancelled, unfinished: true},
}

func parseOutcome(cell any) (outcome, bool) {
	e, ok := outcomesByState[strings.ToLower(strings.TrimPrefix(strings.TrimSpace(textOf(cell)), "TrialState."))]
	return e, ok
}

var (
	integerPattern = regexp.MustCompile(`^-?(0|[1-9]\d*)$`)
	floatPattern   = regexp.MustCompile(`^[-+]?(0|[1-9]\d*)?(\.\d*)?([eE][-+]?\d+)?$`)
)

// parseCell converts the text of a cell to a number or a Boolean, or leaves it as text; nil if it is empty. 007 stays text.
func parseCell(text string) any {
	switch text {
	case "":
		return nil
	case "true", "True", "TRUE":
		return true
	case "false", "False", "FALSE":
		return false
	}
	if integerPattern.MatchString(text) {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
	}
	if floatPattern.MatchString(text) {
		if f, err := strconv.ParseFloat(text, 64); err == nil {
			return f
		}
	}
	// Spreadsheets, and our own exports, write an apostrophe in front of a text that could be taken for something else.
	if rest, ok := strings.CutPrefix(text, "'"); ok && rest != "" {
		if _, plain := parseCell(rest).(string); !plain || strings.ContainsRune("=+-@'\t\r", rune(rest[0])) {
			return rest
		}
	}
	return text
}

// textOf writes a value as a table shows it.
func textOf(cell any) string {
	if cell == nil {
		return ""
	}
	return sweeps.FormatValue(cell)
}

// asNumber returns a value as a number, and whether it is one. Infinities and NaN are numbers, because programs
// write them into tables.
func asNumber(cell any) (float64, bool) {
	switch v := cell.(type) {
	case int64:
		return float64(v), true
	case float64:
		return v, true
	case string:
		f, err := strconv.ParseFloat(strings.Replace(v, "\u2212", "-", 1), 64)
		return f, err == nil || errors.Is(err, strconv.ErrRange)
	}
	return 0, false
}

// parseTime parses a time as tools write it: with a time zone or in UTC, or as seconds or milliseconds since 1970.
func parseTime(cell any) (time.Time, bool) {
	if t, is := sweeps.ParseTime(textOf(cell)); is {
		return t, true
	}
	switch since, _ := asNumber(cell); {
	case since > 1e8 && since < 1e11:
		return time.UnixMilli(int64(since * 1000)).UTC(), true
	case since > 1e11 && since < 1e14:
		return time.UnixMilli(int64(since)).UTC(), true
	}
	return time.Time{}, false
}

// pandasDuration matches a duration as pandas writes it: "0 days 01:02:03.5". The groups are days, hours, minutes and seconds.
var pandasDuration = regexp.MustCompile(`^(\d+) days \+?(\d+):(\d+):([\d.]+)$`)

// mlflowDuration matches a duration as MLflow's page writes it: "1.5min".
var mlflowDuration = regexp.MustCompile(`^([\d.]+) ?(ms|s|min|h|d)$`)

// parseDuration parses a duration, in seconds if it has no unit. It returns 0 if the value is not a duration.
func parseDuration(cell any) time.Duration {
	seconds, _ := asNumber(cell)
	if m := mlflowDuration.FindStringSubmatch(textOf(cell)); m != nil {
		number, unit := m[1], m[2]
		n, _ := strconv.ParseFloat(number, 64) // or 0
		seconds = n * map[string]float64{"ms": 0.001, "s": 1, "min": 60, "h": 3600, "d": 86400}[unit]
	}
	if m := pandasDuration.FindStringSubmatch(textOf(cell)); m != nil {
		for i, unit := range []float64{86400, 3600, 60, 1} {
			n, _ := strconv.ParseFloat(m[i+1], 64) // it has digits only
			seconds += n * unit
		}
	}
	if !(seconds > 0 && seconds < math.MaxInt64/float64(time.Second)) {
		return 0
	}
	return time.Duration(seconds * float64(time.Second))
}
