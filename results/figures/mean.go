package figures

import (
	"fmt"
	"math"
	"slices"

	"swath/results"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Mean is the mean of curves, with the spread around it.
type Mean struct {
	Points         []plot.Point
	Spread         []plot.Span // empty for a single curve
	Trials         int         // whose curves count
	Configurations int         // of these trials
	OmittedTrials  int         // finished trials whose curves do not count
}

const maxSteps = 250 // at which a mean is computed

// Mean returns the mean of the trials' curves, computed as in the summary: first of the seeds of each configuration, then of the configurations. The same
// trials count at each step, so the mean does not jump where a trial ends. It ends where the first of them does.
func (s Spread) Mean(configurations spec.Configurations, rows []*results.Row, points map[int64][]plot.Point) (m Mean) {
	rows, m.OmittedTrials = trialsForMean(rows, points)
	var groups [][][]plot.Point // the curves of each configuration
	place := map[string]int{}
	var steps []float64
	for _, r := range rows {
		key := configurations.Key(r.Params)
		at, known := place[key]
		if !known {
			at = len(groups)
			place[key] = at
			groups = append(groups, nil)
		}
		groups[at] = append(groups[at], points[r.Index])
		for _, p := range points[r.Index] {
			steps = append(steps, p.X)
		}
	}
	m.Trials, m.Configurations = len(rows), len(groups)
	if m.Trials == 1 {
		m.Points = points[rows[0].Index]
		return m
	}
	slices.Sort(steps)
	steps = results.EvenlySpaced(slices.Compact(steps), maxSteps)
	read := make([][]int, len(groups)) // how far each curve was read
	for i, curves := range groups {
		read[i] = make([]int, len(curves))
	}
	for i, step := range steps {
		to := step // the mean of a curve's points up to the next step stands for them
		if i+1 < len(steps) {
			to = math.Nextafter(steps[i+1], 0)
		}
		var means, values []float64
		complete := true
		for j, curves := range groups {
			values = nil
			for k, c := range curves {
				v, ok := meanOrInterpolatedValue(c, &read[j][k], step, to)
				values = append(values, v)
				complete = complete && ok
			}
			mean, _, _ := results.MeanWithInterval(values)
			means = append(means, mean)
		}
		if !complete {
			continue
		}
		if len(groups) == 1 { // then the spread is that of the seeds
			means = values
		}
		mean, low, high, ok := s.centerAndBand(means)
		m.Points = append(m.Points, plot.Point{X: step, Y: mean})
		if ok {
			m.Spread = append(m.Spread, plot.Span{X: step, Low: low, High: high})
		}
	}
	return m
}

// trialsForMean returns the trials whose curves count in a mean, and how many finished ones do not. Running trials count only while none has finished.
// Those that diverged or were stopped early count only if all did, and none counts that ended before nine tenths of the longest curve.
func trialsForMean(rows []*results.Row, points map[int64][]plot.Point) (kept []*results.Row, omitted int) {
	anyFinished := false
	for _, r := range rows {
		if len(points[r.Index]) > 0 && r.State != sweeps.TrialFailed && !r.IsDiscarded() {
			kept = append(kept, r)
			anyFinished = anyFinished || r.State == sweeps.TrialFinished
		}
	}
	if !anyFinished {
		return kept, 0
	}
	dropUnlessAll := func(matches func(r *results.Row) bool) {
		if some := slices.DeleteFunc(slices.Clone(kept), matches); len(some) > 0 {
			kept = some
		}
	}
	dropUnlessAll(func(r *results.Row) bool { return r.State != sweeps.TrialFinished })
	all := len(kept)
	dropUnlessAll(func(r *results.Row) bool { c := points[r.Index]; return sweeps.IsDiverged(c[len(c)-1].Y) })
	dropUnlessAll((*results.Row).IsStoppedEarly)
	ends := map[int64]float64{}
	longest := 0.0
	for _, r := range kept {
		for _, p := range points[r.Index] {
			if !sweeps.IsDiverged(p.Y) {
				ends[r.Index] = p.X
			}
		}
		longest = max(longest, ends[r.Index])
	}
	dropUnlessAll(func(r *results.Row) bool { return ends[r.Index] < 0.9*longest })
	return kept, all - len(kept)
}

// meanOrInterpolatedValue returns the mean of a curve's points from a step to another. If there are none, it interpolates between the points around them. at keeps
// the position in the curve for the next call.
func meanOrInterpolatedValue(curve []plot.Point, at *int, from, to float64) (float64, bool) {
	for *at < len(curve) && curve[*at].X < from {
		*at++
	}
	sum, n := 0.0, 0
	for i := *at; i < len(curve) && curve[i].X <= to; i++ {
		sum += curve[i].Y
		n++
	}
	switch {
	case n > 0:
		return sum / float64(n), !math.IsNaN(sum)
	case *at == 0 || *at == len(curve):
		return 0, false
	}
	a, b := curve[*at-1], curve[*at]
	part := (from - a.X) / (b.X - a.X)
	return a.Y + part*(b.Y-a.Y), !math.IsNaN(a.Y) && !math.IsNaN(b.Y)
}

// sampleSizeText says what the lines average: 3 trials, or 2 to 4 configurations. It is empty if each is a single curve.
func sampleSizeText(means []Mean) string {
	trials, configurations := []int{}, []int{}
	for _, m := range means {
		if m.Trials > 0 {
			trials = append(trials, m.Trials)
			configurations = append(configurations, m.Configurations)
		}
	}
	if len(trials) == 0 {
		return ""
	}
	counts, unit := configurations, "configurations"
	if slices.Max(configurations) == 1 {
		counts, unit = trials, "trials"
	}
	switch {
	case slices.Max(counts) == 1:
		return ""
	case slices.Min(counts) < slices.Max(counts):
		return fmt.Sprintf("%d to %d %s", slices.Min(counts), slices.Max(counts), unit)
	default:
		return fmt.Sprintf("%d %s", counts[0], unit)
	}
}
