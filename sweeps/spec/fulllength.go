package spec

import (
	"swath/sweeps"
	"swath/sweeps/search"
)

// ASHA promotes one in eta trials, so most values of run_cap end it long before the full length. It therefore spends its last trials on its leader.

// FullLengthRunCap returns the least run_cap with which ASHA can compare two configurations, and train the better one to the full length. It is 0
// for other methods, and without a run_cap.
func (p *Plan) FullLengthRunCap() int64 {
	s := p.spec
	if s.Method != ASHA || s.RunCap == 0 {
		return 0
	}
	least := int64(len(s.Budget.Rungs)) + 1 + s.baselineCount()
	if p.roleGrid != nil {
		least *= p.roleGrid.problemCount
	}
	return least
}

// needsRestForLeaders reports whether all trials from an index on are needed to promote the leader of each problem to the full length.
func (p *Plan) needsRestForLeaders(index int64, trials []*sweeps.Trial) bool {
	s, least := p.spec, p.FullLengthRunCap()
	if s.legacyPromotions || least == 0 || s.RunCap < least {
		return false
	}
	problems := [][]*sweeps.Trial{trials}
	if p.roleGrid != nil {
		problems = nil
		for n := range p.roleGrid.problemCount {
			problems = append(problems, trialsWithValues(trials, s.Space.nthCombination(p.roleGrid.separateParams, n)))
		}
	}
	needed, rungCount := 0, len(s.Budget.Rungs)
	for _, own := range problems {
		runs, _, _ := p.runsOf(own)
		rung, _ := search.Leader(runs, rungCount)
		needed += rungCount - 1 - rung
	}
	return needed > 0 && s.RunCap-index <= int64(needed)
}
