package sweepcmd

import (
	"context"
	"slices"
	"sync"

	"swath/cli/home"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// listedSweep reads the details of a sweep when ls needs them. ls omits what cannot be read, such as the code for a viewer.
type listedSweep struct {
	previous *listedSweep // of the same directory and user; nil for the first
	file     func() (*sweeps.SweepStatus, *spec.Spec)
	text     func() sweeps.SourceText
}

// linkToPreviousSweeps links the sweeps, of which the latest is first, with their predecessors.
func linkToPreviousSweeps(ctx context.Context, cl *home.Client, all []*sweeps.SweepStatus) map[sweeps.SweepID]*listedSweep {
	history := map[sweeps.SweepID]*listedSweep{}
	latest := map[[2]string]*listedSweep{}
	for _, st := range slices.Backward(all) {
		project := [2]string{st.WorkDir, st.By}
		s := &listedSweep{previous: latest[project]}
		s.file = sync.OnceValues(func() (*sweeps.SweepStatus, *spec.Spec) {
			if full, err := cl.Sweep(ctx, string(st.ID)); err == nil {
				if file, err := spec.ParseSweep(full.Sweep); err == nil {
					return full, file
				}
			}
			return nil, nil
		})
		s.text = sync.OnceValue(func() sweeps.SourceText {
			text, _ := cl.SourceText(ctx, st.ID)
			return text
		})
		history[st.ID] = s
		if st.WorkDir != "" {
			latest[project] = s
		}
	}
	return history
}

// submission returns the sweep's record and file; neither if they cannot be read.
func (s *listedSweep) submission() spec.SubmittedSweep {
	st, file := s.file()
	if file == nil {
		return spec.SubmittedSweep{}
	}
	return spec.SubmittedSweep{Sweep: st.Sweep, Spec: file}
}

// describeVariedParams returns the first few hyperparameters, or their number if the terminal is too narrow for the names.
func (s *listedSweep) describeVariedParams(width int) string {
	_, file := s.file()
	if file == nil || len(file.VariedParameters()) == 0 {
		return "-"
	}
	if text := plural.JoinAtMost(file.VariedParameters(), 4); width == 0 || len(text) <= width/4 {
		return text
	}
	return plural.Count(len(file.VariedParameters()), "parameter")
}

// describeChanges returns the first few differences from the previous sweep. A narrow terminal gets fewer, so that their names stay whole.
func (s *listedSweep) describeChanges(width int) string {
	if s.previous == nil {
		return ""
	}
	before, after := s.previous.submission(), s.submission()
	if before.Spec == nil || after.Spec == nil {
		return ""
	}
	if a, b := before.Sweep.Code, after.Sweep.Code; a.Sources != b.Sources || a.Version != b.Version {
		before.Text, after.Text = s.previous.text(), s.text()
	}
	names := after.ChangedSince(before)
	if text := plural.JoinAtMost(names, 3); width == 0 || len(text) <= width/4 {
		return text
	}
	return plural.JoinAtMost(names, 2)
}
