package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// A rung is a level of the training budget. To promote a run is to continue it on the next rung. A lineage is a new point's first run
// and all of its promotions. Runs are identified by their index in the order in which they began.

// Run is one training of a search that promotes: a point with a budget. Its rung, from 0, determines the budget.
type Run struct {
	Rung  int
	First int  // the first run of its lineage; its own number for a new point
	Ended bool // false while it runs or waits
	// Value is the result; smaller is better. NaN is a failure: it ranks last, and is never promoted.
	Value float64
	// Violation says how far the result breaks limits; 0 if it keeps them. A smaller one ranks first, whatever the value.
	Violation float64
}

// Decision says what to run next.
type Decision struct {
	Rung int
	// LineageRun is the run whose lineage continues, and SourceRun the run whose training continues. Both are negative for a new
	// point.
	LineageRun, SourceRun int
	// Explore says that the new run changes the parameters that it takes over.
	Explore bool
	Reason  string // for display
}

// Promoter decides which training runs are worth a larger budget.
type Promoter interface {
	// Next decides from the runs so far, in the order in which they began. hasNewPoints says that there are new points to
	// begin with. Next returns false if nothing can begin before another run has ended. If all runs have ended, the
	// search is over.
	Next(runs []Run, hasNewPoints bool) (Decision, bool)
}

// newPointDecision returns the decision to start a new point.
func newPointDecision(rung int, why string) Decision {
	return Decision{Rung: rung, LineageRun: -1, SourceRun: -1, Reason: why}
}

// rungRuns has the runs of one rung.
type rungRuns struct {
	startedCount int   // how many runs began
	endedRuns    []int // indices of the ended runs, the best first; of equal ones the one that began first
}

// groupByRung groups the runs by rung. groupOf returns the group of a run.
func groupByRung(runs []Run, count int, groupOf func(run int) int) []rungRuns {
	list := make([]rungRuns, count)
	for i, r := range runs {
		t := &list[groupOf(i)]
		t.startedCount++
		if r.Ended {
			t.endedRuns = append(t.endedRuns, i)
		}
	}
	for _, t := range list {
		slices.SortStableFunc(t.endedRuns, func(a, b int) int {
			return cmp.Or(cmp.Compare(runs[a].violation(), runs[b].violation()), cmp.Compare(sortValue(runs[a]), sortValue(runs[b])))
		})
	}
	return list
}

// violation is the first key by which runs are sorted. A run without a result ranks last, even if it satisfied the constraints.
func (r Run) violation() float64 {
	if r.hasFailed() {
		return math.Inf(1)
	}
	return r.Violation
}

// sortValue is the value by which runs are sorted.
func sortValue(r Run) float64 {
	if math.IsNaN(r.Value) {
		return math.Inf(1)
	}
	return r.Value
}

// hasFailed reports whether a run that has ended has no result.
func (r Run) hasFailed() bool { return !isFinite(r.Value) }

// promotedRuns reports for each run whether it has a successor: the next run of its lineage, one rung higher.
func promotedRuns(runs []Run) []bool {
	has := make([]bool, len(runs))
	last := make([]int, len(runs)) // the last run of each lineage
	for i, r := range runs {
		if r.First != i {
			has[last[r.First]] = true
		}
		last[r.First] = i
	}
	return has
}

// ASHA promotes without waiting, as Li et al. do (2020, "A System for Massively Parallel Hyperparameter Tuning",
// arXiv 1810.05934, algorithm 2). Whenever a worker is free, a run among the best 1/Eta of its rung so far is
// promoted, the highest rung first. If there is none, a new point begins. When no new points are left, the best run
// continues to the highest rung.
type ASHA struct {
	Rungs int
	Eta   float64
	// Guard has the budget of each rung if the guard is on; see budgetguard.go.
	Guard []float64
	// Resumes says that a promoted run trains only for the difference between two budgets.
	Resumes bool
}

// Next implements [Promoter].
func (a ASHA) Next(runs []Run, hasNewPoints bool) (Decision, bool) {
	isPromoted := promotedRuns(runs)
	rungs := groupByRung(runs, a.Rungs, func(i int) int { return runs[i].Rung })
	for rung := a.Rungs - 2; rung >= 0; rung-- {
		ranked := rungs[rung].endedRuns
		for rank, i := range ranked[:int(float64(len(ranked))/a.Eta)] {
			if !isPromoted[i] && !runs[i].hasFailed() {
				return promotionDecision(i, rung+1, rank, len(ranked), a.Eta), true
			}
		}
	}
	if decision, ok := a.guardPromotion(runs, rungs, isPromoted); ok {
		return decision, true
	}
	if hasNewPoints {
		return newPointDecision(0, "a new configuration"), true
	}

	// No new points are left. Once all runs have ended, the best one of the highest rung so far continues.
	top := 0
	for rung, t := range rungs {
		if t.startedCount > len(t.endedRuns) {
			return Decision{}, false
		}
		if t.startedCount > 0 {
			top = rung
		}
	}
	ranked := rungs[top].endedRuns
	if top+1 == a.Rungs || len(ranked) == 0 || runs[ranked[0]].hasFailed() {
		return Decision{}, false
	}
	return promotionDecision(ranked[0], top+1, 0, len(ranked), a.Eta), true
}

