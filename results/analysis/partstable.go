package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// PartsTable has a row for each combination of the values of the separate and compared parameters.
type PartsTable struct {
	ComparedParams []string `json:"compared"` // the parameters with role: compare; empty if the parts are not compared
	SeparateParams []string `json:"separate"` // the parameters with role: separate
	// Rows are ordered by the values of the separate parameters. The rows of one problem follow each other, the best first.
	Rows    []PartRow `json:"rows"`
	Caption string    `json:"caption"` // says what the numbers are

	metric, unit  string
	isOtherMetric bool // the metric is not the one by which the winners were selected
	labels        spec.Labels
}

// PartVerdict is the standing of a compared value within its problem.
type PartVerdict string

// The verdicts on compared values. A value without a result has none.
const (
	PartBest       PartVerdict = "best"
	PartWorse      PartVerdict = "worse"      // significantly
	PartUndecided  PartVerdict = "undecided"  // behind, but not significantly, or by an unknown margin of error
	PartInfeasible PartVerdict = "infeasible" // all of its configurations violate a metric constraint
)

// PartRow is the best configuration of a part.
type PartRow struct {
	PartName string        `json:"for"`      // as in the part: "optimizer lion, dataset mnist"
	Label    string        `json:"label"`    // as in the part: "optimizer=lion, dataset=mnist"
	Method   string        `json:"method"`   // the values of the compared parameters: "lion"
	Problem  string        `json:"problem"`  // the values of the separate parameters: "mnist"
	Values   sweeps.Params `json:"values"`   // of both kinds, by dotted name
	Selector *string       `json:"selector"` // the text after SWEEP/best that names this winner; null if none does
	// Score is nil without a result, and in a table of another metric than the objective. Otherwise Mean, CI and Fresh repeat it.
	Score *Score    `json:"score,omitempty"`
	Mean  NullFloat `json:"mean"`
	CI    NullFloat `json:"ci"`
	Fresh bool      `json:"fresh"`
	// Difference is Mean minus the mean of the problem's best value. Its interval is corrected for the number of values, and for selection.
	Difference   NullFloat   `json:"difference"`
	DifferenceCI NullFloat   `json:"difference_ci"`
	Verdict      PartVerdict `json:"verdict,omitempty"`
	// Configuration has the values of the tuned parameters as text, and Params all parameters.
	Configuration  string        `json:"configuration"`
	Params         sweeps.Params `json:"params,omitempty"`
	BestTrial      *int64        `json:"best_trial,omitempty"`
	Configurations int           `json:"configurations"` // how many have a valid, feasible result
	Caveats        []Caveat      `json:"caveats,omitempty"`
	Notes          []string      `json:"notes,omitempty"`  // short remarks on the ranking within the part
	OtherMetrics   []OtherMetric `json:"others,omitempty"` // as in the part

	tunedParams []string // the parameters in Configuration
}

func (r *PartRow) setScore(s Score) {
	r.Score, r.Mean, r.CI, r.Fresh = &s, s.Value, s.CI, s.Basis == BasisFreshSeeds
}

// caveatTexts returns the texts of the row's caveats of a kind.
func (r *PartRow) caveatTexts(kind CaveatKind) (texts []string) {
	for _, c := range r.Caveats {
		if c.Kind == kind {
			texts = append(texts, c.Text)
		}
	}
	return texts
}

// hasSingleObjective reports whether each part has one winner.
func (c *Conclusion) hasSingleObjective() bool { return c.Goal != "" && c.Goals == nil }

// buildPartsTable returns the table of the parts, which compareParts has measured.
func (c *Conclusion) buildPartsTable() *PartsTable {
	if !c.hasSingleObjective() {
		return nil
	}
	metric, factor := c.namer.labels.Of(c.Metric)
	t := &PartsTable{ComparedParams: append([]string{}, c.ComparedParams()...), SeparateParams: append([]string{}, c.roles.namesWithRole(spec.Separate)...), metric: metric, labels: c.namer.labels}
	t.unit = c.namer.labels[c.Metric].Unit
	methods, problems := c.partLabels(t.ComparedParams), c.partLabels(t.SeparateParams)
	for i, part := range c.Parts {
		w := part.ranking.winner()
		found := part.tunedResult
		row := PartRow{
			PartName: part.PartName, Label: part.Label, Method: methods[i], Problem: problems[i], Values: w.Separate, Selector: new(w.Selector()),
			Mean: NullFloat(math.NaN()), CI: NullFloat(math.NaN()),
			Difference: NullFloat(factor * found.difference), DifferenceCI: NullFloat(factor * found.differenceHalfWidth), Verdict: found.verdict,
			Configurations: found.configurations, Caveats: found.caveats, Notes: part.rowNotes(), OtherMetrics: part.OtherMetrics,
		}
		if s := found.configuration; s != nil {
			row.setScore(part.Configurations[0].Score()) // unlike s, it is in the unit of the label
			row.tunedParams = c.tunedParamsOf(part, s)
			row.Configuration = part.labelWithParams(s, row.tunedParams)
			row.Params = s.Params
			row.BestTrial = s.BestTrial
		}
		t.Rows = append(t.Rows, row)
	}
	t.Caption = c.tableCaption(t)
	return t
}

