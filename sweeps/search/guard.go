package search

import (
	"cmp"
	"fmt"
	"slices"
)

// Early stopping assumes that early ranks predict final ranks. They do not if learning curves cross, as those of high and low
// learning rates often do. The guard checks this assumption on the trials that ran to the end:
//
//   - It spends a share of the compute on audits: trials that the rule would have stopped, and that run to the end instead.
//     Without them, only the trials that the rule prefers would ever be complete.
//   - A trial continues if it is no worse than one of the best complete trials was at the same point.
//   - No trial is stopped at a point where the best complete trials rank mostly in the reverse of their final order.

const (
	// auditShare is the share of the compute that a pruner spends on audits. ASHA's is larger, because it chooses an audit before
	// its first result, and might have promoted it anyway.
	auditShare, ashaAuditShare = 0.2, 0.4

	auditRank    = 2.0 / 3 // trials that rank below this quantile are not worth an audit
	references   = 3       // how many of the best complete trials set the pace
	witnesses    = 6       // how many of them have their ranks compared
	minWitnesses = 4
	reversed     = -0.3 // the concordance below which ranks count as reversed
)

// spares reports whether a trial with this value should continue although the rule would stop it. early has the values of the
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

// guard is the state of a pruner's guard.
type guard struct {
	complete       []*training // the best first
	values         int         // reported by all trials
	longest        int         // the most values of one trial
	audits         int         // trials, including the other seeds of an audited configuration
	configurations map[string]*seeds
	rank           float64 // the quantile of the value that guardSpares compared last
}

// seeds are the trials of one configuration. They are stopped together or not at all, because the mean of the seeds that
// survive would be biased.
type seeds struct {
	trials   []*training
	keep     bool // one of them is complete
	audit    bool
	stopped  Verdict
	stopping sample // where they are stopped
}

func (g *guard) add(t *training) {
	key := t.Configuration
	if g.configurations[key] == nil {
		g.configurations[key] = &seeds{}
	}
	t.seeds = g.configurations[key]
	t.seeds.trials = append(t.seeds.trials, t)
}

func (g *guard) remove(t *training) {
	is := func(other *training) bool { return other == t }
	g.complete = slices.DeleteFunc(g.complete, is)
	g.values -= t.reported
	if t.decided.Audit {
		g.audits--
	}
	if t.seeds.trials = slices.DeleteFunc(t.seeds.trials, is); len(t.seeds.trials) == 0 {
		*t.seeds = seeds{} // a rerun is judged again, and a resumed trial recalls its decisions
	}
}

func (g *guard) count(t *training) {
	g.values++
	g.longest = max(g.longest, t.reported)
}

func (g *guard) addComplete(t *training) {
	t.seeds.keep = true
	i, _ := slices.BinarySearchFunc(g.complete, t, func(a, b *training) int {
		return cmp.Or(cmp.Compare(a.final(), b.final()), cmp.Compare(a.index, b.index))
	})
	g.complete = slices.Insert(g.complete, i, t)
}

// final returns the value by which a complete trial is ranked.
func (t *training) final() float64 {
	best := t.latest.best
	for _, s := range t.samples {
		best = min(best, s.best)
	}
	return best
}

// meanOfSeeds returns the value by which a trial is compared at a position: with a guard, the mean over its configuration's seeds.
// It is false while one of them has yet to reach the position.
func (p *Pruner) meanOfSeeds(t *training, at position, value float64) (float64, bool) {
	if p.guard == nil {
		return value, true
	}
	n := 1.0
	for _, seed := range t.seeds.trials {
		if v, has := p.valueAt(seed, at); has && seed != t {
			value, n = value+v, n+1
		} else if !has && !seed.ended && p.position(seed.latest).compare(at) < 0 {
			return value, false
		}
	}
	return value / n, true
}

// guardSpares reports whether the best complete trials show that a trial should continue although it is behind.
func (p *Pruner) guardSpares(s standing, at position, isRival func(*training) bool) bool {
	var early []float64
	for _, c := range p.guard.complete {
		if v, has := p.valueAt(c, at); has && isRival(c) {
			if early = append(early, v); len(early) == witnesses {
				break
			}
		}
	}
	p.guard.rank = float64(s.rank()) / float64(len(s.values))
	return spares(early, s.own)
}

// restoreStop stops a trial's configuration again if the latest restored value is the one at which the trial was stopped. The seed
// that was stopped earliest decided for the others.
func (p *Pruner) restoreStop(t *training) {
	s := t.seeds
	if t.decided.Stop == "" || t.reported != t.decided.Values {
		return
	}
	if !s.stopped.Stop || p.position(t.latest).compare(p.position(s.stopping)) < 0 {
		s.stopped, s.stopping = stop("%s", t.decided.Stop), t.latest
	}
}

// judgeGuarded applies the rule and the guard to a trial's configuration.
func (p *Pruner) judgeGuarded(trial int64, t *training) Verdict {
	g, s := p.guard, t.seeds
	switch {
	case s.audit:
		t.decided.Audit = true
		g.audits++
		return Verdict{}
	case s.keep, p.AtEnd(trial):
		return Verdict{}
	case s.stopped.Stop && p.position(t.latest).compare(p.position(s.stopping)) < 0:
		return Verdict{}
	case s.stopped.Stop:
		return s.stopped
	}
	v := p.rule.judge(p, t)
	if !v.Stop {
		return v
	}
	if g.rank <= auditRank && float64(g.audits*g.longest) <= auditShare*float64(g.values) {
		s.audit, t.decided.Audit = true, true
		g.audits++
		return Verdict{}
	}
	s.stopped, s.stopping = v, t.latest
	return v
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
		if r.First == i && i >= Spread && float64(len(audits))*full <= ashaAuditShare*spent {
			audits[i] = true
		}
		if spent += a.Guard[r.Rung]; r.First != i {
			spent -= a.Guard[r.Rung-1]
		}
	}
	return audits
}
