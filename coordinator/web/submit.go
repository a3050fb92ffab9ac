package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"swath/coordinator"
	"swath/internal/panics"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// submitRequest is a sweep file with the options of its submission.
type submitRequest struct {
	Source  string `json:"source"`
	File    string `json:"file"`     // the file's name; empty for sweep.yaml
	Name    string `json:"name"`     // of the sweep; empty for the name in the file
	WorkDir string `json:"work_dir"` // relative paths of the program begin here; empty for the coordinator's
}

func (s *Server) parseSubmission(r *http.Request) (*sweeps.Submission, error) {
	var in submitRequest
	if err := decodeBody(r, &in); err != nil {
		return nil, err
	}
	in.File = cmp.Or(in.File, "sweep.yaml")
	in.WorkDir = cmp.Or(in.WorkDir, s.opt.WorkDir)
	var id [6]byte
	_, _ = rand.Read(id[:]) // never fails
	return &sweeps.Submission{ID: sweeps.SweepID("s" + hex.EncodeToString(id[:])), Source: []byte(in.Source), File: in.File, Name: in.Name, WorkDir: in.WorkDir, By: callerOf(r).Name}, nil
}

// planResponse describes the sweep that a file would make.
type planResponse struct {
	Name          string         `json:"name"`
	Method        string         `json:"method"`
	Metric        string         `json:"metric"`
	Goal          string         `json:"goal"`
	Trials        int64          `json:"trials"` // -1 for a sweep without an end
	Exact         bool           `json:"exact"`
	ExcludedCount int64          `json:"excluded"`
	Parameters    []parameter    `json:"parameters"`
	First         []plannedTrial `json:"first"`    // the first trials, at most maxPlannedTrials
	Mistakes      []fileError    `json:"mistakes"` // if there are any, the file is refused
	findings
}

// findings are what the submitter should know about a sweep file.
type findings struct {
	Warnings []fileError `json:"warnings"`
	Notes    []string    `json:"notes"`
}

// prepare completes a submission. Nothing is recorded yet, so a panic fails only the request.
func (s *Server) prepare(r *http.Request, c *coordinator.Coordinator, sub *sweeps.Submission) (findings, error) {
	found := findings{Warnings: []fileError{}, Notes: []string{}}
	if s.opt.Prepare == nil {
		return found, nil
	}
	workers := func() ([]sweeps.WorkerStatus, error) { return c.Workers(r.Context()) }
	err := panics.Query(s.opt.Log, r.Pattern, func() error {
		warnings, notes, err := s.opt.Prepare(sub, s.IsAdminRequest(r), workers)
		found.Warnings = toFileErrors(warnings)
		found.Notes = append(found.Notes, notes...)
		return err
	})
	return found, err
}

// prepareEdit completes and checks a new version of a sweep's file. It leaves errors to the edit, because the script may be elsewhere.
func (s *Server) prepareEdit(r *http.Request, c *coordinator.Coordinator, sw *sweeps.Sweep, source []byte) ([]byte, []fileError) {
	sub := &sweeps.Submission{Source: source, File: sw.File, WorkDir: sw.WorkDir}
	found, _ := s.prepare(r, c, sub)
	infersGoal := !bytes.Equal(spec.WithInferredGoal(source), source) // an edit keeps the sweep's goal instead
	if infersGoal {
		return source, found.Warnings
	}
	return sub.Source, found.Warnings
}

type plannedTrial struct {
	Index  int64         `json:"index"`
	Params sweeps.Params `json:"params"`
}

// fileError is an error in a sweep file, with its position.
type fileError struct {
	Line    int    `json:"line"` // 0 if it has no place in the file
	Column  int    `json:"column"`
	Message string `json:"message"`
}

func toFileError(e spec.FileError) fileError { return fileError{e.Line, e.Column, e.Message} }

