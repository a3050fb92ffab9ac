package figures

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"swath/results/plot"
	"swath/sweeps"
)

// MaxLines limits the curves in a figure of several metrics.
const MaxLines = 9

// Part is a figure that shares its axes with others.
type Part struct {
	Name string // of the metric or the sweep
	Figure
}

// Overlay puts charts on the same axes. Each part has its own kinds of line, and a configuration has the same color in all of them.
func Overlay(parts []Part) Figure {
	var out plot.Figure
	hues := map[string]int{}
	var captions, labels []string
	hasSteps := slices.ContainsFunc(parts, func(part Part) bool {
		f, is := part.Drawing.(plot.Figure)
		return is && f.X.Label == sweeps.UnitStep
	})
	for i, part := range parts {
		f, is := part.Drawing.(plot.Figure)
		if !is {
			continue
		}
		if i == 0 {
			out = plot.Figure{X: f.X, Y: f.Y, Legend: f.Legend, Ordered: f.Ordered, HueCount: f.HueCount}
		}
		if f.X.Label == sweeps.UnitEpoch && hasSteps { // epochs are steps too, but steps are no epochs
			out.X.Label = sweeps.UnitStep
			part.Caption = strings.Replace(part.Caption, byUnit(sweeps.UnitEpoch), byUnit(sweeps.UnitStep), 1)
		}
		if !slices.Contains(labels, f.Y.Label) {
			labels = append(labels, f.Y.Label)
		}
		f.Series = slices.DeleteFunc(slices.Clone(f.Series), func(s plot.Series) bool { return s.Background })
		lines := map[int]string{} // the labels, by the hue within the part
		styles := map[int][]int{} // likewise
		for j, s := range f.Series {
			hue := cmp.Or(s.Hue, j+1)
			lines[hue] += s.Label
			if s.Line && !slices.Contains(styles[hue], s.Style) {
				styles[hue] = append(styles[hue], s.Style)
			}
		}
		for j, s := range f.Series {
			label := cmp.Or(lines[cmp.Or(s.Hue, j+1)], part.Name)
			if hues[label] == 0 {
				hues[label] = unusedHue(&out, s.Hue)
			}
			place := max(slices.Index(styles[cmp.Or(s.Hue, j+1)], s.Style), 0) // curves of one color stay distinguishable
			s.Hue, s.Style = hues[label], i+place*len(parts)
			if s.Label != "" || (len(lines) == 1 && s.Line) {
				s.Label = strings.TrimPrefix(s.Label+", "+part.Name, ", ")
			}
			out.Series = append(out.Series, s)
		}
		out.X.Log = len(out.X.Names) == 0 && (out.X.Log || f.X.Log)
		out.Y.Log = out.Y.Log && f.Y.Log
		captions = append(captions, part.Caption)
	}
	out.Y.Label = strings.Join(labels, ", ")
	unit := sweeps.UnitStep // also if the axis has a label
	if out.X.Label == sweeps.UnitEpoch {
		unit = out.X.Label
	}
	return Figure{out, joinCaptions(captions, byUnit(unit))}
}

// unusedHue returns the hue for a new label in f. A value keeps the hue that it has in other figures, unless a value of another sweep
// has taken it.
func unusedHue(f *plot.Figure, own int) int {
	last := f.HueCount
	isFree := 0 < own && own <= f.HueCount
	for _, s := range f.Series {
		last = max(last, s.Hue)
		isFree = isFree && s.Hue != own
	}
	if isFree {
		return own
	}
	f.Ordered, f.HueCount = false, 0
	return last + 1
}

// joinCaptions makes one caption of several. Captions of curves that differ only in the metric become one sentence. by follows
// the metric in those.
func joinCaptions(captions []string, by string) string {
	var metrics []string
	var shared string
	for i, caption := range captions {
		metric, rest, curves := strings.Cut(caption, by)
		if !curves || (i > 0 && rest != shared) {
			return strings.Join(captions, " ")
		}
		if sweep, name, hasSweep := strings.Cut(metric, ": "+curvesCaptionStart); hasSweep {
			metric = name + " of " + sweep
		}
		metrics = append(metrics, strings.TrimPrefix(metric, curvesCaptionStart))
		shared = rest
	}
	if n := len(metrics) - 1; n > 0 {
		return curvesCaptionStart + strings.Join(metrics[:n], ", ") + " and " + metrics[n] + by + shared
	}
	return strings.Join(captions, "")
}

// CanShareAxes reports whether there are few curves, over similar steps, and with values of a similar size.
func CanShareAxes(parts []Part) bool {
	lines := 0
	var sizes, steps []float64
	for _, part := range parts {
		size, last := 0.0, 0.0
		for _, series := range part.Drawing.(plot.Figure).Series {
			lines++
			if series.Background {
				return false
			}
			for _, p := range series.Points {
				size, last = max(size, math.Abs(p.Y)), max(last, p.X)
			}
		}
		sizes = append(sizes, size)
		steps = append(steps, last)
	}
	return lines <= MaxLines && slices.Max(sizes) <= 30*slices.Min(sizes) && slices.Max(steps) <= 2*slices.Min(steps)
}
