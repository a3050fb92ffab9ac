//go:build unix

package harness

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// Row is a row of results as programs read it.
type Row struct {
	Trial     string
	Index     int
	State     string
	Params    map[string]any
	Metrics   map[string]any
	Best      map[string]any
	Attempts  int
	Worker    string
	DurationS float64 `json:"duration_s"`
}

// ParseRows parses the output of `results --format jsonl`.
func ParseRows(t *testing.T, o Outcome) []Row {
	t.Helper()
	var rows []Row
	for line := range strings.Lines(o.Out) {
		var r Row
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatalf("%v in %q", err, line)
		}
		rows = append(rows, r)
	}
	return rows
}

// AttemptCounts are the numbers of attempts of the trials, by index; all must be finished.
func AttemptCounts(t *testing.T, rows []Row) []int {
	t.Helper()
	slices.SortFunc(rows, func(a, b Row) int { return a.Index - b.Index })
	var list []int
	for _, r := range rows {
		if r.State != "finished" {
			t.Errorf("trial %d is %s", r.Index, r.State)
		}
		list = append(list, r.Attempts)
	}
	return list
}
