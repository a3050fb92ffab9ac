package search

import (
	"math"
	"strconv"
	"testing"

	"swath/sweeps"
)

// withGap returns 20 falling values, of which those from first to last are replaced.
func withGap(first, last int, value float64) []sweeps.Point {
	curve := sampled(20, func(share float64) float64 { return 2 - share })
	for i := first; i <= last; i++ {
		curve[i-1].Value = value
	}
	return curve
}

func TestEveryRuleStopsADivergedTrial(t *testing.T) {
	rules := []Rule{
		Hyperband{MinIter: 3, Eta: 3}, Hyperband{ASHA: true, MinIter: 3, Eta: 3}, Median{MinIter: 3, MinTrials: 1},
		Threshold{Limit: 5, MinIter: 3}, Plateau{Patience: 2}, Median{MinIter: 3, MinTrials: 1, Guard: true},
	}
	nan, healthy := math.NaN(), withGap(1, 0, 0)
	for _, rule := range rules {
		lateStart := ""
		if rule == rules[len(rules)-1] {
			lateStart = "its last 3 of 3 values are NaN or infinite"
		}
		for name, c := range map[string]struct {
			complete, curve []sweeps.Point
			info            TrialInfo
			want            string
		}{
			"NaN":                   {healthy, withGap(2, 20, nan), TrialInfo{}, "its last 3 of 4 values are NaN or infinite"},
			"infinity":              {healthy, withGap(7, 20, math.Inf(1)), TrialInfo{}, "its last 6 of 12 values are NaN or infinite"},
			"a warm-up":             {withGap(1, 6, nan), withGap(1, 6, nan), TrialInfo{}, ""},
			"a later validation":    {healthy, withGap(1, 4, nan), TrialInfo{}, lateStart},
			"the first warm-up":     {nil, withGap(1, 6, nan), TrialInfo{}, ""},
			"a warm-up without end": {withGap(1, 6, nan), withGap(1, 20, nan), TrialInfo{}, "its last 13 of 13 values are NaN or infinite"},
			"an exempt trial":       {healthy, withGap(2, 20, nan), TrialInfo{Exempt: true}, ""},
		} {
			p := NewPruner(rule)
			train(p, 0, named("leader"), c.complete)
			p.Begin(1, c.info)
			got := ""
			for _, point := range c.curve {
				if v := p.Report(1, point); v.Stop {
					got = v.Reason(sweeps.Minimize)
					break
				}
			}
			if got != c.want {
				t.Errorf("%+v, %s: stopped with %q, want %q", rule, name, got, c.want)
			}
		}
	}
}

func TestDivergenceIsJudgedByThePlannedLength(t *testing.T) {
	nan := math.NaN()
	withEpochs := func(n int) TrialInfo {
		return TrialInfo{Configuration: strconv.Itoa(n), PlannedLength: sweeps.PlannedLength{"epochs": float64(n)}}
	}
	for name, c := range map[string]struct {
		complete []int // the epochs of trials without NaN, of which the last is the best
		curve    []sweeps.Point
		want     string
	}{
		"a warm-up beside a shorter trial":      {[]int{5}, withGap(1, 4, nan), ""},
		"rare validations beside a shorter one": {[]int{5}, withGap(2, 5, nan), ""},
		"beside a trial of its length":          {[]int{5, 20, 100}, withGap(1, 20, nan), "its last 10 of 10 values are NaN or infinite"},
		"beside the next longer trial":          {[]int{5, 24, 100}, withGap(1, 20, nan), "its last 12 of 12 values are NaN or infinite"},
	} {
		p := NewPruner(Threshold{Limit: 1000, MinIter: 3})
		for i, epochs := range c.complete {
			train(p, int64(i+1), withEpochs(epochs), sampled(epochs, func(share float64) float64 { return 9 - float64(i) - share }))
		}
		p.Begin(0, withEpochs(20))
		got := ""
		for _, point := range c.curve {
			if v := p.Report(0, point); v.Stop {
				got = v.Reason(sweeps.Minimize)
				break
			}
		}
		if got != c.want {
			t.Errorf("%s: stopped with %q, want %q", name, got, c.want)
		}
	}
}
