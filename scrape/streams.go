package scrape

import (
	"math"
	"slices"

	"swath/trainer/protocol"
)

// A script may print its curve and log its test score, or the other way around. Nothing tells the order of the two streams, and standard
// output is read first and ranks higher. So the final value is recognized by being alone on its stream.

// otherStream has the values of a metric on the stream that does not have its series. It is replaced and never changed.
type otherStream struct {
	Values []deferredValue `json:"values,omitempty"`
	Stage  stage           `json:"stage,omitzero"` // of the first
	Many   bool            `json:"many,omitempty"` // they are too many for final values
}

// isOnOtherStream reports whether a value is an evaluation on standard error, while the series is on standard output.
func (s *Source) isOnOtherStream(v *Value) bool {
	return v.canBeFinal() && v.Kind >= Whole && s.Values > 0 && s.Form&OnStdout != 0 && v.Form&OnStdout == 0 && !s.Continued
}

// recordOtherStream notes such a value, which does not count. But if the series is a single value, and standard error has a curve, they change places.
func (c *Choice) recordOtherStream(points []protocol.Point, s *Source, v *Value) []protocol.Point {
	other := s.OtherStream
	hasAdvanced := len(other.Values) > 0 && v.stage.isAfter(other.Stage)
	isCurve := hasAdvanced && other.Stage.isKnown() && v.compareRank(other.Values[0].Kind, other.Values[0].Form) == 0
	if isCurve && s.Values == 1 {
		single := deferredValue{summary: summary{Place: s.First, Unit: s.Unit, Bits: s.PrintedCurve.First}, IsTest: s.Cadence.Stage.Test != 0 || s.Kind == Test}
		*s = Source{Logger: s.Logger, OtherStream: otherStream{Values: append([]deferredValue{single}, s.Cadence.DeferredValues...)}}
		delete(c.steps, v.Metric)
		first := len(points)
		for _, w := range other.Values {
			earlier := w.value(v.Metric, w.Kind)
			earlier.stage = other.Stage
			earlier.mayBeDeferred = true
			points = c.appendPoints(points, s, earlier)
		}
		points[first].Anew = true
		return c.appendPoints(points, s, v)
	}
	switch {
	case other.Many: // none of them is a final value
	case len(other.Values) == maxDeferred, hasAdvanced:
		s.OtherStream = otherStream{Many: true}
	case !math.IsNaN(v.Number):
		w := deferredValue{summary: v.summary(), Kind: v.Kind, IsTest: v.stage.Test != 0 || v.Kind == Test, Epoch: v.stage.Epoch}
		s.OtherStream = otherStream{Values: append(slices.Clip(other.Values), w), Stage: v.stage}
	}
	return points
}
