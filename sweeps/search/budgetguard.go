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
	auditShare   = 0.4 // of the compute
	references   = 3   // how many of the best complete trials set the pace
	witnesses    = 6   // how many of them have their ranks compared
	minWitnesses = 4
	reversed     = -0.3 // the concordance below which ranks count as reversed
)

// spares reports whether a run with this value should be promoted although it is behind. early has the values of the
// best complete trials at the same point, in the order of their final results.
func spares(early []float64, value float64) bool {
	if len(early) == 0 {
		return false
	}
	if value <= slices.Max(early[:min(references, (len(early)+1)/2)]) {
		return true
	}
	return len(early) >= minWitnesses && Concordance(early) < reversed
}

// Concordance returns Kendall's τ between values and their order: 1 if they ascend, and -1 if they descend.
func Concordance(values []float64) float64 {
	sum := 0
	for i, a := range values {
		for _, b := range values[i+1:] {
			sum += cmp.Compare(b, a)
		}
	}
	return float64(2*sum) / float64(len(values)*(len(values)-1))
}

// guarded returns a promotion that the guard adds to those of ASHA.
func (a ASHA) guarded(runs []Run, rungs []tier, went []bool) (Turn, bool) {
	if a.Guard == nil {
		return Turn{}, false
	}
	top := a.Rungs - 1
	audits := a.audits(runs)
	values := map[[2]int]float64{} // by line and rung
	for _, r := range runs {
		values[[2]int{r.First, r.Rung}] = r.Value
	}
	for rung := top - 1; rung >= 0; rung-- {
		var early []float64
		for _, i := range rungs[top].ended {
			if v, has := values[[2]int{runs[i].First, rung}]; has && usable(v) && !runs[i].failed() && len(early) < witnesses {
				early = append(early, v)
			}
		}
		list := rungs[rung].ended
		for rank, i := range list {
			var why string
			switch {
			case went[i] || runs[i].failed():
				continue
			case audits[runs[i].First]:
				why = "the guard trains it to the end, to check whether early ranks predict final ranks"
			case spares(early, runs[i].Value):
				why = "the guard promotes it, because the best complete trials did not lead at this length either"
			default:
				continue
			}
			return Turn{Rung: rung + 1, Of: i, From: i, Why: fmt.Sprintf("rank %d of %d; %s", rank+1, len(list), why)}, true
		}
	}
	return Turn{}, false
}

// audits returns the lines that are trained to the end, by their first run. The choice depends only on the runs that began
// before a line, so it never changes.
func (a ASHA) audits(runs []Run) map[int]bool {
	audits, spent := map[int]bool{}, 0.0
	full := a.Guard[a.Rungs-1]
	for i, r := range runs {
		if r.First == i && i >= Spread && float64(len(audits))*full <= auditShare*spent {
			audits[i] = true
		}
		spent += a.Guard[r.Rung]
		if r.First != i {
			spent -= a.Guard[r.Rung-1]
		}
	}
	return audits
}
