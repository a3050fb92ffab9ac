package results

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// SeedParam is the parameter in which the repeats of a trial differ.
const SeedParam = sweeps.SeedParam

// Summary counts the trials of a sweep by state, and qualifies its best trial.
type Summary struct {
	Total   int
	Counts  sweeps.Counts
	Waiting int64 // trials on a worker that have not started
	// finerFinished and finerFailed count the finer states among these trials.
	finerFinished, finerFailed string
	// Best is the best trial of the winning configuration, or nil. Nearest takes its place if no configuration satisfies the constraints.
	Best, Nearest *Row
	// InfeasibleCount is how many finished trials violate a constraint, and Violations counts them for each constraint.
	InfeasibleCount int64
	Violations      []ViolationCount
	// Unchecked counts the trials that were stopped early before they reported the metric of a constraint.
	Unchecked int64
	// Diverged is how many rows have a last value of the objective that is not finite. BestDiverged is the one of them with the best
	// value, if that is better than the value of Best.
	Diverged     int
	BestDiverged *Row
	// TiedTrial is the row with the best last value among the finished trials whose best value is that of Best, if this last value
	// is better than that of Best.
	TiedTrial *Row
	// AllBestAtStepZero says that all finished trials had their best value at step 0, and a worse one later. So the best value may be that of
	// a state before anything was trained or simulated.
	AllBestAtStepZero bool
	// HasIdenticalResults says that the finished trials differ in their parameters, but in no digit of the objective. So none is the
	// best.
	HasIdenticalResults bool
}

// ViolationCount is a metric constraint, or the absence of its metric, with the number of trials that it keeps from being the best.
type ViolationCount struct {
	Constraint string
	Trials     int64
}

// Summarize returns the [Summary] of a sweep's rows. best and nearest come from the ranking of package analysis.
func Summarize(rows []Row, objective sweeps.Objective, file *spec.Spec, best, nearest *Row) Summary {
	s := Summary{Total: len(rows), Best: best, Nearest: nearest}
	s.finerFinished, s.finerFailed = DescribeFinerStates(rows, sweeps.TrialFinished, file), DescribeFinerStates(rows, sweeps.TrialFailed, file)
	for i := range rows {
		r := &rows[i]
		s.Counts.Add(r.State, r.Attempts, 1)
		if r.State == sweeps.TrialWaiting {
			s.Waiting++
		}
		if r.State == sweeps.TrialFinished && len(r.ViolatedConstraints) > 0 {
			s.InfeasibleCount++
			s.countViolations(r.ViolatedConstraints)
		} else if r.State == sweeps.TrialFinished && r.Violation > 0 {
			s.Unchecked++
		}
		if r.HasDiverged(objective.Name) {
			s.Diverged++
			if v, ok := r.Best[objective.Name]; ok && isFinite(v) && (s.BestDiverged == nil || objective.Goal.Better(v, s.BestDiverged.Best[objective.Name])) {
				s.BestDiverged = r
			}
		}
	}
	if s.Best != nil && s.BestDiverged != nil && !objective.Goal.Better(s.BestDiverged.Best[objective.Name], s.Best.Best[objective.Name]) {
		s.BestDiverged = nil
	}
	slices.SortStableFunc(s.Violations, func(a, b ViolationCount) int {
		return cmp.Or(cmp.Compare(b.Trials, a.Trials), cmp.Compare(a.Constraint, b.Constraint))
	})
	for i := range rows {
		r := &rows[i]
		leader := s.Best
		name := objective.Name
		if s.TiedTrial != nil {
			leader = s.TiedTrial
		}
		if leader == nil {
			break
		}
		if v, ok := r.FeasibleResult(name); ok && v == leader.Best[name] && objective.Goal.Better(r.Metrics[name], leader.Metrics[name]) {
			s.TiedTrial = r
		}
	}
	s.HasIdenticalResults = s.Best != nil && haveIdenticalResults(rows, objective, file.Configurations())
	s.AllBestAtStepZero = s.Best != nil && allBestAtStepZero(rows, objective)
	return s
}