// Leader returns the run of a rung that the next rung still lacks: the best one, or the next best if all promoted ones have failed. It returns -1 if
// there is none. It is not decided until all runs of the rung have ended.
func Leader(runs []Run, rungCount, rung int) (run int, isDecided bool) {
	if slices.ContainsFunc(runs, func(r Run) bool { return r.Rung == rung && !r.Ended }) {
		return -1, false
	}
	isPromoted := promotedRuns(runs)
	hasSuccessor := slices.ContainsFunc(runs, func(r Run) bool { return r.Rung > rung && (!r.Ended || !r.hasFailed()) })
	for rank, i := range groupByRung(runs, rungCount, func(i int) int { return runs[i].Rung })[rung].endedRuns {
		if !isPromoted[i] && !runs[i].hasFailed() && (rank == 0 || !hasSuccessor) {
			return i, true
		}
	}
	return -1, true
}

// promotionDecision returns the decision that promotes a run.
func promotionDecision(i, rung, rank, total int, eta float64) Decision {
	return Decision{Rung: rung, LineageRun: i, SourceRun: i, Reason: fmt.Sprintf("rank %d of %d; the best 1/%g are promoted", rank+1, total, eta)}
}

// Brackets are the rounds of Hyperband (Li et al. 2018, arXiv 1603.06560, algorithm 1). The first bracket begins with
// many points on the lowest rung. Each further bracket begins with fewer points, one rung higher. On each rung the
// best 1/Eta of a bracket are promoted.
//
// The same runs are promoted as if each rung waited for its last run. But a run is promoted as soon as that is
// certain, and meanwhile the next bracket begins.
type Brackets struct {
	Rungs  int
	Eta    float64
	Passes int // how often all brackets are run, each time with new points; at least once
}

func (b Brackets) passes() int { return max(b.Passes, 1) }

// newPointCount is how many new points a bracket has. first is the rung on which the bracket begins.
func (b Brackets) newPointCount(first int) int {
	s := float64(b.Rungs - 1 - first) // as in the paper
	return int(math.Ceil(float64(b.Rungs) / (s + 1) * math.Pow(b.Eta, s) * (1 - 1e-12)))
}

// rungSizes returns how many runs a bracket has on each rung, from the rung first on, on which it begins with this many
// points.
func (b Brackets) rungSizes(first, points int) []int {
	sizes := make([]int, b.Rungs-first)
	for i := range sizes {
		sizes[i] = max(int(float64(points)*math.Pow(b.Eta, -float64(i))*(1+1e-12)), 1)
	}
	return sizes
}

// RunCount is how many runs all brackets have together.
func (b Brackets) RunCount() (n int) {
	for first := range b.Rungs {
		for _, size := range b.rungSizes(first, b.newPointCount(first)) {
			n += size
		}
	}
	return n * b.passes()
}

// FirstBracketSize is how many new points the first bracket has.
func (b Brackets) FirstBracketSize() int64 { return int64(b.newPointCount(0)) }

// StartingRung returns the rung on which the new point with this number begins; false if there are fewer points.
func (b Brackets) StartingRung(number int64) (rung int, ok bool) {
	each := int64(0) // the new points of a pass
	for first := range b.Rungs {
		each += int64(b.newPointCount(first))
	}
	if number/each >= int64(b.passes()) {
		return 0, false
	}
	number %= each
	for first := range b.Rungs {
		number -= int64(b.newPointCount(first))
		if number < 0 {
			return first, true
		}
	}
	return 0, false
}

// Next implements [Promoter].
func (b Brackets) Next(runs []Run, hasNewPoints bool) (Decision, bool) {
	isPromoted := promotedRuns(runs)
	// New points fill one bracket after the other. So the bracket of a run follows from the rung on which its lineage began, and
	// from the number of lineages that began there before.
	started, brackets := make([]int, b.Rungs), make([]int, len(runs))
	for i, r := range runs {
		if r.First == i {
			brackets[i] = started[r.Rung]/b.newPointCount(r.Rung)*b.Rungs + r.Rung
			started[r.Rung]++
		}
		brackets[i] = brackets[r.First]
	}
	bracketCount := min(started[0]/b.newPointCount(0)+1, b.passes()) * b.Rungs
	all := groupByRung(runs, bracketCount*b.Rungs, func(i int) int { return brackets[i]*b.Rungs + runs[i].Rung })
	for number := range bracketCount {
		first := number % b.Rungs
		bracket := all[number*b.Rungs : (number+1)*b.Rungs]
		expected := bracket[first].startedCount
		if hasNewPoints && expected < b.newPointCount(first) {
			return newPointDecision(first, fmt.Sprintf("a new configuration in bracket %d of %d", number+1, b.Rungs*b.passes())), true
		}
		if expected == 0 {
			continue // no new points were left for this bracket
		}
		sizes := b.rungSizes(first, expected)
		for rung := first; rung+1 < b.Rungs; rung++ {
			ranked := bracket[rung].endedRuns
			succeeded := 0
			promotions := sizes[rung+1-first]
			for rank, i := range ranked {
				if runs[i].hasFailed() {
					break
				}
				succeeded++
				// All runs that have not ended yet may still turn out better. After a rerun, a rung may have more runs than expected.
				if sure := rank+max(expected-len(ranked), 0) < promotions; sure && !isPromoted[i] {
					return promotionDecision(i, rung+1, rank, len(ranked), b.Eta), true
				}
			}
			if len(ranked) == expected {
				promotions = min(promotions, succeeded) // failed runs are not promoted
			}
			expected = promotions
		}
	}
	return Decision{}, false
}
