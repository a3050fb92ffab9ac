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

// stepped decodes a range with a step as the list of its values. It computes with exact decimal fractions, so that
// three steps of 0.1 are 0.3.
func (d *decoder) stepped(p *param, dist Distribution, minimum, maximum *yaml.Node, step entry) {
	name := p.name()
	if dist != "" && dist != Uniform && dist != IntUniform {
		d.errorf(step.at, "step of parameter %q cannot be combined with distribution %s; hint: remove one of them", name, dist)
		return
	}
	lo, ok := d.number(minimum, "min of parameter "+strconv.Quote(name))
	hi, ok2 := d.number(maximum, "max of parameter "+strconv.Quote(name))
	by, ok3 := d.number(step.value, "step of parameter "+strconv.Quote(name))
	if !ok || !ok2 || !ok3 {
		return
	}
	switch {
	case by.f <= 0:
		d.errorf(step.value, "step of parameter %q must be greater than 0, not %s", name, by.text)
		return
	case lo.f >= hi.f:
		d.errorf(minimum, "%s: min %s is not less than max %s", name, lo.text, hi.text)
		return
	}
	from, width := lo.exact(), by.exact()
	steps := new(big.Rat).Sub(hi.exact(), from)
	steps.Quo(steps, width)
	last := new(big.Int).Quo(steps.Num(), steps.Denom())
	if !last.IsInt64() || last.Int64() >= maxSteps {
		d.errorf(step.value, "%s: the range %s to %s with step %s has more than %d values; hint: increase or remove the step", name, lo.text, hi.text, by.text, maxSteps)
		return
	}
	whole := from.IsInt() && width.IsInt() && !strings.Contains(resolve(minimum).Value+resolve(step.value).Value, ".")
	for i := range last.Int64() + 1 {
		v := new(big.Rat).Mul(width, new(big.Rat).SetInt64(i))
		v.Add(v, from)
		if whole && v.Num().IsInt64() {
			p.values = append(p.values, v.Num().Int64())
			continue
		}
		f, _ := v.Float64()
		c, err := sweeps.Canonical(f)
		if err != nil {
			d.errorf(minimum, "%s: %v", name, err)
			return
		}
		p.values = append(p.values, c)
	}
	p.dist, p.distinct, p.kind = Categorical, p.values, kindOf(p.values)
	p.boundsInFile = lo.told() + " to " + hi.told() + ", step " + by.told()
}

// exact returns the number as the exact decimal fraction that the file has.
func (x number) exact() *big.Rat {
	r, ok := new(big.Rat).SetString(x.text)
	if !ok { // impossible: the text is that of a finite number
		return new(big.Rat).SetFloat64(x.f)
	}
	return r
}
