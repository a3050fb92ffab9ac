package coordinator

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestWhichMixOfCodeWithholdsTheWinner(t *testing.T) {
	for _, c := range []struct {
		name                string
		versions            []string // trial i starts at second 10*(i+1)
		wasApplied          bool
		rerunAt, acceptedAt int64
		winner              int64
		want                bool
	}{
		{name: "an edit reached trials", versions: []string{"a", "a edited", "b"}, wasApplied: true, want: true},
		{name: "no worker says so", versions: []string{"a", "a edited", "b"}},
		{name: "a trial only ran during it", versions: []string{"a", "a edited", "a"}, wasApplied: true},
		{name: "the user asked for it", versions: []string{"a", "a", "b"}, wasApplied: true, rerunAt: 25},
		{name: "the winner ran the new version", versions: []string{"a", "a", "b"}, rerunAt: 25, winner: 2, want: true},
		{name: "the user has accepted that", versions: []string{"a", "a", "b"}, rerunAt: 25, acceptedAt: 35, winner: 2},
		{name: "all results are new", versions: []string{"b", "b", "b"}, rerunAt: 25, winner: 2},
		{name: "a later command", versions: []string{"a", "b", "b"}, wasApplied: true, rerunAt: 25, want: true},
		{name: "accepted", versions: []string{"a", "b", "b"}, wasApplied: true, acceptedAt: 25},
		{name: "another edit after that", versions: []string{"a", "b", "b", "c"}, wasApplied: true, acceptedAt: 25, want: true},
	} {
		sw := &sweeps.Sweep{Name: "s", MixAcceptedAt: time.Unix(c.acceptedAt, 0), Counts: sweeps.Counts{Finished: int64(len(c.versions))}}
		if c.wasApplied {
			sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnEditApplied})
		}
		var states []sweeps.CodeState
		for i := int64(len(c.versions)) - 1; i >= 0; i-- {
			states = append(states, sweeps.CodeState{Use: sweeps.StateResult, Trial: i, Version: c.versions[i], Started: time.Unix(10*(i+1), 0)})
		}
		sw.Commands.VersionRequests.Add(time.Unix(c.rerunAt, 0))
		winners := func(*sweeps.Sweep) ([]int64, error) { return []int64{c.winner}, nil }
		if list := withheldWinnerWarning(sw, states, sweeps.Warnings{{Kind: sweeps.WarnCodeChanged}}, winners); list.Has(sweeps.WarnMixedResults) != c.want {
			t.Errorf("%s: got %v", c.name, list)
		}
	}
}
