package spec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/vm"

	"swath/sweeps"
)

// Deriver computes the derived metrics of one attempt from its recorded series.
//
// A derived metric gets a value whenever each of its inputs has a new one, so that it never combines a new score with one that was
// already used for an older model. An input that is reported once applies to every step.
type Deriver struct {
	Spec   *Spec
	Params sweeps.Params
	// Read returns a recorded series. The Deriver does not change it.
	Read func(metric string) ([]sweeps.Point, error)
	// Aggregate returns the result of a series of which the file states which values count. If it is nil, the attempt is taken to be running,
	// and the values that later reports are likely to change are left out.
	Aggregate func(metric string, series []sweeps.Point) (float64, error)

	cache map[string]Derivation
}

// Derivation is the series of a metric.
type Derivation struct {
	Points []sweeps.Point
	// Problem says why there are no points, or why they may be wrong. It has the form "problem; hint: fix".
	Problem string
	// MissingInput is the input without a value, if that is the problem. Problem then has no hint.
	MissingInput string
	// NotFinite says that the expression gave infinity or NaN for finite inputs, as a division by zero does.
	NotFinite bool
}

// Derive returns the series of a metric. Errors are those of Read and Aggregate.
func (d *Deriver) Derive(metric string) (out Derivation, err error) {
	if out, known := d.cache[metric]; known {
		return out, nil
	}
	if m := d.Spec.findDerivedMetric(metric); m != nil {
		out, err = d.compute(m)
	} else {
		out.Points, err = d.Read(metric)
	}
	if err != nil {
		return Derivation{}, err
	}
	if d.cache == nil {
		d.cache = map[string]Derivation{}
	}
	d.cache[metric] = out
	return out, nil
}

func (d *Deriver) compute(m *derivedMetric) (Derivation, error) {
	inputs := make([][]sweeps.Point, len(m.inputs))
	for i, name := range m.inputs {
		in, err := d.Derive(name)
		n := len(in.Points)
		switch {
		case err != nil, n == 0 && in.Problem != "":
			return in, err
		case n == 0:
			return Derivation{MissingInput: name, Problem: fmt.Sprintf("the derived metric %q has no value, because its input %q has none", m.name, name)}, nil
		}
		inputs[i] = in.Points
		// If the mean of an input counts, the result must come from that mean, and not from the luckiest fold.
		result := in.Points[n-1]
		canAggregate := d.Aggregate != nil && n > 1 && !result.Result
		if canAggregate && !d.Spec.Aggregation(name).UsesBestValue() && d.Spec.Aggregation(m.name).UsesBestValue() {
			if result.Value, err = d.Aggregate(name, in.Points); err != nil {
				return Derivation{}, err
			}
			result.Result, result.Partial = true, false
			inputs[i] = append(in.Points[:n-1:n-1], result)
		}
	}
	var out Derivation
	capacity := math.MaxInt // growing a long series step by step would need twice its memory
	for _, i := range curveInputIndices(inputs, d.Aggregate == nil) {
		capacity = min(capacity, len(inputs[i]))
	}
	out.Points = slices.Grow(out.Points, capacity)
	evaluate := m.evaluator(d.Params)
	var evalErr error
	ignoredInput := alignSeries(inputs, d.Aggregate == nil, func(p sweeps.Point, values []sweeps.Point) {
		if evalErr == nil {
			p.Metric = m.name
			p.Value, evalErr = evaluate(values)
			out.Points = append(out.Points, p)
			if notFinite(p) && !slices.ContainsFunc(values, notFinite) {
				out.NotFinite = true
			}
		}
	})
	if evalErr != nil {
		return Derivation{Problem: fmt.Sprintf("the derived metric %q has no value, because its expression fails (%v); hint: correct expr in the sweep file", m.name, evalErr)}, nil //nolint:nilerr // it becomes a warning
	}
	if ignoredInput >= 0 {
		out.Problem = fmt.Sprintf("the derived metric %q ignores most values of %q, because another input ends at an earlier step; "+
			"hint: print or report the same step or epoch with all inputs, or list an input that is no curve with `last: true`", m.name, m.inputs[ignoredInput])
	}
	return out, nil
}

func notFinite(p sweeps.Point) bool { return sweeps.IsDiverged(p.Value) }

// evaluator returns the function that computes the metric from one value of each input.
func (m *derivedMetric) evaluator(params sweeps.Params) func([]sweeps.Point) (float64, error) {
	env := map[string]any{}
	for i, name := range m.params {
		v, _ := params.Get(name)
		env[variableName(paramsGroup, i)] = toExprValue(v, kindAny)
	}
	names := make([]string, len(m.inputs))
	for i := range names {
		names[i] = variableName(metricsGroup, i)
	}
	var machine vm.VM
	return func(values []sweeps.Point) (float64, error) {
		for i, p := range values {
			if math.IsNaN(p.Value) { // max() or a condition must not hide that a trial has diverged
				return p.Value, nil
			}
			env[names[i]] = p.Value
		}
		v, err := machine.Run(m.program, env)
		if fe := (*file.Error)(nil); errors.As(err, &fe) {
			return 0, errors.New(fe.Message)
		}
		switch v.(type) {
		case int, float64:
			return asNumber(v), nil
		}
		return 0, cmp.Or(err, fmt.Errorf("it gives %s instead of a number", describeResult(v)))
	}
}

