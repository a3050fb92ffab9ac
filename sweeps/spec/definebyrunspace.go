package spec

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"

	"swath/sweeps"
	"swath/sweeps/search"
)

// This file learns the search space of a define-by-run sweep from its trials; see definebyrun.go.
//
// A suggestion is a value that a trial asked for, with its range. Declared dimensions come from the sweep file, and learned ones from
// suggestions. The variants of a name are its distinct ranges, such as an lr of 1e-5 to 1e-3 with Adam, and of 0.01 to 1 with SGD.

// observation is a trial, with its parsed suggestions and its coordinates in the declared dimensions.
type observation struct {
	*sweeps.Trial
	suggestions   []sweeps.Suggestion
	declaredPoint search.Point
}

// observations returns the trials that lie inside the declared space.
func (p *Plan) observations(axes []axis, declared search.Space, trials []*sweeps.Trial) (list []observation) {
	for _, t := range trials {
		point, inside := p.pointOf(axes, declared, t.Params)
		if !inside {
			continue
		}
		parsed, known := p.suggestions.Load(t.Suggested)
		if !known {
			parsed = slices.DeleteFunc(sweeps.ParseSuggestions(t.Suggested), func(s sweeps.Suggestion) bool {
				return !p.spec.Space.lacksParameter(s.Name) || (s.Name == seedParameter && p.spec.Repeat > 0)
			})
			p.suggestions.Store(t.Suggested, parsed)
		}
		list = append(list, observation{t, parsed.([]sweeps.Suggestion), point})
	}
	return list
}

// isComplete reports whether the trial ran to its end, so that it has defined all of its parameters.
func (o observation) isComplete() bool { return o.State == sweeps.TrialFinished && o.Outcome.OK() }

func (o observation) suggestion(name string) *sweeps.Suggestion {
	for i := range o.suggestions {
		if o.suggestions[i].Name == name {
			return &o.suggestions[i]
		}
	}
	return nil
}

// value returns the value of a parameter that the trial used, or the one that was proposed.
func (o observation) value(name string, proposed bool) (v any, has bool) {
	if s := o.suggestion(name); s != nil && proposed {
		return s.Proposed, true
	}
	return o.Params.Get(name)
}

// valueRange is a learned range or list of choices.
type valueRange struct{ sweeps.Suggestion }

// rangeOf returns the range of a suggestion. Numeric choices are sorted, because neighboring values behave alike.
func rangeOf(s sweeps.Suggestion) valueRange {
	if sorted, numeric := sortedNumbers(s.Choices); numeric {
		s.Choices = sorted
	}
	return valueRange{s}
}

func (r valueRange) choiceIndex(v any) int {
	if i := slices.IndexFunc(r.Choices, func(c any) bool { return identicalValues(c, v) }); i >= 0 {
		return i
	}
	return slices.IndexFunc(r.Choices, func(c any) bool { return equalValues(c, v) })
}

// equals reports whether a suggestion has this range.
func (r valueRange) equals(s *sweeps.Suggestion) bool {
	if r.Choices != nil || s.Choices != nil {
		if slices.EqualFunc(r.Choices, s.Choices, identicalValues) {
			return true
		}
		return len(r.Choices) == len(s.Choices) && !slices.ContainsFunc(s.Choices, func(c any) bool { return r.choiceIndex(c) < 0 })
	}
	return r.Min == s.Min && r.Max == s.Max && r.Step == s.Step && r.Log == s.Log && r.Integer == s.Integer
}

// union returns the smallest range that contains both. A list and a range do not mix, so the first one stays.
func (r valueRange) union(other valueRange) valueRange {
	switch {
	case r.Choices != nil:
		for _, c := range other.Choices {
			if r.choiceIndex(c) < 0 {
				r.Choices = append(slices.Clip(r.Choices), c)
			}
		}
	case other.Choices == nil:
		r.Min = min(r.Min, other.Min)
		r.Max = max(r.Max, other.Max)
		r.Log = r.Log && other.Log
		r.Integer = r.Integer && other.Integer
		r.Step = min(r.Step, other.Step)
	}
	return rangeOf(r.Suggestion)
}

// valueCount returns the number of values, or 0 for a continuous range.
func (r valueRange) valueCount() int64 {
	switch {
	case r.Choices != nil:
		return int64(len(r.Choices))
	case r.Min == r.Max:
		return 1
	case r.Step > 0:
		return int64(min((r.Max-r.Min)/r.Step+1e-9, 1<<62)) + 1
	}
	return 0
}

// nthValue returns a value of a discrete range.
func (r valueRange) nthValue(i int64) any {
	if r.Choices != nil {
		return r.Choices[i]
	}
	v := r.Min + float64(i)*r.Step
	if r.Integer {
		return int64(v)
	}
	if math.Abs(v) < r.Step*1e-9 {
		return 0.0
	}
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'g', 12, 64), 64) // 0.3 instead of 0.30000000000000004
	return v
}

