package results

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"swath/sweeps"
)

// The dashboard finds the trials of most filters itself. Its tests hold it to the same table.
func TestPageAndCoordinatorFilterAlike(t *testing.T) {
	var table struct {
		Rows  []map[string]any
		Known map[string]string // what the page evaluates: a 1 for each row that matches
		Other map[string]string // what only the coordinator evaluates
		Wrong []string
	}
	b, err := os.ReadFile("../web/test/filters.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, &table); err != nil {
		t.Fatal(err)
	}
	var rows []Row
	for i, values := range table.Rows {
		r := Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{}}
		for name, v := range values {
			if loss, is := v.(float64); is && name == "loss" {
				r.Metrics, r.Best = map[string]float64{"val/loss": loss}, map[string]float64{"val/loss": loss}
			} else if whole, is := v.(float64); is && name == "width" {
				r.Params[name] = int64(whole)
			} else {
				r.Params[name] = v
			}
		}
		rows = append(rows, r)
	}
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
