package web

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"swath/coordinator"
	"swath/sweeps"
	"swath/sweeps/command"
)

// tagRequest changes user annotations of trials.
type tagRequest struct {
	Indices []int64  `json:"indices"`
	Add     []string `json:"add"`
	Remove  []string `json:"remove"`
	Note    *string  `json:"note"` // null to keep it
	// PreviousNote is the note that the user has edited. If a trial has another one now, nothing is changed. Null accepts any.
	PreviousNote *string `json:"previous_note"`
}

// tagMu makes the check of the previous note and the change one step, for concurrent requests.
var tagMu sync.Mutex

// handleTag does what `swath tag` does.
func (s *Server) handleTag(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	var in tagRequest
	if err := decodeBody(r, &in); err != nil {
		return err
	}
	name := r.PathValue("sweep")
	if err := in.apply(r.Context(), c, sweeps.SweepID(name), secretsToHide(w)); err != nil {
		return err
	}
	st, err := c.Sweep(name)
	if err != nil {
		return err
	}
	return writeJSON(w, summaryOf(st))
}

// apply records the change, unless it would replace a note that the user has not seen. The user saw the note without the hidden secrets.
func (in tagRequest) apply(ctx context.Context, c *coordinator.Coordinator, sweep sweeps.SweepID, hidden command.Secrets) error {
	tagMu.Lock()
	defer tagMu.Unlock()
	if in.Note != nil && in.PreviousNote != nil {
		sw, err := c.SweepRecord(sweep)
		if err != nil {
			return err
		}
		annotations, err := c.Annotations(sw.ID)
		if err != nil {
			return err
		}
		for _, index := range in.Indices {
			if note := hidden.Hide(annotations[index].Note); note != *in.PreviousNote && note != *in.Note {
				return fmt.Errorf("%w: the note of trial %d has changed to %q, so nothing was saved", sweeps.ErrConflict, index, note)
			}
		}
	}
	return c.Annotate(ctx, sweeps.AnnotationChange{Sweep: sweep, Indices: in.Indices, Add: in.Add, Remove: in.Remove, Note: in.Note})
}
