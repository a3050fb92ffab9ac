package sweepcmd

import (
	"slices"
	"testing"

	"swath/sweeps"
)

// Users who share a coordinator see who owns each sweep.
func TestSweepTableNamesOthers(t *testing.T) {
	sweep := func(by string) *sweeps.SweepStatus {
		return &sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s", By: by}}
	}
	heads, rows := sweepTable([]*sweeps.SweepStatus{sweep("anna"), sweep("ben"), sweep("")}, "anna")
	if heads[len(heads)-1] != "BY" || rows[0][8] != "anna" || rows[1][8] != "ben" || rows[2][8] != "-" {
		t.Errorf("the table is %q\n%q", heads, rows)
	}
	if heads, rows = sweepTable([]*sweeps.SweepStatus{sweep("anna"), sweep("")}, "anna"); slices.Contains(heads, "BY") || len(rows[0]) != len(heads) {
		t.Errorf("all sweeps are the user's own, and the table is %q\n%q", heads, rows)
	}
}
