package sweepfile

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"swath/cli/projectbackup"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// backUpProject copies the files that the trials of a new sweep may replace. A backup never fails a sweep, so it returns only messages.
func (f *File) backUpProject(ctx context.Context, homeDir string, id sweeps.SweepID, isActive func(sweeps.SweepID) bool) (warning, note string) {
	if f.Spec.Trainer != "" || f.savedFunctionDir() != "" {
		return "", ""
	}
	workDir, _ := filepath.Abs(f.WorkDir) // without a working directory, nothing is found
	sweepFile, _ := filepath.Abs(f.Path)
	project := projectbackup.Project{WorkDir: workDir, Outputs: f.Spec.Task().Outputs, Inputs: slices.Concat([]string{sweepFile}, f.Spec.Data, f.Spec.Settings)}
	unprotected, err := projectbackup.Open(homeDir).Take(ctx, id, project, isActive)
	if err != nil {
		warning = fmt.Sprintf("the project's files have no backup, so a trial may replace them permanently: %v", err)
	}
	if len(unprotected) > 0 {
		const maxListed = 4
		note = fmt.Sprintf("the backup of the project lacks %s that trials can reach: %s\n"+
			"hint: if the script saves or deletes such a file, list it under `outputs`, or copy it first",
			plural.Count(len(unprotected), "model"), plural.JoinAtMost(unprotected, maxListed))
	}
	return warning, note
}

// BackUpRequest backs up the project of a submission that [PrepareRequest] has completed, and returns the messages about that.
func BackUpRequest(ctx context.Context, homeDir string, sub *sweeps.Submission, isActive func(sweeps.SweepID) bool) (notes []string, undo func() error) {
	undo = func() error { return projectbackup.Open(homeDir).Remove(sub.ID) }
	file, err := spec.Parse(sub.Source, sub.File)
	if err != nil {
		return nil, undo // the submission fails too
	}
	f := &File{Path: sub.File, Spec: file, WorkDir: sub.WorkDir}
	warning, note := f.backUpProject(ctx, homeDir, sub.ID, isActive)
	return slices.DeleteFunc([]string{warning, note}, func(text string) bool { return text == "" }), undo
}
