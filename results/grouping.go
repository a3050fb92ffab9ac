package results

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// maxGroups limits the groups of an answer, because they are all in memory until it is complete.
const maxGroups = 100_000

// grouping is a compiled question about groups of trials.
type grouping struct {
	keyFields      []field
	columns        []aggregate
	inputs         []field // the fields that the aggregates other than sums are computed from, without duplicates
	summands       []field // the fields of the sums, which count all trials
	needsQuantiles []bool  // whether the median or a quartile of the field is needed
	order          []groupKey
	isDefault      bool // the question names no aggregates
}

// aggregate is a computed column.
type aggregate struct {
	name     string // as in mean(loss)
	function string
	input    int // index in grouping.inputs, or in grouping.summands for a sum; -1 for count(), which counts trials
}

// TrialCount is the name of the aggregate that counts all trials of a group, with or without a result.
const TrialCount = "count()"

// groupKey is a key that groups are sorted by.
type groupKey struct {
	column     int // the columns of keyFields come first, then the aggregates
	descending bool
}

// newGrouping resolves the names in a question about groups.
func newGrouping(q Question, a *Answer) (*grouping, error) {
	g := &grouping{}
	for _, name := range SplitNames(q.GroupBy) {
		f, err := a.Fields.lookup(name)
		if err != nil {
			return nil, invalidf("--group-by: %w", err)
		}
		if q.ErrorsByKind && f.key == (columns.Key{Name: columns.Error}) {
			f.get = firstErrorOfKind(f.get)
		}
		if !slices.ContainsFunc(g.keyFields, func(other field) bool { return other.name == f.name }) {
			g.keyFields = append(g.keyFields, f)
			a.Hints = append(a.Hints, f.hint)
		}
	}
	asked := SplitNames(q.Agg)
	g.isDefault = len(asked) == 0
	if g.isDefault {
		asked = []string{TrialCount}
		if a.Objective.Name != "" {
			best := qualifiedName(nsBest, a.Objective.Name)
			asked = []string{"count(" + best + ")", "mean(" + best + ")", "sd(" + best + ")", "ci(" + best + ")"}
		}
	}
	for _, text := range asked {
		c, err := g.parseAggregate(text, a.Fields)
		if err != nil {
			return nil, invalidf("--agg: %w", err)
		}
		g.columns = append(g.columns, c)
	}
	if strings.Contains(q.Sort, TrialCount) {
		g.addTrialCountToDefaults()
	}
	return g, g.parseSortKeys(q.Sort, a)
}

// firstErrorOfKind returns a getter that replaces each error by the first one of its kind that it has read.
func firstErrorOfKind(get func(Cursor) value) func(Cursor) value {
	first := map[string]string{}
	return func(c Cursor) value {
		message := get(c).str
		kind := sweeps.ErrorKind(message)
		first[kind] = cmp.Or(first[kind], message)
		return textValue(first[kind])
	}
}

func (g *grouping) hasTrialCount() bool {
	return slices.ContainsFunc(g.columns, func(c aggregate) bool { return c.name == TrialCount })
}

// addTrialCountToDefaults adds count() to the default columns. It comes last, because scripts may read the others by position.
func (g *grouping) addTrialCountToDefaults() {
	if g.isDefault && !g.hasTrialCount() {
		g.columns = append(g.columns, aggregate{name: TrialCount, function: "count", input: -1})
	}
}

// exampleMetric returns a numeric column that the sweep has, for hints.
func exampleMetric(fields Fields) string {
	if len(fields.metrics.list) == 0 {
		return "duration_s"
	}
	name := fields.metrics.list[0]
	if f, err := fields.lookup(name); err == nil && f.metricName() == name && dottedIdentifier.MatchString(name) {
		return name
	}
	return qualifiedName(nsMetrics, name)
}