// allBestAtStepZero reports whether there are several finished trials, all with their best value at step 0 and a worse last value.
func allBestAtStepZero(rows []Row, objective sweeps.Objective) bool {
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

// countViolations counts a trial that violates constraints.
func (s *Summary) countViolations(breaks []string) {
	for _, name := range breaks {
		at := slices.IndexFunc(s.Violations, func(b ViolationCount) bool { return b.Constraint == name })
		if at < 0 {
			at = len(s.Violations)
			s.Violations = append(s.Violations, ViolationCount{Constraint: name})
		}
		s.Violations[at].Trials++
	}
}

// ViolationsSentence says how many finished trials violate which constraints: "5 of 12 finished trials violate a metric constraint: latency_ms <= 10 (4),
// latency_ms is missing (1)". It is empty if all satisfy the constraints.
func (s Summary) ViolationsSentence() string {
	if s.InfeasibleCount == 0 {
		return ""
	}
	var each []string
	for _, b := range s.Violations {
		each = append(each, fmt.Sprintf("%s (%d)", b.Constraint, b.Trials))
	}
	violate := "violate"
	if s.InfeasibleCount == 1 {
		violate = "violates"
	}
	return fmt.Sprintf("%d of %d finished trials %s a metric constraint: %s", s.InfeasibleCount, s.Counts.Finished, violate, strings.Join(each, ", "))
}

// haveIdenticalResults reports whether there are several finished trials, of several configurations, that all reported the same. The program
// may not read its parameters then.
func haveIdenticalResults(rows []Row, objective sweeps.Objective, configurations spec.Configurations) bool {
	var first *Row
	configurationsDiffer := false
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
		configurationsDiffer = configurationsDiffer || configurations.Key(r.Params) != configurations.Key(first.Params)
	}
	return configurationsDiffer
}

// HasDiverged reports whether the last value of a metric is NaN or infinite.
func (r *Row) HasDiverged(metric string) bool {
	last, has := r.Metrics[metric]
	return has && sweeps.IsDiverged(last)
}

// Result returns the best value of a metric. ok is false if it is no result: the trial did not finish, or it diverged.
func (r *Row) Result(metric string) (v float64, ok bool) {
	v, has := r.Best[metric]
	return v, has && sweeps.CompletionOf(r.State, r.Class, r.Metrics[metric], true).HasResult(v, r.Unranked)
}

// FeasibleResult returns the best value of a metric. ok is false if the trial cannot be the best one: the value is no result, or the trial
// violates a metric constraint.
func (r *Row) FeasibleResult(metric string) (v float64, ok bool) {
	v, ok = r.Result(metric)
	return v, ok && r.Violation == 0
}

// HasFeasibleValue reports whether the row has a finite value of the metric, has not diverged, and satisfies the constraints.
func (r *Row) HasFeasibleValue(metric string) bool {
	v, has := r.Best[metric]
	return has && isFinite(v) && !r.HasDiverged(metric) && r.Violation == 0
}

// Sentence counts the trials in each state: "6 trials: 5 finished (2 stopped early), 1 failed".
func (s Summary) Sentence() string {
	var parts []string
	for _, c := range []struct {
		n    int64
		name string
	}{
		{s.Counts.Finished, "finished" + s.finerFinished},
		{s.Counts.Failed, "failed" + s.finerFailed},
		{s.Counts.Cancelled, "cancelled"},
		{s.Counts.Running, "running"},
		{s.Waiting, "waiting on a worker"},
		{s.Counts.Retrying, "waiting for another attempt"},
		{s.Counts.Unstarted, "not started yet"},
	} {
		if c.n > 0 {
			parts = append(parts, intValue(c.n).plainText()+" "+c.name)
		}
	}
	text := plural.Count(s.Total, "trial")
	if len(parts) > 0 {
		text += ": " + strings.Join(parts, ", ")
	}
	return text
}
