package spec

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// Claim is something that the sweep's author expects of its results. A report compares it with the results.
type Claim struct {
	Text string // in the author's words
	Kind ClaimKind
	// Parameter is the dotted name of the parameter that the claim is about; empty for Near. For Best, Value is the
	// value that is expected to be best, and Than has the values that it is better than. Both are empty for other
	// kinds.
	Parameter string
	Value     any
	Than      []any
	// Metrics are the values that Near expects. Within is how far the measured values may be from them, or from each
	// other.
	Metrics []ExpectedValue
	Within  float64
	// Noise is by how much the metric differs between two seeds; 0 if that is not known. If it is known, even a
	// single trial can count as evidence.
	Noise float64
	// At has the parameter values that a trial must have to count.
	At sweeps.Params
	// DerivedParams names the parameters that the claim's file computes from others. They change with Parameter, which another sweep, such
	// as an imported one, may not know.
	DerivedParams []string
	// Cases has one grid point for each value of Parameter that the claim covers, and each combination of the parameters in Separate.
	// Finding them means expanding the grid, so Parse leaves both empty.
	Cases    []sweeps.Params
	Separate []string
}

// ExpectedValue is the value that a metric is expected to have.
type ExpectedValue struct {
	Metric string
	Value  float64
}

// ClaimKind says how a claim is compared with the results.
type ClaimKind string

// The kinds of claims, by their keys in the file.
const (
	Best            ClaimKind = "best"              // a value of a parameter is better than others
	LargerIsBetter  ClaimKind = "larger_is_better"  // the objective gets better as a parameter grows
	SmallerIsBetter ClaimKind = "smaller_is_better" // the objective gets better as a parameter falls
	NoEffect        ClaimKind = "no_effect"         // the objective is the same whatever a parameter is
	Near            ClaimKind = "near"              // metrics end near given values
)

var (
	claimKinds = []ClaimKind{Best, LargerIsBetter, SmallerIsBetter, NoEffect, Near}
	claimKeys  = []string{"claim", string(Best), string(LargerIsBetter), string(SmallerIsBetter), string(NoEffect), string(Near), "than", "within", "noise", "at"}
)

// decodeClaims decodes the claims key. Its mistakes keep a new sweep from running, but an old sweep with them can still be
// read.
func (d *decoder) decodeClaims(s *Spec, n *yaml.Node) []Claim {
	before := len(d.errs)
	var list []Claim
	if n.Kind != yaml.SequenceNode {
		d.errorf(n, "claims must be a list, not %s; hint: start each claim with a dash", describeNode(n))
	} else {
		for _, item := range n.Content {
			if c, ok := d.decodeClaim(s, resolveAlias(item)); ok {
				list = append(list, c)
			}
		}
	}
	d.submitErrors = append(d.submitErrors, d.errs[before:]...)
	d.errs = d.errs[:before]
	return list
}

func (d *decoder) decodeClaim(s *Spec, n *yaml.Node) (c Claim, ok bool) {
	before := len(d.errs)
	entries, ok := d.decodeMapping(n, "a claim")
	if !ok {
		return c, false
	}
	var kind entry
	for _, e := range entries {
		switch {
		case !slices.Contains(claimKeys, e.key):
			d.reportUnknownKey(e, "a claim", claimKeys)
		case slices.Contains(claimKinds, ClaimKind(e.key)) && kind.key != "":
			d.errorf(e.at, "a claim cannot have both %s and %s; hint: split it into two claims", kind.key, e.key)
		case slices.Contains(claimKinds, ClaimKind(e.key)):
			kind = e
		}
	}
	if text := valueOf(entries, "claim"); text != nil {
		c.Text, _ = d.decodeNonEmptyString(text, "the claim")
	} else {
		d.errorf(n, "the claim has no text; hint: add claim: followed by what you expect, in words")
	}
	if kind.key == "" {
		if len(d.errs) == before {
			d.errorf(n, "the claim has no check; hint: add best, larger_is_better, smaller_is_better, no_effect or near")
		}
		return c, false
	}
	c.Kind = ClaimKind(kind.key)
	for _, p := range s.Space.params {
		if p.dist == Derived {
			c.DerivedParams = append(c.DerivedParams, p.name())
		}
	}
	if at := valueOf(entries, "at"); at != nil {
		c.At, _ = d.decodeParamValues(s, at, "at")
	}
	for key, number := range map[string]*float64{"within": &c.Within, "noise": &c.Noise} {
		if n := valueOf(entries, key); n != nil {
			x, ok := d.decodeNumber(n, key)
			*number = x.f
			if ok && !(x.f > 0) {
				d.errorf(n, "%s must be greater than 0", key)
			}
		}
	}
	if valueOf(entries, "within") == nil && (c.Kind == NoEffect || c.Kind == Near) {
		d.errorf(n, "%s needs a tolerance; hint: add how much the values may differ, such as within: 0.01", c.Kind)
	}
	if than := valueOf(entries, "than"); than != nil && c.Kind != Best {
		d.errorf(than, "than requires best, because it lists the values that the best value is compared with")
	} else if than != nil {
		c.Than = d.decodeThan(than)
	}
	switch c.Kind {
	case Best:
		point, ok := d.decodeParamValues(s, kind.value, "best")
		if ok && len(point) != 1 {
			d.errorf(kind.value, "best must have one parameter and its value, as in best: {patch_size: 4}")
		}
		for name, v := range point {
			c.Parameter, c.Value = name, v
		}
	case Near:
		expected, _ := d.decodeMapping(kind.value, "near")
		for _, e := range expected {
			x, _ := d.decodeNumber(e.value, "the value of "+e.key)
			c.Metrics = append(c.Metrics, ExpectedValue{e.key, x.f})
		}
	default:
		if c.Parameter, ok = d.decodeNonEmptyString(kind.value, "the parameter"); ok {
			d.requireParameter(s, kind.value, c.Parameter)
		}
	}
	return c, len(d.errs) == before
}

// decodeParamValues decodes the values of some parameters.
func (d *decoder) decodeParamValues(s *Spec, n *yaml.Node, key string) (sweeps.Params, bool) {
	list, ok := d.decodePartialPoint(s, n, "", key)
	point := sweeps.Params{}
	for _, g := range list {
		point[s.Space.params[g.param].name()] = g.value
	}
	return point, ok
}

func (d *decoder) decodeThan(n *yaml.Node) (values []any) {
	v, ok := d.decodeValue(n)
	if list, is := v.([]any); is {
		return list
	}
	if ok {
		values = []any{v}
	}
	return values
}

// requireParameter reports an error for a name that is no parameter of the sweep.
func (d *decoder) requireParameter(s *Spec, n *yaml.Node, name string) {
	if !slices.Contains(s.Space.names(), name) {
		d.errorf(n, "there is no parameter %q%s", shorten(name), suggest.DidYouMean(name, s.Space.names()))
	}
}
