package importer

import (
	"fmt"
	"strings"
	"testing"
)

func TestRunNamesAreNoParameter(t *testing.T) {
	table := func(head string, rows int, row func(i int) string) string {
		text := head + ",loss\n"
		for i := range rows {
			text += fmt.Sprintf("%s,0.%d\n", row(i), i+1)
		}
		return text
	}
	withRate := func(i int) string { return fmt.Sprintf("text-%d,%d", i, i) }
	for _, c := range []struct {
		column, text string
		isParameter  bool
	}{
		{"exp_name", table("exp_name,lr", 4, withRate), false},
		{"label", table("label,lr", 30, withRate), false},
		{"optimizer", table("optimizer,lr", 4, withRate), true},
		{"model_name", table("model_name,lr", 4, withRate), true},
		{"prompt", table("prompt,shots", 30, func(i int) string { return fmt.Sprintf("text-%d,%d", i, i%2) }), true},
	} {
		if got := importText(t, Options{Metrics: []string{"loss"}}, "runs.csv", c.text); strings.Contains(got, `"`+c.column+`":`) != c.isParameter {
			t.Errorf("%s must be a parameter: %t\n%s", c.column, c.isParameter, got)
		}
	}
}
