package spec

import (
	"math/big"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// maxSteps limits the values of a range with a step, because they are kept as a list.
const maxSteps = 10_000

// decodeSteppedRange decodes a range with a step as the list of its values. It computes with exact decimal fractions, so that
// three steps of 0.1 are 0.3.
func (d *decoder) decodeSteppedRange(p *param, dist Distribution, minimum, maximum *yaml.Node, step entry) {
	name := p.name()
	if dist != "" && dist != Uniform && dist != IntUniform {
		d.errorf(step.at, "step of parameter %q cannot be combined with distribution %s; hint: remove one of them", name, dist)
		return
	}
	lo, ok := d.decodeNumber(minimum, "min of parameter "+strconv.Quote(name))
	hi, ok2 := d.decodeNumber(maximum, "max of parameter "+strconv.Quote(name))
	stepSize, ok3 := d.decodeNumber(step.value, "step of parameter "+strconv.Quote(name))
	if !ok || !ok2 || !ok3 {
		return
	}
	switch {
	case stepSize.f <= 0:
		d.errorf(step.value, "step of parameter %q must be greater than 0, not %s", name, stepSize.text)
		return
	case lo.f >= hi.f:
		d.reportUnorderedBounds(minimum, name, lo, hi)
		return
	}
	from := lo.rational()
	width := stepSize.rational()
	steps := new(big.Rat).Sub(hi.rational(), from)
	steps.Quo(steps, width)
	last := new(big.Int).Quo(steps.Num(), steps.Denom())
	if !last.IsInt64() || last.Int64() >= maxSteps {
		d.errorf(step.value, "%s: the range %s to %s with step %s has more than %d values; hint: increase or remove the step", name, lo.text, hi.text, stepSize.text, maxSteps)
		return
	}
	isInteger := from.IsInt() && width.IsInt() && !strings.Contains(resolveAlias(minimum).Value+resolveAlias(step.value).Value, ".")
	for i := range last.Int64() + 1 {
		v := new(big.Rat).Mul(width, new(big.Rat).SetInt64(i))
		v.Add(v, from)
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
	p.dist, p.distinct, p.kind = Categorical, p.values, commonKind(p.values)
	p.boundsInFile = lo.displayText() + " to " + hi.displayText() + ", step " + stepSize.displayText()
}

// rational returns the number as the exact decimal fraction that the file has.
func (x number) rational() *big.Rat {
	r, ok := new(big.Rat).SetString(x.text)
	if !ok { // impossible: the text is that of a finite number
		return new(big.Rat).SetFloat64(x.f)
	}
	return r
}