// usesIndexCoordinates reports whether the coordinate is the position of a value, and not the value itself.
func (r valueRange) usesIndexCoordinates() bool {
	return r.valueCount() == 1 || (r.valueCount() > 1 && !r.Log)
}

func (r valueRange) dimension() search.Dimension {
	if !r.usesIndexCoordinates() {
		return search.Dimension{Name: r.Name, Low: r.Min, High: r.Max, Log: r.Log, Integer: r.Integer}
	}
	d := search.Dimension{Name: r.Name, High: float64(r.valueCount() - 1), Integer: true}
	if _, numeric := sortedNumbers(r.Choices); !numeric {
		d.Integer = false
		d.Choices = len(r.Choices)
	}
	return d
}

// coordinate returns the coordinate of a value, or NaN if it is outside the range.
func (r valueRange) coordinate(v any) float64 {
	x := asNumber(v)
	switch {
	case r.Choices != nil:
		if i := r.choiceIndex(v); i >= 0 {
			return float64(i)
		}
		return math.NaN()
	case math.IsNaN(x) || x < r.Min || x > r.Max:
		return math.NaN()
	case r.valueCount() == 1:
		return 0
	case r.usesIndexCoordinates():
		return min(math.Round((x-r.Min)/r.Step), float64(r.valueCount()-1))
	}
	return x
}

// valueAt is the inverse of coordinate.
func (r valueRange) valueAt(x float64) any {
	switch {
	case r.usesIndexCoordinates():
		return r.nthValue(int64(x))
	case r.Integer:
		return int64(x)
	}
	return x
}

func (r valueRange) describe() ParameterInfo {
	info := ParameterInfo{Name: r.Name, Distribution: Uniform, Size: r.valueCount()}
	info.Text = sweeps.FormatValue(sweeps.IntIfIntegral(r.Min)) + " to " + sweeps.FormatValue(sweeps.IntIfIntegral(r.Max))
	switch {
	case r.Choices != nil:
		info.Distribution = Categorical
		info.Text = joinValues(r.Choices)
	case r.Log:
		info.Distribution = LogUniform
	case r.Integer:
		info.Distribution = IntUniform
	}
	return info
}

// dimensionQuantile is the quantile function of a dimension.
func dimensionQuantile(d search.Dimension, u float64) float64 {
	low := d.Low
	high := d.High
	round := func(x float64) float64 { return x }
	if d.Integer || d.Choices > 0 {
		low -= 0.5
		high += 0.5
		round = math.Round
	}
	x := low + u*(high-low)
	if d.Log {
		x = low * math.Pow(high/low, u)
	}
	return min(max(round(x), d.Low), d.High)
}

// observedRanges has the distinct ranges of a name, up to maxVariants + 1 of them, and their union.
type observedRanges struct {
	variants []valueRange
	union    valueRange
	uses     int
}

// maxVariants bounds the number of dimensions of one name.
const maxVariants = 8

// collectObservedRanges returns the parameters that the trials defined, in the order of their first use.
func collectObservedRanges(trials []observation) (list []*observedRanges) {
	byName := map[string]*observedRanges{}
	for _, o := range trials {
		for i, s := range o.suggestions {
			d := byName[s.Name]
			if d == nil {
				d = &observedRanges{union: rangeOf(s)}
				byName[s.Name] = d
				list = append(list, d)
			}
			d.uses++
			if slices.ContainsFunc(d.variants, func(r valueRange) bool { return r.equals(&o.suggestions[i]) }) {
				continue
			}
			d.union = d.union.union(rangeOf(s))
			if len(d.variants) <= maxVariants {
				d.variants = append(d.variants, rangeOf(s))
			}
		}
	}
	return list
}

// SuggestedParameters describes the parameters that the trials of a define-by-run sweep have defined.
func (s *Spec) SuggestedParameters(trials []*sweeps.Trial) (list []ParameterInfo) {
	for _, d := range collectObservedRanges((&Plan{spec: s}).observations(nil, nil, trials)) {
		list = append(list, d.union.describe())
	}
	return list
}

// learnedSpace is a search space: the declared dimensions, followed by one for each of params.
type learnedSpace struct {
	space  search.Space
	params []learnedParam
}

type learnedParam struct {
	valueRange
	variant bool // the name has one dimension for each of its ranges
}

