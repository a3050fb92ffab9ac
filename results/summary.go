package results

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/sweeps"
)

// SeedParam is the parameter in which the repeats of a trial differ.
const SeedParam = sweeps.SeedParam

// Summary summarises a sweep.
type Summary struct {
	Total   int
	Counts  sweeps.Counts
	Waiting int64 // trials on a worker that have not started
	Stopped int64 // finished trials that were stopped early
	// Best is the row with the best finite value of the objective. Only finished trials count, or all trials
	// while none has finished. In a tie the lower index wins. A row that breaks a limit on results or has diverged is never the best.
	// Best is nil if no other row has a value.
	Best *Row
	// Nearest is the row that breaks the limits by the least, if none keeps them.
	Nearest *Row
	// Over is how many finished trials break a limit, and Broken counts them for each limit.
	Over   int64
	Broken []Broken
	// Diverged is how many rows have a last value of the objective that is not finite. Lost is the one of them with the best
	// value, if that is better than the value of Best.
	Diverged int
	Lost     *Row
	// Tied is the row with the best last value among the finished trials whose best value is that of Best, if this last value
	// is better than that of Best.
	Tied *Row
	// Ahead is the finished trial with the best last value, if that is better than the last value of Best. It is nil if the lead of Best is
	// larger than the ups and downs of its own value. Otherwise the order of the two may be luck.
	Ahead *Row
	// Worsened says that all finished trials had their best value at step 0, and a worse one later. So the best value may be that of
	// a state before anything was trained or simulated.
	Worsened bool
	// Alike says that the finished trials differ in their parameters, but in no digit of the objective. So none is the
	// best.
	Alike bool
}

// Broken is a limit on results, or the lack of its metric, with the number of trials that it keeps from being the best.
type Broken struct {
	Limit  string
	Trials int64
}

// Summarise returns the digest of a sweep's rows.
func Summarise(rows []Row, objective sweeps.Objective) Summary {
	d := Summary{Total: len(rows)}
	for i := range rows {
		r := &rows[i]
		d.Counts.Add(r.State, r.Attempts, 1)
		if r.State == sweeps.TrialWaiting {
			d.Waiting++
		}
		if r.State == sweeps.TrialFinished && r.Class == sweeps.ClassStopped {
			d.Stopped++
		}
		if r.State == sweeps.TrialFinished && len(r.Breaks) > 0 {
			d.Over++
			d.count(r.Breaks)
		}
		if r.Diverged(objective.Name) {
			d.Diverged++
			if v, ok := r.Best[objective.Name]; ok && finite(v) && (d.Lost == nil || objective.Goal.Better(v, d.Lost.Best[objective.Name])) {
				d.Lost = r
			}
			continue
		}
		if v, ok := r.Best[objective.Name]; ok && finite(v) {
			if r.Violation > 0 {
				if !math.IsInf(r.Violation, 1) && (d.Nearest == nil || Better(objective, r, d.Nearest)) {
					d.Nearest = r
				}
				continue
			}
			if d.Best == nil || Better(objective, r, d.Best) {
				d.Best = r
			}
		}
	}
	if d.Best != nil {
		d.Nearest = nil
		if d.Lost != nil && !objective.Goal.Better(d.Lost.Best[objective.Name], d.Best.Best[objective.Name]) {
			d.Lost = nil
		}
	}
	slices.SortStableFunc(d.Broken, func(a, b Broken) int { return cmp.Or(cmp.Compare(b.Trials, a.Trials), cmp.Compare(a.Limit, b.Limit)) })
	for i := range rows {
		r, leader, name := &rows[i], d.Best, objective.Name
		if d.Tied != nil {
			leader = d.Tied
		}
		if leader == nil {
			break
		}
		if v, ok := r.Contends(name); ok && v == leader.Best[name] && objective.Goal.Better(r.Metrics[name], leader.Metrics[name]) {
			d.Tied = r
		}
	}
	if d.Tied == nil && d.Best != nil {
		d.Ahead = ahead(rows, d.Best, objective)
	}
	d.Alike = d.Best != nil && alike(rows, objective)
	d.Worsened = d.Best != nil && worsened(rows, objective)
	return d
}

// ahead returns the trial for [Summary.Ahead].
func ahead(rows []Row, leader *Row, objective sweeps.Objective) (found *Row) {
	name, last := objective.Name, leader.Metrics[objective.Name]
	if !finite(last) {
		return nil
	}
	for i := range rows {
		r := &rows[i]
		best, ok := r.Contends(name)
		lead := math.Abs(leader.Best[name] - best)
		if ok && objective.Goal.Better(r.Metrics[name], last) && math.Abs(leader.Best[name]-last) > lead {
			found, last = r, r.Metrics[name]
		}
	}
	return found
}

