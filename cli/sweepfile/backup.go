package sweepfile

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"swath/cli/projectbackup"
	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// backUpProject copies the files that the trials of a new sweep may replace. A backup never fails a sweep, so it returns only messages.
func (f *File) backUpProject(ctx context.Context, homeDir string, id sweeps.SweepID, isActive func(sweeps.SweepID) bool) (warning string, notes []string) {
	if f.Spec.Trainer != "" || f.savedFunctionDir() != "" {
		return "", nil
	}
	workDir, _ := filepath.Abs(f.WorkDir) // without a working directory, nothing is found
	sweepFile, _ := filepath.Abs(f.Path)
	gaps, err := projectbackup.Open(homeDir).Take(ctx, id, projectbackup.Project{
		WorkDir: workDir, Outputs: f.Spec.Task().Outputs, Inputs: slices.Concat([]string{sweepFile}, f.Spec.Data, f.Spec.Settings),
		Command: f.Spec.Task().Command, RunsInSnapshot: f.Spec.CodeSnapshot, IsFinalModel: results.IsFinalModel(f.Spec),
	}, isActive)
	if err != nil {
		warning = fmt.Sprintf("the project's files have no backup, so a trial may replace them permanently: %v", err)
	}
	return warning, describeBackupGaps(gaps)
}

func describeBackupGaps(gaps projectbackup.Gaps) (notes []string) {
	const maxListed = 4
	const hint = "\nhint: if the script saves or deletes such a file, list it under `outputs`, or copy it first"
	if gaps.IsUserHome {
		notes = append(notes, "the project is your home directory, so its backup has only the files directly in it, and the models below it\n"+
			"hint: to protect other results too, move the project to a directory of its own")
	}
	if len(gaps.Models) > 0 {
		notes = append(notes, fmt.Sprintf("the backup of the project lacks %s that trials can reach: %s"+hint,
			plural.Count(len(gaps.Models), "model"), plural.JoinAtMost(gaps.Models, maxListed)))
	}
	if len(gaps.Dirs) > 0 {
		notes = append(notes, "the project is too large to search completely, so its backup may lack files below "+plural.JoinAtMost(gaps.Dirs, maxListed)+hint)
	}
	return notes
}

// BackUpRequest backs up the project of a submission that [PrepareRequest] has completed, and returns the messages about that.
func BackUpRequest(ctx context.Context, homeDir string, sub *sweeps.Submission, isActive func(sweeps.SweepID) bool) (notes []string, undo func() error) {
	undo = func() error { return projectbackup.Open(homeDir).Remove(sub.ID) }
	file, err := spec.Parse(sub.Source, sub.File)
	if err != nil {
		return nil, undo // the submission fails too
	}
	f := &File{Path: sub.File, Spec: file, WorkDir: sub.WorkDir}
	warning, notes := f.backUpProject(ctx, homeDir, sub.ID, isActive)
	if warning != "" {
		notes = slices.Insert(notes, 0, warning)
	}
	return notes, undo
}
