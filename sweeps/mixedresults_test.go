package sweeps

import (
	"fmt"
	"testing"
)

func TestComparePackages(t *testing.T) {
	result := func(trial int64, host, packages string) CodeState {
		return CodeState{Use: StateResult, Trial: trial, Packages: packages, Installation: Installation{host, "python"}}
	}
	for _, c := range []struct {
		name   string
		states []CodeState // the newest first
		want   string
	}{
		{"an upgrade", []CodeState{result(2, "a", "x==2 y==1"), result(1, "a", "x==1 y==1"), result(0, "a", "x==1")}, "[0 1] [x (from 1 to 2)] []"},
		{"one side lacks it", []CodeState{result(2, "a", "x==1"), result(1, "a", ""), result(0, "b", "y==1")}, "[] [] []"},
		{"workers differ", []CodeState{result(2, "c", "x==2"), result(1, "b", "x==2"), result(0, "a", "x==1")}, "[] [] [x is 1 on a (python) and 2 on b (python)]"},
		{"a failed attempt", []CodeState{{Packages: "x==2", Installation: Installation{"a", "python"}}, result(0, "a", "x==1")}, "[] [] []"},
	} {
		found := CompareCode(c.states)
		if got := fmt.Sprint(found.Packages.Trials, found.Packages.Files, found.UnequalPackages); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestPackagesAreAPartOfTheProvenanceID(t *testing.T) {
	a, b := Provenance{Packages: "x==1"}, Provenance{Packages: "x==2"}
	a.ComputeID()
	b.ComputeID()
	if a.ID == b.ID {
		t.Error("the store would keep only one of them")
	}
}