// tunedParamsOf returns the parameters that describe a part's configuration: all that vary in the sweep, even if the part has only one value.
func (c *Conclusion) tunedParamsOf(part *Conclusion, s *Configuration) []string {
	return slices.DeleteFunc(slices.Clone(c.VaryingParams), func(name string) bool {
		_, has := s.Params.Get(name)
		appliesToPart := has || slices.Contains(part.VaryingParams, name)
		return !appliesToPart || slices.Contains(c.roles.separate, name) || slices.Contains(c.PartParams(), name)
	})
}

// maxLabelWidth limits the width of a value that names a row or a column.
const maxLabelWidth = 40

// partLabels returns each part's values of the named parameters.
func (c *Conclusion) partLabels(names []string) []string {
	labels := make([]string, len(c.Parts))
	for i, part := range c.Parts {
		values := make([]string, len(names))
		for j, name := range names {
			v, _ := part.rows[0].Params.Get(name)
			values[j] = tabular.Clean(sweeps.FormatValue(v))
		}
		labels[i] = strings.Join(values, ", ")
	}
	return tabular.ShortenAll(labels, maxLabelWidth)
}

// rowNotes returns what a reader must know about a part's winner.
func (c *Conclusion) rowNotes() (notes []string) {
	addIf := func(wanted bool, format string, args ...any) {
		if wanted {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	s, fresh := c.tunedResult.configuration, c.tunedResult.freshSeeds
	if s == nil && c.AllStoppedEarly {
		return []string{"all trials were stopped early"}
	} else if s == nil {
		return []string{"no result"}
	}
	addIf(s.InfeasibleTrials > 0, "violates a constraint")
	addIf(s.MissingTrialsText() != "", "%s", s.MissingTrialsText())
	addIf(fresh != nil && fresh.hasSurvivorBias, "a fresh seed diverged")
	addIf(c.Settle != nil && !c.Settle.Settled, "not settled")
	tied := count(c.feasible, func(o *Configuration) bool { return o.Mean == c.feasible[0].Mean }) - 1
	contenders := count(c.feasible, func(o *Configuration) bool { return o.IsContender && isFinite(float64(o.GapCI)) })
	addIf(tied > 0, "tied with %d", tied)
	addIf(tied <= 0 && contenders > 0 && !c.ranking.isRankedByRace() && !c.IdenticalSeeds, "%s", plural.Count(contenders, "contender"))
	if b := c.Baseline; b != nil && b.configuration.Count > 0 && b.configuration.InfeasibleTrials == 0 {
		notes = append(notes, c.gainNote())
	} else {
		addIf(b != nil, "the baseline has no feasible result")
	}
	return notes
}

// tableCaption says what the numbers of the table are.
func (c *Conclusion) tableCaption(t *PartsTable) string {
	tried := make([]int, len(t.Rows))
	for i, r := range t.Rows {
		tried[i] = r.Configurations
	}
	if len(t.ComparedParams) == 0 || len(tried) == 0 || slices.Max(tried) < 2 {
		return c.meansCaption(t)
	}
	number := fmt.Sprint(slices.Max(tried))
	if slices.Min(tried) < slices.Max(tried) {
		number = "up to " + number
	}
	return fmt.Sprintf("%s Each is the best of %s configurations.", c.meansCaption(t), number)
}

// meansCaption says from which trials the means of the table are.
func (c *Conclusion) meansCaption(t *PartsTable) string {
	valued := count(t.Rows, func(r PartRow) bool { return r.BestTrial != nil })
	fresh := count(t.Rows, func(r PartRow) bool { return r.Fresh })
	repeated := slices.ContainsFunc(t.Rows, func(r PartRow) bool { return r.CI > 0 })
	switch {
	case fresh == valued:
		return "The values are means of fresh seeds, with 95% confidence intervals."
	case fresh > 0:
		return fmt.Sprintf("The values are means with 95%% confidence intervals. Only %d of %d are from fresh seeds, and the others are optimistic.", fresh, valued)
	case repeated:
		return "The values are means of the selected configurations, which are optimistic. The 95% confidence intervals allow for the selection."
	case c.hasRepeatedTrials():
		return "The values are means of the selected configurations, which are optimistic."
	}
	return "Single results are optimistic."
}

// maxSentenceLength limits the length of a sentence that lists winners. The table has them anyway.
const maxSentenceLength = 240

// tableSentences returns the main sentences of a summary that has a table.
func (c *Conclusion) tableSentences() (sentences []string) {
	t := c.Table
	var winners []string
	for _, rows := range t.rowsByProblem() {
		switch best := rows[0]; {
		case best.Verdict == PartBest:
			winners = append(winners, strings.Join(c.leadingMethods(rows), " or ")+" for "+best.Problem)
		case len(t.ComparedParams) == 0 && best.Configuration != "" && c.constraints == "":
			winners = append(winners, best.Configuration+" for "+best.Label)
		}
	}
	compared, separate := c.namer.labels.OfList(strings.Join(t.ComparedParams, ", ")), c.namer.labels.OfList(strings.Join(t.SeparateParams, ", "))
	list := strings.Join(winners, "; ")
	switch best := t.Rows[0]; {
	case len(t.ComparedParams) > 0 && len(winners) == 0:
		return []string{"No configuration meets the metric constraints."}
	case len(t.SeparateParams) == 0 && t.Rows[1].Difference == 0:
		sentences = append(sentences, fmt.Sprintf("After tuning, %s and %s have the same %s.", best.Label, t.Rows[1].Label, t.metric))
	case len(t.SeparateParams) == 0 && len(c.leadingMethods(t.Rows)) > 1:
		sentences = append(sentences, fmt.Sprintf("After tuning, there is no clear winner. The best configuration found has %s, with %s %s.",
			best.Label, t.metric, best.Score))
	case len(t.SeparateParams) == 0:
		sentences = append(sentences, fmt.Sprintf("After tuning, the best configuration found has %s, with %s %s.", best.Label, t.metric, best.Score))
	case list == "" || len(list) > maxSentenceLength:
		sentences = append(sentences, fmt.Sprintf("Each value of %s has its own best configuration.", separate))
	case len(t.ComparedParams) > 0:
		sentences = append(sentences, fmt.Sprintf("After tuning, the best configurations found have %s %s.", compared, list))
	default:
		sentences = append(sentences, fmt.Sprintf("The best configuration is %s.", list))
	}
	sentences = append(sentences, c.significanceSentences()...)
	if slices.ContainsFunc(c.Parts, func(p *Conclusion) bool { return p.Settle != nil && p.Settle.Settled }) && len(t.ComparedParams) == 0 {
		sentences = append(sentences, "Settling assumes similar noise in all configurations, and no rare bad runs that the seeds missed.")
	}
	return sentences
}

// leadingMethods returns the best compared value of a problem, and those that tie with it. With one seed, only equal results are ties.
func (c *Conclusion) leadingMethods(rows []PartRow) (methods []string) {
	for _, r := range rows {
		tiesWithBest := r.Verdict == PartUndecided && (c.hasRepeatedTrials() || r.Difference == 0)
		if r.Verdict == PartBest || tiesWithBest {
			methods = append(methods, r.Method)
		}
	}
	return methods
}

// significanceSentences says which differences of the table are significant.
func (c *Conclusion) significanceSentences() (sentences []string) {
	var undecided []string
	worse, unknown := 0, 0
	for _, r := range c.Table.Rows {
		switch {
		case r.Verdict == PartWorse:
			worse++
		case r.Verdict == PartUndecided && math.IsNaN(float64(r.DifferenceCI)):
			unknown++
		case r.Verdict == PartUndecided:
			undecided = append(undecided, r.Label)
		}
	}
	switch {
	case !c.hasRepeatedTrials():
		return []string{oneSeedSentence}
	case len(undecided) > 0 && c.Table.isMatrix():
		sentences = append(sentences, fmt.Sprintf("%d of %d differences from the best are not statistically significant.", len(undecided), len(undecided)+worse+unknown))
	case len(undecided) > 0:
		sentences = append(sentences, fmt.Sprintf("The difference from %s is not statistically significant.", joinFirstFew(undecided)))
	case worse > 0 && unknown == 0 && c.Table.hasInfeasible():
		sentences = append(sentences, "The best feasible configurations found for all other values are significantly worse.")
	case worse > 0 && unknown == 0:
		sentences = append(sentences, "The best configurations found for all other values are significantly worse.")
	}
	if unknown > 0 {
		sentences = append(sentences, fmt.Sprintf("For %s, the noise is unknown, because seeds are missing, were stopped early, or have no effect.",
			plural.Count(unknown, "difference")))
	}
	return sentences
}

func (t *PartsTable) hasInfeasible() bool {
	return slices.ContainsFunc(t.Rows, func(r PartRow) bool { return r.Verdict == PartInfeasible })
}

// isMatrix reports whether the table is shown with methods as rows and problems as columns.
func (t *PartsTable) isMatrix() bool { return len(t.ComparedParams) > 0 && len(t.SeparateParams) > 0 }

// formatRowMeans formats the means of some rows alike.
func formatRowMeans(rows []PartRow) []string {
	return formatColumn(rows, results.FormatMeans, func(r PartRow) (NullFloat, NullFloat) { return r.Mean, r.CI })
}

// formatColumn formats a number of each row with its interval. An unknown number is empty.
func formatColumn(rows []PartRow, format func(values, halves []float64) []string, of func(PartRow) (value, half NullFloat)) []string {
	values, halves := make([]float64, len(rows)), make([]float64, len(rows))
	for i, r := range rows {
		v, half := of(r)
		values[i], halves[i] = float64(v), float64(half)
	}
	texts := format(values, halves)
	for i, v := range values {
		if math.IsNaN(v) {
			texts[i] = ""
		}
	}
	return texts
}
