package sweeps

import (
	"slices"
	"testing"
)

func TestAWarningMayBeAboutTrialsThatItDoesNotName(t *testing.T) {
	for _, c := range []struct {
		warning Warning
		doubted []int64 // of the trials 1, 2 and 3
		copied  string  // the message in a copy of trial 3 alone
	}{
		{Warning{Kind: WarnOldCode, Trial: 1, Others: []int64{3}, Problem: "p"}, []int64{1, 3}, "trial 0 p"},
		{Warning{Kind: WarnOldCode, Trial: 1, Problem: "p"}, []int64{1}, ""},
		{Warning{Kind: WarnOldCode, Trial: 1, Truncated: true, Problem: "p"}, []int64{1, 2, 3}, "in the original sweep, trial 1 p (and similarly many other trials)"},
		{Warning{Kind: WarnShared, Trial: 1, Problem: "p"}, []int64{1, 2, 3}, "in the original sweep, trial 1: p"},
		{Warning{Kind: WarnDoubt, Trial: WholeSweep, Problem: "p"}, []int64{1, 2, 3}, "p"},
		{Warning{Kind: WarnRemark, Trial: 1, Problem: "p"}, nil, ""},
	} {
		list, copied := Warnings{c.warning}, ""
		if got := slices.DeleteFunc([]int64{1, 2, 3}, func(i int64) bool { return !list.MayAffectResultOf(i) }); !slices.Equal(got, c.doubted) {
			t.Errorf("%+v casts doubt on %v, want %v", c.warning, got, c.doubted)
		}
		for _, w := range list.WithTrialIndices(func(i int64) (int64, bool) { return 0, i == 3 }) {
			copied = w.Message()
		}
		if copied != c.copied {
			t.Errorf("%+v is copied as %q, want %q", c.warning, copied, c.copied)
		}
	}
}