// invalidAggregateError returns the error for text that is not FUNCTION(COLUMN), with a hint that is valid for these fields.
func invalidAggregateError(text string, fields Fields) error {
	valid := func(candidate string) bool {
		function, rest, _ := strings.Cut(candidate, "(")
		f, err := fields.lookup(strings.TrimSuffix(rest, ")"))
		aggregatesNumbers := aggregates[function] != nil && strings.HasSuffix(rest, ")") && err == nil && f.kind.isComparableTo(float)
		return candidate == TrialCount || aggregatesNumbers
	}
	first, rest, _ := strings.Cut(text, " ")
	example := exampleMetric(fields)
	// These repair "mean(acc", "acc", "count", "mean of acc" and "mean".
	candidates := []string{text + ")", "mean(" + text + ")", text + "()", first + "(" + strings.TrimPrefix(rest, "of ") + ")", text + "(" + example + ")"}
	for end := range len(text) { // as in mean(acc) as Accuracy
		if text[end] == ')' {
			candidates = append(candidates, text[:end+1])
		}
	}
	fix := "mean(" + example + ")"
	more := ""
	if i := slices.IndexFunc(candidates, valid); i >= 0 {
		fix = candidates[i]
	}
	if strings.Contains(strings.ToLower(text), " as ") {
		more = "; to rename a metric in Markdown and LaTeX tables, set `labels` in the sweep file"
	}
	return invalidf("%q is not a function of one column\nhint: write %s%s", text, fix, more)
}

// parseAggregate parses a column as --agg names it.
func (g *grouping) parseAggregate(text string, fields Fields) (aggregate, error) {
	function, rest, isCall := strings.Cut(text, "(")
	argument, closed := strings.CutSuffix(strings.TrimSpace(rest), ")")
	function, argument = strings.TrimSpace(function), strings.TrimSpace(argument)
	// As in mean(a) - mean(b), where the last parenthesis does not close the first.
	closesEarly := strings.Count(argument, ")") > 0 && strings.Index(argument, ")") < strings.Index(argument+"(", "(") && !strings.Contains(argument, `"`)
	if !isCall || !closed || closesEarly {
		return aggregate{}, invalidAggregateError(text, fields)
	}
	if aggregates[function] == nil {
		hint := didYouMean(function, Aggregates())
		return aggregate{}, invalidf("there is no function %s() for groups%s (known: %s)", function, hint, strings.Join(Aggregates(), ", "))
	}
	if argument == "" && function == "count" {
		return aggregate{name: TrialCount, function: function, input: -1}, nil
	}
	if argument == "" {
		return aggregate{}, invalidf("%s() needs a column\nhint: write %s(%s)", function, function, exampleMetric(fields))
	}
	f, err := fields.lookup(argument)
	if err != nil {
		return aggregate{}, err
	}
	if !f.kind.isComparableTo(float) {
		return aggregate{}, invalidf("%s(%s): %s is %s, not a number%s", function, argument, argument, f.kind, f.typeErrorNote)
	}
	if f.key.Space == bestSpace { // a mean over seeds would hide that some of them diverged
		name := f.name
		f = bestUnlessDivergedField(f.key.Name)
		f.name = name
	}
	name := function + "(" + f.name + ")"
	if function == "sum" {
		g.summands = append(g.summands, f)
		return aggregate{name: name, function: function, input: len(g.summands) - 1}, nil
	}
	at := slices.IndexFunc(g.inputs, func(other field) bool { return other.name == f.name })
	if at < 0 {
		at = len(g.inputs)
		g.inputs = append(g.inputs, f)
		g.needsQuantiles = append(g.needsQuantiles, false)
	}
	_, needsAll := quantileAggregates[function]
	g.needsQuantiles[at] = g.needsQuantiles[at] || needsAll
	return aggregate{name: name, function: function, input: at}, nil
}

// columnNames returns the names of all columns.
func (g *grouping) columnNames() []string {
	var list []string
	for _, f := range g.keyFields {
		list = append(list, f.name)
	}
	for _, c := range g.columns {
		list = append(list, c.name)
	}
	return list
}

