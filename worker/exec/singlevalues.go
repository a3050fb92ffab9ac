package exec

import (
	"math"
	"slices"

	"swath/trainer/protocol"
)

// Scripts report some metrics only once: a model's size when they start, or a score after the training. Every attempt reports them
// again, but a plain run has one value, and rankings, derived metrics and pruners treat two values as a curve. So such a series stays one
// value. A curve may also have had only one value so far. Its second value in the same attempt proves that, and brings the others back.
// The report and the history keep all values, so that each attempt can decide again.
//
// For example, if two attempts each print "parameters: 1200" before their first epoch, that is a startup value, and is recorded once. If a
// trial ends with "test accuracy: 0.8", and the trial that continues it with 0.9, that is a final value, and only 0.9 is recorded.

// singleValue describes a series that is recorded as one value, although several attempts have reported one.
type singleValue struct {
	Earlier int            `json:"earlier"` // how many values precede Point in the history
	Point   protocol.Point `json:"point"`   // the latest one, without its value
	Bits    uint64         `json:"bits"`    // of the value, because JSON has no NaN
}

// origin is the line that a value came from. It is zero for the attempt's own printed values, which no later value is compared with.
type origin struct {
	attempt, line int64 // attempt is the line at which the attempt resumed
	source        source
}

// source tells values apart whose order in the report is not that in which the script produced them.
type source struct{ printed, logged bool }

// mergeFirstValue returns the points to record for an attempt's first value of a metric, and whether they replace the series. earlier is the part
// of the inherited series that the value follows, and cut says that there was more.
func (c *curves) mergeFirstValue(earlier []PlacedPoint, current PlacedPoint, cut bool) (points []PlacedPoint, replace bool) {
	_, wasSingle := c.Single[current.Metric]
	delete(c.Single, current.Metric)
	hasOnePerAttempt := len(earlier) > 0 && len(slices.CompactFunc(slices.Clone(earlier), inOneAttempt)) == len(earlier)
	isStartup := hasOnePerAttempt && c.isStartupValue(earlier, current)
	staysSingle := isStartup || (hasOnePerAttempt && c.isFinalValue(earlier, current))
	if !staysSingle {
		if cut || wasSingle {
			return append(slices.Clip(earlier), current), true
		}
		return []PlacedPoint{current}, false
	}

	if c.Single == nil {
		c.Single = map[string]singleValue{}
	}
	withheld := singleValue{len(earlier), current.Point, math.Float64bits(current.Value)}
	withheld.Point.Value = 0
	c.Single[current.Metric] = withheld

	last := earlier[len(earlier)-1]
	isRecordedOnce := wasSingle || len(earlier) == 1
	// A plain run has the first attempt's value, unless the trial continues one with other parameters.
	isStillValid := last.line > c.Continued || last.Value == current.Value
	if isStartup && !cut && isRecordedOnce && isStillValid {
		return nil, false
	}
	if isStartup || current.statedPlace.Step != float64(current.Step) { // the step only counts values
		current.Step = earlier[0].Step
	}
	current.Rewound = false
	return []PlacedPoint{current}, true
}

// mergeLaterValue is mergeFirstValue for an attempt's later values.
func (c *curves) mergeLaterValue(current PlacedPoint) (points []PlacedPoint, replace bool) {
	first, wasSingle := c.Single[current.Metric]
	delete(c.Single, current.Metric)
	if !wasSingle || current.Anew {
		return []PlacedPoint{current}, current.Anew
	}
	first.Point.Value = math.Float64frombits(first.Bits)
	earlier := c.inheritedCurves()[current.Metric]
	return append(slices.Clip(earlier[:min(first.Earlier, len(earlier))]), PlacedPoint{Point: first.Point}, current), true
}

func inOneAttempt(a, b PlacedPoint) bool { return a.attempt == b.attempt }

// isStartupValue reports whether a value repeats what the script reports when it starts. The signs are an unchanged value, or a first
// value that preceded another metric's curve and a new one that is not ahead of that curve.
func (c *curves) isStartupValue(earlier []PlacedPoint, current PlacedPoint) bool {
	if isNextEpoch(earlier, current) && earlier[0].epoch() > 0 {
		return false
	}
	if !isNextEpoch(earlier, current) && current.Value == earlier[len(earlier)-1].Value {
		return true
	}
	first := earlier[0]
	for metric, curve := range c.inheritedCurves() {
		if metric == current.Metric || len(curve) == 0 {
			continue
		}
		begin, end := curve[0], curve[len(curve)-1]
		if first.statedPlace == protocol.Nowhere && current.statedPlace == protocol.Nowhere {
			isOrderKnown := first.source == begin.source
			isCurve := len(curve) > 1 && inOneAttempt(begin, curve[1])
			precedesCurve := isOrderKnown && first.line < begin.line && (isCurve || begin.statedPlace != protocol.Nowhere)
			if precedesCurve || (!isOrderKnown && isCurve) {
				return true
			}
			continue
		}
		orderToBegin, known := first.statedPlace.Compare(begin.statedPlace)
		if orderToEnd, _ := current.statedPlace.Compare(end.statedPlace); known && orderToBegin < 0 && orderToEnd <= 0 {
			return true
		}
	}
	return false
}

// isFinalValue reports whether a value replaces the evaluation with which a shorter trial ended. If each trial added a single epoch,
// nothing tells that evaluation from a curve, and the series stays a curve.
func (c *curves) isFinalValue(earlier []PlacedPoint, current PlacedPoint) bool {
	return earlier[len(earlier)-1].line < c.Continued && !isNextEpoch(earlier, current) && (c.Length == 0 || c.Length > int64(len(earlier))+1)
}

// isNextEpoch reports whether a series has a value for every epoch if it continues with p.
func isNextEpoch(earlier []PlacedPoint, p PlacedPoint) bool {
	last := earlier[len(earlier)-1].epoch()
	return last >= 0 && p.epoch() == last+1 && p.epoch() <= float64(len(earlier)+1)
}

// epoch returns the epoch that the script stated, or else the step; -1 for neither.
func (p PlacedPoint) epoch() float64 {
	if p.statedPlace.Epoch >= 0 {
		return p.statedPlace.Epoch
	}
	return p.statedPlace.Step
}
