package search

import "testing"

func TestALaterLeaderContinuesOnlyWhileItIsAhead(t *testing.T) {
	complete := []Run{{Rung: 0, Ended: true, Value: 5}, {Rung: 1, Ended: true, Value: 4}, {Rung: 2, Ended: true, Value: 3}}
	for name, c := range map[string]struct {
		later     []Run
		rung, run int
	}{
		"no other run":    {nil, 2, -1},
		"a worse one":     {[]Run{{First: 3, Ended: true, Value: 6}}, 2, -1},
		"a better one":    {[]Run{{First: 3, Ended: true, Value: 4}}, 0, 3},
		"it is training":  {[]Run{{First: 3, Ended: true, Value: 4}, {Rung: 1, First: 3}}, 1, -1},
		"it falls behind": {[]Run{{First: 3, Ended: true, Value: 4}, {Rung: 1, First: 3, Ended: true, Value: 4.5}}, 2, -1},
	} {
		if rung, run := Leader(append(complete[:3:3], c.later...), 3); rung != c.rung || run != c.run {
			t.Errorf("%s: the leader is run %d on rung %d, want run %d on rung %d", name, run, rung, c.run, c.rung)
		}
	}
}
