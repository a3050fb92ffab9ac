package analysis

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Importances divides the variance of the objective among the parameters.
type Importances struct {
	Trials int    // how many trials or configurations were compared
	Unit   string // "trial", or "setting" for the mean of trials that differ only in averaged parameters
	// DivergedCount counts those that diverged. They count as worse than all others.
	DivergedCount int
	// ShortCount counts the compared trials that were stopped early or not promoted, and CompleteFilter is a filter that selects the others.
	ShortCount     int
	CompleteFilter string
	// Outliers has the indices of the trials whose results are far worse than the rest, and so have much of the variance.
	Outliers []int64
	// ExplainedShare is the share of the variance that the parameters explain together. The rest is noise, or due to three or more parameters.
	ExplainedShare float64
	// Parameters has each parameter that varies, the most important first. The share of an interaction is divided equally between its two
	// parameters, so the shares add up to ExplainedShare. It is empty if there are fewer than [MinImportanceTrials] trials.
	Parameters []Importance
	// Parts divides ExplainedShare among single parameters and pairs, the largest first. It omits shares below 1%.
	Parts []Importance

	latestNote string           // see [results.LatestTrials]
	optima     map[string][]any // for each parameter, posterior draws of its best value
}

// Importance is a share of the objective's variance, with its 95% credible interval. Low is 0 if the trials do not prove an effect.
type Importance struct {
	Parameter        string
	Share, Low, High float64
}

// MinImportanceTrials is the number of trials that importances need.
const MinImportanceTrials = 3

// maxModeled limits the trials to which the model is fitted. A random sample of this size gives shares to about ±0.02.
const maxModeled = 2000

// UnitNoun returns the word for a unit in text. The JSON API calls a configuration "setting".
func UnitNoun(unit string) string { return strings.Replace(unit, "setting", "configuration", 1) }

// Describe says what the shares are, for a note or a caption.
func (l Importances) Describe(metric string) string {
	text := fmt.Sprintf("share of the variance of %s over %s, with its 95%% interval; %.0f%% is unexplained",
		metric, plural.Count(l.Trials, UnitNoun(l.Unit)), 100*(1-l.ExplainedShare))
	if l.Trials > maxModeled {
		text += fmt.Sprintf("; the estimate uses a random sample of %d", maxModeled)
	}
	if l.DivergedCount > 0 {
		text += fmt.Sprintf("; divergence counts as the worst result (%s)", plural.Count(l.DivergedCount, UnitNoun(l.Unit)))
	}
	if l.ShortCount > 0 {
		text += fmt.Sprintf("; the data include %s that stopped early, so the shares also reflect early speed (the filter `%s` selects the complete ones)",
			plural.Count(l.ShortCount, "trial"), l.CompleteFilter)
	}
	const maxIndices = 5
	if n := len(l.Outliers); n > 0 {
		list := strings.ReplaceAll(fmt.Sprint(l.Outliers[:min(n, maxIndices)]), " ", ", ")
		text += fmt.Sprintf("; the data include %s, which may hide other effects", plural.Count(n, "extreme result"))
		if n <= maxIndices && l.Unit == "trial" {
			text += fmt.Sprintf(" (the filter `index not in %s` selects the rest)", list)
		}
	}
	if l.latestNote != "" {
		text += ". " + l.latestNote
	}
	return text
}

// countShortTrials counts the finished trials with a metric that did not train to the end, and returns a filter for the others.
func countShortTrials(metric string, roles roles, rows []results.Row) (short int, complete string) {
	rows = slices.DeleteFunc(slices.Clone(roles.dropSupersededTrials(rows)), func(r results.Row) bool {
		_, last := r.Metrics[metric]
		_, best := r.Best[metric]
		return r.State != sweeps.TrialFinished || (!last && !best)
	})
	longest := 0.0
	for i := range rows {
		longest = max(longest, roles.budget(&rows[i]))
	}
	var filters []string
	isStopped := func(r results.Row) bool { return r.Class == sweeps.ClassStopped }
	isShorter := func(r results.Row) bool { return roles.budget(&r) < longest }
	if slices.ContainsFunc(rows, isStopped) {
		filters = append(filters, `class != "stopped"`)
	}
	if slices.ContainsFunc(rows, isShorter) {
		filters = append(filters, fmt.Sprintf("params[%q] == %v", roles.budgetParams[0], longest))
	}
	return count(rows, func(r results.Row) bool { return isStopped(r) || isShorter(r) }), strings.Join(filters, " and ")
}

