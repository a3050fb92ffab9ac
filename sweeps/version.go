package sweeps

import (
	"slices"
	"time"
)

// Version is a sweep's file as it was until the file was edited.
type Version struct {
	Source []byte `json:"-"`
	File   string `json:"file,omitempty"`
	// Next is the sweep's cursor at the edit. Trials from this index on are of a later version.
	Next int64 `json:"next"`
	// StartedTrials is how many trials had begun at the edit.
	StartedTrials int64     `json:"begun"`
	EditedAt      time.Time `json:"until"` // when the file was edited
	// IncludeRunsFirst says that a grid continued with the items of include that the edit added. Released versions ran them last,
	// and the trials of their sweeps keep these indices.
	// Compatibility: needed for data of releases up to 6eb4e9f4.
	IncludeRunsFirst bool `json:"includes_lead,omitempty"`
}

// AddFileVersion gives the sweep another version of its file, and keeps the version before.
func (s *Sweep) AddFileVersion(source []byte, file string, now time.Time) {
	s.Versions = append(slices.Clip(s.Versions), Version{Source: s.Source, File: s.File, Next: s.Next, StartedTrials: s.DispatchedTrials, EditedAt: now, IncludeRunsFirst: true})
	s.Source, s.File = source, file
}

// EditIndices returns, for each edit, the index from which on trials are of the next version of the file.
func (s *Sweep) EditIndices() []int64 {
	var next []int64
	for _, v := range s.Versions {
		next = append(next, v.Next)
	}
	return next
}

// VersionAt returns the number, from 1, of the version of a sweep's file that made a trial.
func VersionAt(index int64, edits []int64) int64 {
	n := int64(1)
	for _, next := range edits {
		if next <= index {
			n++
		}
	}
	return n
}

// Edit is another version of a sweep's file, or else another name or owner of the sweep.
type Edit struct {
	Name, By string // empty for an edit of the file; otherwise the file stays, and nothing else counts
	Source   []byte
	File     string // the file's name, for messages
	// Written replaces that of the sweep. It is empty if Source does not come from the user's file.
	Written KeyDigests
	// BaseVersion is the number of the version that the editor started from; 0 for any.
	BaseVersion int
	// Preview asks what the edit would do, and changes nothing.
	Preview bool
	// Resumes says that the editor resumes the sweep next, so that the effects need not say how.
	Resumes bool
	// StartsSearch says that the sweep has ended, and that its limits count from this edit on. The editor reopens a cancelled sweep.
	StartsSearch bool
	// Code describes the program, if that has changed since the submission. Trials that begin from now on run it.
	Code Code
	// Text is the source text of Code.
	Text SourceText
	// Data replaces the sweep's data, unless it is empty.
	Data []Data
}
