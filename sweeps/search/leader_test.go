package search

import (
	"math"
	"testing"
)

func TestLeaderIsTheBestRunThatTheNextRungLacks(t *testing.T) {
	first, promoted, failed := Run{Ended: true, Value: 5}, Run{Rung: 1, Ended: true, Value: 4}, Run{Rung: 1, Ended: true, Value: math.NaN()}
	for name, c := range map[string]struct {
		runs      []Run
		want      int
		isDecided bool
	}{
		"the best one is promoted": {[]Run{first, promoted, {First: 2, Ended: true, Value: 6}}, -1, true},
		"a later one is better":    {[]Run{first, promoted, {First: 2, Ended: true, Value: 4}}, 2, true},
		"one is still training":    {[]Run{first, promoted, {First: 2}}, -1, false},
		"the promotion has failed": {[]Run{first, failed, {First: 2, Ended: true, Value: 6}}, 2, true},
	} {
		if got, isDecided := Leader(c.runs, 3, 0); got != c.want || isDecided != c.isDecided {
			t.Errorf("%s: the leader is run %d (decided: %t), want run %d (%t)", name, got, isDecided, c.want, c.isDecided)
		}
	}
}
