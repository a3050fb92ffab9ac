package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

// A paper selects by a validation metric and reports a test metric. The other metrics are read only after the winners are known, so they
// cannot take part in the selection, and their intervals need no correction for it.

// OtherMetric is a winner's mean of a metric other than the objective, at the steps at which its trials have their results.
type OtherMetric struct {
	Metric      string            `json:"metric"`
	Label       string            `json:"label"`
	Mean        NullFloat         `json:"mean"`
	CI          NullFloat         `json:"ci"`    // half of the 95% confidence interval; unknown if seeds diverged or were stopped early
	Count       int               `json:"count"` // the trials that have a finite value
	TotalTrials int               `json:"of"`    // the trials behind the winner's result
	Text        string            `json:"text"`  // the mean and its interval
	Kind        sweeps.MetricKind `json:"kind,omitempty"`
	IsConstant  bool              `json:"constant,omitempty"` // see [sweeps.MetricInfo]
	role        sweeps.DisplayRole
}

// winnerMetrics has the metrics of a winner's trials.
type winnerMetrics struct {
	trials          []map[string]float64
	isEarlier       map[string]bool // some trial has no value of the metric at its selected step, so an earlier one stands in
	hasSurvivorBias bool
}

// maxOtherMetrics limits the other metrics in a line or a table.
const maxOtherMetrics = 5

// AddOtherMetrics gives each winner its other metrics. read visits the points of [sweeps.AtSelectedStep] of some trials.
func (c *Conclusion) AddOtherMetrics(read func(trials []int64, visit func(trial int64, p sweeps.Point)) error) error {
	if !c.hasSingleObjective() {
		return nil
	}
	values, steps := map[int64]map[string]float64{}, map[int64]map[string]int64{}
	for _, part := range c.PartsOrSelf() {
		var trials []int64
		trials, part.winnerMetrics.hasSurvivorBias = part.winnerTrials()
		part.winnerMetrics.trials, part.Catalog = nil, c.Catalog
		for _, index := range trials {
			values[index], steps[index] = map[string]float64{}, map[string]int64{}
			part.winnerMetrics.trials = append(part.winnerMetrics.trials, values[index])
		}
	}
	if len(values) > maxCurves {
		return nil
	}
	err := read(slices.Sorted(maps.Keys(values)), func(trial int64, p sweeps.Point) {
		if own := values[trial]; own != nil && p.Metric != "" && isFinite(p.Value) {
			own[p.Metric], steps[trial][p.Metric] = p.Value, p.Step
		}
	})
	if err != nil {
		return err
	}
	for i, part := range c.PartsOrSelf() {
		part.findEarlierValues(steps)
		part.setOtherMetrics()
		if c.Table != nil {
			c.Table.Rows[i].OtherMetrics = part.OtherMetrics
		}
	}
	return nil
}

// findEarlierValues sets isEarlier. steps has the step of each value, by trial and metric.
func (c *Conclusion) findEarlierValues(steps map[int64]map[string]int64) {
	c.winnerMetrics.isEarlier = map[string]bool{}
	trials, _ := c.winnerTrials()
	for _, index := range trials {
		for name, step := range steps[index] {
			if step < steps[index][c.Metric] {
				c.winnerMetrics.isEarlier[name] = true
			}
		}
	}
}

// winnerTrials returns the trials behind the stated result of a part's winner, and whether seeds that did badly are missing.
func (c *Conclusion) winnerTrials() (trials []int64, survivors bool) {
	if len(c.Configurations) == 0 || c.Configurations[0].InfeasibleTrials > 0 {
		return nil, false
	}
	runs := c.ranking.freshSeedRuns()
	if runs == nil {
		return c.Configurations[0].trialsInMean, c.Configurations[0].hasSurvivorBias
	}
	for _, run := range runs {
		survivors = survivors || run.diverged
		if !math.IsNaN(run.mean) {
			for _, row := range run.rows {
				trials = append(trials, row.Index)
			}
		}
	}
	return trials, survivors
}

