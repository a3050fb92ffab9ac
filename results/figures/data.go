package figures

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/results/analysis"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Data has the trials of a sweep, and the metric to show.
type Data struct {
	File         *spec.Spec
	Rows         []results.Row
	Metric       string
	Spread       Spread               // how the variation between seeds is shown
	Page         plot.Page            // the page for the figures; by default a column of a paper
	EpochMetrics sweeps.EpochMetrics  // for the axis of curves
	Parts        int                  // of how many parts the figure will be one; then it has fewer curves
	Conclusion   *analysis.Conclusion // of all rows; computed where it is needed if it is nil
	// MaxTrialsPerCurve limits the trials whose series are read for one mean curve; 0 means no limit.
	MaxTrialsPerCurve int

	triedScales    map[string]spec.Scale // see ReadRanges
	definingTrials []*sweeps.Trial       // see ReadRanges
	colorPeers     []*Data               // see ShareColors
	cache          *cache                // see WithCache
}

// Figure is a drawing with its caption.
type Figure struct {
	plot.Drawing
	Caption string
}

// Spread is what a band or a bar around a mean shows.
type Spread string

// The known spreads.
const (
	Deviation  Spread = "sd"        // one standard deviation
	Confidence Spread = "ci"        // the 95% confidence interval of the mean
	Range      Spread = "range"     // from the least to the largest value
	Quartiles  Spread = "quartiles" // the middle half, around the median
)

// ParseSpread returns the spread that s names.
func ParseSpread(s string) (Spread, error) {
	for _, known := range []Spread{Deviation, Confidence, Range, Quartiles} {
		if s == string(known) {
			return known, nil
		}
	}
	return "", fmt.Errorf("%w: unknown spread %q: want sd, ci, range or quartiles", sweeps.ErrInvalid, s)
}

func (s Spread) String() string {
	switch s {
	case Confidence:
		return "the 95% confidence interval of the mean"
	case Range:
		return "the range from minimum to maximum"
	case Quartiles:
		return "the interquartile range"
	default:
		return "± 1 standard deviation"
	}
}

// centerName names what the span is around.
func (s Spread) centerName() string {
	if s == Quartiles {
		return "median"
	}
	return "mean"
}

// centerAndBand returns the mean of the numbers, or the median, and the span around it; ok is false for fewer than two numbers.
func (s Spread) centerAndBand(numbers []float64) (mean, low, high float64, ok bool) {
	mean, sd, half := results.MeanWithInterval(numbers)
	switch {
	case len(numbers) < 2:
		return mean, mean, mean, false
	case s == Quartiles:
		return results.Quantile(numbers, 0.5), results.Quantile(numbers, 0.25), results.Quantile(numbers, 0.75), true
	case s == Range:
		return mean, slices.Min(numbers), slices.Max(numbers), true
	case s == Confidence:
		sd = half
	}
	return mean, mean - sd, mean + sd, true
}

// bandOfGroup returns the mean of a group of configurations, and the span around it; ok is false if it has only one value.
func (s Spread) bandOfGroup(group *analysis.Configuration) (mean, low, high float64, ok bool) {
	if half := float64(group.CI); s == Confidence && half > 0 {
		return float64(group.Mean), float64(group.Mean) - half, float64(group.Mean) + half, true
	}
	return s.centerAndBand(group.Values())
}

// isMaximized reports whether large values of the metric are good.
func (d Data) isMaximized() bool {
	return d.goal() == sweeps.Maximize
}

// resultOf is the trial's value of the metric. ok is false for a trial that did not finish, diverged, or has no finite value.
func (d Data) resultOf(r *results.Row) (v float64, ok bool) {
	v, ok = d.reportedValue(r)
	return v, ok && r.State == sweeps.TrialFinished && !r.HasDiverged(d.Metric)
}

// isStoppedEarly reports whether the trial was stopped early, so that its value is not that of a whole training.
func (d Data) isStoppedEarly(r *results.Row) bool {
	return r.IsStoppedEarly() && !r.HasDiverged(d.Metric)
}

// divergedCaption says how many trials a figure leaves out because they diverged.
func (d Data) divergedCaption() string {
	return d.countCaption(". The figure leaves out %s that diverged", d.hasDiverged)
}

func (d Data) hasDiverged(r *results.Row) bool {
	return r.State == sweeps.TrialFinished && r.HasDiverged(d.Metric)
}

