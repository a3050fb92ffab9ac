package results

import (
	"io"
	"strconv"
	"time"

	"swath/sweeps"
)

// SeriesRow is one recorded point of one trial.
type SeriesRow struct {
	Trial  sweeps.TrialID
	Index  int64
	Metric string
	Step   int64
	Value  float64
	Time   time.Time
}

// Series returns the rows of a trial's points, in the order of the points.
func Series(trial sweeps.TrialID, index int64, points []sweeps.Point) []SeriesRow {
	rows := make([]SeriesRow, len(points))
	for i, p := range points {
		rows[i] = SeriesRow{Trial: trial, Index: index, Metric: p.Metric, Step: p.Step, Value: p.Value, Time: p.Time}
	}
	return rows
}

// AppendJSON appends the point as one JSON object, the jsonl form.
func (r *SeriesRow) AppendJSON(b []byte) []byte {
	b = append(b, `{"trial":`...)
	b = sweeps.AppendJSONString(b, string(r.Trial))
	b = append(b, `,"index":`...)
	b = strconv.AppendInt(b, r.Index, 10)
	b = append(b, `,"metric":`...)
	b = sweeps.AppendJSONString(b, r.Metric)
	b = append(b, `,"step":`...)
	b = strconv.AppendInt(b, r.Step, 10)
	b = append(b, `,"value":`...)
	b = appendFloat(b, r.Value)
	b = append(b, `,"time":`...)
	b = r.time().appendJSON(b)
	return append(b, '}')
}

// MarshalJSON returns the point in its jsonl form.
func (r SeriesRow) MarshalJSON() ([]byte, error) { return r.AppendJSON(nil), nil }

func (r *SeriesRow) time() value {
	if r.Time.IsZero() {
		return value{}
	}
	return textValue(r.Time.UTC().Format(time.RFC3339Nano))
}

// NewSeriesWriter returns a writer of points to w. It ignores the layout's columns, because a point always has
// the same ones.
func NewSeriesWriter(w io.Writer, format Format, layout Layout) (*Writer[SeriesRow], error) {
	trial := []heading{{name: "trial"}}
	if format.IsMachineReadable() {
		trial = []heading{{name: "trial", style: styleID}, {name: "index"}}
	}
	return newWriter(w, format, rowSchema[SeriesRow]{
		headings: append(trial, []heading{
			{name: "metric"}, {name: "step"}, {name: "value", style: styleMetric}, {name: "time", style: styleID},
		}...),
		cells: func(r *SeriesRow, cells []value) []value {
			if format.IsMachineReadable() {
				cells = append(cells, textValue(string(r.Trial)))
			}
			return append(cells, intValue(r.Index), textValue(r.Metric),
				intValue(r.Step), floatValue(r.Value), r.time())
		},
		object:    (*SeriesRow).AppendJSON,
		emptyText: "no values have been recorded",
	}, layout)
}