// outlierTrials returns the indices of the trials whose cost is more than three interquartile ranges above the third quartile.
func outlierTrials(trials []trialCost) (indices []int64) {
	const fewest = 8 // for quartiles
	trials = slices.DeleteFunc(slices.Clone(trials), func(t trialCost) bool { return !isFinite(t.cost) })
	if len(trials) < fewest {
		return nil
	}
	slices.SortFunc(trials, func(a, b trialCost) int { return cmp.Compare(a.cost, b.cost) })
	last := len(trials) - 1
	first, third := trials[last/4].cost, trials[last-last/4].cost
	for _, t := range trials {
		if third > first && t.cost > third+3*(third-first) {
			indices = append(indices, t.row.Index)
		}
	}
	return indices
}

// ImportancesOf estimates the importance of each parameter for the objective; see anova.go for the model. It compares the trials that
// finished with a value of the objective, and those that diverged.
func ImportancesOf(file *spec.Spec, rows []results.Row) Importances {
	return ImportancesFor(file.Objective.Name, file, rows)
}

// ImportancesFor is like [ImportancesOf] for any metric. Of a metric without a goal, the last values count, and diverged trials are
// excluded, because no value is the worst.
func ImportancesFor(metric string, file *spec.Spec, rows []results.Row) Importances {
	return fitImportances(metric, file, rows, rand.New(rand.NewPCG(1, 1)))
}

func fitImportances(metric string, file *spec.Spec, rows []results.Row, random *rand.Rand) Importances {
	rows, latestNote := results.LatestTrials(file, rows)
	trials, names, unit := importanceSample(metric, file, rows)
	out := Importances{Trials: len(trials), Unit: unit, latestNote: latestNote, DivergedCount: count(trials, func(t trialCost) bool { return math.IsInf(t.cost, 0) })}
	if len(trials) < MinImportanceTrials || len(names) == 0 {
		return out
	}
	if len(trials) > maxModeled {
		random.Shuffle(len(trials), func(i, j int) { trials[i], trials[j] = trials[j], trials[i] })
		trials = trials[:maxModeled]
	}
	// Each dataset has its own scale. Separate parameters are in the model, because the best values may depend on them, but get no share.
	roles := rolesOf(file, rows)
	separate := slices.Sorted(slices.Values(roles.separate))
	out.ShortCount, out.CompleteFilter = countShortTrials(metric, roles, rows)
	parts := groupBy(trials, func(t trialCost) string { return paramValuesKey(t.row.Params, separate...) })
	var y []float64
	for _, part := range parts {
		y = append(y, standardizeCosts(part)...)
		out.Outliers = append(out.Outliers, outlierTrials(part)...)
	}
	slices.Sort(out.Outliers)
	trials = slices.Concat(parts...)
	var shapes [][]basisFunction
	for _, name := range slices.Concat(names, separate) {
		shapes = append(shapes, basisOf(trials, name))
	}
	var components []*component
	if slices.Max(y) > 0 {
		components = componentsOf(shapes, y)
	}
	for _, c := range components {
		c.nuisance = c.a >= len(names)
	}
	out.summarizeShares(names, components, sampleVarianceShares(components, y, random))
	out.optima = map[string][]any{}
	for _, c := range components {
		for _, i := range c.optima {
			name := names[c.a]
			v, _ := trials[i].row.Params.Get(name)
			out.optima[name] = append(out.optima[name], v)
		}
	}
	return out
}