// stoppedCaption says how many trials a figure leaves out because they were stopped early.
func (d Data) stoppedCaption() string {
	return d.countCaption(". The figure leaves out %s stopped early", d.isStoppedEarly)
}

// countCaption says how many trials are of a kind; empty for none.
func (d Data) countCaption(format string, matches func(*results.Row) bool) string {
	n := 0
	for i := range d.Rows {
		if matches(&d.Rows[i]) {
			n++
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(format, plural.Count(n, "trial"))
}

// reportedValue is the value of the metric that the trial has reached, whether it finished or not: the best if the metric has
// a goal, else the last. ok is false if there is no finite value.
func (d Data) reportedValue(r *results.Row) (v float64, ok bool) {
	v, ok = r.Best[d.Metric]
	if d.goal() == "" || (r.IsStoppedEarly() && math.IsNaN(v)) { // a pruned trial of a define-by-run sweep has no best value
		v, ok = r.Metrics[d.Metric]
	}
	return v, ok && !sweeps.IsDiverged(v)
}

// CurveGroupParams returns the parameters by which Curves should group trials, so that readers can distinguish the curves. In a grid of many
// configurations, it is the most important parameter. Otherwise it is none, which gives a curve for each configuration: a mean over
// a searched range describes no training run, and depends on where the search happened to look.
func (d Data) CurveGroupParams() []string {
	names := d.ParamsByImportance()
	if len(names) < 2 || len(d.cachedGroups(d.VaryingParams())) <= maxDistinguishable/2 || slices.ContainsFunc(names, func(name string) bool { return !d.CanColorBy(name) }) {
		return nil
	}
	isSampled := d.File.Method != spec.Grid && d.File.Trainer != spec.ImportedTrainer
	if isSampled || d.conclusion().Adaptive || !d.conclusion().Factor(names[0], true).IsPaired() {
		return nil
	}
	return append(names[:1], slices.DeleteFunc(d.conclusion().PartParams(), func(name string) bool { return name == names[0] })...)
}

// CanColorBy reports whether a parameter has so few values that each can have a color.
func (d Data) CanColorBy(name string) bool { return len(d.distinctValues(name)) <= maxDistinguishable }

// conclusion returns the sweep's summary.
func (d Data) conclusion() *analysis.Conclusion {
	if d.Conclusion != nil {
		return d.Conclusion
	}
	return analysis.Conclude(d.File, d.Rows)
}

// withChangedConstants adds the constants that an edit has changed to the parameters by which trials are grouped.
func (d Data) withChangedConstants(by []string) []string {
	added := slices.DeleteFunc(d.File.ChangedConstants.Except(by...), func(name string) bool { return !slices.Contains(d.VaryingParams(), name) })
	return slices.Concat(by, added)
}

// latestTrials returns the data for a figure that has room only for the shown parameters, and the end of its caption; see [results.LatestTrials].
func (d Data) latestTrials(shown ...string) (latest Data, caption string) {
	rows, note := results.LatestTrials(d.File, d.Rows, shown...)
	if note == "" {
		return d, ""
	}
	d.Rows, d.Conclusion = rows, analysis.Conclude(d.File, rows)
	return d, " " + note + "."
}

// groupMeans returns the groups of configurations that share the values of parameters, with their means of the metric.
func (d Data) groupMeans(by ...string) []*analysis.Configuration {
	answer := d.conclusion()
	if d.Metric != answer.Metric {
		answer = analysis.ConcludeFor(d.Metric, d.File, d.Rows)
	}
	answer = answer.GroupBy(by)
	if answer == nil { // no trial has the parameter
		return nil
	}
	return answer.Configurations
}

// meansCaveatCaption names what the means of groups omit or combine, for a caption.
func (d Data) meansCaveatCaption(by ...string) (text string) {
	answer := d.conclusion()
	if budget := d.File.Budget; budget != nil && !slices.Contains(by, budget.Parameter) {
		text += ". The means include only the trials with the largest " + budget.Parameter
	}
	if mixed := slices.DeleteFunc(slices.Concat(answer.AveragedParams, answer.PartParams()), func(name string) bool { return slices.Contains(by, name) }); len(mixed) > 0 {
		text += ". The values are averaged over " + strings.Join(mixed, ", ")
	}
	if len(by) < len(answer.VaryingParams) {
		if groups := answer.GroupBy(by); groups != nil && groups.OmitsUnmatched() {
			text += ". The means include only the combinations of other parameters that all groups share"
		}
	}
	return text
}

// VaryingParams returns the parameters that differ between the trials, without averaged and derived parameters, and without the budget.
func (d Data) VaryingParams() []string { return slices.Clone(d.conclusion().VaryingParams) }

// ParamsByImportance returns the parameters that differ, the most important first. Separate parameters come second, so that figures of two
// parameters do not mix datasets.
func (d Data) ParamsByImportance() []string {
	names := d.VaryingParams()
	d.Importances().Sort(names)
	separate := slices.DeleteFunc(d.conclusion().PartParams(), func(name string) bool { return !slices.Contains(names, name) })
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(separate, name) })
	return slices.Insert(names, min(len(names), 1), separate...)
}