// winnerMeanOf returns the mean of a metric over a winner's trials, in the unit of the metric's label.
func (c *Conclusion) winnerMeanOf(metric string) Estimate {
	_, factor := c.namer.labels.Of(metric)
	var sample []float64
	for _, values := range c.winnerMetrics.trials {
		if v, has := values[metric]; has {
			sample = append(sample, factor*v)
		}
	}
	e := MeanOf(sample, "trial")
	if c.winnerMetrics.hasSurvivorBias {
		e.freedom = 0
	}
	return e
}

// ConstrainedMetrics returns the metrics that have a constraint, except for objectives.
func (c *Conclusion) ConstrainedMetrics() (names []string) {
	for _, limit := range c.file.MetricConstraints {
		name := limit.Metric
		isGoal := slices.ContainsFunc(c.Goals, func(o sweeps.Objective) bool { return o.Name == name })
		if name != c.Metric && !isGoal && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// MeanOfLastValues returns a table cell with a configuration's mean of a metric, times factor; nil if it has none. It averages last values,
// because constraints apply to those.
func (c *Conclusion) MeanOfLastValues(s *Configuration, metric string, factor float64) any {
	var sample []float64
	for i := range c.rows {
		if v, has := c.rows[i].Metrics[metric]; has && slices.Contains(s.trialsInMean, c.rows[i].Index) {
			sample = append(sample, v)
		}
	}
	if sample == nil {
		return nil
	}
	return factor * MeanOf(sample, "trial").Value
}

// setOtherMetrics sets OtherMetrics: the measured ones by relevance, and then the rest.
func (c *Conclusion) setOtherMetrics() {
	var measured, rest []string
	infos := c.Catalog.ByName()
	for _, values := range c.winnerMetrics.trials {
		for name := range values {
			switch {
			case name == c.Metric: // the objective is stated separately
			case infos[name].Kind.IsMeasured():
				measured = append(measured, name)
			default:
				rest = append(rest, name)
			}
		}
	}
	c.OtherMetrics = nil
	for _, name := range slices.Concat(sweeps.SortedByRelevance(measured), sweeps.SortedByRelevance(rest)) {
		e := c.winnerMeanOf(name)
		o := OtherMetric{Metric: name, Label: c.namer.displayName(name), Mean: NullFloat(e.Value), CI: NullFloat(e.HalfWidth(1)), Count: e.N, TotalTrials: len(c.winnerMetrics.trials)}
		info := infos[name]
		info.Name = name // the catalog may lack it
		o.Kind, o.IsConstant, o.role = info.Kind, info.IsConstant, info.Role(e.Value)
		o.Text = MeanText(e.Value, e.HalfWidth(1))
		if o.Count < o.TotalTrials {
			o.Text += fmt.Sprintf(" (%d of %d trials)", o.Count, o.TotalTrials)
		}
		if o.isTestScore() && o.Kind == sweeps.MetricCurve && c.winnerMetrics.isEarlier[name] {
			o.Text += " (possibly from an earlier step)" // steps that are only counted may be off by one
		}
		c.OtherMetrics = append(c.OtherMetrics, o)
	}
}

// OtherMetricNames returns the other measured metrics that a winner has, the most relevant first.
func (c *Conclusion) OtherMetricNames() (names []string) {
	for _, part := range c.PartsOrSelf() {
		for _, o := range part.OtherMetrics {
			if o.isMeasured() {
				names = append(names, o.Metric)
			}
		}
	}
	return sweeps.SortedByRelevance(names)
}

func (o OtherMetric) isMeasured() bool {
	return o.role != sweeps.DisplayConstant && o.role != sweeps.DisplayHidden
}

func (o OtherMetric) isTestScore() bool { return o.role == sweeps.DisplayTestScore }

// isOtherScore reports whether the metric is worth a place beside the objective.
func (o OtherMetric) isOtherScore() bool {
	return o.isMeasured() && !o.isTestScore() && sweeps.MetricRelevance(o.Metric) > 0
}

// formatOtherMetrics formats some of the other metrics as "name value".
func (c *Conclusion) formatOtherMetrics(wanted func(OtherMetric) bool) (texts []string) {
	for _, o := range c.OtherMetrics {
		if wanted(o) {
			texts = append(texts, o.Label+" "+o.Text)
		}
	}
	return texts
}

// PrintedSettings returns the numbers that a winner printed before training; empty for none.
func (c *Conclusion) PrintedSettings() string {
	return plural.JoinAtMost(c.formatOtherMetrics(func(o OtherMetric) bool { return o.Kind == sweeps.MetricSetting }), 2*maxOtherMetrics)
}

// ConstantsLine returns a line with the numbers that all trials have printed alike; none if there are no such numbers.
func (c *Conclusion) ConstantsLine() []Line {
	var texts []string
	for _, o := range c.PartsOrSelf()[0].OtherMetrics {
		if o.role == sweeps.DisplayConstant {
			texts = append(texts, o.Label+" "+results.FormatNumber(float64(o.Mean)))
		}
	}
	if texts == nil {
		return nil
	}
	return []Line{{"constants", "same in all trials: " + plural.JoinAtMost(texts, maxScores)}}
}

// OtherMetricLines returns a line with the most relevant other metrics for each winner. Of many winners, only the first gets one, so that the
// summary fits on a screen.
func (c *Conclusion) OtherMetricLines() (lines []string) {
	for _, line := range c.metricLines("", maxOtherMetrics, OtherMetric.isMeasured) {
		lines = append(lines, tabular.Clean(line.Text))
	}
	return lines
}

// OtherMetricTable returns a table with a row for each winner and a column for each of the most relevant other metrics, and its caption. It has
// no rows if there are no other metrics.
func (c *Conclusion) OtherMetricTable() (head []string, rows [][]string, caption string) {
	names := c.OtherMetricNames()
	omitted := max(len(names)-2*maxOtherMetrics, 0)
	names = names[:len(names)-omitted]
	if len(names) == 0 {
		return nil, nil, ""
	}
	head = []string{"winner"}
	for _, name := range names {
		head = append(head, c.namer.displayName(name))
	}
	for _, part := range c.PartsOrSelf() {
		if len(part.OtherMetrics) == 0 {
			continue
		}
		row := []string{cmp.Or(part.Label, part.configurationLabel(part.Configurations[0]))}
		for _, name := range names {
			cell := emptyCell
			if i := slices.IndexFunc(part.OtherMetrics, func(o OtherMetric) bool { return o.Metric == name }); i >= 0 {
				cell = part.OtherMetrics[i].Text
			}
			row = append(row, cell)
		}
		rows = append(rows, row)
	}
	caption = otherMetricsCaption(c.PartsOrSelf(), "other metrics")
	if omitted > 0 {
		caption += " The table leaves out " + plural.Count(omitted, "more metric") + "."
	}
	return head, rows, caption
}

// otherMetricsCaption says what the other metrics of some winners are.
func otherMetricsCaption(winners []*Conclusion, what string) string {
	var objectives []string
	for _, w := range winners {
		objectives = append(objectives, w.namer.displayName(w.Metric))
	}
	by := strings.Join(slices.Compact(slices.Sorted(slices.Values(objectives))), " or ")
	text := fmt.Sprintf("Configurations and steps are selected by %s. The values of %s come from one trial each.", by, what)
	if slices.ContainsFunc(winners, func(w *Conclusion) bool { return len(w.winnerMetrics.trials) > 1 }) {
		text = fmt.Sprintf("Configurations and steps are selected by %s. The values of %s are means, with 95%% confidence intervals.", by, what)
	}
	if slices.Contains(objectives, what) {
		text += " The selection makes them optimistic."
	}
	return text
}

// WinnersTable returns a table like that of the parts, with the winners' values of a metric. goal is empty if the metric has none. The
// summaries must have their other metrics. If there is one summary with parts, the rows are its parts. Otherwise each summary is a row, which
// has the name of its sweep. It returns nil if no winner has a value.
func WinnersTable(metric string, goal sweeps.Goal, names []string, summaries []*Conclusion) *PartsTable {
	first, winners := summaries[0], summaries
	t := PartsTable{ComparedParams: []string{"sweep"}, SeparateParams: []string{}, labels: first.namer.labels}
	if first.Table != nil {
		t, winners = *first.Table, first.Parts
		t.Rows = slices.Clone(t.Rows)
	} else {
		for i, c := range summaries {
			row := PartRow{PartName: "sweep " + names[i], Label: "sweep=" + names[i], Method: names[i], Values: sweeps.Params{"sweep": names[i]}, OtherMetrics: c.OtherMetrics}
			row.Selector = new("") // SWEEP/best names the only winner
			if len(c.winnerMetrics.trials) > 0 {
				s := c.Configurations[0]
				row.Configuration = c.configurationLabel(s)
				row.Params = s.Params
				row.BestTrial = s.BestTrial
				row.tunedParams = c.VaryingParams
				row.setScore(s.Score())
				row.Configurations = count(c.TriedConfigurations(), func(tried TriedConfiguration) bool { return tried.feasible })
			}
			t.Rows = append(t.Rows, row)
		}
	}
	t.metric = first.namer.displayName(metric)
	t.unit = first.namer.labels[metric].Unit
	t.isOtherMetric = true
	t.Caption = otherMetricsCaption(winners, t.metric)
	if !slices.ContainsFunc(winners, func(w *Conclusion) bool { return w.Metric != metric }) {
		t.Caption = first.meansCaption(&t)
	}
	var measured []measuredRow
	for i, w := range winners {
		r := &t.Rows[i]
		e, score := w.winnerMeanOf(metric), r.Score
		unknown := NullFloat(math.NaN())
		r.Mean, r.CI, r.Difference, r.DifferenceCI = unknown, unknown, unknown, unknown
		r.Score, r.Notes = nil, nil
		hasScore := w.Metric == metric && score != nil
		switch of := len(w.winnerMetrics.trials); {
		case r.Verdict == PartInfeasible:
			r.Notes = []string{"violates a constraint"}
			continue
		case hasScore:
			e = score.estimate()
		case e.N == 0:
			r.Verdict = ""
			r.Notes = []string{"no value"}
			continue
		case e.N < of:
			r.Notes = []string{fmt.Sprintf("only %d of %d trials", e.N, of)}
		}
		if lost := w.Configurations[0].MissingTrialsText(); lost != "" {
			r.Notes = append(r.Notes, lost)
		}
		r.Mean = NullFloat(e.Value)
		r.CI = NullFloat(e.HalfWidth(1))
		if hasScore {
			r.setScore(*score)
		}
		r.Verdict = ""
		measured = append(measured, measuredRow{r, e})
	}
	if measured == nil {
		return nil
	}
	if len(t.ComparedParams) > 0 {
		for _, rows := range groupBy(measured, func(r measuredRow) string { return paramValuesKey(r.Values, t.SeparateParams...) }) {
			setDifferencesFromBest(rows, goal)
		}
	}
	return &t
}

// measuredRow is a row of a table with the estimate behind its mean.
type measuredRow struct {
	*PartRow
	estimate Estimate
}

// setDifferencesFromBest sets the differences from the best row of a problem. Without a goal, they are from the first row, and there are no verdicts.
func setDifferencesFromBest(rows []measuredRow, goal sweeps.Goal) {
	best := rows[0]
	if goal != "" {
		best = slices.MinFunc(rows, func(a, b measuredRow) int {
			return cmp.Compare(goal.Cost(a.estimate.Value), goal.Cost(b.estimate.Value))
		})
		best.Verdict = PartBest
	}
	for _, r := range rows {
		if r.PartRow == best.PartRow {
			continue
		}
		e := r.estimate.minus(best.estimate)
		r.Difference, r.DifferenceCI = NullFloat(e.Value), NullFloat(e.HalfWidth(PairCount(len(rows))))
		switch {
		case goal == "": // neither direction is better
		case e.Value == 0:
			r.Verdict = PartBest
		case e.isSignificant(PairCount(len(rows))):
			r.Verdict = PartWorse
		default:
			r.Verdict = PartUndecided
		}
	}
}
