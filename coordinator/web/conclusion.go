package web

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"

	"swath/coordinator"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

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

// conclusion is a summary for the page. Its standings are as recorded, even if the summary has the units of the labels.
type conclusion struct {
	*analysis.Conclusion
	Standings analysis.Standings `json:"standings"`
}

// analyzeSweep returns the conclusion from the trials that a request selects, truncated for the page.
func (s *Server) analyzeSweep(r *http.Request, c *coordinator.Coordinator) (*conclusion, error) {
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return nil, err
	}
	where := requestedFilter(r)
	labelled := r.FormValue("labelled") == "true"
	return memoize(d, fmt.Sprint("answer ", labelled, where), func() (*conclusion, error) {
		found, err := analysis.ConcludeDataset(d.Dataset, where)
		if err != nil {
			return nil, err
		}
		if where == "" && len(d.parts) == 0 { // the buttons act on one whole sweep
			if !d.sweep.Code.SeedCannotVary {
				found.Check = found.Ranking().SuggestSeedCheck()
			}
			found.MaxSettleTrials = found.Ranking().MaxSettleTrials()
		}
		standings := found.Standings()
		if d.parts != nil {
			if standings, err = standingsOfEachSweep(d, where); err != nil {
				return nil, err
			}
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
		return &conclusion{listed, standings}, nil
	})
}

// standingsOfEachSweep ranks the matching trials of several sweeps, each by its own rules, so that a winner is the same as on its own page.
// Trials have their numbers on the joint page.
func standingsOfEachSweep(d *dataset, where string) (analysis.Standings, error) {
	all := analysis.Standings{Leaders: []analysis.Standing{}, BaselineTrials: []int64{}, BaselineMean: analysis.NullFloat(math.NaN())}
	indices, names, err := d.MatchingTrials(where)
	if err != nil {
		return all, err
	}
	var bySweep [][]analysis.Standing
	for position, part := range d.parts {
		if len(part.file.Objectives()) == 0 {
			continue
		}
		matches := map[int64]bool{}
		for i, index := range indices {
			if names[i] == part.sweep.Name {
				matches[index] = true
			}
		}
		rows, err := part.Rows()
		if err != nil {
			return all, err
		}
		rows = slices.DeleteFunc(rows, func(r results.Row) bool { return !matches[r.Index] })
		found := analysis.Conclude(part.file, rows)
		leaders := found.Standings().Leaders
		for i := range leaders {
			s := &leaders[i]
			s.BestTrial += int64(position) * sweepIndexStride
			s.Part = strings.TrimSuffix(part.sweep.Name+", "+s.Part, ", ")
			if d.Objective.Name == "" {
				s.Metric = found.Metric
			}
		}
		if len(leaders) > 0 {
			bySweep = append(bySweep, leaders)
		}
	}
	if goal := d.Objective.Goal; goal != "" { // the sweeps share it
		slices.SortStableFunc(bySweep, func(a, b []analysis.Standing) int {
			return cmp.Compare(goal.Cost(float64(a[0].Score.Value)), goal.Cost(float64(b[0].Score.Value)))
		})
	}
	all.Leaders = append(all.Leaders, slices.Concat(bySweep...)...)
	return all, nil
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
	Trials            int          `json:"trials"` // how many trials or settings were compared
	Unit              string       `json:"unit"`   // "trial" or "setting"
	TotalTrials       int          `json:"of"`     // how many trials there are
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
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	where := requestedFilter(r)
	out, err := memoize(d, "importance "+where, func() (importances, error) {
		found, total, err := analysis.SampledImportances(d.Dataset, d.file, where, maxImportanceTrials)
		return importances{
			Trials: found.Trials, Unit: found.Unit, TotalTrials: total,
			PenalizedTrials: found.DivergedCount, ExplainedVariance: found.ExplainedShare, Note: found.Describe(d.file.Objective.Name),
			Parameters: importancesOf(found.Parameters), Parts: importancesOf(found.Parts),
		}, err
	})
	if err != nil {
		return err
	}
	return writeJSON(w, out)
}