// distinctValues returns the values of a parameter in their order.
func (d Data) distinctValues(name string) []any {
	return memoize(d.validCache().distinct, []string{name}, func() (values []any) {
		seen := map[string]bool{}
		var key []byte
		for i := range d.Rows {
			v, ok := d.Rows[i].Params.Get(name)
			key = sweeps.AppendNormalizedJSON(key[:0], v)
			if ok && !seen[string(key)] {
				seen[string(key)] = true
				values = append(values, v)
			}
		}
		slices.SortFunc(values, results.CompareValues)
		return values
	})
}

func valueKey(v any) string { return string(sweeps.AppendNormalizedJSON(nil, v)) }

// maxDistinguishable is how many values of a parameter can be distinguished at a glance.
const maxDistinguishable = 8

// paramAxis returns the axis of a parameter, and a function that returns the place of a value on it.
func (d Data) paramAxis(name string) (plot.Axis, func(v any) float64) {
	values := d.distinctValues(name)
	axis := plot.Axis{Label: name, IntegerTicks: true, KeepsNonPositive: true}
	var numbers []float64
	for _, v := range values {
		x, is := results.AsNumber(v)
		if !is {
			return categoricalAxis(name, values)
		}
		_, whole := v.(int64)
		axis.IntegerTicks = axis.IntegerTicks && whole
		numbers = append(numbers, x)
	}
	axis.Log = len(numbers) > 0 && d.hasLogScale(name, numbers)
	if len(numbers) <= maxDistinguishable {
		axis.Marks = numbers
	}
	return axis, func(v any) float64 { x, _ := results.AsNumber(v); return x }
}

// NonNumericValueCount counts the values of a parameter that are not numbers.
func (d Data) NonNumericValueCount(name string) (n int) {
	for _, v := range d.distinctValues(name) {
		if _, is := results.AsNumber(v); !is {
			n++
		}
	}
	return n
}

// categoricalAxis returns an axis with a name for each value.
func categoricalAxis(name string, values []any) (plot.Axis, func(v any) float64) {
	axis := plot.Axis{Label: name}
	place := map[string]float64{}
	for i, v := range values {
		place[valueKey(v)] = float64(i)
		axis.Names = append(axis.Names, ValueLabel(v))
	}
	return axis, func(v any) float64 {
		if at, ok := place[valueKey(v)]; ok {
			return at
		}
		return math.NaN()
	}
}

// ReadRanges finds the ranges that File lacks, for the scales of axes: those of its earlier versions, and those that the first trials of
// a define-by-run sweep have defined.
func (d *Data) ReadRanges(sw *sweeps.Sweep, records func(trials []int64) ([]*sweeps.Trial, error)) (err error) {
	d.triedScales = spec.TriedScales(sw, d.File)
	if !d.File.DefineByRun {
		return nil
	}
	const sample = 200
	var indices []int64
	for i := range min(len(d.Rows), sample) {
		indices = append(indices, d.Rows[i].Index)
	}
	d.definingTrials, err = records(indices)
	return err
}

// hasLogScale reports whether the sweep searched a parameter on a log scale. For a parameter without a range, its ascending values decide.
func (d Data) hasLogScale(name string, numbers []float64) bool {
	if scale := cmp.Or(d.triedScales[name], d.File.SearchScale(name), d.File.SuggestedScale(d.definingTrials, name)); scale != "" {
		return scale == spec.LogScale
	}
	return isLogSpaced(numbers)
}

// countNonPositive counts the first of a parameter's ascending values, which a logarithmic axis shows apart from the others.
func countNonPositive(axis plot.Axis, values []any) (n int) {
	for _, v := range values {
		if x, _ := results.AsNumber(v); axis.Log && x <= 0 {
			n++
		}
	}
	return n
}

