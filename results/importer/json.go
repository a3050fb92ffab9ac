package importer

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"swath/sweeps"
)

// fromJSON reads a list of runs: one array, an object in each line, or columns as pandas writes them. Members
// of a run's groups, such as config and summary, become columns such as config.lr.
func fromJSON(text string) (*table, error) {
	d := json.NewDecoder(strings.NewReader(quoteNonFiniteNumbers(text)))
	d.UseNumber()
	var list []any
	for {
		var v any
		err := d.Decode(&v)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			at := len(text) // unless there is a syntax error, the text ends early
			if wrong := (*json.SyntaxError)(nil); errors.As(err, &wrong) {
				at = min(int(wrong.Offset), at)
			}
			return nil, fmt.Errorf("line %d is not JSON: %w", strings.Count(text[:at], "\n")+1, err)
		}
		list = append(list, v)
	}
	if len(list) == 1 {
		list = findRuns(list[0])
	}
	if err := checkRunCount(int64(len(list))); err != nil {
		return nil, err
	}
	runs := make([]map[string]any, len(list))
	for i, v := range list {
		run, ok := v.(map[string]any)
		if !ok {
			return nil, fmt.Errorf("run %d is not an object with parameters and metrics", i+1)
		}
		runs[i] = map[string]any{}
		for name, v := range run {
			if err := flatten(name, v, runs[i]); err != nil {
				return nil, fmt.Errorf("run %d: %w", i+1, err)
			}
		}
	}
	if len(runs) == 0 {
		return nil, errNoRuns
	}
	return tableOf(runs), nil
}

// quoteNonFiniteNumbers quotes NaN and infinities. Python's json writes them without quotes, but JSON has no such numbers.
func quoteNonFiniteNumbers(text string) string {
	if !strings.Contains(text, "NaN") && !strings.Contains(text, "Infinity") {
		return text
	}
	var b strings.Builder
	for rest := text; rest != ""; {
		quote := strings.IndexByte(rest, '"')
		outside := rest
		if quote >= 0 {
			outside = rest[:quote]
		}
		b.WriteString(nonFiniteQuoter.Replace(outside))
		rest = rest[len(outside):]
		if rest == "" {
			break
		}

		// Copy a string literal unchanged.
		end := 1
		for end < len(rest) && rest[end] != '"' {
			if rest[end] == '\\' {
				end++
			}
			end++
		}
		end = min(end+1, len(rest))
		b.WriteString(rest[:end])
		rest = rest[end:]
	}
	return b.String()
}

var nonFiniteQuoter = strings.NewReplacer("NaN", `"NaN"`, "-Infinity", `"-Infinity"`, "Infinity", `"Infinity"`)

// findRuns finds the runs in a document.
func findRuns(v any) []any {
	whole, ok := v.(map[string]any)
	if !ok {
		list, _ := v.([]any)
		return list
	}
	if runs, ok := whole["runs"].([]any); ok {
		return runs
	}
	// pandas writes {"lr": {"0": 0.1, "1": 0.2}}.
	byRow := map[string]map[string]any{}
	for name, v := range whole {
		column, ok := v.(map[string]any)
		if _, numbered := column["0"]; !ok || !numbered {
			return []any{whole}
		}
		for row, cell := range column {
			if byRow[row] == nil {
				byRow[row] = map[string]any{}
			}
			byRow[row][name] = cell
		}
	}
	order := slices.SortedFunc(maps.Keys(byRow), func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	runs := make([]any, len(order))
	for i, row := range order {
		runs[i] = byRow[row]
	}
	return runs
}

// flatten writes a value as cells. A group becomes one cell for each member.
func flatten(name string, v any, cells map[string]any) error {
	switch v := v.(type) {
	case nil:
		return nil
	case map[string]any:
		if _, media := v["_type"]; media {
			return nil // W&B marks pictures, tables and other media with _type
		}
		if inner, wrapped := v["value"]; wrapped && strings.HasPrefix(name, "config.") {
			return flatten(name, inner, cells) // W&B's files wrap each value of the config
		}
		for member, v := range v {
			if err := flatten(name+"."+member, v, cells); err != nil {
				return err
			}
		}
		return nil
	case []any:
		if pairs := keyValuePairsToMap(v); pairs != nil {
			return flatten(name, pairs, cells)
		}
	case string:
		if strings.HasPrefix(name, "data.params.") { // MLflow keeps parameters as texts
			cells[name] = parseCell(v)
			return nil
		}
	}
	value, err := sweeps.CanonicalValue(v)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	cells[name] = value
	return nil
}

// keyValuePairsToMap converts a list of {"key": …, "value": …} to a group, and returns nil for other lists. MLflow's server
// writes parameters and metrics as such lists.
func keyValuePairsToMap(list []any) map[string]any {
	var group map[string]any
	for _, v := range list {
		pair, _ := v.(map[string]any)
		key, named := pair["key"].(string)
		if !named {
			return nil
		}
		if group == nil {
			group = map[string]any{}
		}
		group[key] = pair["value"]
	}
	return group
}
