package results

import (
	"encoding/json"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

// filterTable has trials, their columns as the page gets them, and filters. The dashboard's tests read it too.
type filterTable struct {
	Rows    []map[string]any
	Columns []Data
	Known   map[string]string // what the page evaluates: a 1 for each row that matches
	Other   map[string]string // what only the coordinator evaluates
	Wrong   []string
}

func readFilterTable(t *testing.T) (table filterTable, rows []Row) {
	t.Helper()
	b, err := os.ReadFile("../web/test/filters.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, &table); err != nil {
		t.Fatal(err)
	}
	for i, values := range table.Rows {
		r := Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{}}
		for name, v := range values {
			if loss, is := v.(float64); is && name == "val/loss" {
				r.Metrics, r.Best = map[string]float64{name: loss}, map[string]float64{name: loss}
			} else {
				r.Params[name] = withIntegers(v)
			}
		}
		rows = append(rows, r)
	}
	return table, rows
}

func withIntegers(v any) any {
	if items, is := v.([]any); is {
		for i := range items {
			items[i] = withIntegers(items[i])
		}
	}
	if f, is := v.(float64); is && f == math.Trunc(f) {
		return int64(f)
	}
	return v
}

func TestColumnsCarryTheirTypesAndLiterals(t *testing.T) {
	table, rows := readFilterTable(t)
	data := dataOf(t, "", rows)
	for _, want := range table.Columns {
		got := data[slices.IndexFunc(data, func(c Data) bool { return c.Label == want.Label })]
		if got.Expr != want.Expr || got.Type != want.Type || !slices.Equal(got.Literals, want.Literals) {
			t.Errorf("%s is %s of type %s with %q, want %+v", want.Label, got.Expr, got.Type, got.Literals, want)
		}
	}
}

// The dashboard finds the trials of most filters itself.
func TestPageAndCoordinatorFilterAlike(t *testing.T) {
	table, rows := readFilterTable(t)
	fields := datasetOf(rows).observedFields("rate", "width", "name")
	match := func(filter string) (string, error) {
		f, err := Compile(filter, fields)
		if err != nil {
			return "", err
		}
		found := make([]byte, len(rows))
		for i, r := range rows {
			ok, err := f.Match(r)
			if err != nil {
				return "", err
			}
			found[i] = '0'
			if ok {
				found[i] = '1'
			}
		}
		return string(found), nil
	}
	for _, filters := range []map[string]string{table.Known, table.Other} {
		for filter, want := range filters {
			if got, err := match(filter); err != nil || got != want {
				t.Errorf("%s: %s, %v, want %s", filter, got, err, want)
			}
		}
	}
	for _, filter := range table.Wrong {
		if got, err := match(filter); err == nil {
			t.Errorf("%s: %s, want an error", filter, strings.TrimSpace(got))
		}
	}
}