// learnSpace infers the search space. If another parameter selects the range of a name, such as a learning rate for each optimizer, each
// range becomes a conditional dimension. Otherwise the dimension spans all ranges, and a trial clips the value to its own.
func learnSpace(declared search.Space, trials []observation) *learnedSpace {
	l := &learnedSpace{space: slices.Clip(declared)}
	points := make([]search.Point, len(trials))
	for i, o := range trials {
		points[i] = slices.Clip(o.declaredPoint)
	}
	dimension := func(q learnedParam) search.Dimension {
		d := q.dimension()
		d.Parent, d.When = l.inferCondition(q, trials, points)
		return d
	}
	for _, def := range collectObservedRanges(trials) {
		var params []learnedParam
		var dims search.Space
		// Try one dimension for each variant. Fall back to their union unless the same parent selects them all.
		if n := len(def.variants); n > 1 && n <= maxVariants && def.uses >= 2*n {
			for _, r := range def.variants {
				params = append(params, learnedParam{r, true})
				dims = append(dims, dimension(learnedParam{r, true}))
			}
		}
		if dims == nil || slices.ContainsFunc(dims, func(d search.Dimension) bool { return d.When == nil || d.Parent != dims[0].Parent }) {
			params = []learnedParam{{def.union, false}}
			dims = search.Space{dimension(params[0])}
		}
		for k := range dims { // a choice of the parent that no trial has had yet selects only the first range
			dims[k].When = slices.DeleteFunc(dims[k].When, func(x int) bool {
				return k > 0 && slices.Contains(dims[0].When, x)
			})
			if k > 0 && len(dims[k].When) == 0 {
				continue
			}
			l.params = append(l.params, params[k])
			l.space = append(l.space, dims[k])
			for i, o := range trials {
				points[i] = append(points[i], params[k].coordinateOf(o, false))
			}
		}
	}
	return l
}

// coordinateOf returns the coordinate of a trial, or NaN if it has none.
func (q learnedParam) coordinateOf(o observation, proposed bool) float64 {
	if s := o.suggestion(q.Name); s != nil && q.variant && !q.equals(s) {
		return math.NaN()
	}
	x := math.NaN()
	if v, has := o.value(q.Name, proposed); has {
		x = q.coordinate(v)
		if math.IsNaN(x) && proposed {
			return q.coordinateOf(o, false)
		}
	}
	return x
}

// maxParentValues bounds the values of a parameter on which another one may depend.
const maxParentValues = 100

// inferCondition finds the discrete dimension with the fewest values that separates the trials with a parameter from those without it.
// when is nil if there is none. A wrong guess corrects itself: the trial that contradicts it draws the value, and is recorded.
func (l *learnedSpace) inferCondition(q learnedParam, trials []observation, points []search.Point) (parent int, when []int) {
	var with, without []search.Point
	for i, o := range trials {
		if s := o.suggestion(q.Name); s != nil && (!q.variant || q.equals(s)) {
			with = append(with, points[i])
		} else if o.isComplete() || s != nil {
			without = append(without, points[i])
		}
	}
	if len(without) == 0 {
		return 0, nil
	}
	fewest := float64(maxParentValues)
	for j, d := range l.space {
		isContinuous := d.Choices == 0 && !d.Integer
		if isContinuous || d.High-d.Low >= fewest {
			continue
		}
		absent := map[float64]bool{}
		for _, point := range without {
			if !math.IsNaN(point[j]) {
				absent[point[j]] = true
			}
		}
		if slices.ContainsFunc(with, func(point search.Point) bool { return math.IsNaN(point[j]) || absent[point[j]] }) {
			continue
		}
		parent = j
		when = nil
		fewest = d.High - d.Low
		for x := range int(d.High-d.Low) + 1 {
			if !absent[d.Low+float64(x)] {
				when = append(when, int(d.Low)+x)
			}
		}
	}
	return parent, when
}

// dimensionExists reports whether a dimension exists at a point whose earlier coordinates are set.
func (l *learnedSpace) dimensionExists(point search.Point, i int) bool {
	d := &l.space[i]
	if len(d.When) == 0 {
		return true
	}
	return !math.IsNaN(point[d.Parent]) && slices.Contains(d.When, int(point[d.Parent]))
}

// pointOf returns the point of a trial, and whether the trial has all of its coordinates. A missing one is drawn, because the result did
// not depend on it. The search must learn from the proposed values: otherwise it would propose a clipped value again and again.
func (l *learnedSpace) pointOf(o observation, proposed bool) (point search.Point, complete bool) {
	point = slices.Clone(o.declaredPoint)
	complete = true
	for _, q := range l.params {
		i := len(point)
		x := math.NaN()
		if l.dimensionExists(point, i) {
			x = q.coordinateOf(o, proposed)
			if math.IsNaN(x) {
				x = dimensionQuantile(l.space[i], rand.New(rand.NewPCG(uint64(o.Index), uint64(i))).Float64())
				complete = false
			}
		}
		point = append(point, x)
	}
	return point, complete
}

// paramsAt returns the learned parameters at a point.
func (l *learnedSpace) paramsAt(point search.Point) sweeps.Params {
	values := sweeps.Params{}
	for i, x := range point[len(point)-len(l.params):] {
		if !math.IsNaN(x) {
			values[l.params[i].Name] = l.params[i].valueAt(x)
		}
	}
	return values
}
