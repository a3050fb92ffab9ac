package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat/distuv"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Effect says what a parameter does to the objective.
type Effect struct {
	Parameter string `json:"parameter"`
	Sentence  string `json:"sentence"`
	// Difference says by how much the level Better is better than the level Worse; CI is half of its 95 % confidence interval.
	Better     string    `json:"better,omitempty"`
	Worse      string    `json:"worse,omitempty"`
	Difference NullFloat `json:"difference"`
	CI         NullFloat `json:"ci"`
	// Pairs counts the pairs of settings that differ in nothing else; 0 if all settings with these levels were compared.
	Pairs int `json:"pairs"`
	// Settled is the first trial from which on the search hardly tried other levels; only earlier trials were compared.
	Settled int64 `json:"settled,omitempty"`
	// Step is set if all trials were compared at this step, because some were stopped early.
	Step   int64   `json:"step,omitempty"`
	Levels []Level `json:"levels"`

	verdict verdict
	last    string // the level on which the search settled
}

// verdict is what the trials show of a parameter.
type verdict int

const (
	unclear  verdict = iota // too few trials
	decided                 // one level is better than another
	same                    // all levels are equally good
	entwined                // it depends on other parameters which level is better
)

// Level is a value of a parameter, or a range of numbers.
type Level struct {
	Label string    `json:"label"`
	Mean  NullFloat `json:"mean"`  // of the settings' means
	Count int       `json:"count"` // of settings
}

// factor is a parameter that varies among settings, each of which has a level of it.
type factor struct {
	name   string
	labels []string
	level  []int          // by setting
	blocks [][][]*Setting // by everything else, then by level; nil if too few settings differ in nothing else
}

// comparisons is the number of pairs of levels.
func (f *factor) comparisons() int { return len(f.labels) * (len(f.labels) - 1) / 2 }

// maxPairedLevels is the maximum number of distinct values of a parameter for which settings are compared in pairs.
const maxPairedLevels = 64

// factors returns those of the named parameters that vary among settings, by name.
func factors(names []string, list []*Setting) (found []*factor) {
	all, distincts := map[string][]any{}, map[string][]any{}
	var unique []string // parameters in which no two settings agree
	for _, name := range names {
		values := make([]any, len(list))
		for i, s := range list {
			values[i], _ = s.Params.Get(name)
		}
		distinct := slices.Clone(values)
		slices.SortFunc(distinct, results.CompareValues)
		distinct = slices.CompactFunc(distinct, func(a, b any) bool { return results.CompareValues(a, b) == 0 })
		if all[name], distincts[name] = values, distinct; len(distinct) == len(list) {
			unique = append(unique, name)
		}
	}
	for _, name := range slices.Sorted(slices.Values(names)) {
		f := &factor{name: name, level: make([]int, len(list))}
		values, distinct := all[name], distincts[name]
		if len(distinct) < 2 {
			continue
		}
		for i, v := range values {
			f.level[i], _ = slices.BinarySearchFunc(distinct, v, results.CompareValues)
		}
		// There are no pairs if values hardly repeat, or if all settings differ in another parameter.
		if len(distinct) <= max(few, min(maxPairedLevels, len(list)/2)) && !slices.ContainsFunc(unique, func(other string) bool { return other != name }) {
			f.pair(list, names, len(distinct))
		}
		if f.blocks == nil && len(distinct) > few {
			isNumber := func(v any) bool { _, ok := results.AsNumber(v); return ok }
			numbers := count(distinct, isNumber)
			if !isNumber(distinct[0]) || len(distinct)-numbers > few {
				continue // names have no order that could join them
			}
			f.join(slices.DeleteFunc(values, func(v any) bool { return !isNumber(v) }), distinct, numbers)
		} else {
			for _, v := range distinct {
				f.labels = append(f.labels, labelOf(v))
			}
		}
		found = append(found, f)
	}
	return found
}

