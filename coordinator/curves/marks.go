package curves

import (
	"maps"
	"slices"
	"strings"

	"swath/sweeps"
)

// Marks are stored as points among an attempt's unlisted metrics, under names that no script can print. Released homes have these names,
// and only this file knows them.
const (
	parsedMark  = sweeps.EveryMetric              // the step is marks.selectedStep, and the value is 1 for marks.isThinned
	lineMark    = sweeps.EveryMetric + "line"     // the step is the place, and the value is the result
	surplusMark = sweeps.EveryMetric + "surplus"  // the value is marks.surplus
	droppedMark = sweeps.EveryMetric + "dropped " // followed by the name of a metric
)

// marks are the facts about an attempt's output that are stored when it ends, so that queries need not parse the output again.
type marks struct {
	// isParsed says that the unlisted metrics are stored. If a curve was thinned, it is exact only at selectedStep.
	isParsed, isThinned bool
	selectedStep        int64
	// hasResult says that the next fields are known. Releases up to 59b84696 did not store them.
	hasResult bool
	result    float64
	place     linePlace // of the result's line
	surplus   int       // how many more values of the objective than epochs the attempt has printed
	// dropped names the metrics from which a conversion has removed points. The attempt's checkpoint still has these points.
	dropped []string
}

func isMark(name string) bool { return strings.HasPrefix(name, sweeps.EveryMetric) }

// readMarks returns the marks of an attempt, and the summaries of its stored unlisted metrics.
func (c *Curves) readMarks(ref sweeps.AttemptRef) (m marks, unlisted map[string]sweeps.Summary, err error) {
	stored, err := c.metrics.Summaries(unlistedOf(ref))
	if err != nil {
		return m, nil, err
	}
	parsed, line := stored[parsedMark], stored[lineMark]
	m = marks{
		isParsed: parsed.Count > 0, isThinned: parsed.Last == 1, selectedStep: parsed.LastStep,
		hasResult: line.Count > 0, result: line.Last, place: line.LastStep, surplus: int(stored[surplusMark].Last),
	}
	for name := range stored {
		if metric, isDropped := strings.CutPrefix(name, droppedMark); isDropped {
			m.dropped = append(m.dropped, metric)
		}
	}
	slices.Sort(m.dropped)
	maps.DeleteFunc(stored, func(name string, _ sweeps.Summary) bool { return isMark(name) })
	return m, stored, nil
}

// storeMarks records the unlisted metrics of an attempt and its marks, except the dropped points, in one commit.
func (c *Curves) storeMarks(ref sweeps.AttemptRef, m marks, unlisted curveSet) error {
	points := append(unlisted.replacements(),
		sweeps.Point{Metric: lineMark, Step: m.place, Value: m.result, Anew: true},
		sweeps.Point{Metric: surplusMark, Value: float64(m.surplus), Anew: true})
	if m.isParsed {
		parsed := sweeps.Point{Metric: parsedMark, Step: m.selectedStep, Anew: true}
		if m.isThinned {
			parsed.Value = 1
		}
		points = append(points, parsed)
	}
	_, err := c.metrics.Append([]Batch{{Ref: unlistedOf(ref), First: Behind, Points: points}})
	return err
}

// storeDropped records points that a conversion has removed from the series of an attempt.
func (c *Curves) storeDropped(ref sweeps.AttemptRef, dropped []sweeps.Point) error {
	var points []sweeps.Point
	for _, p := range dropped {
		points = append(points, sweeps.Point{Metric: droppedMark + p.Metric, Step: p.Step, Value: p.Value})
	}
	return c.appendPoints(unlistedOf(ref), points)
}

// droppedPoints returns the points of a metric that storeDropped has recorded.
func (c *Curves) droppedPoints(ref sweeps.AttemptRef, metric string) ([]sweeps.Point, error) {
	return c.recordedSeries(unlistedOf(ref), droppedMark+metric)
}
