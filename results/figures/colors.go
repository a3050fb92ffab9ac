package figures

import (
	"slices"

	"swath/results"
	"swath/results/plot"
)

// ShareColors gives a value the same color in the figures of several sweeps, unless the sweeps together have more values than there are colors.
func ShareColors(list []*Data) {
	for _, d := range list {
		d.colorPeers = list
	}
}

// assignStyles chooses how to distinguish the series from index from on. Compared values get the colors, as in the other figures.
// Otherwise the values of one parameter get colors, which are brighter for larger numbers, and those of a second one get kinds of line.
func (d Data) assignStyles(f *plot.Figure, from int, by []string, groups []trialGroup, isRanked bool) {
	series := f.Series[from:]
	hueParams := d.hueParams(by, groups, isRanked)
	others := slices.DeleteFunc(slices.Clone(by), func(name string) bool { return slices.Contains(hueParams, name) })
	seriesWithHue := map[int]int{}
	for i := range series {
		s := &series[i]
		if hueParams != nil {
			s.Hue = d.hueOf(f, hueParams, groups[i].selectParams(by, hueParams).values)
		}
		switch {
		case hueParams == nil, len(others) == 0 && !f.Ordered:
			s.Style = i
		case len(others) == 1 && !isRanked && len(d.distinctValues(others[0])) <= plot.LineStyles:
			s.Style = placeAmong(d.distinctValues(others[0]), groups[i].selectParams(by, others).values[0])
		default:
			s.Style = seriesWithHue[s.Hue]
		}
		seriesWithHue[s.Hue]++
	}
}

// hueParams returns the parameters whose values get the colors of curves; nil if each curve gets its own.
func (d Data) hueParams(by []string, groups []trialGroup, isRanked bool) []string {
	compared := d.conclusion().ComparedParams()
	if len(compared) > 0 && !slices.ContainsFunc(compared, func(name string) bool { return !slices.Contains(by, name) }) {
		curves, most := map[string]int{}, 0
		for _, group := range groups {
			key := valueKey(group.selectParams(by, compared).values)
			curves[key]++
			most = max(most, curves[key])
		}
		if most <= plot.LineStyles { // more curves of one color could not be told apart
			return compared
		}
	}
	switch {
	case isRanked || len(by) == 0 || len(by) > 2:
		return nil
	case len(by) == 2 && len(d.distinctValues(by[1])) > len(d.distinctValues(by[0])):
		return by[1:]
	}
	return by[:1]
}

// placeAmong returns the position of a value among others, or their number if it is none of them.
func placeAmong(values []any, v any) int {
	if i := slices.IndexFunc(values, func(other any) bool { return results.CompareValues(v, other) == 0 }); i >= 0 {
		return i
	}
	return len(values)
}

// hueOf returns the hue that the values of some parameters have in all figures, and gives f the colors of these parameters.
func (d Data) hueOf(f *plot.Figure, names []string, values []any) int {
	all := d.coloredValues(names)
	hue := 1 + placeAmong(all, asOneValue(values))
	f.Ordered = slices.ContainsFunc(all, func(v any) bool { _, is := results.AsNumber(v); return is })
	f.HueCount = max(f.HueCount, len(all), hue)
	return hue
}

// coloredValues returns the values of some parameters in the order of their colors.
func (d Data) coloredValues(names []string) []any {
	own := d.combinedValues(names)
	all := slices.Clone(own)
	for _, peer := range d.colorPeers {
		if values := peer.combinedValues(names); len(values) <= plot.Colors { // a sampled range does not take colors from a grid
			all = append(all, values...)
		}
	}
	slices.SortFunc(all, results.CompareValues)
	all = slices.CompactFunc(all, func(a, b any) bool { return results.CompareValues(a, b) == 0 })
	if len(all) > plot.Colors {
		return own
	}
	return all
}

// combinedValues returns the distinct values of a parameter, or the combinations of several as lists.
func (d Data) combinedValues(names []string) (values []any) {
	if len(names) == 1 {
		return d.distinctValues(names[0])
	}
	for _, group := range d.sortedGroups(names) {
		if slices.ContainsFunc(group.values, func(v any) bool { return v != nil }) {
			values = append(values, group.values)
		}
	}
	return values
}

func asOneValue(values []any) any {
	if len(values) == 1 {
		return values[0]
	}
	return values
}