// pair finds the settings that differ in nothing but the parameter. Without a partner for half of the settings there are no blocks.
func (f *factor) pair(list []*Setting, names []string, levels int) {
	place, partners := map[string]int{}, 0
	for i, s := range list {
		var rest []any
		for _, name := range names {
			if name != f.name {
				v, _ := s.Params.Get(name)
				rest = append(rest, v)
			}
		}
		key := string(sweeps.AppendPoint(nil, rest))
		at, known := place[key]
		if !known {
			at = len(f.blocks)
			place[key], f.blocks = at, append(f.blocks, make([][]*Setting, levels))
		}
		f.blocks[at][f.level[i]] = append(f.blocks[at][f.level[i]], s)
	}
	f.blocks = slices.DeleteFunc(f.blocks, func(block [][]*Setting) bool {
		n := levels - count(block, func(s []*Setting) bool { return len(s) == 0 })
		if n > 1 {
			partners += n
		}
		return n < 2
	})
	if 2*partners < len(list) {
		f.blocks = nil
	}
}

func count[T any](list []T, is func(T) bool) (n int) {
	for _, v := range list {
		if is(v) {
			n++
		}
	}
	return n
}

// labelOf names a value in a sentence. Settings without the parameter count as those with null.
func labelOf(v any) string {
	if v == nil {
		return "null"
	}
	return brief(v)
}

// join makes three levels of many numbers, with about as many settings each. sorted has the numbers of all settings. The first distinct values
// are numbers; each of the others keeps a level of its own.
func (f *factor) join(sorted, distinct []any, numbers int) {
	const parts = 3
	slices.SortFunc(sorted, results.CompareValues)
	border := func(part int) int { // among the distinct values
		if part == parts {
			return numbers
		}
		at, _ := slices.BinarySearchFunc(distinct, sorted[part*len(sorted)/parts], results.CompareValues)
		return at
	}
	joined := make([]int, len(distinct))
	for part := range parts {
		from, to := border(part), border(part+1)
		if from == to {
			continue
		}
		for i := from; i < to; i++ {
			joined[i] = len(f.labels)
		}
		label := brief(distinct[from])
		if to-from > 1 { // the borders are chance, so three digits are enough
			short := func(v any) string { x, _ := results.AsNumber(v); return results.FormatDigits(x, 3) }
			label = short(distinct[from]) + " to " + short(distinct[to-1])
		}
		f.labels = append(f.labels, label)
	}
	for i := numbers; i < len(distinct); i++ {
		joined[i] = len(f.labels)
		f.labels = append(f.labels, labelOf(distinct[i]))
	}
	for i := range f.level {
		f.level[i] = joined[f.level[i]]
	}
}

// mostCompared is how many settings are compared for the effects, evenly chosen. More settings hardly change the result, and take seconds.
const mostCompared = 20_000

