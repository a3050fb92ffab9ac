package sweeps

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
)

// Suggestion is a parameter that a trial of a define-by-run sweep defined while it ran: its range or choices, and the value that it used.
type Suggestion struct {
	Name    string
	Value   any
	Choices []any // nil for a range
	// Min and Max are inclusive. Step is 0 for a continuous range.
	Min, Max, Step float64
	Log, Integer   bool
	// Proposed is the value that the search had proposed. It differs from Value if the trial's range did not contain it.
	Proposed any
}

// ParseSuggestions parses [Trial.Suggested], and skips invalid lines. Names keep the order of their first line, but the last line of a
// name counts, because a trial that resumes from a checkpoint inherits the lines that were written before it.
func ParseSuggestions(lines string) (list []Suggestion) {
	for line := range strings.Lines(lines) {
		s, ok := parseSuggestion([]byte(line))
		if !ok {
			continue
		}
		if i := slices.IndexFunc(list, func(earlier Suggestion) bool { return earlier.Name == s.Name }); i >= 0 {
			list[i] = s
		} else {
			list = append(list, s)
		}
	}
	return list
}

func parseSuggestion(line []byte) (s Suggestion, ok bool) {
	typed, err := ParamsFromJSON(line) // unlike json.Unmarshal, it distinguishes 4 from 4.0
	if err != nil || json.Unmarshal(line, &s) != nil {
		return s, false
	}
	s.Choices, _ = typed["choices"].([]any)
	s.Value, ok = typed["value"]
	if proposed, has := typed["proposed"]; has {
		s.Proposed = proposed
	} else {
		s.Proposed = s.Value
	}
	if s.Choices != nil {
		return s, ok && s.Name != "" && len(s.Choices) > 0
	}
	if s.Integer {
		s.Step = max(math.Round(s.Step), 1)
	}
	return s, ok && s.Name != "" && s.Min <= s.Max && s.Step >= 0 && (!s.Log || s.Min > 0)
}

// ApplySuggestions replaces the proposed parameters of an ended trial with those that it used. declared are the top-level names of the
// parameters that every trial keeps.
func (t *Trial) ApplySuggestions(declared []string) {
	if t.Suggested == "" && !t.Outcome.OK() {
		return // the trial did not get that far, so a rerun should get the same proposal
	}
	params := Params{}
	for _, name := range declared {
		if v, has := t.Params[name]; has {
			params[name] = v
		}
	}
	for _, s := range ParseSuggestions(t.Suggested) {
		params[s.Name] = s.Value
	}
	t.Params = params
}