// parseSortKeys parses the sort keys, which are columns. Without keys, the first aggregate that measures the objective
// decides, the best first. Then the values that make the groups decide.
func (g *grouping) parseSortKeys(keys string, a *Answer) error {
	names := g.columnNames()
	for _, key := range SplitNames(keys) {
		name, descending := strings.CutPrefix(key, "-")
		name = strings.TrimSpace(name)
		if strings.Contains(name, "(") {
			if c, err := (&grouping{}).parseAggregate(name, a.Fields); err == nil {
				name = c.name
			}
		} else if f, err := a.Fields.lookup(name); err == nil {
			name = f.name
		}
		at := slices.Index(names, name)
		if at < 0 {
			return invalidf("--sort: %q is not a column of the groups (columns: %s)", key, strings.Join(names, ", "))
		}
		g.order = append(g.order, groupKey{column: at, descending: descending})
	}
	if len(g.order) == 0 && a.Objective.Name != "" {
		objectiveNames := []string{a.Fields.metricColumn(a.Objective.Name).Name(), qualifiedName(nsMetrics, a.Objective.Name), qualifiedName(nsBest, a.Objective.Name)}
		at := slices.IndexFunc(g.columns, func(c aggregate) bool {
			return slices.Contains([]string{"mean", "median", "min", "max"}, c.function) && slices.Contains(objectiveNames, g.inputs[c.input].name)
		})
		if at >= 0 {
			g.order = append(g.order, groupKey{column: len(g.keyFields) + at, descending: a.Objective.Goal == sweeps.Maximize})
		}
	}
	for i := range g.keyFields {
		g.order = append(g.order, groupKey{column: i})
	}
	return nil
}

// describeOmission names the columns that still count an omitted trial. If there are none, it returns the given text.
func (g *grouping) describeOmission(otherwise string) string {
	var names []string
	for _, c := range g.columns {
		if c.name == TrialCount || c.function == "sum" {
			names = append(names, c.name)
		}
	}
	if names == nil {
		return otherwise
	}
	return "count only in " + strings.Join(names, ", ")
}

// omissionHints describes the trials that the aggregates leave out. lacking and lackingSummands count the trials without a value of each
// input and summand.
func (g *grouping) omissionHints(trials, unfinished int, lacking, lackingSummands []int) (notes []string) {
	if unfinished > 0 && len(g.inputs) > 0 {
		notes = append(notes, strconv.Itoa(unfinished)+" of "+strconv.Itoa(trials)+" trials did not finish, and "+g.describeOmission("are left out"))
	}
	for i, n := range lacking {
		why := ""
		if g.inputs[i].excludesDiverged {
			why = " or diverged later"
		}
		if n > 0 {
			notes = append(notes, strconv.Itoa(n)+" of "+strconv.Itoa(trials-unfinished)+" finished trials have no finite value of "+g.inputs[i].name+why+", and are left out of its columns")
		}
	}
	for i, n := range lackingSummands {
		if n > 0 {
			notes = append(notes, fmt.Sprintf("sum(%s) leaves out %d of %d trials, which have no finite value", g.summands[i].name, n, trials))
		}
	}
	return notes
}

// buildTable computes the aggregates and sorts the groups.
func (g *grouping) buildTable(all []*groupState, limit int) sweeps.TrialGroups {
	for _, group := range all {
		group.cells = group.keyValues
		for _, c := range g.columns {
			result := float64(group.trials)
			if c.input >= 0 {
				result = math.NaN()
				accumulators := group.numbers
				if c.function == "sum" {
					accumulators = group.sums
				}
				if numbers := &accumulators[c.input]; numbers.count > 0 || c.function == "count" {
					result = aggregates[c.function](numbers)
				}
			}
			group.cells = append(group.cells, floatValue(result))
		}
	}
	slices.SortStableFunc(all, func(a, b *groupState) int {
		for _, k := range g.order {
			if c := compareSortValues(a.cells[k.column], b.cells[k.column], k.descending); c != 0 {
				return c
			}
		}
		return 0
	})
	if limit > 0 && limit < len(all) {
		all = all[:limit]
	}
	names := g.columnNames()
	t := sweeps.TrialGroups{By: names[:len(g.keyFields)], Aggregates: names[len(g.keyFields):]}
	for _, group := range all {
		row := sweeps.TrialGroup{By: sweeps.Params{}}
		for i, v := range group.cells {
			if i < len(g.keyFields) {
				row.By[names[i]] = toParamValue(v)
			} else {
				row.Aggregates = append(row.Aggregates, v.float())
			}
		}
		t.Groups = append(t.Groups, row)
	}
	return t
}

// toParamValue returns the value with the type of a parameter. NaN and infinities become texts, because no parameter
// can have them.
func toParamValue(v value) any {
	switch v.kind {
	case boolean:
		return v.isTrue()
	case integer:
		return v.bits
	case float:
		if f := v.float(); isFinite(f) {
			return f
		}
		return v.plainText()
	case text:
		return v.str
	case list:
		return v.ref
	default:
		return nil
	}
}