// effects says what each parameter does, the largest effect first, and names the parameters of which too little is known.
func (c *Conclusion) effects(file *spec.Spec, list []*Setting) {
	slices.SortFunc(list, func(a, b *Setting) int { return cmp.Compare(a.Trials[0], b.Trials[0]) })
	if all := list; len(all) > mostCompared {
		list = make([]*Setting, mostCompared)
		for i := range list {
			list[i] = all[i*len(all)/mostCompared]
		}
	}
	found, comparisons := factors(c.Names, list), 0
	for _, f := range found {
		comparisons += f.comparisons()
	}
	for _, f := range found {
		e := Effect{Parameter: f.name, Difference: NullFloat(math.NaN()), CI: NullFloat(math.NaN())}
		tried := list
		if f.blocks == nil && len(f.labels) > 0 && file.Method.Searches() {
			if n, level := settled(f.level, len(f.labels)); n < len(list) {
				tried, e.Settled, e.last = list[:n], list[n].Trials[0], f.labels[level]
			}
		}
		means := make([][]float64, len(f.labels))
		for i, s := range tried {
			means[f.level[i]] = append(means[f.level[i]], float64(s.Mean))
		}
		for i, label := range f.labels {
			mean, _, _ := results.Interval(means[i])
			e.Levels = append(e.Levels, Level{label, NullFloat(mean), len(means[i])})
		}
		for a := range f.labels {
			for b := range a {
				difference, ci, surer, pairs := c.difference(f, means, a, b, comparisons)
				if !(math.Abs(difference) > surer) || e.verdict == decided && math.Abs(difference) <= float64(e.Difference) {
					continue
				}
				e.verdict = decided
				better, worse := a, b
				if c.Goal.Cost(difference) > 0 {
					better, worse = b, a
				}
				e.Better, e.Worse, e.Pairs = f.labels[better], f.labels[worse], pairs
				e.Difference, e.CI = NullFloat(math.Abs(difference)), NullFloat(ci)
			}
		}
		switch {
		case e.verdict == decided:
		case f.blocks != nil && alikeIn(f.blocks):
			e.verdict = same
		case f.blocks != nil && c.noise.matters(f.blocks):
			e.verdict = entwined
		default:
			c.Unclear = append(c.Unclear, f.name)
		}
		e.Sentence = c.told(&e)
		c.Effects = append(c.Effects, e)
	}
	for _, name := range c.Names { // only settings without a result differ in these
		if !slices.ContainsFunc(found, func(f *factor) bool { return f.name == name }) {
			c.Unclear = append(c.Unclear, name)
		}
	}
	slices.SortStableFunc(c.Effects, func(a, b Effect) int {
		return cmp.Or(cmp.Compare(min(len(b.Sentence), 1), min(len(a.Sentence), 1)), cmp.Compare(b.Difference, a.Difference))
	})
}

// difference returns how much larger the objective is at a level than at another, with half of the interval. surer is half of an interval that
// holds together with those of all comparisons.
func (c *Conclusion) difference(f *factor, means [][]float64, a, b, comparisons int) (difference, ci, surer float64, pairs int) {
	if f.blocks == nil {
		x, sx, _ := results.Interval(means[a])
		y, sy, _ := results.Interval(means[b])
		if sx < c.noise.least {
			sx = c.noise.least
		}
		if sy < c.noise.least {
			sy = c.noise.least
		}
		n, m := float64(len(means[a])), float64(len(means[b]))
		errs, freedoms := []float64{sx * sx / n, sy * sy / m}, []float64{n - 1, m - 1}
		return x - y, welch(1, errs, freedoms), welch(comparisons, errs, freedoms), 0
	}
	var each []float64
	var sum []weighed
	for _, block := range f.blocks {
		if len(block[a]) > 0 && len(block[b]) > 0 {
			x, y := block[a][0], block[b][0]
			each = append(each, float64(x.Mean-y.Mean))
			sum = append(sum, weighed{x, 1}, weighed{y, 1})
		}
	}
	difference, sd, _ := results.Interval(each)
	if sd < math.Sqrt2*c.noise.least {
		sd = math.Sqrt2 * c.noise.least
	}
	sd /= math.Sqrt(float64(len(each)))
	ci, surer = results.CriticalT(float64(len(each)-1), 1)*sd, results.CriticalT(float64(len(each)-1), comparisons)*sd
	// If the seeds tell more than the pairs, the settings are as they are, and only their seeds are chance. Otherwise the pairs differ by chance.
	if c.noise.freedom >= float64(len(each)-1) {
		for i := range sum {
			sum[i].weight = 1 / float64(len(each))
		}
		ci, surer = c.noise.half(1, sum...), c.noise.half(comparisons, sum...)
	}
	return difference, ci, surer, len(each)
}

// alikeIn reports whether the settings of each block have the same mean.
func alikeIn(blocks [][][]*Setting) bool {
	return !slices.ContainsFunc(blocks, func(block [][]*Setting) bool {
		list := slices.Concat(block...)
		return slices.ContainsFunc(list, func(s *Setting) bool { return s.Mean != list[0].Mean })
	})
}

