package exec

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	"swath/trainer/protocol"
)

// A resumed attempt inherits the curves up to its checkpoint, but only the script knows where it continues. It may ignore the
// checkpoint, or load an older state than the worker assumed. So the first new value of each metric is compared with the inherited
// curve, and replaces the part that the script repeats. The report marks every line at which an attempt resumed, so the next attempt
// arrives at the same curves by reading it.
//
// For example, if the inherited curve has epochs 1 to 5 and the first new value is of epoch 4, the curve is "cut" after epoch 3. Cut or
// not, the metric is "joined" from then on, and its later values are appended.

// ResumeState is how an attempt has continued the curves that it inherited.
type ResumeState struct {
	Line   int64           `json:"line,omitempty"`   // the last line of the report at which an attempt resumed; 0 for none
	Joined map[string]bool `json:"joined,omitempty"` // the metrics that have had a value since
	// Restarted has the metrics whose whole curve was replaced, each with the number of values that it had.
	// The number is 0 if a single value was merely repeated, as it is by a script that evaluates the model that it has loaded.
	Restarted map[string]int `json:"restarted,omitempty"`
	// Continued is the last line at which a trial continued another one, and Length is as in [protocol.Record].
	Continued int64 `json:"continued,omitempty"`
	Length    int64 `json:"length,omitempty"`
	// Single has the metrics that the script seems to report only once; see singlevalues.go.
	Single map[string]singleValue `json:"single,omitempty"`
}

func (r ResumeState) clone() ResumeState {
	r.Joined, r.Restarted, r.Single = maps.Clone(r.Joined), maps.Clone(r.Restarted), maps.Clone(r.Single)
	return r
}

// StartedOver reports whether the script trained from the beginning although it had a checkpoint. A single value of another metric than
// the objective proves nothing, because scripts log constants at every start.
func (r ResumeState) StartedOver(objective string) bool {
	for metric, values := range r.Restarted {
		if metric == objective || values > 1 {
			return true
		}
	}
	return false
}

// ProvesRestart is StartedOver without the case that a script which resumed correctly can also cause.
func (r ResumeState) ProvesRestart(objective string) bool {
	return r.StartedOver("") || r.Restarted[objective] > 0
}

// PlacedPoint is a point, and where the training was when the script printed it.
type PlacedPoint struct {
	protocol.Point
	Place       protocol.Place
	statedPlace protocol.Place // like Place, but a reported value has its epoch, and no step that only counts values
	origin
}

// Line returns the point's line in the report; 0 if the attempt itself printed it.
func (p PlacedPoint) Line() int64 { return p.line }

// placePoint returns a point that the reader of a stream has just found.
func (t *Tail) placePoint(stream int, p protocol.Point) PlacedPoint {
	at := t.streams[stream].Place(p)
	return PlacedPoint{Point: p, Place: at, statedPlace: at}
}

// curves is the state with which a Tail joins new values to inherited curves.
type curves struct {
	ResumeState
	follower *Follower
	// A Tail may begin anywhere, so it has the inherited curves read by another Tail, whose history is not nil.
	replay  *Tail
	history map[string][]PlacedPoint
	err     error // of replay
	shifts  map[string]stepShift
}

// stepShift corrects the steps of the points that were numbered together with one that has cut an inherited curve, up to a step.
type stepShift struct{ offset, lastStep int64 }

// spliceRecord is splice for the points of a line of the report.
func (t *Tail) spliceRecord(rec protocol.Record, points []protocol.Point) []protocol.Point {
	if t.curves.Line > 0 || t.curves.history != nil {
		from := origin{t.curves.Line, rec.Line, source{rec.Printed, rec.Logged}}
		points = t.splice(points, func(p protocol.Point) PlacedPoint {
			if rec.Printed {
				return PlacedPoint{p, rec.Place, rec.Place, from}
			}
			return PlacedPoint{p, protocol.Place{Epoch: -1, Step: float64(p.Step)}, rec.Place, from}
		})
	}
	if rec.Resumed {
		t.curves.Line = rec.Line
		t.curves.Joined = nil
		t.curves.Restarted = nil
	}
	if rec.Continued {
		t.curves.Continued, t.curves.Length = rec.Line, rec.Length
	}
	return points
}

// splice returns the points to record for the values of a line. Where a value cuts an inherited curve, the rest of the curve is sent again.
func (t *Tail) splice(points []protocol.Point, place func(protocol.Point) PlacedPoint) []protocol.Point {
	c := &t.curves
	if c.Line == 0 && c.history == nil {
		return points
	}
	var spliced []protocol.Point
	for _, p := range points {
		own := place(p)
		isFirst := c.Line > 0 && !c.Joined[p.Metric] && !p.Anew
		earlier, cut := t.joinInheritedCurve(&own)
		var recorded []PlacedPoint
		var replace bool
		if isFirst {
			if !cut {
				earlier = c.inheritedCurves()[p.Metric]
			}
			recorded, replace = c.mergeFirstValue(earlier, own, cut)
		} else {
			recorded, replace = c.mergeLaterValue(own)
		}
		for i, next := range recorded {
			next.Anew = replace && i == 0
			spliced = append(spliced, next.Point)
		}
		if c.history != nil {
			if cut || p.Anew {
				c.history[p.Metric] = slices.Clip(earlier)
			}
			c.history[p.Metric] = append(c.history[p.Metric], own)
		}
	}
	return spliced
}

