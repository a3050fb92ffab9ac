package web

import (
	"net/http"

	"swath/coordinator"
	"swath/sweeps"
)

// tagRequest changes user annotations of trials.
type tagRequest struct {
	Indices []int64  `json:"indices"`
	Add     []string `json:"add"`
	Remove  []string `json:"remove"`
	Note    *string  `json:"note"` // null to keep it
}

// handleTag does what `swath tag` does.
func (s *Server) handleTag(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	var in tagRequest
	if err := decodeBody(r, &in); err != nil {
		return err
	}
	name := r.PathValue("sweep")
	if err := c.Annotate(r.Context(), sweeps.AnnotationChange{Sweep: sweeps.SweepID(name), Indices: in.Indices, Add: in.Add, Remove: in.Remove, Note: in.Note}); err != nil {
		return err
	}
	st, err := c.Sweep(name)
	if err != nil {
		return err
	}
	return writeJSON(w, summaryOf(st))
}