// matters reports whether the settings of the blocks differ by more than their seeds do, whichever of them is better.
func (n noise) matters(blocks [][][]*Setting) bool {
	squares, freedom := 0.0, 0.0
	var means []float64 // of a block: one for each trial
	for _, block := range blocks {
		means = means[:0]
		trials := 0.0
		for _, s := range slices.Concat(block...) {
			for range s.Count {
				means = append(means, float64(s.Mean))
			}
			trials, freedom = trials+float64(s.Count), freedom+1
		}
		if _, sd, _ := results.Interval(means); trials > 1 {
			squares += sd * sd * (trials - 1)
		}
		freedom--
	}
	deviation := max(n.deviation, n.least)
	return n.freedom > 0 && distuv.F{D1: freedom, D2: n.freedom}.Survival(squares/freedom/deviation/deviation) < chance
}

// settled returns how many settings a search had tried when it began to take nearly always the same level; all if it never did. That is
// where the share of the latest level changes most clearly.
func settled(level []int, levels int) (at, last int) {
	const fewest, nearly = 10, 0.9
	n := len(level)
	if n < 2*fewest {
		return n, 0
	}
	counts := make([]int, levels)
	for _, l := range level[n-fewest:] {
		counts[l]++
	}
	last = slices.Index(counts, slices.Max(counts))
	likelihood := func(hits, all int) float64 {
		p := float64(hits) / float64(all)
		if p == 0 || p == 1 {
			return 0
		}
		return float64(hits)*math.Log(p) + float64(all-hits)*math.Log(1-p)
	}
	all := count(level, func(l int) bool { return l == last })
	best, before := likelihood(all, n), 0
	at = n
	for i := 1; i <= n-fewest; i++ {
		if level[i-1] == last {
			before++
		}
		after := all - before
		if l := likelihood(before, i) + likelihood(after, n-i); l > best && float64(after) >= nearly*float64(n-i) {
			best, at = l, i
		}
	}
	return at, last
}

// told says the effect in words; empty if it is unclear.
func (c *Conclusion) told(e *Effect) string {
	if e.verdict == unclear {
		return ""
	}
	said, better := c.called(e.Parameter)+": ", "better"
	if len(c.Goals) > 0 { // what is better for one goal may be worse for another
		better += " in " + c.called(c.Metric)
	}
	switch by := PlusMinus(float64(e.Difference), float64(e.CI)); {
	case e.verdict == same:
		said += "all values gave the same " + c.called(c.Metric)
	case e.verdict == entwined:
		said += "which value is " + better + " depends on the other parameters"
	case e.Settled == 0:
		said += fmt.Sprintf("%s is %s %s than %s", e.Better, by, better, e.Worse)
	case e.Better == e.last:
		said += fmt.Sprintf("%s, settled after %d trials; until then %s %s than %s", e.last, e.Settled, by, better, e.Worse)
	default:
		said += fmt.Sprintf("%s, settled after %d trials; until then %s was %s %s than %s", e.last, e.Settled, e.Better, by, better, e.Worse)
	}
	if e.Step > 0 {
		said += fmt.Sprintf(" at step %d, which all trials reached", e.Step)
	}
	return said
}

// Told says all effects, and which parameters may have one that the trials do not show.
func (c *Conclusion) Told() (sentences []string) {
	for _, e := range c.Effects {
		if e.Sentence != "" {
			sentences = append(sentences, e.Sentence)
		}
	}
	if len(c.Unclear) > 0 {
		sentences = append(sentences, "too few trials to tell: "+c.labels.Each(strings.Join(c.Unclear, ", ")))
	}
	return sentences
}

// Arrange puts the columns of parameters into the order of their effects, the largest first. A table that is too wide loses the last ones.
func (c *Conclusion) Arrange(columns []results.Column) {
	place := map[string]int{}
	for i, e := range c.Effects {
		place[e.Parameter] = i - len(c.Effects)
	}
	var at []int
	var params []results.Column
	for i, column := range columns {
		if _, ok := column.Param(); ok {
			at, params = append(at, i), append(params, column)
		}
	}
	slices.SortStableFunc(params, func(a, b results.Column) int {
		x, _ := a.Param()
		y, _ := b.Param()
		return cmp.Compare(place[x], place[y])
	})
	for i, column := range params {
		columns[at[i]] = column
	}
}