// summarizeShares summarizes the draws of the components' shares. A component's second parameter may be a separate one, which is not in names.
func (l *Importances) summarizeShares(names []string, components []*component, draws [][]float64) {
	// estimate summarizes a weighted sum of the shares.
	estimate := func(name string, weight func(*component) float64) Importance {
		sums := make([]float64, len(draws))
		for i, c := range components {
			for j := range draws {
				sums[j] += weight(c) * draws[j][i]
			}
		}
		mean, _, _ := results.MeanWithInterval(sums)
		round := func(share float64) float64 { return math.Round(1000*share) / 1000 }
		return Importance{name, round(mean), round(min(mean, results.Quantile(sums, 0.025))), round(max(mean, results.Quantile(sums, 0.975)))}
	}
	isPair := func(c *component) bool { return c.a != c.b && c.b < len(names) }
	addPart := func(name string, has func(*component) bool) {
		p := estimate(name, func(c *component) float64 {
			if has(c) {
				return 1
			}
			return 0
		})
		if p.Share >= 0.01 {
			l.Parts = append(l.Parts, p)
		}
	}
	for a, name := range names {
		l.Parameters = append(l.Parameters, estimate(name, func(c *component) float64 {
			switch {
			case c.a != a && c.b != a:
				return 0
			case isPair(c):
				return 0.5
			}
			return 1
		}))
		addPart(name, func(c *component) bool { return c.a == a && !isPair(c) })
	}
	for _, pair := range components {
		if isPair(pair) {
			addPart(names[pair.a]+" × "+names[pair.b], func(c *component) bool { return c == pair })
		}
	}
	l.ExplainedShare = estimate("", func(*component) float64 { return 1 }).Share
	for _, list := range [][]Importance{l.Parameters, l.Parts} {
		slices.SortStableFunc(list, func(a, b Importance) int { return cmp.Compare(b.Share, a.Share) })
	}
}

// standardizeCosts returns the costs with mean 0 and variance 1, or zeros if all are equal. It first moves outliers to a limit, because
// one exploding loss would have all of the variance. Infinite costs become the worst.
func standardizeCosts(trials []trialCost) []float64 {
	y := make([]float64, len(trials))
	var sorted []float64
	for i, t := range trials {
		y[i] = t.cost
		if isFinite(t.cost) {
			sorted = append(sorted, t.cost)
		}
	}
	slices.Sort(sorted)
	if len(sorted) == 0 {
		return make([]float64, len(y))
	}
	last := len(sorted) - 1
	firstQuartile, thirdQuartile := sorted[last/4], sorted[last-last/4]
	spread := 3 * (thirdQuartile - firstQuartile)
	// Results that several trials reach, like the accuracy of guessing, may be ten times as far out.
	several := min(max(1, last/50), last/2)
	low := min(firstQuartile-spread, max(sorted[several], firstQuartile-10*spread))
	high := max(thirdQuartile+spread, min(sorted[last-several], thirdQuartile+10*spread))
	if low == high { // nearly all are equal, so the exceptions are all that there is to explain
		low, high = sorted[0], sorted[last]
	}
	low, high = max(low, sorted[0]), min(high, sorted[last])
	for i, v := range y {
		switch {
		case !isFinite(v):
			y[i] = 1.5
		case low == high:
			y[i] = 0
		default:
			y[i] = (min(max(v, low), high)/2 - low/2) / (high/2 - low/2)
		}
	}
	mean, sd, _ := results.MeanWithInterval(y)
	for i := range y {
		y[i] -= mean
		if sd > 0 {
			y[i] /= sd
		}
	}
	return y
}

// SampledImportances is like [ImportancesOf] for the trials of a dataset that match a filter expression. If more than limit trials match,
// it compares a random sample of that size, and total is the number of matches. Otherwise total is the number of trials that were compared.
func SampledImportances(d *results.Dataset, file *spec.Spec, where string, limit int) (found Importances, total int, err error) {
	rows, total, err := d.Sample(where, limit)
	if err != nil {
		return found, 0, err
	}
	found = ImportancesOf(file, rows)
	if total <= limit {
		total = found.Trials
	}
	return found, total, nil
}

// trialCost is a trial with its cost.
type trialCost struct {
	row  *results.Row
	cost float64 // its result: the smaller, the better; infinite if it diverged
}

