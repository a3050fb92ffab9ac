package results

import (
	"strings"
	"testing"

	"swath/internal/shell"
	"swath/sweeps"
)

func repairFields() Fields {
	return FieldsOf([]Row{{State: sweeps.TrialFinished, Params: sweeps.Params{"lr": 0.1, "optimizer": "adamw"}, Metrics: map[string]float64{"acc": 1}}})
}

func TestFilterHintsAreValidFilters(t *testing.T) {
	fields := repairFields()
	for source, want := range map[string]string{
		`optimizer = adamw`:                  `optimizer == "adamw"`,
		`optimizer=adam-w AND lr<0,05`:       `optimizer=="adam-w" and lr<0.05`,
		`acc > 90%`:                          `acc > 0.9`,
		`acc => 99,5 % & lr in [1,2]`:        `acc >= 0.995 and lr in [1,2]`,
		`optimizer = "a=1,2" or lr = acc`:    `optimizer == "a=1,2" or lr == acc`,
		`optimizer <> “sgd” and index%2 = 0`: `optimizer != "sgd" and index%2 == 0`,
	} {
		if _, err := Compile(source, fields); err == nil || !strings.HasSuffix(err.Error(), "so write "+shell.Quote(want)) {
			t.Errorf("%s: got %v, want a hint with %s", source, err, want)
		}
		if _, err := Compile(want, fields); err != nil {
			t.Error(err)
		}
	}
}

func TestAggregateHintsAreValid(t *testing.T) {
	fields := repairFields()
	for text, want := range map[string]string{
		"mean(acc) as Accuracy": "mean(acc)", "acc": "mean(acc)", "max": "max(acc)", "count": "count()", "min of lr": "min(lr)",
		"sd(lr": "sd(lr)", "optimizer": "mean(acc)", "max(acc) - min(acc)": "max(acc)", "min()": "min(acc)",
	} {
		if _, err := new(grouping).parseAggregate(text, fields); err == nil || !strings.Contains(err.Error(), "hint: write "+want) {
			t.Errorf("%s: got %v, want a hint with %s", text, err, want)
		}
		if _, err := new(grouping).parseAggregate(want, fields); err != nil {
			t.Error(err)
		}
	}
}
