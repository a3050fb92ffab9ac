package web

import (
	"fmt"
	"net/http"
	"time"

	"swath/coordinator"
	"swath/sweeps"
)

// curvesHeader lists the curves and their lengths. Three columns follow: the steps of all curves, their values, and
// their times in seconds since the attempt began.
type curvesHeader struct {
	Curves []curveHeader `json:"curves"`
}

type curveHeader struct {
	Index          int64 `json:"index"`
	Points         int   `json:"points"`
	RecordedPoints int64 `json:"all"` // how many points were recorded, before the curve was thinned
}

// maxCurves bounds the curves of an answer: more cannot be told apart in a figure.
const maxCurves = 5000

// serveCurves sends the points of a metric, thinned to about as many as asked for: the curves look as with all points.
func (s *Server) serveCurves(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	points, err := intFormValue(r, "points")
	if err != nil {
		return err
	}
	if points == 0 {
		points = 200
	}
	wanted, err := parseIndexRanges(r.FormValue("trials"))
	if err != nil {
		return err
	}
	sw, err := c.SweepRecord(sweeps.SweepID(r.PathValue("sweep")))
	if err != nil {
		return err
	}
	if wanted == nil {
		wanted = indexRanges{{0, max(0, sw.Next-1)}}
	}
	var indices []int64
	for _, x := range wanted {
		if x.last-x.first >= maxCurves-int64(len(indices)) {
			return fmt.Errorf("%w: more than %d curves; select some with trials=1,4-9", sweeps.ErrInvalid, maxCurves)
		}
		for i := x.first; i <= x.last; i++ {
			indices = append(indices, i)
		}
	}
	header := curvesHeader{Curves: []curveHeader{}}
	var steps, values, times []float64
	err = c.SeriesAt(sw.ID, r.FormValue("metric"), indices, points, func(t *sweeps.Trial, curve []sweeps.Point) bool {
		begun := curveStartTime(t, curve)
		for _, p := range curve {
			steps = append(steps, float64(p.Step))
			values = append(values, p.Value)
			times = append(times, p.Time.Sub(begun).Seconds())
		}
		recorded := max(t.Metrics[r.FormValue("metric")].Count, int64(len(curve))) // Count is 0 for a metric that the sweep file does not list
		header.Curves = append(header.Curves, curveHeader{Index: t.Index, Points: len(curve), RecordedPoints: recorded})
		return r.Context().Err() == nil
	})
	if err != nil {
		return err
	}
	return writeBinaryColumns(w, header, steps, values, times)
}

// curveStartTime returns when the attempt began that recorded a curve.
func curveStartTime(t *sweeps.Trial, curve []sweeps.Point) time.Time {
	if t.Started.IsZero() || curve[0].Time.Before(t.Started) {
		return curve[0].Time
	}
	return t.Started
}