// joinInheritedCurve compares the first new value of a metric with the inherited curve. If the value repeats a part of the curve, it corrects
// its step and returns the points before that part.
func (t *Tail) joinInheritedCurve(p *PlacedPoint) (kept []PlacedPoint, cut bool) {
	c := &t.curves
	if shift, has := c.shifts[p.Metric]; has {
		if p.Step == shift.lastStep {
			delete(c.shifts, p.Metric)
		}
		p.Step = max(p.Step+shift.offset, int64(p.Place.Step))
		t.choice.Rewind(p.Metric, p.Step)
	}

	if c.Line == 0 || c.Joined[p.Metric] {
		return nil, false
	}
	if c.Joined == nil {
		c.Joined = map[string]bool{}
	}
	c.Joined[p.Metric] = true
	if p.Anew || p.Result {
		return nil, false
	}
	curve := c.inheritedCurves()[p.Metric]
	cutIndex := firstRepeatedIndex(curve, *p)
	if cutIndex == len(curve) {
		return nil, false
	}

	// The script repeats the curve from there on.
	originalStep := p.Step
	if order, _ := curve[cutIndex].Place.Compare(p.Place); order == 0 || float64(p.Step) != p.Place.Step {
		p.Step = curve[cutIndex].Step
	}
	if last := t.choice.Steps()[p.Metric]; p.line == 0 && last != originalStep { // the point has waited for the next one
		c.shifts[p.Metric] = stepShift{p.Step - originalStep, last}
	}
	t.choice.Rewind(p.Metric, p.Step)
	p.Rewound = false
	if cutIndex == 0 {
		if c.Restarted == nil {
			c.Restarted = map[string]int{}
		}
		c.Restarted[p.Metric] = len(curve)
		if len(curve) == 1 && curve[0].Value == p.Value {
			c.Restarted[p.Metric] = 0
		}
	}
	return curve[:cutIndex], true
}

// firstRepeatedIndex returns the index of the first point of a curve that a training repeats if it continues with p; the curve's length for none.
func firstRepeatedIndex(curve []PlacedPoint, p PlacedPoint) int {
	if len(curve) > 1 && p.Place == protocol.Nowhere {
		// Without steps, the only evidence is that a seeded training reproduces its first value.
		same := func(other PlacedPoint) bool { return other.Value == p.Value }
		if same(curve[0]) && !slices.ContainsFunc(curve[1:], same) {
			return 0
		}
		return len(curve)
	}
	first := len(curve)
	ahead := false
	for i, earlier := range curve {
		if back, _ := earlier.Place.Compare(curve[max(i-1, 0)].Place); back < 0 {
			return len(curve) // the numbers go back within a training, as with folds
		}
		if order, ok := earlier.Place.Compare(p.Place); ok && order >= 0 {
			first = min(first, i)
			ahead = ahead || order > 0
		}
	}
	if !ahead && first < len(curve)-1 {
		return len(curve) // an epoch has several values, and the training may have resumed in the middle of it
	}
	return first
}

// inheritedCurves returns the curves up to the line at which the attempt resumed.
func (c *curves) inheritedCurves() map[string][]PlacedPoint {
	if c.history != nil {
		return c.history
	}
	if c.replay == nil {
		replay, err := c.follower.Tail(Position{})
		if err != nil {
			c.err = err
			return nil
		}
		c.replay = replay
		replay.curves.history = map[string][]PlacedPoint{}
	}
	for c.replay.curves.Line < c.Line {
		rec, err := c.replay.report.Next()
		if errors.Is(err, io.EOF) {
			return nil // the script has truncated the report
		}
		if err != nil {
			c.err = err
			return nil
		}
		c.replay.applyRecord(rec)
	}
	return c.replay.curves.history
}

// freeInheritedIfJoined frees the inherited curves once all have been joined. It returns the error of reading them.
func (c *curves) freeInheritedIfJoined() error {
	if c.replay == nil {
		return c.err
	}
	for metric := range c.replay.curves.history {
		if !c.Joined[metric] {
			return c.err
		}
	}
	return cmp.Or(c.err, c.close())
}

func (c *curves) close() error {
	replay := c.replay
	c.replay = nil
	if replay == nil {
		return nil
	}
	return replay.Close()
}

// PositionAt returns the position behind the points that the attempt had at a moment.
func (f *Follower) PositionAt(then Moment) (Position, error) {
	t, err := f.Tail(Position{})
	if err != nil {
		return Position{}, err
	}
	defer func() { _ = t.Close() }() // opened for reading
	t.report.Until(then.Report)
	t.streams[0].TruncateAt(then.PrintedBy)
	t.streams[1].TruncateAt(then.ErrorsBy)
	for {
		if b, err := t.Read(pointsBatch); err != nil || len(b.Points) == 0 {
			return t.lastPosition, err
		}
	}
}

// pointsBatch is how many points are read at a time where they are not kept.
const pointsBatch = 1000

// HasPointsAfter reports whether the attempt has reported or printed a metric after a moment. The values of
// loggers reach the report late, so they count only if they were logged after the given time.
func (f *Follower) HasPointsAfter(after Moment, since time.Time) (bool, error) {
	from, err := f.PositionAt(after)
	if err != nil {
		return false, err
	}
	rest, err := f.Tail(from)
	if err != nil {
		return false, err
	}
	defer func() { _ = rest.Close() }() // opened for reading
	for {
		b, err := rest.Read(pointsBatch)
		if err != nil || len(b.Points) == 0 {
			return false, err
		}
		for _, p := range b.Points {
			if logged, _ := b.Next.UnprintedSource(p.Metric); logged == "" || p.Time.After(since) {
				return true, nil
			}
		}
	}
}
