package spec

import (
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
	"swath/sweeps/pyformat"
)

// The values of a range with a step are kept as a list, so they are limited for each range, and for the whole file.
const (
	maxSteps       = 10_000
	maxStepsInFile = 100_000
)

// maxTolerance is the share of max by which a multiplying step may miss it. No decimal number is an exact root, such as that of 10.
const maxTolerance = 0.01

// decodeSteppedRange decodes a range with a step as the list of its values. It computes with exact decimal fractions, so that
// three steps of 0.1 are 0.3. Under log_uniform_values, the step is a factor.
func (d *decoder) decodeSteppedRange(p *param, dist Distribution, minimum, maximum *yaml.Node, step entry) {
	name := p.name()
	if !slices.Contains([]Distribution{"", Uniform, IntUniform, LogUniform}, dist) {
		d.errorf(step.at, "step of parameter %q cannot be combined with distribution %s; hint: remove one of them", name, dist)
		return
	}
	p.hasLogStep = dist == LogUniform
	lo, ok := d.decodeNumber(minimum, "min of parameter "+strconv.Quote(name))
	hi, ok2 := d.decodeNumber(maximum, "max of parameter "+strconv.Quote(name))
	stepSize, ok3 := d.decodeNumber(step.value, "step of parameter "+strconv.Quote(name))
	if !ok || !ok2 || !ok3 {
		return
	}
	switch {
	case p.hasLogStep && stepSize.f <= 1:
		d.errorf(step.value, "step of parameter %q is a factor under log_uniform_values, so it must be greater than 1, not %s; hint: step: 2 doubles each value", name, stepSize.text)
		return
	case p.hasLogStep && lo.f <= 0:
		d.reportNonPositiveMin(minimum, name, lo, dist)
		return
	case stepSize.f <= 0:
		d.errorf(step.value, "step of parameter %q must be greater than 0, not %s", name, stepSize.text)
		return
	case lo.f >= hi.f:
		d.reportUnorderedBounds(minimum, name, lo, hi)
		return
	}
	from, to := lo.rational(), hi.rational()
	stride := stepSize.rational()
	next := new(big.Rat).Add
	if p.hasLogStep {
		next = roundedProduct
	}
	isInteger := from.IsInt() && stride.IsInt() && !strings.Contains(resolveAlias(minimum).Value+resolveAlias(step.value).Value, ".")
	for v := from; v.Cmp(to) <= 0; v = next(v, stride) {
		if len(p.values) == maxSteps {
			d.errorf(step.value, "%s: the range %s to %s with step %s has more than %d values; hint: increase or remove the step", name, lo.text, hi.text, stepSize.text, maxSteps)
			return
		}
		if !d.countStep(step.value) {
			return
		}
		if isInteger && v.Num().IsInt64() {
			p.values = append(p.values, v.Num().Int64())
			continue
		}
		f, _ := v.Float64()
		c, err := sweeps.CanonicalValue(f)
		if err != nil {
			d.errorf(minimum, "%s: %v", name, err)
			return
		}
		p.values = append(p.values, c)
	}
	if p.hasLogStep && !isInteger && !d.exactSteps { // integers have no rounding error, and 513 must not replace 512
		p.values = endAtMax(p.values, stepSize.f, hi.f)
	}
	p.dist, p.distinct, p.kind = Categorical, p.values, commonKind(p.values)
	if p.hasLogStep && len(p.values) == 1 {
		d.warnf(step.value, "parameter %q has only the value %s, because its step multiplies under log_uniform_values; hint: lower the step, or remove distribution", name, lo.text)
	}
	if !p.hasLogStep { // "step 2" would read as a difference, so these values are listed
		p.boundsInFile = lo.displayText() + " to " + hi.displayText() + ", step " + stepSize.displayText()
	}
}

// countStep counts a value of a range, and reports whether the file may have it. Only the first value beyond the limit is an error.
func (d *decoder) countStep(at *yaml.Node) bool {
	d.steppedValues++
	if d.isStored || d.steppedValues <= maxStepsInFile {
		return true
	}
	if d.steppedValues == maxStepsInFile+1 {
		d.errorf(at, "the ranges with a step have more than %d values in total; hint: increase or remove some steps", maxStepsInFile)
	}
	return false
}

// endAtMax puts max in place of the multiple that is nearest to it, if that is within maxTolerance. This is the last value, or the one that
// would follow it. The first value is min, and stays.
func endAtMax(values []any, factor, maximum float64) []any {
	last := len(values) - 1
	share := asNumber(values[last]) / maximum
	below, above := 1-share, share*factor-1
	switch {
	case min(below, above) > maxTolerance:
	case above < below:
		values = append(values, maximum)
	case last > 0:
		values[last] = maximum
	}
	return values
}

// roundedProduct returns a product with no more decimals than a float64 holds. Exact powers of a factor such as 1.001 would grow to
// thousands of digits, which is slow.
func roundedProduct(a, b *big.Rat) *big.Rat {
	product := new(big.Rat).Mul(a, b)
	f, _ := product.Float64()
	if product.IsInt() || math.IsInf(f, 0) {
		return product
	}
	return number{f: f, text: pyformat.Str(f)}.rational()
}

// rational returns the number as the exact decimal fraction that the file has.
func (x number) rational() *big.Rat {
	r, ok := new(big.Rat).SetString(x.text)
	if !ok { // impossible: the text is that of a finite number
		return new(big.Rat).SetFloat64(x.f)
	}
	return r
}
