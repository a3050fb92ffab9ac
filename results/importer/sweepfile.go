package importer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// generateSweepFile writes the sweep file of imported runs. It has the values that were tried, and the objective.
func generateSweepFile(f *Sweep) []byte {
	var b strings.Builder
	method, settle := spec.Random, f.rules.Settle
	if !slices.Equal(f.rules.Goals, []spec.RankingGoal{{Metric: f.Objective.Name, Goal: f.Objective.Goal}}) {
		settle = nil // its seeds were added for another objective
	}
	if settle != nil && settle.Grid {
		method = spec.Grid
	}
	budget := f.rules.Budget
	hasBudget := budget != nil && f.Objective.Name != "" && slices.Contains(f.Params, budget.Parameter)
	if hasBudget {
		method = budget.Method
	}
	fmt.Fprintf(&b, "# These trials ran elsewhere, and were imported.\nname: %s\ntrainer: %s\nmethod: %s\nrun_cap: %d\n", strconv.Quote(f.Name), spec.ImportedTrainer, method, len(f.Trials))
	objective := f.Objective.Name
	if f.rules.Front {
		objective = ""
	}
	if objective != "" {
		fmt.Fprintf(&b, "metric: {name: %s, goal: %s}\n", strconv.Quote(objective), f.Objective.Goal)
	}
	writeMetricsSection(&b, f, objective)
	if hasBudget {
		fmt.Fprintf(&b, "budget: %q\n", budget.Parameter)
	}
	b.WriteString("parameters:\n")
	for _, name := range f.Params {
		values := paramValuesYAML(f.Trials, name, method == spec.Grid)
		if hasBudget && name == budget.Parameter {
			values = fmt.Sprintf("{values: %s}", budget.Rungs)
		}
		if role, stated := f.rules.Roles[name]; stated {
			values = fmt.Sprintf("{role: %q, %s", role, strings.TrimPrefix(values, "{"))
		}
		fmt.Fprintf(&b, "  %s: %s\n", strconv.Quote(name), values)
	}
	if settle != nil {
		return spec.WithSettle([]byte(b.String()), spec.Settle{Within: settle.Within, MaxSeeds: settle.MaxSeeds})
	}
	return []byte(b.String())
}

// writeMetricsSection writes the goals other than the objective, which values of the curves count, and the metric constraints.
func writeMetricsSection(b *strings.Builder, f *Sweep, objective string) {
	var names []string // the goals keep their order, because the first one sorts the front
	keys := map[string]string{}
	add := func(name, key string) {
		if keys[name] == "" {
			names = append(names, name)
		}
		keys[name] += ", " + key
	}
	for _, g := range f.rules.Goals {
		if g.Metric != objective {
			add(g.Metric, fmt.Sprintf("goal: %q", g.Goal))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.resultRules)) {
		if last := f.resultRules[name].Last; last == sweeps.AllValues {
			add(name, "mean: true")
		} else {
			add(name, fmt.Sprint("last: ", last))
		}
	}
	if len(names) > 0 {
		b.WriteString("metrics:\n")
	}
	for _, name := range names {
		fmt.Fprintf(b, "  - {name: %s%s}\n", strconv.Quote(name), keys[name])
	}
	if len(f.rules.Constraints) > 0 {
		b.WriteString("constraints:\n")
	}
	for _, c := range f.rules.Constraints {
		operator := "<"
		if c.Least {
			operator = ">"
		}
		if !c.Strict {
			operator += "="
		}
		fmt.Fprintf(b, "  - %q\n", fmt.Sprintf("metrics[%q] %s %v", c.Metric, operator, c.Bound))
	}
}

// maxValueListBytes bounds the list of a parameter's values in the sweep file, in bytes. Long texts, such as prompts, seldom repeat, and each trial has
// its own value anyway.
const maxValueListBytes = 64 << 10

// paramValuesYAML describes the values that a parameter had: a list, or a range if there are more than 10 numbers that seldom repeat. A grid
// always has a list.
func paramValuesYAML(trials []sweeps.ImportedTrial, name string, grid bool) string {
	var values []any
	seen := map[string]bool{}
	count := 0
	allNumbers := true
	allIntegers := true
	for _, t := range trials {
		v, has := t.Params[name]
		if !has {
			continue
		}
		count++
		if key := string(sweeps.AppendNormalizedJSON(nil, v)); !seen[key] {
			seen[key] = true
			values = append(values, v)
		}
		_, integer := v.(int64)
		_, real := v.(float64)
		allNumbers = allNumbers && (integer || real)
		allIntegers = allIntegers && integer
	}
	if allNumbers {
		slices.SortFunc(values, func(a, b any) int {
			x, _ := asNumber(a)
			y, _ := asNumber(b)
			return cmp.Compare(x, y)
		})
		if !grid && len(values) > 10 && 2*len(values) > count {
			return rangeYAML(values, allIntegers)
		}
	}
	if len(values) == 1 && count == len(trials) {
		return "{value: " + formatYAML(values[0]) + "}"
	}
	var texts []string
	size := 0
	rest := ""
	for i, v := range values {
		text := formatYAML(v)
		size += len(text)
		if size > maxValueListBytes && i > 0 {
			rest = fmt.Sprintf("  # and %d others", len(values)-i)
			break
		}
		texts = append(texts, text)
	}
	return "{values: [" + strings.Join(texts, ", ") + "]}" + rest
}

// rangeYAML describes sorted numbers as a range. It is logarithmic if it is wide, and the median is closer to the middle of that scale.
func rangeYAML(values []any, allIntegers bool) string {
	if allIntegers {
		return fmt.Sprintf("{min: %d, max: %d}", values[0], values[len(values)-1])
	}
	low, _ := asNumber(values[0])
	median, _ := asNumber(values[len(values)/2])
	high, _ := asNumber(values[len(values)-1])
	logPosition := math.Log(median/low) / math.Log(high/low)
	linearPosition := (median - low) / (high - low)
	distribution := ""
	if low > 0 && high/low >= 100 && math.Abs(logPosition-0.5) < math.Abs(linearPosition-0.5) {
		distribution = "distribution: log_uniform_values, "
	}
	return fmt.Sprintf("{%smin: %s, max: %s}", distribution, formatYAML(low), formatYAML(high))
}

// formatYAML writes a value so that YAML reads the same value. YAML takes 1e-5 for text, but 1.0e-5 for a number.
func formatYAML(v any) string {
	text := string(sweeps.AppendJSON(nil, v))
	if _, real := v.(float64); real && !strings.Contains(text, ".") {
		text = strings.Replace(text, "e", ".0e", 1)
	}
	return text
}
