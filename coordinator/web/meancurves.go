package web

import (
	"errors"
	"maps"
	"net/http"

	"swath/coordinator"
	"swath/results"
	"swath/results/figures"
	"swath/results/plot"
	"swath/sweeps"
)

// meansHeader lists mean curves and their lengths. Four columns follow: the steps of all means, their values, and the lower and the upper ends of
// their bands.
type meansHeader struct {
	Means          []meanHeader `json:"means"`
	MatchingTrials int          `json:"of"`             // the trials that match; of many, some are chosen at random
	OmittedTrials  int          `json:"left"`           // finished trials that count in no mean
	Note           string       `json:"note,omitempty"` // which trials count after an edit of a constant
}

type meanHeader struct {
	Trials []int64 `json:"trials"` // the numbers of all trials of the group
	Count  int     `json:"count"`  // how many of them count
	Points int     `json:"points"`
}

const (
	maxTrialsForMeans = 2000 // trials that are read for means
	meanPoints        = 1000 // of a trial's curve
	sweepIndexStride  = 1 << 40
)

// serveMeanCurves sends the mean curves of the trials that share the values of parameters, as `swath plot --by` draws them. Of several sweeps, the number of a
// trial is its index plus sweepIndexStride for each sweep before its own, as web/src/api/paths.ts has it.
func (s *Server) serveMeanCurves(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	rows, matching, err := d.Sample(requestedFilter(r), maxTrialsForMeans)
	if err != nil {
		return err
	}
	points, err := readRequestedCurves(r, c, d, rows)
	if err != nil {
		return err
	}
	spread := figures.Deviation
	if r.FormValue("middle") == "median" {
		spread = figures.Quartiles
	}
	header := meansHeader{Means: []meanHeader{}, MatchingTrials: matching}
	rows, header.Note = results.LatestTrials(d.file, rows, r.Form["by"]...)
	var steps, values, low, high []float64
	for _, group := range (figures.Data{File: d.file, Rows: rows}).Groups(r.Form["by"]) {
		m := spread.Mean(d.file.Configurations(), group, points)
		header.OmittedTrials += m.OmittedTrials
		if m.Trials == 0 {
			continue
		}
		header.Means = append(header.Means, meanHeader{trialIndices(group), m.Trials, len(m.Points)})
		for i, p := range m.Points {
			band := plot.Span{Low: p.Y, High: p.Y}
			if i < len(m.Spread) {
				band = m.Spread[i]
			}
			steps = append(steps, p.X)
			values = append(values, p.Y)
			low = append(low, band.Low)
			high = append(high, band.High)
		}
	}
	return writeBinaryColumns(w, header, steps, values, low, high)
}

// readRequestedCurves returns the curves of the rows, by trial number. If the dataset has several sweeps, it replaces the index of each
// row with its number, and adds the parameter "sweep".
func readRequestedCurves(r *http.Request, c *coordinator.Coordinator, d *dataset, rows []results.Row) (map[int64][]plot.Point, error) {
	metric := r.FormValue("metric")
	points := map[int64][]plot.Point{}
	for sweepPosition, part := range d.partsOrSelf() {
		var indices []int64
		for i := range rows {
			row := &rows[i]
			if d.parts != nil && row.Sweep != part.sweep.Name {
				continue
			}
			indices = append(indices, row.Index)
			row.Index += int64(sweepPosition) * sweepIndexStride
			if d.parts != nil { // then the sweep divides the trials as a parameter does
				row.Params = maps.Clone(row.Params)
				row.Params["sweep"] = row.Sweep
			}
		}
		err := c.SeriesAt(part.sweep.ID, metric, indices, meanPoints, func(t *sweeps.Trial, curve []sweeps.Point) bool {
			list := make([]plot.Point, len(curve))
			begun := curveStartTime(t, curve)
			for i, p := range curve {
				list[i] = plot.Point{X: float64(p.Step), Y: p.Value}
				if r.FormValue("times") == "true" {
					list[i].Y = p.Time.Sub(begun).Seconds()
				}
			}
			points[t.Index+int64(sweepPosition)*sweepIndexStride] = list
			return r.Context().Err() == nil
		})
		if err != nil && (d.parts == nil || !errors.Is(err, sweeps.ErrNotFound)) { // other sweeps may have the metric
			return nil, err
		}
	}
	return points, nil
}

func trialIndices(group []*results.Row) []int64 {
	numbers := make([]int64, len(group))
	for i, r := range group {
		numbers[i] = r.Index
	}
	return numbers
}
