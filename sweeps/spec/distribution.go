package spec

import (
	"maps"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/mathext"

	"swath/sweeps"
)

// W&B's distributions beyond those of [Distribution]. The prefix q_ rounds the values of a distribution to multiples
// of q.
const (
	Weighted      Distribution = "categorical_w_probabilities"
	QUniform      Distribution = "q_uniform"
	roundedPrefix              = "q_"
)

// A continuousDistribution is a distribution of real numbers, given by its inverse cumulative distribution function.
type continuousDistribution struct {
	keys    []string // the keys of a parameter with this distribution, apart from q
	inverse func(p *param, x float64) float64
}

var (
	boundKeys  = []string{"min", "max"}
	normalKeys = []string{"mu", "sigma"}
)

// continuousDistributions are the distributions of real numbers, as W&B's engine computes them.
var continuousDistributions = map[Distribution]continuousDistribution{
	Uniform: {boundKeys, func(p *param, x float64) float64 {
		if math.IsInf(p.hi-p.lo, 0) {
			return p.lo*(1-x) + p.hi*x
		}
		return p.lo + x*(p.hi-p.lo)
	}},
	"log_uniform": {boundKeys, func(p *param, x float64) float64 { return math.Exp(p.lo + x*(p.hi-p.lo)) }},
	LogUniform:    {boundKeys, logUniformQuantile},
	"inv_log_uniform": {boundKeys, func(p *param, x float64) float64 {
		return math.Exp(-(p.lo + (1-x)*(p.hi-p.lo)))
	}},
	"inv_log_uniform_values": {boundKeys, logUniformQuantile},
	"normal":                 {normalKeys, func(p *param, x float64) float64 { return p.mu + p.sigma*normalQuantile(x) }},
	"log_normal":             {normalKeys, func(p *param, x float64) float64 { return math.Exp(p.mu + p.sigma*normalQuantile(x)) }},
	"beta":                   {[]string{"a", "b"}, func(p *param, x float64) float64 { return mathext.InvRegIncBeta(p.a, p.b, x) }},
}

// quantizableDistributions are the continuous distributions that have a q_ form in W&B.
var quantizableDistributions = []Distribution{Uniform, "log_uniform", LogUniform, "normal", "log_normal", "beta"}

func logUniformQuantile(p *param, x float64) float64 {
	lo, hi := math.Log(p.lo), math.Log(p.hi)
	return math.Exp(lo + x*(hi-lo))
}

// normalQuantile is the inverse of the standard normal distribution function.
func normalQuantile(x float64) float64 { return math.Sqrt2 * math.Erfinv(2*x-1) }

// lookupContinuous returns the definition of a distribution, and whether it is rounded.
func lookupContinuous(d Distribution) (def continuousDistribution, isRounded, known bool) {
	name, isRounded := strings.CutPrefix(string(d), roundedPrefix)
	def, known = continuousDistributions[Distribution(name)]
	return def, isRounded, known && (!isRounded || slices.Contains(quantizableDistributions, Distribution(name)))
}

// continuousQuantile returns the value of a continuous distribution at x, within its bounds. Rounding to multiples of q may take it beyond them, as in
// W&B.
func (p *param) continuousQuantile(x float64) any {
	def, isRounded, _ := lookupContinuous(p.dist)
	v := def.inverse(p, x)
	if isRounded {
		v = math.RoundToEven(v/p.q.f) * p.q.f
		if p.q.isInt && math.Abs(v) < math.MaxInt64 {
			return int64(v)
		}
	}
	if p.dist == Uniform || p.dist == LogUniform {
		v = min(max(v, p.lo), p.hi)
	}
	c, err := sweeps.CanonicalValue(v)
	if err != nil { // infinite: the distribution is very wide
		return math.Copysign(math.MaxFloat64, v)
	}
	return c
}

