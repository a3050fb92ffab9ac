package analysis

import (
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/results"
	"swath/sweeps"
)

// Comparison has the differences between trials, or between sweeps.
type Comparison struct {
	Names       []string // of what is compared
	Differences []Difference
	Same        int // the number of properties that are equal in all
	// Pairs compares the objective of two sweeps between trials that share their parameters; nil if there are
	// no such trials.
	Pairs *Pairs
	// Changes are the files in which later sweeps differ from the first.
	Changes []Change
}

// Change is a file that differs between two sweeps.
type Change struct {
	Kind  string // code or sweep_file
	Sweep string // the later one
	Path  string
	Diff  string // in the unified format
}

// Difference is a property that is not equal in all.
type Difference struct {
	Kind   string // parameter, run, outcome or metric
	Name   string
	Values []any // in the order of Comparison.Names, with the types of parameters; nil for a missing value
}

// Add adds a property. It is a difference, unless the values are equal.
func (c *Comparison) Add(kind, name string, values ...any) {
	texts := map[string]bool{}
	hasValue := false
	for _, v := range values {
		texts[string(results.AppendJSON(nil, v))] = true
		hasValue = hasValue || v != nil
	}
	switch {
	case !hasValue: // a property that none has is not counted
	case len(texts) == 1:
		c.Same++
	default:
		c.Differences = append(c.Differences, Difference{kind, name, values})
	}
}

