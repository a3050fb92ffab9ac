package boltstore

import (
	"slices"
	"testing"

	"swath/sweeps"
)

func TestOriginOfReleasedRecords(t *testing.T) {
	for why, want := range map[string]sweeps.TrialOrigin{
		"it continues training trial 7 with epochs=4, from the checkpoint of step 20":            {Kind: sweeps.OriginContinued, Parent: 7, Step: 20},
		"it trains trial 7 on with epochs=4, from the checkpoint of step 20":                     {Kind: sweeps.OriginContinued, Parent: 7, Step: 20},
		"it trains trial 7 on with epochs=4, from the beginning, as no checkpoint of it is kept": {Kind: sweeps.OriginExtended, Parent: 7},
		"it repeats trial 3 with seed=2":                                                         {Kind: sweeps.OriginRepeated, Parent: 3},
		"settling repeats trial 12 with another seed, to compare it with its rivals":             {Kind: sweeps.OriginSettled, Parent: 12},
		"trial 0, with epochs 2, was rank 2 of 4; it resumes from the checkpoint of step 5":      {},
	} {
		got, err := decodeTrial(sweeps.TrialKey{}, appendTrial(nil, &sweeps.Trial{Why: why}))
		if err != nil || got.Origin != want {
			t.Errorf("%s: got %+v, %v", why, got.Origin, err)
		}
	}
}

func TestHintOfAReleasedSweepBecomesWarnings(t *testing.T) {
	sw, err := decodeSweep([]byte(`{"note": "[unread] trial 4: it ignores lr; hint: add it; warning: no loss",
		"warnings": [{"kind": "moved", "trial": 2, "problem": "resumed elsewhere", "fix": "do not"}]}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"trial 4: it ignores lr; hint: add it", "trial 4: no loss", "trial 2 resumed elsewhere; hint: do not"}
	if got := sw.Warnings.Notes(); !slices.Equal(got, want) || sw.Warnings[0].Kind != sweeps.WarnUnread {
		t.Errorf("got %+v", sw.Warnings)
	}
}