// toFileErrors returns the errors in a sweep file, with their positions.
func toFileErrors(err error) []fileError {
	var all spec.FileErrors
	var one *spec.FileError
	out := []fileError{}
	switch {
	case errors.As(err, &all):
		for _, e := range all {
			out = append(out, toFileError(*e))
		}
	case errors.As(err, &one):
		out = append(out, toFileError(*one))
	case err != nil:
		out = append(out, fileError{Message: messageWithoutClass(err)})
	}
	return out
}

// maxPlannedTrials is how many trials a plan lists.
const maxPlannedTrials = 20

// handlePlan describes what a sweep file expands to. Nothing is recorded.
func (s *Server) handlePlan(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	sub, err := s.parseSubmission(r)
	if err != nil {
		return err
	}
	found, prepareErr := s.prepare(r, c, sub)
	out := planResponse{Parameters: []parameter{}, First: []plannedTrial{}, findings: found}
	file, expanded, err := spec.Read(sub.Source, sub.File)
	if err == nil && len(file.SubmitErrors) > 0 {
		err = cmp.Or(prepareErr, error(file.SubmitErrors)) // a command line that could not be rewritten has both
	}
	if err == nil {
		err = file.CheckNew()
	}
	if err != nil {
		out.Mistakes = toFileErrors(err)
		return writeJSON(w, out)
	}
	out.Name = file.Name
	out.Method = string(file.Method)
	out.Parameters = parametersOf(nil, file, file.Space.Parameters())
	out.Metric, out.Goal = file.Objective.Name, string(file.Objective.Goal)
	count := expanded.Count()
	out.Trials = count.Trials
	out.Exact = count.Exact
	out.ExcludedCount = count.Excluded
	if !count.Bounded {
		out.Trials = -1
	}
	out.First, err = planFirstTrials(r.Context(), expanded)
	out.Mistakes = toFileErrors(cmp.Or(err, prepareErr))
	return writeJSON(w, out)
}

// planFirstTrials returns the first trials that no constraint excludes. With an error, it returns those before it.
func planFirstTrials(ctx context.Context, expanded *spec.Plan) ([]plannedTrial, error) {
	limit := int64(maxPlannedTrials)
	if n := expanded.RunCap(); n > 0 {
		limit = min(limit, n)
	}
	trials := []plannedTrial{}
	for i := expanded.NextCandidateIndex(0); i < expanded.Size() && int64(len(trials)) < limit && ctx.Err() == nil; i = expanded.NextCandidateIndex(i + 1) {
		p, err := expanded.At(i)
		if errors.Is(err, sweeps.ErrExcluded) {
			continue
		}
		if err != nil {
			return trials, err
		}
		trials = append(trials, plannedTrial{p.Index, p.Params})
	}
	return trials, nil
}

// handleSubmit records a sweep and begins to hand out its trials.
func (s *Server) handleSubmit(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	sub, err := s.parseSubmission(r)
	if err != nil {
		return err
	}
	if strings.TrimSpace(string(sub.Source)) == "" {
		return fmt.Errorf("%w: the sweep file is empty", sweeps.ErrInvalid)
	}
	found, err := s.prepare(r, c, sub)
	if err != nil {
		return err
	}
	undoBackup := func() error { return nil }
	if s.opt.BackUp != nil && s.IsAdminRequest(r) { // the notes name files of this machine
		isActive := func(id sweeps.SweepID) bool {
			other, err := c.SweepRecord(id)
			return err == nil && other.State == sweeps.SweepRunning && !c.IsDormant(other)
		}
		var notes []string
		if notes, undoBackup, err = s.opt.BackUp(r.Context(), s.opt.Home, sub, isActive); err != nil {
			return err
		}
		found.Notes = append(found.Notes, notes...)
	}
	st, err := c.Submit(r.Context(), *sub)
	if err != nil {
		if r.Context().Err() == nil { // otherwise, the sweep may exist
			_ = undoBackup() // the submission's error says more
		}
		return err
	}
	return writeJSON(w, struct {
		sweepSummary
		findings
	}{summaryOf(st), found})
}
