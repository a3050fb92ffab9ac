package curves_test

import (
	"testing"

	"swath/sweeps"
)

// A trial that runs before its sweep has an objective records every printed number.
func TestARecordedOptionIsASetting(t *testing.T) {
	f := newFixture(t, "")
	trial := f.record("lambd = 0.95\n" + training("", 0.5, 0.6) + "kappa = 0.25\n")
	trial.Metrics["lambd"] = sweeps.Summary{Count: 1, Last: 0.95}
	trial.Metrics["kappa"] = sweeps.Summary{Count: 1, Last: 0.25}
	catalog, err := f.CatalogOf(trial, false)
	if err != nil || catalog.Kind("lambd") != sweeps.MetricSetting || catalog.Kind("kappa") != sweeps.MetricScore {
		t.Errorf("the catalog is %+v (%v), want a setting and a score", catalog, err)
	}
}