// decodeContinuous decodes a parameter whose distribution is one of the continuous distributions beyond uniform and log_uniform_values.
func (d *decoder) decodeContinuous(p *param, dist Distribution, keys map[string]entry) {
	def, isRounded, _ := lookupContinuous(dist)
	allowedKeys := slices.Clone(def.keys)
	if isRounded {
		allowedKeys = append(allowedKeys, "q")
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if key != "distribution" && !slices.Contains(allowedKeys, key) {
			hint := ""
			if key == "step" && strings.Contains(string(dist), "log_uniform") {
				hint = "; hint: for a list on a log scale, write {min: 16, max: 512, step: 2, distribution: log_uniform_values}"
			}
			d.errorf(keys[key].at, "%s of parameter %q does not apply to distribution %s, which takes %s%s", key, p.name(), dist, strings.Join(allowedKeys, ", "), hint)
			return
		}
	}
	arguments := map[string]number{"q": {f: 1, text: "1.0"}, "sigma": {f: 1, text: "1.0"}, "a": {f: 1, text: "1"}, "b": {f: 1, text: "1"}, "mu": {text: "0.0"}}
	for _, key := range allowedKeys {
		e, ok := keys[key]
		if !ok && (key == "min" || key == "max") {
			d.errorf(keys["distribution"].value, "parameter %q has distribution %s, but no %s; hint: specify both min and max", p.name(), dist, key)
			return
		}
		if ok {
			if arguments[key], ok = d.decodeNumber(e.value, key+" of parameter \""+p.name()+`"`); !ok {
				return
			}
		}
	}
	p.lo, p.hi = arguments["min"].f, arguments["max"].f
	p.mu, p.sigma = arguments["mu"].f, arguments["sigma"].f
	p.a, p.b = arguments["a"].f, arguments["b"].f
	p.q = arguments["q"]
	name := p.name()
	switch {
	case slices.Equal(def.keys, boundKeys) && p.lo >= p.hi:
		d.reportUnorderedBounds(keys["min"].value, name, arguments["min"], arguments["max"])
		return
	case strings.HasSuffix(string(dist), "_values") && p.lo <= 0:
		d.reportNonPositiveMin(keys["min"].value, name, arguments["min"], dist)
		return
	case p.sigma <= 0 || p.a <= 0 || p.b <= 0 || p.q.f <= 0:
		d.errorf(keys["distribution"].value, "parameter %q: sigma, a, b and q must be greater than 0", name)
		return
	}
	if (dist == "log_uniform" || dist == "q_log_uniform") && areValueBounds(p.lo, p.hi) {
		d.mistakef(keys["distribution"].value, "%s treats min and max of parameter %q as exponents of e, so its values would lie between %.4g and %.4g; "+
			"hint: write distribution: %[1]s_values", dist, name, math.Exp(p.lo), math.Exp(p.hi))
	} else if strings.HasSuffix(string(dist), "log_uniform") {
		d.warnf(keys["distribution"].value, "%s treats min and max of parameter %q as exponents of e; hint: if they are the bounds of the value itself, use %s_values", dist, name, dist)
	}
	p.dist, p.kind = dist, kindFloat
	if isRounded && p.q.isInt {
		p.kind = kindInt
	}
	var texts []string
	for _, key := range allowedKeys {
		texts = append(texts, key+" "+arguments[key].displayText())
	}
	p.boundsInFile = string(dist) + ", " + strings.Join(texts, ", ")
}

// decodeProbabilities decodes the probabilities of listed values.
func (d *decoder) decodeProbabilities(p *param, e entry) {
	name := p.name()
	if p.dist != Categorical {
		return // values was wrong, and has its own error
	}
	sum, sumOverValues := 0.0, 0.0
	for i, n := range e.value.Content {
		w, ok := d.decodeNumber(n, "a probability of parameter \""+name+`"`)
		if !ok {
			return
		}
		sum += w.f
		if i < len(p.values) {
			sumOverValues = sum
			p.cumulativeProbabilities = append(p.cumulativeProbabilities, sum)
		}
	}
	switch {
	case len(e.value.Content) == 0 || sumOverValues < min(sum, 1)-1e-5: // W&B then draws a value that does not exist, and fails
		d.errorf(e.value, "parameter %q has %d values and %d probabilities; hint: specify one probability per value", name, len(p.values), len(e.value.Content))
	case len(p.cumulativeProbabilities) < len(p.values):
		d.warnf(e.value, "parameter %q has %d values and %d probabilities; values without a probability are never drawn, as in W&B", name, len(p.values), len(p.cumulativeProbabilities))
	case sum < 1-1e-5:
		d.warnf(e.value, "the probabilities of parameter %q sum to %g, not to 1: its first value gets the rest, as in W&B", name, sum)
	case sum > 1+1e-5:
		d.warnf(e.value, "the probabilities of parameter %q sum to %g, not to 1: the part beyond 1 is ignored, as in W&B", name, sum)
	}
	p.dist = Weighted
}

// weightedQuantile returns the listed value at x.
func (p *param) weightedQuantile(x float64) any {
	i := slices.IndexFunc(p.cumulativeProbabilities, func(c float64) bool { return x < c })
	return p.values[max(i, 0)]
}