// alignSeries calls emit with each point of a derived series, which has no value yet, and with the inputs' points for it. No input is empty.
// It returns the index of an input that has most of its values after the last such point, or -1.
//
// For example, inputs at steps 1, 2, 3, 4 and at steps 2, 4 give points at steps 2 and 4.
func alignSeries(inputs [][]sweeps.Point, running bool, emit func(p sweeps.Point, values []sweeps.Point)) (ignoredInput int) {
	curves := curveInputIndices(inputs, running)
	// Steps only count the values of a script that prints fractional epochs, so they differ between its metrics.
	byEpoch := !slices.ContainsFunc(curves, func(i int) bool {
		return slices.ContainsFunc(inputs[i], func(p sweeps.Point) bool { return !p.HasEpoch || p.Rewound })
	})
	position := func(p sweeps.Point) float64 {
		if byEpoch {
			return p.Epoch
		}
		return float64(p.Step)
	}

	// The curves are merged by position. For each input, latest is the last point that was consumed, and rest has those that follow.
	latest, rest := make([]sweeps.Point, len(inputs)), make([][]sweeps.Point, len(inputs))
	for i, series := range inputs {
		latest[i] = series[0]
	}
	inOrder := func(a, b sweeps.Point) int { return cmp.Compare(position(a), position(b)) }
	end := math.Inf(1) // while the attempt runs, the position that all curves have reached
	for _, i := range curves {
		rest[i] = inputs[i]
		if !slices.IsSortedFunc(rest[i], inOrder) {
			rest[i] = slices.SortedStableFunc(slices.Values(rest[i]), inOrder)
		}
		if running {
			end = min(end, position(rest[i][len(rest[i])-1]))
		}
	}
	unusedValues := make([]int, len(inputs)) // how many values of each input are newer than the last point
	emitLatest := func() {
		emit(mergeInputPoints(latest, curves, byEpoch), latest)
		clear(unusedValues)
	}
	valuesAtPosition := make([]int, len(inputs)) // how many values each input has at a position
	for {
		at, more := 0.0, false
		for _, i := range curves {
			if len(rest[i]) > 0 && (!more || cmp.Less(position(rest[i][0]), at)) {
				at = position(rest[i][0])
				more = true
			}
		}
		if !more || at > end {
			break
		}
		for _, i := range curves {
			for valuesAtPosition[i] = 0; valuesAtPosition[i] < len(rest[i]) && cmp.Compare(position(rest[i][valuesAtPosition[i]]), at) == 0; {
				valuesAtPosition[i]++
			}
		}
		// Inputs that repeat a step equally often belong together in order. Otherwise the last value of each holds.
		rounds := valuesAtPosition[curves[0]]
		if slices.ContainsFunc(curves, func(i int) bool { return valuesAtPosition[i] != rounds }) {
			rounds = 1
		}
		for range rounds {
			for _, i := range curves {
				if n := valuesAtPosition[i] / rounds; n > 0 {
					latest[i], rest[i] = rest[i][n-1], rest[i][n:]
					unusedValues[i] += n
				}
			}
			if !slices.ContainsFunc(curves, func(i int) bool { return unusedValues[i] == 0 }) {
				emitLatest()
			}
		}
	}
	if running {
		return -1
	}
	if slices.ContainsFunc(curves, func(i int) bool { return unusedValues[i] > 0 && latest[i].Result }) {
		emitLatest()
	}
	for _, i := range curves {
		if unusedValues[i] > 2 && 2*unusedValues[i] > len(inputs[i]) {
			return i
		}
	}
	return -1
}

// mergeInputPoints returns the step, time and flags of the point that is derived from the latest point of each input.
func mergeInputPoints(latest []sweeps.Point, curves []int, byEpoch bool) sweeps.Point {
	p := latest[curves[0]]
	for _, i := range curves {
		if q := latest[i]; (byEpoch && q.Step < p.Step) || (!byEpoch && q.Step > p.Step) {
			p = q
		}
	}
	for i, q := range latest {
		p.Partial = p.Partial || q.Partial
		p.Result = p.Result || (q.Result && slices.Contains(curves, i))
		if q.Time.After(p.Time) {
			p.Time = q.Time
		}
	}
	p.Anew = false
	return p
}

// curveInputIndices returns the indices of the inputs that give a derived series its steps. The others have one value, which applies to every
// step. Workers keep it one value after a resume, but the series of earlier releases, and of scripts that resume from a directory of their
// own, repeat it. While an attempt runs, another value may still come, unless the first came at the start and another input is well ahead.
func curveInputIndices(inputs [][]sweeps.Point, running bool) (curves []int) {
	longest := slices.MaxFunc(inputs, func(a, b []sweeps.Point) int { return len(a) - len(b) })
	for i, series := range inputs {
		first := series[0]
		constant := len(series) < len(longest) && !slices.ContainsFunc(series[1:], func(p sweeps.Point) bool { return p.Value != first.Value })
		// A metric that is measured at some steps and has saturated is still a curve. Repetitions have no step, so they are counted.
		constant = constant && series[len(series)-1].Step < first.Step+int64(len(series)) && (len(series) == 1 || first.Step <= 1)
		if constant && running {
			constant = len(longest) > len(series)+1 && first.Step <= max(longest[0].Step, 1) && !first.Time.After(longest[2].Time)
		}
		if !constant {
			curves = append(curves, i)
		}
	}
	return curves
}