// isLogSpaced reports whether ascending numbers span about a decade, and are more evenly spaced on a logarithmic scale.
func isLogSpaced(numbers []float64) bool {
	low := numbers[0]
	high := numbers[len(numbers)-1]
	half := numbers[len(numbers)/2]
	if len(numbers)%2 == 0 {
		half = numbers[len(numbers)/2-1]/2 + half/2
	}
	return low > 0 && high/low >= 8 && math.Abs(half-math.Sqrt(low)*math.Sqrt(high)) < math.Abs(half-low/2-high/2)
}

// needsLogScale reports whether a metric needs a logarithmic scale: small values are good, all are positive, and they
// span three decades.
func (d Data) needsLogScale(values []float64) bool {
	values = slices.DeleteFunc(slices.Clone(values), sweeps.IsDiverged)
	return !d.isMaximized() && len(values) > 0 && slices.Min(values) > 0 && slices.Max(values)/slices.Min(values) >= 1000
}

// Groups returns the trials that share the values of the parameters, in the order of these values.
func (d Data) Groups(by []string) (groups [][]*results.Row) {
	for _, s := range d.sortedGroups(by) {
		groups = append(groups, s.rows)
	}
	return groups
}

// trialGroup is a group of trials that share parameter values.
type trialGroup struct {
	values []any
	rows   []*results.Row
}

// sortedGroups groups the trials by their values of the parameters, and sorts the groups by these values.
func (d Data) sortedGroups(by []string) []trialGroup {
	all := d.cachedGroups(by)
	return sortGroups(all, func(a, b int) int { return all[a].compare(all[b]) })
}

func (s trialGroup) compare(other trialGroup) int {
	return slices.CompareFunc(s.values, other.values, results.CompareValues)
}

// cachedGroups returns the groups of trials in the order of their first trials.
func (d Data) cachedGroups(by []string) []trialGroup {
	return memoize(d.validCache().groups, by, func() []trialGroup { return d.groupTrials(by) })
}

func (d Data) groupTrials(by []string) []trialGroup {
	var all []trialGroup
	place := map[string]int{}
	values := make([]any, len(by))
	var key []byte
	for i := range d.Rows {
		for j, name := range by {
			values[j], _ = d.Rows[i].Params.Get(name)
		}
		key = sweeps.AppendNormalizedJSON(key[:0], values)
		at, known := place[string(key)]
		if !known {
			at = len(all)
			place[string(key)] = at
			all = append(all, trialGroup{values: slices.Clone(values)})
		}
		all[at].rows = append(all[at].rows, &d.Rows[i])
	}
	return all
}

// sortGroups returns a copy of the groups, stably sorted. compare gets two positions. For many groups this is several times as fast as
// slices.SortStableFunc.
func sortGroups(list []trialGroup, compare func(a, b int) int) []trialGroup {
	order := make([]int, len(list))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(compare(a, b), a-b) })
	out := make([]trialGroup, len(list))
	for i, at := range order {
		out[i] = list[at]
	}
	return out
}

// selectParams returns the group with only the values of the given names.
func (s trialGroup) selectParams(all, names []string) trialGroup {
	some := trialGroup{rows: s.rows}
	for _, name := range names {
		some.values = append(some.values, s.values[slices.Index(all, name)])
	}
	return some
}

// label formats the values of a configuration, whose parameters are by.
func (s trialGroup) label(by []string) string {
	var parts []string
	for i, v := range s.values {
		if v == nil {
			parts = append(parts, "no "+by[i])
		} else {
			parts = append(parts, ValueLabel(v))
		}
	}
	return strings.Join(parts, ", ")
}

// ValueLabel formats a parameter's value for a label, or a dash if there is no value.
func ValueLabel(v any) string {
	if v == nil {
		return "–"
	}
	return sweeps.ValueText(v)
}

// CheckParams returns an error for a name that is not a parameter of the trials.
func (d Data) CheckParams(names ...string) error {
	for _, name := range names {
		if len(d.distinctValues(name)) == 0 && len(d.Rows) > 0 {
			return fmt.Errorf("%w: the trials have no parameter %q: they have %s", sweeps.ErrInvalid, name, strings.Join(results.ParamsOf(d.Rows), ", "))
		}
	}
	return nil
}
