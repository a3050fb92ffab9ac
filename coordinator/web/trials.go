package web

import (
	"fmt"
	"net/http"
	"strconv"

	"swath/coordinator"
	"swath/results"
	"swath/sweeps"
)

// intFormValue parses a parameter of the request as an integer; 0 if the parameter is missing.
func intFormValue(r *http.Request, name string) (int, error) {
	text := r.FormValue(name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%w: %s=%s: expected an integer", sweeps.ErrInvalid, name, text)
	}
	return n, nil
}

// serveTrials answers a question as `swath results` does, with --format json unless the request names another.
func (s *Server) serveTrials(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	limit, err := intFormValue(r, "limit")
	if err != nil {
		return err
	}
	format := results.JSON
	if name := r.FormValue("format"); name != "" {
		if format, err = results.ParseFormat(name); err != nil {
			return err
		}
	}
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	found, err := d.Select(results.Question{Where: requestedFilter(r), Sort: r.FormValue("sort"), Limit: limit})
	if err != nil {
		return err
	}
	if format == results.JSON {
		w.Header().Set("Content-Type", "application/json")
		_ = found.Write(w, format, results.Layout{}) // the reader may have gone
		return nil
	}
	shown, err := results.ColumnsFor(format, r.FormValue("columns"), found.Fields, found.Objective)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_ = found.Write(w, format, results.Layout{Columns: shown, Edits: found.Fields.Edits()})
	return nil
}

// serveMatchingIndices returns the trials for which an expression is true: their indices, and if the request names several sweeps, the place
// of each trial's sweep among the names.
func (s *Server) serveMatchingIndices(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	found, sweepNames, err := d.MatchingTrials(requestedFilter(r))
	if err != nil {
		return err
	}
	columns := [][]float64{make([]float64, len(found))}
	for i := range found {
		columns[0][i] = float64(found[i])
	}
	if len(d.parts) > 0 {
		sweepPositions := map[string]float64{}
		for i, part := range d.parts {
			sweepPositions[part.sweep.Name] = float64(i)
		}
		columns = append(columns, make([]float64, len(found)))
		for i, name := range sweepNames {
			columns[1][i] = sweepPositions[name]
		}
	}
	return writeBinaryColumns(w, struct {
		Rows int `json:"rows"`
	}{len(found)}, columns...)
}

// requestedFilter combines the request's parameters called where, like the flags of the command line.
func requestedFilter(r *http.Request) string { return results.JoinFilters(r.URL.Query()["where"]) }
