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

// ending is how a run ended.
type ending struct {
	state   sweeps.TrialState
	stopped bool // early, by a pruner
	open    bool // it had not ended
}

// endings are the states of W&B, MLflow, Optuna and swath, in lower case.
var endings = map[string]ending{
	"finished": {state: sweeps.TrialFinished}, "complete": {state: sweeps.TrialFinished}, "completed": {state: sweeps.TrialFinished},
	"pruned": {state: sweeps.TrialFinished, stopped: true},
	"failed": {state: sweeps.TrialFailed}, "fail": {state: sweeps.TrialFailed}, "crashed": {state: sweeps.TrialFailed},
	"killed": {state: sweeps.TrialCancelled}, "cancelled": {state: sweeps.TrialCancelled}, "preempted": {state: sweeps.TrialCancelled},
	"running": {state: sweeps.TrialCancelled, open: true}, "pending": {state: sweeps.TrialCancelled, open: true}, "waiting": {state: sweeps.TrialCancelled, open: true},
	"scheduled": {state: sweeps.TrialCancelled, open: true}, "preempting": {state: sweeps.TrialCancelled, open: true},
}

func endingOf(cell any) (ending, bool) {
	e, ok := endings[strings.ToLower(strings.TrimPrefix(strings.TrimSpace(textOf(cell)), "TrialState."))]
	return e, ok
}

var (
	wholeNumber = regexp.MustCompile(`^-?(0|[1-9]\d*)$`)
	realNumber  = regexp.MustCompile(`^[-+]?(0|[1-9]\d*)?(\.\d*)?([eE][-+]?\d+)?$`)
)

// typed converts the text of a cell to a number or a truth value, or leaves it as text; nil if it is empty. 007 stays text.
func typed(text string) any {
	switch text {
	case "":
		return nil
	case "true", "True", "TRUE":
		return true
	case "false", "False", "FALSE":
		return false
	}
	if wholeNumber.MatchString(text) {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
	}
	if realNumber.MatchString(text) {
		if f, err := strconv.ParseFloat(text, 64); err == nil {
			return f
		}
	}
	// Spreadsheets, and our own exports, write an apostrophe in front of a text that could be taken for something else.
	if rest, ok := strings.CutPrefix(text, "'"); ok && rest != "" {
		if _, plain := typed(rest).(string); !plain || strings.ContainsRune("=+-@'\t\r", rune(rest[0])) {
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

// number returns a value as a number, and whether it is one. Infinities and NaN are numbers, because programs
// write them into tables.
func number(cell any) (float64, bool) {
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

// timeOf parses a time as tools write it: with a time zone or in UTC, or as seconds or milliseconds since 1970.
func timeOf(cell any) (time.Time, bool) {
	if t, is := sweeps.ParseTime(textOf(cell)); is {
		return t, true
	}
	switch since, _ := number(cell); {
	case since > 1e8 && since < 1e11:
		return time.UnixMilli(int64(since * 1000)).UTC(), true
	case since > 1e11 && since < 1e14:
		return time.UnixMilli(int64(since)).UTC(), true
	}
	return time.Time{}, false
}

// ofPandas matches a duration as pandas writes it.
var ofPandas = regexp.MustCompile(`^(\d+) days \+?(\d+):(\d+):([\d.]+)$`)

// ofMLflow matches a duration as MLflow's page writes it.
var ofMLflow = regexp.MustCompile(`^([\d.]+) ?(ms|s|min|h|d)$`)

// lasted parses a duration, in seconds if it has no unit. It returns 0 if the value is not a duration.
func lasted(cell any) time.Duration {
	seconds, _ := number(cell)
	if m := ofMLflow.FindStringSubmatch(textOf(cell)); m != nil {
		n, _ := strconv.ParseFloat(m[1], 64) // or 0
		seconds = n * map[string]float64{"ms": 0.001, "s": 1, "min": 60, "h": 3600, "d": 86400}[m[2]]
	}
	if m := ofPandas.FindStringSubmatch(textOf(cell)); m != nil {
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
