package spec

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Label is the display name of a parameter or metric in figures and tables.
type Label struct {
	Text, Unit string
	Factor     float64 // by which the values of a metric are multiplied, such as 100 for a percentage; else 1
}

// Labels are the labels by name.
type Labels map[string]Label

var labelKeys = []string{"text", "unit", "factor"}

// Of returns the label with its unit, and the factor of the values. A name without a label stands for itself.
func (l Labels) Of(name string) (text string, factor float64) {
	label, ok := l[strings.TrimPrefix(name, "best.")]
	switch {
	case !ok:
		return name, 1
	case label.Unit != "":
		return label.Text + " (" + label.Unit + ")", label.Factor
	default:
		return label.Text, label.Factor
	}
}

// OfList returns the labels of names that are separated by commas.
func (l Labels) OfList(names string) string {
	list := strings.Split(names, ", ")
	for i, name := range list {
		list[i], _ = l.Of(name)
	}
	return strings.Join(list, ", ")
}

// decodeLabels decodes the labels key. Mistakes are warnings, because no trial depends on a label, and earlier versions took any value.
func (d *decoder) decodeLabels(s *Spec, n *yaml.Node) Labels {
	before := len(d.errs)
	entries, _ := d.decodeMapping(n, "labels")
	found := Labels{}
	for _, e := range entries {
		label := Label{Text: e.key, Factor: 1}
		if e.value.Kind != yaml.MappingNode {
			label.Text, _ = d.decodeNonEmptyString(e.value, "the label of "+e.key)
			found[e.key] = label
			continue
		}
		parts, _ := d.decodeMapping(e.value, "the label of "+e.key)
		for _, part := range parts {
			switch part.key {
			case "text":
				label.Text, _ = d.decodeNonEmptyString(part.value, "text")
			case "unit":
				label.Unit, _ = d.decodeNonEmptyString(part.value, "unit")
			case "factor":
				x, ok := d.decodeNumber(part.value, "factor")
				label.Factor = x.f
				switch {
				case ok && !(x.f > 0):
					d.errorf(part.value, "factor must be greater than 0")
				case slices.ContainsFunc(s.Space.Parameters(), func(p ParameterInfo) bool { return p.Name == e.key }):
					d.errorf(part.value, "factor applies only to metrics; parameter values are always shown unscaled")
				}
			default:
				d.reportUnknownKey(part, "a label", labelKeys)
			}
		}
		found[e.key] = label
	}
	if len(d.errs) > before {
		d.downgradeToWarnings(before, "")
		return nil
	}
	return found
}
