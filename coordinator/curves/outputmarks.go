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
	parsedMark  = sweeps.EveryMetric              // the step is outputMarks.selectedStep, and the value is 1 for outputMarks.isThinned
	lineMark    = sweeps.EveryMetric + "line"     // the step is the place, and the value is the result
	surplusMark = sweeps.EveryMetric + "surplus"  // the value is outputMarks.surplus
	droppedMark = sweeps.EveryMetric + "dropped " // followed by the name of a metric
)

// outputMarks are the facts about an attempt's output that are stored when it ends, so that queries need not parse the output again.
type outputMarks struct {
	// isParsed says that the unlisted metrics are stored. If a curve was thinned, it is exact only at selectedStep.
	isParsed, isThinned bool
	selectedStep        int64
	// hasResult says that the next fields are known. Releases up to 59b84696 did not store them.
	hasResult bool
	result    float64
	place     linePosition // of the result's line
	surplus   int          // how many more values of the objective than epochs the attempt has printed
	// droppedMetrics names the metrics from which a conversion has removed points. The attempt's checkpoint still has these points.
	droppedMetrics []string
}

func isMark(name string) bool { return strings.HasPrefix(name, sweeps.EveryMetric) }

// readMarks returns the marks of an attempt, and the summaries of its stored unlisted metrics.
func (c *Curves) readMarks(ref sweeps.AttemptRef) (m outputMarks, unlisted map[string]sweeps.Summary, err error) {
	stored, err := c.metrics.Summaries(unlistedRef(ref))
	if err != nil {
		return m, nil, err
	}
	parsed, line := stored[parsedMark], stored[lineMark]
	m = outputMarks{
		isParsed: parsed.Count > 0, isThinned: parsed.Last == 1, selectedStep: parsed.LastStep,
		hasResult: line.Count > 0, result: line.Last, place: line.LastStep, surplus: int(stored[surplusMark].Last),
	}
	for name := range stored {
		if metric, isDropped := strings.CutPrefix(name, droppedMark); isDropped {
			m.droppedMetrics = append(m.droppedMetrics, metric)
		}
	}
	slices.Sort(m.droppedMetrics)
	maps.DeleteFunc(stored, func(name string, _ sweeps.Summary) bool { return isMark(name) })
	return m, stored, nil
}

// storeMarks records the unlisted metrics of an attempt and its marks, except the dropped points, in one commit.
func (c *Curves) storeMarks(ref sweeps.AttemptRef, m outputMarks, unlisted curveSet) error {
	points := append(unlisted.replacementPoints(),
		sweeps.Point{Metric: lineMark, Step: m.place, Value: m.result, Anew: true},
		sweeps.Point{Metric: surplusMark, Value: float64(m.surplus), Anew: true})
	if m.isParsed {
		parsed := sweeps.Point{Metric: parsedMark, Step: m.selectedStep, Anew: true}
		if m.isThinned {
			parsed.Value = 1
		}
		points = append(points, parsed)
	}
	_, err := c.metrics.Append([]Batch{{Ref: unlistedRef(ref), First: AfterRecorded, Points: points}})
	return err
}

// storeDroppedMarks records points that a conversion has removed from the series of an attempt.
func (c *Curves) storeDroppedMarks(ref sweeps.AttemptRef, dropped []sweeps.Point) error {
	var points []sweeps.Point
	for _, p := range dropped {
		points = append(points, sweeps.Point{Metric: droppedMark + p.Metric, Step: p.Step, Value: p.Value})
	}
	return c.appendPoints(unlistedRef(ref), points)
}

// droppedPoints returns the points of a metric that storeDroppedMarks has recorded.
func (c *Curves) droppedPoints(ref sweeps.AttemptRef, metric string) ([]sweeps.Point, error) {
	return c.recordedSeries(unlistedRef(ref), droppedMark+metric)
}
