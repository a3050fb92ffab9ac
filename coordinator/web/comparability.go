package web

import (
	"net/http"
	"slices"
	"strings"

	"swath/coordinator"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// comparability says which of several sweeps is better, or why their results cannot be ranked together.
type comparability struct {
	Reasons []string `json:"reasons"`           // sentences; empty if the results are comparable
	Verdict []string `json:"verdict,omitempty"` // sentences
}

// serveComparability reads the sweep files, and no cached dataset, so that an edit shows immediately.
func (s *Server) serveComparability(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	var names []string
	var files []*spec.Spec
	for name := range strings.SplitSeq(r.PathValue("sweep"), ",") {
		sw, file, err := readSweepAndFile(c, sweeps.SweepID(name))
		if err != nil {
			return err
		}
		if !slices.Contains(names, sw.Name) {
			names = append(names, sw.Name)
			files = append(files, file)
		}
	}
	out := comparability{Reasons: []string{}}
	for _, reason := range analysis.WhyNotComparable(names, files) {
		out.Reasons = append(out.Reasons, strings.ToUpper(reason[:1])+reason[1:]+".")
	}
	if len(names) > 1 && len(out.Reasons) == 0 {
		d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
		if err != nil {
			return err
		}
		if out.Verdict, err = memoize(d, "verdict", func() ([]string, error) { return betterSweep(c, d) }); err != nil {
			return err
		}
	}
	return writeJSON(w, out)
}

// betterSweep says which of the sweeps of a joint dataset is better.
func betterSweep(c *coordinator.Coordinator, d *dataset) (_ []string, err error) {
	n := len(d.parts)
	statuses, rankings, compared := make([]*sweeps.SweepStatus, n), make([]analysis.Ranking, n), make([]analysis.ComparedSweep, n)
	for i, part := range d.parts {
		if statuses[i], err = c.Sweep(string(part.sweep.ID)); err != nil {
			return nil, err
		}
		if rankings[i], err = part.rank(""); err != nil {
			return nil, err
		}
		compared[i] = analysis.ComparedSweep{Name: part.sweep.Name, File: part.file}
		for _, b := range part.source.Batches {
			if err := compared[i].AddTrials(b); err != nil {
				return nil, err
			}
		}
	}
	pairs, err := analysis.PairTrials(compared, d.Objective.Name, func(q results.Question) (sweeps.TrialGroups, error) {
		found, err := d.Select(q)
		if err != nil {
			return sweeps.TrialGroups{}, err
		}
		return found.Groups, nil
	})
	return analysis.BetterSweepSentences(statuses, rankings, pairs), err
}
