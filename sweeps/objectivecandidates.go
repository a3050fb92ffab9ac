package sweeps

import (
	"fmt"
	"regexp"
	"strings"

	"swath/internal/lazyregexp"
)

// ObjectiveCandidate is a number in the output of a sweep's trials that may be the objective.
type ObjectiveCandidate struct {
	Name  string // the full name of a value in a table or a document; such a candidate has no line
	Read  string // the line in user-facing syntax: see [ReadTemplateToPattern]; empty for the values that the name finds
	Last  bool   // the last value of a trial counts, not the best one
	Mean  bool   // the mean of a trial's values counts
	Trial int64  // the index of the best trial, if this is the objective; -1 if all trials have the same value
	Value float64
	// Chance is how likely it is that this is the objective, from 0 to 1.
	Chance   float64
	Recorded bool // the values of this candidate are those that are recorded
	Curve    bool // they belong to the recorded curve, which keeps its winner until the user chooses
}

// ObjectiveCandidates are the candidates for an ambiguous objective, the likeliest first.
type ObjectiveCandidates []ObjectiveCandidate

// WithholdWinner reports whether there is no winner until the user chooses. An ambiguity in a recorded curve is only a warning.
func (list ObjectiveCandidates) WithholdWinner() bool { return len(list) > 0 && !list[0].Curve }

// labelOfValue matches the last two words before each number in [ObjectiveCandidate.Read].
var labelOfValue = lazyregexp.New(`(?:([A-Za-z]+) )?([\w./@-]+)['"]?\s*[=:]?\s*(?:\{\}|#)`)

// LikelyName returns the printed name of a candidate that an objective without any value probably misspells; empty for none.
func (list ObjectiveCandidates) LikelyName(objective string) string {
	var names []string
	for _, candidate := range list {
		if candidate.Recorded || candidate.Curve {
			return ""
		}
		for _, m := range labelOfValue().FindAllStringSubmatch(candidate.Read, -1) {
			names = append(names, m[2], strings.TrimPrefix(m[1]+"_"+m[2], "_"))
		}
	}
	return LikelyName(objective, names)
}

// Rule returns the rule that records the candidate as a metric.
func (r ObjectiveCandidate) Rule(metric string) MetricRule {
	if r.Read == "" {
		return MetricRule{Name: metric, Last: r.Last, Mean: r.Mean, Confirmed: !r.Last}
	}
	return MetricRule{Name: metric, Pattern: ReadTemplateToPattern(r.Read), Last: r.Last, Mean: r.Mean}
}

// SweepFileEntry returns what to add to the sweep file or to change in it, so that the candidate is recorded as a metric.
func (r ObjectiveCandidate) SweepFileEntry(metric string) string {
	if r.Name != "" {
		return "set metric.name to " + QuoteIfNeeded(r.Name)
	}
	counts := ""
	switch {
	case r.Last:
		counts = ", last: true"
	case r.Mean:
		counts = ", mean: true"
	}
	if r.Read == "" && !r.Last {
		counts += ", last: false"
	}
	if r.Read == "" {
		return fmt.Sprintf("metrics: [{name: %s%s}]", QuoteIfNeeded(metric), counts)
	}
	return fmt.Sprintf("metrics: [{name: %s, read: %s%s}]", QuoteIfNeeded(metric), QuoteIfNeeded(r.Read), counts)
}

// HintText says how to record the candidate.
func (r ObjectiveCandidate) HintText(metric string) string {
	if r.Name != "" {
		return fmt.Sprintf("%s may be the value %q; hint: in the sweep file, %s", metric, r.Name, r.SweepFileEntry(metric))
	}
	return fmt.Sprintf("%s may be the number on the line %q; hint: %s", metric, r.Read, EntryHint("add to the sweep file", r.SweepFileEntry(metric)))
}

// QuoteIfNeeded returns a text as a word of a sweep file, with quotes where it needs them.
func QuoteIfNeeded(s string) string {
	if plainWord().MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}

var (
	plainWord = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_./@-]*$`)
	// linePart matches what has a meaning in a line in user-facing syntax: the value, another number, and spaces.
	linePart  = lazyregexp.New(`[ \t]*(?:\{\}|#)[ \t]*|[ \t]+`)
	anyLetter = lazyregexp.New(`\pL`)
)

// ReadTemplateToPattern returns the regular expression for a printed line, or a part of one, in which {} stands for the value and # for any other
// number. Without a word, it is the whole line. The pattern finds the value's unit, too, so that 350 ms and 1.2 s are comparable.
func ReadTemplateToPattern(read string) string {
	const (
		number = `[-+]?(?:\d[\d.,]*|\.\d+)(?:[eE][-+]?\d+)?`
		value  = `(?P<value>` + number + `|[-+]?(?i:nan|inf))(?P<unit>(?: ?[numkKMGTµ]?i?(?:bits/sec|bytes(?:/s)?|[Bb]/s|bps|sec|ops|Hz|B|s)|[kKMG])\b)?[\pL/%]*`
	)
	var b strings.Builder
	from := 0
	read = strings.TrimSpace(read)
	for _, at := range linePart().FindAllStringIndex(read, -1) {
		b.WriteString(regexp.QuoteMeta(read[from:at[0]]))
		switch part := read[at[0]:at[1]]; strings.TrimSpace(part) {
		case "{}":
			b.WriteString(`[ \t]*` + value + `[ \t]*`)
		case "#":
			b.WriteString(`[ \t]*` + number + `[\pL/%]*[ \t]*`)
		default:
			b.WriteString(`[ \t]+`)
		}
		from = at[1]
	}
	b.WriteString(regexp.QuoteMeta(read[from:]))
	if !anyLetter().MatchString(read) {
		return `^` + b.String() + `[ \t]*$`
	}
	return `(?:^|[^\pL\d_.])` + b.String() + `(?:$|[^\pL\d_])`
}
