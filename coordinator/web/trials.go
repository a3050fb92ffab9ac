package web

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"swath/coordinator"
	"swath/results"
	"swath/results/analysis"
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
	d, err := s.datasets.get(c, r.PathValue("sweep"))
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

// columnsHeader is the header of an answer with columns.
type columnsHeader struct {
	Rows    int            `json:"rows"`
	Columns []results.Data `json:"columns"`
	// Names are all names that an expression may use, including parameters that do not vary.
	Names   []string             `json:"names"`
	Metrics sweeps.MetricCatalog `json:"metrics,omitempty"`
}

// maxCachedRows bounds the trials whose columns are cached for the next page. More trials take too much memory. Their
// columns are cached for a second, so that only simultaneous requests share them.
const maxCachedRows = 100_000

func (s *Server) serveColumns(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	header := columnsHeader{Rows: d.TotalTrials(), Names: d.Fields.Names(), Metrics: d.source.Catalog}
	for _, part := range d.parts {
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
	header.Columns, err = memoize(d, "columns", d.Data)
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

// serveMatchingIndices returns the trials for which an expression is true: their indices, and if the request names several sweeps, the place
// of each trial's sweep among the names.
func (s *Server) serveMatchingIndices(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(c, r.PathValue("sweep"))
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

// seedGroups are trials that differ in nothing but their seed, the best first.
type seedGroups struct {
	Groups []seedGroup `json:"groups"`
}

type seedGroup struct {
	Values           sweeps.Params      `json:"values"`
	Trials           int                `json:"trials"`
	Mean             analysis.NullFloat `json:"mean"` // of the best values of the objective
	CI               analysis.NullFloat `json:"ci"`   // half the width of the 95 % confidence interval of the mean
	InfeasibleTrials int                `json:"over"` // trials that violate a metric constraint
}

// serveSeedGroups answers as `swath results --group-by` does with all parameters that vary but the seed.
func (s *Server) serveSeedGroups(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	found, err := s.analyzeSweep(r, c)
	if err != nil {
		return err
	}
	out := seedGroups{Groups: []seedGroup{}}
	if !slices.ContainsFunc(found.Configurations, func(s *analysis.Configuration) bool { return s.Count > 1 }) {
		return writeJSON(w, out)
	}
	for _, s := range found.Configurations[:min(len(found.Configurations), maxGroups)] {
		values := sweeps.Params{}
		for _, name := range found.VaryingParams {
			values[name], _ = s.Params.Get(name)
		}
		out.Groups = append(out.Groups, seedGroup{Values: values, Trials: s.Count, Mean: s.Mean, CI: s.CI, InfeasibleTrials: s.InfeasibleTrials})
	}
	return writeJSON(w, out)
}

// analyzeSweep returns the conclusion from the trials that a request selects, truncated for the page.
func (s *Server) analyzeSweep(r *http.Request, c *coordinator.Coordinator) (*analysis.Conclusion, error) {
	d, err := s.datasets.get(c, r.PathValue("sweep"))
	if err != nil {
		return nil, err
	}
	where := requestedFilter(r)
	labelled := r.FormValue("labelled") == "true"
	return memoize(d, fmt.Sprint("answer ", labelled, where), func() (*analysis.Conclusion, error) {
		found, err := analysis.ConcludeDataset(d.Dataset, where)
		if err != nil {
			return nil, err
		}
		if where == "" && len(d.parts) == 0 { // the buttons act on one whole sweep
			found.Check = found.Ranking().SuggestSeedCheck()
			found.MaxSettleTrials = found.Ranking().MaxSettleTrials()
		}
		if labelled {
			found = found.WithLabels(d.file.Labels)
		}
		listed := found.TruncateForJSON()
		for i, part := range listed.PartsOrSelf() {
			whole := found.PartsOrSelf()[i]
			part.ParetoFront = whole.ParetoFront // the scatter plot draws the whole front
			part.CardLines = whole.Lines()
			part.CardNotes = part.MainNotes()
		}
		return listed, nil
	})
}

// serveConclusion says what `swath report` concludes.
func (s *Server) serveConclusion(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	found, err := s.analyzeSweep(r, c)
	if err != nil {
		return err
	}
	return writeJSON(w, found)
}

// maxGroups is how many groups an answer has. Only the best of them decide.
const maxGroups = 20

// importances divides the variance of the objective among the parameters; see [analysis.Importances].
type importances struct {
	Trials      int    `json:"trials"` // how many trials or settings were compared
	Unit        string `json:"unit"`   // "trial" or "setting"
	TotalTrials int    `json:"of"`     // how many trials there are
	// Compatibility: needed for protocol 1.
	Best              int          `json:"best"` // the schema requires it, but the estimate does not depend on it
	PenalizedTrials   int          `json:"penalized"`
	ExplainedVariance float64      `json:"explained"`
	Note              string       `json:"note"`
	Parameters        []importance `json:"parameters"`
	Parts             []importance `json:"parts"`
}

type importance struct {
	Parameter string  `json:"parameter"`
	Share     float64 `json:"importance"`
	Low       float64 `json:"low"`
	High      float64 `json:"high"`
}

func importancesOf(list []analysis.Importance) []importance {
	out := make([]importance, len(list))
	for i, p := range list {
		out[i] = importance(p)
	}
	return out
}

// maxImportanceTrials bounds the trials that are compared. More trials hardly change the result, and take seconds.
const maxImportanceTrials = 20_000

func (s *Server) serveImportance(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	where := requestedFilter(r)
	out, err := memoize(d, "importance "+where, func() (importances, error) {
		found, total, err := analysis.SampledImportances(d.Dataset, d.file, where, maxImportanceTrials)
		return importances{
			Trials: found.Trials, Unit: found.Unit, TotalTrials: total, Best: max(found.Trials/10, min(found.Trials/3, 10)),
			PenalizedTrials: found.DivergedCount, ExplainedVariance: found.ExplainedShare, Note: found.Describe(d.file.Objective.Name),
			Parameters: importancesOf(found.Parameters), Parts: importancesOf(found.Parts),
		}, err
	})
	if err != nil {
		return err
	}
	return writeJSON(w, out)
}

// requestedFilter combines the request's parameters called where, like the flags of the command line.
func requestedFilter(r *http.Request) string { return results.JoinFilters(r.URL.Query()["where"]) }