// importanceSample returns the trials that finished with a value of the metric, the trials that diverged, and the tuned parameters that
// vary among them. It omits derived parameters, because they only repeat other parameters. A trial that violates a metric constraint
// counts with its measured value; a penalty would credit the metric's variance to the parameters behind the constraint.
//
// Trials that differ only in averaged parameters count as one, with their mean. Otherwise the five seeds of one good configuration would
// count as five independent trials, and the folds would be most of the variance. The exception is the seeds of a grid, which are combined
// with all values alike, and show how large the noise is.
func importanceSample(metric string, file *spec.Spec, rows []results.Row) (trials []trialCost, names []string, unit string) {
	roles := rolesOf(file, rows)
	rows = roles.dropSupersededTrials(rows)
	goal := results.GoalsOf(file)[metric]
	for i := range rows {
		r := &rows[i]
		value, ok := r.Result(metric)
		_, reported := r.Best[metric]
		switch last, has := r.Metrics[metric]; {
		case goal == "":
			if has && isFinite(last) && r.State == sweeps.TrialFinished {
				trials = append(trials, trialCost{row: r, cost: last})
			}
		case ok:
			trials = append(trials, trialCost{row: r, cost: goal.Cost(value)})
		case r.Class == sweeps.ClassDiverged || (reported && r.State == sweeps.TrialFinished && r.Unranked == ""):
			trials = append(trials, trialCost{row: r, cost: math.Inf(1)})
		}
	}
	// The draws depend on the order of parameters, trials and categories, so that order must follow from their values alone.
	names = results.ParamsOf(rows)
	slices.Sort(names)
	slices.SortFunc(trials, func(a, b trialCost) int {
		if a.cost != b.cost {
			return cmp.Compare(a.cost, b.cost)
		}
		return compareParams(a.row.Params, b.row.Params, names)
	})
	omitted := slices.Concat(roles.separate, roles.budgetParams)
	for _, p := range file.Space.Parameters() {
		if p.Distribution == spec.Derived {
			omitted = append(omitted, p.Name)
		}
	}
	within := func(groups []string) func(string) bool {
		return func(name string) bool {
			return slices.ContainsFunc(groups, func(group string) bool { return name == group || strings.HasPrefix(name, group+".") })
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		if within(omitted)(name) || len(trials) == 0 {
			return true
		}
		first, has := trials[0].row.Params.Get(name)
		return !slices.ContainsFunc(trials, func(t trialCost) bool {
			v, also := t.row.Params.Get(name)
			return also != has || !reflect.DeepEqual(v, first)
		})
	})
	if !slices.ContainsFunc(names, within(roles.average)) {
		return trials, names, "trial"
	}
	names = slices.DeleteFunc(names, within(roles.average))
	groups := groupBy(trials, func(t trialCost) string { return roles.configurationKey(t.row.Params) })
	if len(groups) == len(trials) {
		return trials, names, "trial"
	}
	if file.Method == spec.Grid && !slices.ContainsFunc(roles.namesWithRole(spec.Average), roles.isNotSeed) {
		return capGroupsAtMedianSize(groups, roles.average), names, "trial"
	}
	trials = nil
	for _, group := range groups {
		mean := trialCost{row: group[0].row}
		for _, t := range group {
			mean.cost += t.cost / float64(len(group))
		}
		trials = append(trials, mean)
	}
	return trials, names, "setting"
}

// capGroupsAtMedianSize returns the trials of the groups, but of each at most as many as the median group has. Seeds that were added to the best
// configurations would otherwise outweigh the rest of the grid. It keeps the lowest seeds.
func capGroupsAtMedianSize(groups [][]trialCost, seeds []string) (trials []trialCost) {
	counts := make([]int, len(groups))
	for i, group := range groups {
		counts[i] = len(group)
	}
	slices.Sort(counts)
	for _, group := range groups {
		slices.SortFunc(group, func(a, b trialCost) int { return compareParams(a.row.Params, b.row.Params, seeds) })
		trials = append(trials, group[:min(len(group), counts[len(counts)/2])]...)
	}
	return trials
}

// WriteImportances prints shares with their intervals; a table shows them as bars, too.
func WriteImportances(w io.Writer, format results.Format, list []Importance, layout results.Layout) error {
	const widest = 30
	headings := []results.Heading{{Name: "parameter"}, {Name: "importance", Metric: true}, {Name: "low", Metric: true}, {Name: "high", Metric: true}}
	if format == results.Table {
		headings = append(headings, results.Heading{Verbatim: true, Rank: 1})
	}
	rows := make([][]any, len(list))
	for i, p := range list {
		rows[i] = []any{p.Parameter, p.Share, p.Low, p.High}
		if format == results.Table {
			rows[i] = append(rows[i], strings.Repeat("█", int(math.Round(p.Share*widest))))
		}
	}
	return results.WriteTable(w, format, headings, rows, layout)
}
