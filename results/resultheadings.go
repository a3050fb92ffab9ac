package results

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// The name best.NAME stands for a trial's result, even if that is a last value or a mean. Queries, CSV and JSON keep this released name. A
// heading that swath chooses for a reader says "best" only of best values.

// ResultHeading returns the heading of a metric's results: best.loss, or loss if a last value or a mean counts.
func ResultHeading(file *spec.Spec, metric string) string {
	if file.Aggregation(metric).UsesBestValue() {
		return BestName(metric)
	}
	return metric
}

// LastValueHeading returns the heading of a metric's last values beside its results, where the bare name could mean either.
func LastValueHeading(metric string) string { return metric + ".last" }

// AggregateHeadings returns the names of aggregates for a reader, with mean(loss) in place of mean(best.loss) if the results are last values
// or means. peaked is as in sweeps.TrialNames.PeakedMetrics.
func AggregateHeadings(aggregates, peaked []string, files ...*spec.Spec) []string {
	headings := slices.Clone(aggregates)
	for metric := range GoalsOf(files...) {
		if !mayUseLastValues(metric, files) || slices.Contains(peaked, metric) {
			continue
		}
		for i, name := range headings {
			headings[i] = strings.Replace(name, "("+BestName(metric)+")", "("+metric+")", 1)
		}
	}
	return headings
}

// SomeBestDiffersFromLast reports whether the result of an ended trial is not its last value. Running trials do not count, because they
// have their best value so far under every rule.
func SomeBestDiffersFromLast(rows []Row, metric string) bool {
	return slices.ContainsFunc(rows, func(r Row) bool {
		best, ok := r.Result(metric)
		return ok && r.State.Terminal() && best != r.Metrics[metric]
	})
}

// bestValueCounts reports whether the best value of an objective is the result of trials in a batch, given that it differs from the last one
// in some of them. That alone does not tell, because a running trial has its best value so far under every rule.
func (o Objectives) bestValueCounts(b *columns.Batch, metric string) bool {
	if !mayUseLastValues(metric, o.files) {
		return true
	}
	if !slices.ContainsFunc(o.files, func(file *spec.Spec) bool { return file.Aggregation(metric).UsesBestValue() }) {
		return false
	}
	r := &batchReader{objectives: o}
	r.setBatch(nil, b)
	bestColumn := *r.column(columns.Key{Space: bestSpace, Name: metric})
	lastColumn := *r.column(columns.Key{Space: columns.Last, Name: metric})
	if r.err != nil { // the query that reads the batch reports it
		return true
	}
	lastValues := lastColumn.floats()
	for row, best := range bestColumn.floats() {
		if cmp.Compare(best, lastValues[row]) == 0 {
			continue
		}
		if state := r.cursorAt(row).value(columns.Key{Name: columns.State}); sweeps.TrialState(state.str).Terminal() {
			return true
		}
	}
	return false
}

// mayUseLastValues reports whether a last value or a mean may be an objective's result in one of the sweeps. Of several objectives, the last
// values count if they are curves.
func mayUseLastValues(metric string, files []*spec.Spec) bool {
	return slices.ContainsFunc(files, func(file *spec.Spec) bool {
		return !file.Aggregation(metric).UsesBestValue() || len(file.Objectives()) > 1
	})
}

// ResultRuleMismatchNote says which values count in which sweep, if the sweeps differ in that. Then no heading suits all of them.
func ResultRuleMismatchNote(sources []Source, objective string) string {
	differs := func(s Source) bool { return s.File.Aggregation(objective) != sources[0].File.Aggregation(objective) }
	if !slices.ContainsFunc(sources, differs) {
		return ""
	}
	var rules []string
	for _, s := range sources {
		if rule := s.File.Aggregation(objective); !rule.UsesBestValue() {
			rules = append(rules, fmt.Sprintf("the %s in %s", rule, s.Name))
		}
	}
	return fmt.Sprintf("the sweeps rank by different values: %s is %s", BestName(objective), strings.Join(rules, ", "))
}
