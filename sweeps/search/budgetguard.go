package search

import (
	"cmp"
	"fmt"
	"slices"
)

// Promotions assume that short runs predict long ones. They do not if learning curves cross, as those of high and low learning rates
// often do. The guard of a budget checks this assumption on the configurations that were trained to the end:
//
//   - It spends a share of the compute on audits: configurations that are trained to the end whatever their rank. Without them, only
//     those that ASHA prefers would ever be complete.
//   - It promotes a run that is no worse than one of the best complete ones was at the same length.
//   - It promotes all runs of a length at which the best complete ones rank mostly in the reverse of their final order.

const (
	auditShare          = 0.4 // of the compute
	referenceTrials     = 3   // how many of the best complete trials set the pace
	maxRankedTrials     = 6   // how many of them have their ranks compared
	minRankedTrials     = 4
	reversedConcordance = -0.3 // the concordance below which ranks count as reversed
)

// guardPromotes reports whether a run with this value should be promoted although it is behind. early has the values of the
// best complete trials at the same point, in the order of their final results.
func guardPromotes(early []float64, value float64) bool {
	if len(early) == 0 {
		return false
	}
	if value <= slices.Max(early[:min(referenceTrials, (len(early)+1)/2)]) {
		return true
	}
	return len(early) >= minRankedTrials && KendallTau(early) < reversedConcordance
}

// KendallTau returns Kendall's τ between values and their order: 1 if they ascend, and -1 if they descend.
func KendallTau(values []float64) float64 {
	sum := 0
	for i, a := range values {
		for _, b := range values[i+1:] {
			sum += cmp.Compare(b, a)
		}
	}
	return float64(2*sum) / float64(len(values)*(len(values)-1))
}

// guardPromotion returns a promotion that the guard adds to those of ASHA.
func (a ASHA) guardPromotion(runs []Run, rungs []rungRuns, isPromoted []bool) (Decision, bool) {
	if a.Guard == nil {
		return Decision{}, false
	}
	top := a.Rungs - 1
	audits := a.auditedLineages(runs)
	values := map[[2]int]float64{} // by lineage and rung
	for _, r := range runs {
		values[[2]int{r.First, r.Rung}] = r.Value
	}
	for rung := top - 1; rung >= 0; rung-- {
		var early []float64
		for _, i := range rungs[top].endedRuns {
			if v, has := values[[2]int{runs[i].First, rung}]; has && isFinite(v) && !runs[i].hasFailed() && len(early) < maxRankedTrials {
				early = append(early, v)
			}
		}
		ranked := rungs[rung].endedRuns
		for rank, i := range ranked {
			var why string
			switch {
			case isPromoted[i] || runs[i].hasFailed():
				continue
			case audits[runs[i].First]:
				why = "the guard trains it to the end, to check whether early ranks predict final ranks"
			case guardPromotes(early, runs[i].Value):
				why = "the guard promotes it, because the best complete trials did not lead at this length either"
			default:
				continue
			}
			return Decision{Rung: rung + 1, LineageRun: i, SourceRun: i, Reason: fmt.Sprintf("rank %d of %d; %s", rank+1, len(ranked), why)}, true
		}
	}
	return Decision{}, false
}

// auditedLineages returns the lineages that are trained to the end, by their first run. The choice depends only on the runs that began
// before a lineage, so it never changes.
func (a ASHA) auditedLineages(runs []Run) map[int]bool {
	audits := map[int]bool{}
	spent := 0.0
	full := a.Guard[a.Rungs-1]
	for rung := 0; !a.Resumes && rung < a.Rungs-1; rung++ {
		full += a.Guard[rung]
	}
	for i, r := range runs {
		if r.First == i && i >= DefaultInitialPoints && float64(len(audits))*full <= auditShare*spent {
			audits[i] = true
		}
		spent += a.Guard[r.Rung]
		if r.First != i && a.Resumes {
			spent -= a.Guard[r.Rung-1]
		}
	}
	return audits
}