// worsened reports whether there are several finished trials, all with their best value at step 0 and a worse last value.
func worsened(rows []Row, objective sweeps.Objective) bool {
	n := 0
	for i := range rows {
		r := &rows[i]
		best, ok := r.Result(objective.Name)
		if !ok {
			continue
		}
		if r.BestStep[objective.Name] != 0 || !objective.Goal.Better(best, r.Metrics[objective.Name]) {
			return false
		}
		n++
	}
	return n > 1
}

// count counts a trial that breaks limits.
func (d *Summary) count(breaks []string) {
	for _, name := range breaks {
		at := slices.IndexFunc(d.Broken, func(b Broken) bool { return b.Limit == name })
		if at < 0 {
			at = len(d.Broken)
			d.Broken = append(d.Broken, Broken{Limit: name})
		}
		d.Broken[at].Trials++
	}
}

// Limited says how many finished trials break which limits: "5 of 12 finished trials break a limit: latency_ms <= 10 (4),
// latency_ms is missing (1)". It is empty if all keep the limits.
func (d Summary) Limited() string {
	if d.Over == 0 {
		return ""
	}
	var each []string
	for _, b := range d.Broken {
		each = append(each, fmt.Sprintf("%s (%s)", b.Limit, intValue(b.Trials).plain()))
	}
	verb := "break"
	if d.Over == 1 {
		verb = "breaks"
	}
	return fmt.Sprintf("%s of %s finished trials %s a limit: %s", intValue(d.Over).plain(), intValue(d.Counts.Finished).plain(), verb, strings.Join(each, ", "))
}

// alike reports whether there are several finished trials, of several settings, that all reported the same. The program
// may not read its parameters then.
func alike(rows []Row, objective sweeps.Objective) bool {
	var first *Row
	settings := false
	for i := range rows {
		r := &rows[i]
		if r.State != sweeps.TrialFinished {
			continue
		}
		if first == nil {
			first = r
			continue
		}
		if r.Best[objective.Name] != first.Best[objective.Name] || r.BestStep[objective.Name] != first.BestStep[objective.Name] ||
			r.Metrics[objective.Name] != first.Metrics[objective.Name] {
			return false
		}
		settings = settings || !SameSetting(r.Params, first.Params)
	}
	return settings
}

// SameSetting reports whether two trials differ in nothing but their seeds.
func SameSetting(a, b sweeps.Params) bool { return a.Setting() == b.Setting() }

// Diverged reports whether the last value of a metric is NaN or infinite.
func (r *Row) Diverged(metric string) bool {
	last, has := r.Metrics[metric]
	return has && !finite(last)
}

// Result returns the best value of a metric. ok is false if it is no result: the trial did not finish, or it diverged.
func (r *Row) Result(metric string) (v float64, ok bool) {
	v, has := r.Best[metric]
	return v, has && finite(v) && r.State == sweeps.TrialFinished && !r.Diverged(metric)
}

// Contends returns the best value of a metric. ok is false if the trial cannot be the best one: the value is no result, or the trial
// breaks a limit on results.
func (r *Row) Contends(metric string) (v float64, ok bool) {
	v, ok = r.Result(metric)
	return v, ok && r.Violation == 0
}

// Better reports whether a is the better answer: it finished and b did not, or else it breaks the limits by less, or else it did
// not diverge and b did, or else its value is better.
func Better(o sweeps.Objective, a, b *Row) bool {
	if x, y := a.State == sweeps.TrialFinished, b.State == sweeps.TrialFinished; x != y {
		return x
	}
	if a.Violation != b.Violation {
		return a.Violation < b.Violation
	}
	if x, y := a.Diverged(o.Name), b.Diverged(o.Name); x != y {
		return y
	}
	x, y := a.Best[o.Name], b.Best[o.Name]
	if x == y {
		return a.Index < b.Index
	}
	return o.Goal.Better(x, y)
}

// Sentence counts the trials in each state: "6 trials: 5 finished (2 stopped early), 1 failed".
func (d Summary) Sentence() string {
	noun := " trials"
	if d.Total == 1 {
		noun = " trial"
	}
	finished := "finished"
	if d.Stopped > 0 {
		finished += " (" + intValue(d.Stopped).plain() + " stopped early)"
	}
	var parts []string
	for _, c := range []struct {
		n    int64
		name string
	}{
		{d.Counts.Finished, finished},
		{d.Counts.Failed, "failed"},
		{d.Counts.Cancelled, "cancelled"},
		{d.Counts.Running, "running"},
		{d.Waiting, "waiting on a worker"},
		{d.Counts.Retrying, "waiting for another attempt"},
		{d.Counts.Unstarted, "not started yet"},
	} {
		if c.n > 0 {
			parts = append(parts, intValue(c.n).plain()+" "+c.name)
		}
	}
	s := intValue(int64(d.Total)).plain() + noun
	if len(parts) > 0 {
		s += ": " + strings.Join(parts, ", ")
	}
	return s
}
