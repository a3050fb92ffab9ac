package web

import (
	"net/http"
	"slices"
	"strings"

	"swath/coordinator"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// comparability says why the results of several sweeps cannot be ranked together.
type comparability struct {
	Reasons []string `json:"reasons"` // sentences; empty if the results are comparable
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
	return writeJSON(w, out)
}
