package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"swath/coordinator"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// columnsHeader is the header of an answer with columns.
type columnsHeader struct {
	Rows    int            `json:"rows"`
	Columns []results.Data `json:"columns"`
	// Names are all names that an expression may use, including parameters that do not vary.
	Names     []string             `json:"names"`
	Metrics   sweeps.MetricCatalog `json:"metrics,omitempty"`
	Objective string               `json:"objective"` // empty unless there is one, which all sweeps share
	Goal      sweeps.Goal          `json:"goal,omitempty"`
	Revision  revision             `json:"revision"`
	ReadAt    int64                `json:"read_at"` // in milliseconds since 1970
}

// maxCachedRows bounds the trials whose columns are cached for the next page. More trials take too much memory. Their
// columns are cached for a second, so that only simultaneous requests share them.
const maxCachedRows = 100_000

func (s *Server) serveColumns(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	header := columnsHeader{
		Rows: d.TotalTrials(), Names: d.Fields.ExpressionNames(), Objective: d.Objective.Name, Goal: d.Objective.Goal,
		Revision: d.revision, ReadAt: d.readAt.UnixMilli(),
	}
	for _, part := range d.partsOrSelf() {
		header.Metrics = append(header.Metrics, part.source.Catalog...)
	}
	if r.FormValue("step") != "" {
		step, err := intFormValue(r, "step")
		if err != nil {
			return err
		}
		column, err := memoize(d, fmt.Sprint("step ", step), func() (results.Data, error) { return d.ObjectiveAtStep(int64(step)) })
		if err != nil {
			return err
		}
		header.Columns = []results.Data{column}
		return writeBinaryColumns(w, header, column.Values)
	}
	header.Columns, err = memoize(d, "columns", func() ([]results.Data, error) { return columnsWithScales(c, d) })
	if header.Rows > maxCachedRows {
		defer time.AfterFunc(time.Second, func() { d.answers.Forget("columns") })
	}
	if err != nil {
		return err
	}
	columns := make([][]float64, len(header.Columns))
	for i, c := range header.Columns {
		columns[i] = c.Values
	}
	return writeBinaryColumns(w, header, columns...)
}

// columnsWithScales returns the dataset's columns, and says of each parameter how it is searched.
func columnsWithScales(c *coordinator.Coordinator, d *dataset) ([]results.Data, error) {
	columns, err := d.Data()
	if err != nil {
		return nil, err
	}
	for _, part := range d.partsOrSelf() {
		tried, err := c.TriedParameters(part.sweep, part.file)
		if err != nil {
			return nil, err
		}
		for _, p := range append(parametersOf(part.sweep, part.file, tried), defineByRunParameters(c, part.sweep.ID, part.file)...) {
			i := slices.IndexFunc(columns, func(c results.Data) bool { return c.Kind == results.OfParam && c.Label == p.Name })
			if i < 0 {
				continue
			}
			column := &columns[i]
			column.HasChoices = column.HasChoices || strings.HasPrefix(p.Distribution, string(spec.Categorical))
			if p.Scale != "" && column.Scale != spec.LogScale { // if one of several sweeps used a log scale, its trials need it
				column.Scale = p.Scale
			}
		}
	}
	return columns, nil
}
