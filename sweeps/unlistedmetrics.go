package sweeps

import "iter"

// The limits on the metrics of a trial that are recorded although the sweep file does not name them.
const (
	MaxUnlisted       = 50
	MaxUnlistedPoints = 1000 // of each
)

// AtSelectedStep stands for a metric in a request for series. The answer has one point for each metric of a trial, including the
// unlisted ones: its value for the model that the trial is ranked by.
const AtSelectedStep = "*.at(best)"

// PrintedCurve is a metric in the output of an attempt.
type PrintedCurve struct {
	Metric string
	Unit   string // that the values have
	Points []Point
	Kind   MetricKind    // only MetricSetting and MetricRenamed
	Final  bool          // its only point is the value after another metric's curve
	Epochs int           // how many the script has printed
	Lines  []PrintedLine // only of the objective
	// MeanInputs are the values that a rule with `mean` has averaged.
	MeanInputs []float64
	// AtStartup says that it has one value, which follows no value of a listed metric on its stream.
	AtStartup bool
	// BeforeObjective says that its only value precedes all values of the objective on its stream.
	BeforeObjective bool
	TooManyNames    bool // the output has more names than a survey finds
}

// PrintedLine is a point, and where it was printed.
type PrintedLine struct {
	Point
	Text   string // the part of the line that is quoted
	Stream string
	End    int64 // the offset behind the line, or behind the document that it is a part of
	Place  int64 // the coordinator's reference to the text
}

// ThinEvenly returns at most [MaxUnlistedPoints] points of a curve, including the first, the last, and the latest one up to a step
// with its two neighbors, which [ValueAt] may need.
func ThinEvenly(points []Point, step int64) (kept []Point) {
	n := len(points)
	if n <= MaxUnlistedPoints {
		return points
	}
	selected := n - 1
	for selected > 0 && points[selected].Step > step {
		selected--
	}
	const parts = MaxUnlistedPoints - 4
	for i, p := range points {
		isNearSelected := selected-1 <= i && i <= selected+1
		startsPart := i*parts/n != (i-1)*parts/n
		if i == 0 || isNearSelected || i == n-1 || startsPart {
			kept = append(kept, p)
		}
	}
	return kept
}

// Span says where the points of a curve lie.
type Span struct{ First, Last, Count int64 }

// Add extends the span by the curve's next point.
func (s *Span) Add(p Point) {
	s.Count++
	if s.Count == 1 {
		s.First = p.Step
	}
	s.Last = p.Step
}

// meanStepGap returns the mean distance between the steps of a curve with several points.
func (s Span) meanStepGap() float64 { return float64(s.Last-s.First) / float64(s.Count-1) }

// OffsetFrom returns what to add to a step of another curve to get the same epoch in this one. If a script numbers its epochs from 0, a
// metric on a line without the epoch still counts its values from 1.
func (s Span) OffsetFrom(other Span) int64 {
	offset := s.Last - other.Last
	if min(s.First, other.First) != 0 || max(s.First, other.First) != 1 || s.First-other.First != offset {
		return 0
	}
	return offset
}

// ValueAt returns a metric's point for one of the objective's steps. A metric that is reported once applies to every step, and an objective
// that is reported once describes the end of the training. ok is false if the two curves count different things, such as batches and epochs.
func ValueAt(curve iter.Seq[Point], objective Span, step int64) (at Point, ok bool) {
	var own Span
	var last Point
	var near []Point // the latest point before the step, and those up to the next step
	for p := range curve {
		own.Add(p)
		last = p
		if p.Step < step {
			near = near[:0]
		}
		if p.Step <= step+1 {
			near = append(near, p)
		}
	}
	offset := own.OffsetFrom(objective)
	step, objective.Last = step+offset, objective.Last+offset
	for _, p := range near {
		if p.Step <= step {
			at, ok = p, true
		}
	}
	switch {
	case own.Count <= 1 || objective.Count <= 1:
		return last, own.Count > 0
	case float64(own.Last-objective.Last) > objective.meanStepGap(): // the metric runs far beyond the objective, so it counts something else
		return at, false
	case float64(objective.Last-own.Last) > own.meanStepGap(): // the metric ends early
		return at, own.Last == step // the script evaluates only when the objective improves
	}
	return at, ok && float64(step-at.Step) <= 2*own.meanStepGap()
}