// CompareTrials compares the parameters of trials, their runs and their results. goals has the goals of the
// metrics that have a best value.
func CompareTrials(names []string, trials []*sweeps.Trial, goals map[string]sweeps.Goal) Comparison {
	c := Comparison{Names: names}
	addProperty := func(kind, name string, of func(t *sweeps.Trial) any) {
		values := make([]any, len(trials))
		for i, t := range trials {
			values[i] = of(t)
		}
		c.Add(kind, name, values...)
	}
	params, metrics := map[string]bool{}, map[string]bool{}
	for _, t := range trials {
		for _, l := range t.Params.Leaves() {
			params[l.Path] = true
		}
		for name := range t.Metrics {
			metrics[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		addProperty("parameter", name, func(t *sweeps.Trial) any {
			v, _ := t.Params.Get(name)
			return v
		})
	}
	for _, r := range provenanceProperties {
		addProperty("run", r.name, func(t *sweeps.Trial) any {
			if t.Run == nil {
				return nil
			}
			return textOrNil(r.of(t.Run))
		})
	}
	addProperty("run", "worker", func(t *sweeps.Trial) any {
		return textOrNil(results.FromTrial(t, results.Objectives{}, t.Ended).Worker)
	})
	addProperty("outcome", "state", func(t *sweeps.Trial) any { return string(t.State.DisplayState(t.Started)) })
	addProperty("outcome", "error", func(t *sweeps.Trial) any { return textOrNil(results.FromTrial(t, results.Objectives{}, t.Ended).Error) })
	addProperty("outcome", "duration_s", func(t *sweeps.Trial) any {
		if t.Ended.IsZero() {
			return nil
		}
		return float64(t.Duration(t.Ended).Round(time.Millisecond).Milliseconds()) / 1000
	})
	for _, name := range slices.Sorted(maps.Keys(metrics)) {
		number := func(of func(s sweeps.Summary) float64) func(t *sweeps.Trial) any {
			return func(t *sweeps.Trial) any {
				if s := t.Shown().Metrics[name]; s.Count > 0 {
					return of(s)
				}
				return nil
			}
		}
		if goal := goals[name]; goal != "" {
			addProperty("metric", results.BestName(name), number(func(s sweeps.Summary) float64 { v, _ := s.Best(goal); return v }))
		}
		addProperty("metric", name, number(func(s sweeps.Summary) float64 { return s.Last }))
	}
	return c
}

// provenanceProperties are the properties of an attempt's run.
var provenanceProperties = []struct {
	name string
	of   func(r *sweeps.Provenance) string
}{
	{"code", func(r *sweeps.Provenance) string { return r.Code }},
	{"commit", func(r *sweeps.Provenance) string {
		if r.Dirty {
			return r.Commit + " with changes"
		}
		return r.Commit
	}},
	{"command", func(r *sweeps.Provenance) string { return strings.Join(r.Command, " ") }},
	{"program", func(r *sweeps.Provenance) string { return r.Program }},
	{"folder", func(r *sweeps.Provenance) string { return r.Dir }},
	{"host", func(r *sweeps.Provenance) string { return r.Host }},
	{"processor", func(r *sweeps.Provenance) string { return r.CPUModel }},
	{"gpus", func(r *sweeps.Provenance) string { return strings.Join(r.GPUs, ", ") }},
}

// textOrNil is a text, or nil if it is empty.
func textOrNil(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// Pairs is the difference of a metric between two sweeps, over pairs of trials with the same parameters.
type Pairs struct {
	Metric string
	Shared []string // the parameters that trials of a pair have in common
	Count  int
	// Difference is the mean over the pairs: the second sweep's value minus the first's. CI is half of its 95 %
	// confidence interval, and NaN for a single pair.
	Difference, CI float64

	hasOnlyFeasible bool // trials that violate a constraint are left out
}

// PairedDifference pairs the trials of two sweeps that agree in the shared parameters. t has the mean of the metric, grouped by sweep, the shared
// parameters and the seeds. A pair compares the seeds that both sweeps ran, or else all. names has the two sweeps. The result is nil
// if no group has a counterpart in the other sweep.
func PairedDifference(metric string, names, shared, seeds []string, t sweeps.TrialGroups) *Pairs {
	type bySeed map[string]float64
	values := [2]map[string]bySeed{{}, {}} // by sweep, then by the shared parameters
	for _, g := range t.Groups {
		side := slices.Index(names, results.PlainText(g.By[t.By[0]]))
		if side < 0 || side > 1 || math.IsNaN(g.Aggregates[0]) {
			continue
		}
		keyOf := func(columns []string) (key string) {
			for _, column := range columns {
				key += string(results.AppendJSON(nil, g.By[column])) + ","
			}
			return key
		}
		point := keyOf(t.By[1 : len(t.By)-len(seeds)])
		if values[side][point] == nil {
			values[side][point] = bySeed{}
		}
		values[side][point][keyOf(t.By[len(t.By)-len(seeds):])] = g.Aggregates[0]
	}
	// mean is that of the seeds of a that b has too, if there are any.
	mean := func(a, b bySeed) float64 {
		all := slices.Sorted(maps.Keys(a))
		common := slices.DeleteFunc(slices.Clone(all), func(seed string) bool { _, has := b[seed]; return !has })
		if len(common) > 0 {
			all = common
		}
		sum := 0.0
		for _, seed := range all {
			sum += a[seed]
		}
		return sum / float64(len(all))
	}
	var differences []float64
	for _, point := range slices.Sorted(maps.Keys(values[1])) {
		if first, second := values[0][point], values[1][point]; first != nil {
			differences = append(differences, mean(second, first)-mean(first, second))
		}
	}
	if len(differences) == 0 {
		return nil
	}
	difference, _, half := results.MeanWithInterval(differences)
	if isFinite(half) && isRoundingError(half, difference) {
		half = 0
	}
	return &Pairs{Metric: metric, Shared: shared, Count: len(differences), Difference: difference, CI: half}
}

// Sentence describes the difference between the two sweeps with the given names.
func (p *Pairs) Sentence(names []string) string {
	more := "higher"
	if p.Difference < 0 {
		more = "lower"
	}
	by := results.FormatNumber(math.Abs(p.Difference))
	same := strings.Join(p.Shared, ", ")
	if p.hasOnlyFeasible {
		same += " (without infeasible trials)"
	}
	trials := strconv.Itoa(p.Count) + " pairs of trials with the same " + same
	switch {
	case p.Difference == 0 && p.CI == 0:
		return p.Metric + " is the same in all " + trials
	case p.Count == 1:
		return p.Metric + " of " + names[1] + " is " + by + " " + more + " than that of " + names[0] + " in one pair of trials with the same " + same
	case math.Abs(p.Difference) <= p.CI:
		return p.Metric + " does not differ significantly: " +
			results.FormatNumber(p.Difference) + " ± " + results.FormatNumber(p.CI) + " over " + trials
	default:
		return p.Metric + " of " + names[1] + " is " + by + " ± " + results.FormatNumber(p.CI) + " " + more + " than that of " + names[0] + ", over " + trials
	}
}

// WriteComparison prints a table with a column for each name and the changed files, or one JSON object.
func WriteComparison(w io.Writer, c Comparison, asJSON bool, layout results.Layout) error {
	if asJSON {
		_, err := w.Write(append(c.AppendJSON(nil), '\n'))
		return err
	}
	headings := []results.Heading{{Verbatim: true}}
	for _, name := range c.Names {
		headings = append(headings, results.Heading{Name: name, Rank: 1})
	}
	rows := make([][]any, len(c.Differences))
	for i, d := range c.Differences {
		rows[i] = make([]any, 1+len(d.Values))
		rows[i][0] = d.Name
		if i > 0 && c.Differences[i-1].Name == results.BestName(d.Name) {
			rows[i][0] = results.LastValueHeading(d.Name)
		}
		for j, v := range d.Values {
			if _, is := v.(float64); is && d.Kind == results.OfParam {
				rows[i][1+j] = sweeps.ValueText(v, d.Values...)
			} else if v != nil {
				rows[i][1+j] = formatValue(v)
			}
		}
	}
	err := results.WriteTable(w, results.Table, headings, rows, layout)
	for _, change := range c.Changes {
		if err == nil {
			_, err = io.WriteString(w, "\n"+change.Diff)
		}
	}
	return err
}

// formatValue formats a value for display.
func formatValue(v any) string {
	switch v := v.(type) {
	case float64:
		return results.FormatNumber(v)
	case []any:
		texts := make([]string, len(v))
		for i, item := range v {
			texts[i] = formatValue(item)
		}
		return strings.Join(texts, ", ")
	case map[string]any:
		if low, ok := v["min"]; ok && len(v) == 2 {
			return formatValue(low) + " to " + formatValue(v["max"])
		}
	}
	return results.PlainText(v)
}

// AppendJSON appends the comparison as one JSON object, whose keys are a contract.
func (c *Comparison) AppendJSON(b []byte) []byte {
	b = append(b, `{"compared":`...)
	b = results.AppendJSON(b, toAnySlice(c.Names))
	b = append(b, `,"differences":[`...)
	for i, d := range c.Differences {
		if i > 0 {
			b = append(b, ',')
		}
		b = sweeps.AppendJSONString(append(b, `{"kind":`...), d.Kind)
		b = sweeps.AppendJSONString(append(b, `,"name":`...), d.Name)
		b = append(results.AppendJSON(append(b, `,"values":`...), d.Values), '}')
	}
	b = append(b, `],"same":`...)
	b = results.AppendJSON(b, c.Same)
	if p := c.Pairs; p != nil {
		b = sweeps.AppendMap(append(b, `,"pairs":`...), map[string]any{
			"metric": p.Metric, "shared": toAnySlice(p.Shared), "count": p.Count, "difference": p.Difference, "ci": p.CI,
		}, results.AppendJSON)
	}
	if len(c.Changes) > 0 {
		changes := make([]any, len(c.Changes))
		for i, x := range c.Changes {
			changes[i] = map[string]any{"kind": x.Kind, "sweep": x.Sweep, "path": x.Path, "diff": x.Diff}
		}
		b = results.AppendJSON(append(b, `,"changes":`...), changes)
	}
	return append(b, '}')
}

func toAnySlice(texts []string) []any {
	list := make([]any, len(texts))
	for i, t := range texts {
		list[i] = t
	}
	return list
}
