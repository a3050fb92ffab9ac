package sweepfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"swath/cli/projectbackup"
	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// backUpProject copies the files that the trials of a new sweep may replace. Its only error is a refusal, after which the sweep has no backup.
func (f *File) backUpProject(ctx context.Context, homeDir string, id sweeps.SweepID, name string, isActive func(sweeps.SweepID) bool) (warning string, notes []string, err error) {
	if f.Spec.Trainer != "" {
		return "", nil, nil
	}
	sweepFile, _ := filepath.Abs(f.Path)
	task, backups := f.Spec.Task(), projectbackup.Open(homeDir)
	project := f.openForDestinations()
	if err := f.checkStartingModels(project.Dir); err != nil {
		return "", nil, err
	}
	destinations, paths := f.sharedDestinations(project, cmp.Or(name, f.Spec.Name)), []string(nil)
	for _, d := range destinations {
		paths = append(paths, d.Path)
	}
	mayReplace := func(model string) bool {
		return slices.ContainsFunc(destinations, func(d outputpaths.Destination) bool { return project.MayReplace(d, model) })
	}
	gaps, err := backups.Take(ctx, id, projectbackup.Project{
		WorkDir: project.Dir, Outputs: task.Outputs, Inputs: slices.Concat([]string{sweepFile}, f.Spec.Data, f.Spec.Settings),
		Destinations: paths, MayReplace: mayReplace,
		Command: task.Command, RunsInSnapshot: f.Spec.CodeSnapshot, IsFinalModel: results.IsFinalModel(f.Spec),
	}, isActive)
	if err != nil {
		warning = fmt.Sprintf("the project's files have no backup, so a trial may replace them permanently: %v", err)
	}
	if err := f.checkModelsAreSafe(project, destinations, gaps.AtDestinations); err != nil {
		return "", nil, errors.Join(err, backups.Remove(id))
	}
	return warning, describeBackupGaps(gaps), nil
}

func (f *File) openForDestinations() outputpaths.Project {
	workDir, _ := filepath.Abs(f.WorkDir) // without a working directory, nothing is found
	return outputpaths.OpenForDestinations(workDir, code.RepositoryOf(workDir), f.Spec.Task(), f.firstParams()...)
}

// sharedDestinations returns the places that all trials write, except those that a view redirects.
func (f *File) sharedDestinations(project outputpaths.Project, sweepName string) []outputpaths.Destination {
	absolute := f.absoluteOutputs()
	return slices.DeleteFunc(project.Destinations(command.Names{"sweep": sweepName}), func(d outputpaths.Destination) bool {
		isRedirected := func(o absoluteOutput) bool {
			return filepath.Clean(o.Path) == filepath.Clean(d.Option.Path) && !o.MayBeInput
		}
		return slices.ContainsFunc(absolute, isRedirected)
	})
}

// checkModelsAreSafe returns an error if trials would replace one of the models that have no backup.
func (f *File) checkModelsAreSafe(project outputpaths.Project, destinations []outputpaths.Destination, unprotected []string) error {
	for _, d := range destinations {
		models := slices.DeleteFunc(slices.Clone(unprotected), func(model string) bool { return !project.MayReplace(d, model) })
		if len(models) > 0 && !f.skipsChecks {
			return fmt.Errorf("%w: trials may replace %s, and the backup has no room: all running sweeps share at most 1 GiB\nhint: %s\nhint: if they may replace your files, or never do, pass --no-check",
				sweeps.ErrInvalid, plural.JoinAtMost(models, maxListedFiles), sweeps.BreakMessageIntoLines(project.RemedyForDestination(d, models)))
		}
	}
	return nil
}

const maxListedFiles = 4

func describeBackupGaps(gaps projectbackup.Gaps) (notes []string) {
	const hint = "\nhint: if the script saves or deletes such a file, list it under `outputs`, or copy it first"
	if gaps.IsUserHome {
		notes = append(notes, "the project is your home directory, so its backup has only the files directly in it, and the models below it\n"+
			"hint: to protect other results too, move the project to a directory of its own")
	}
	if len(gaps.Models) > 0 {
		notes = append(notes, fmt.Sprintf("the backup of the project lacks %s that trials can reach: %s"+hint,
			plural.Count(len(gaps.Models), "model"), plural.JoinAtMost(gaps.Models, maxListedFiles)))
	}
	if len(gaps.Dirs) > 0 {
		notes = append(notes, "the project is too large to search completely, so its backup may lack files below "+plural.JoinAtMost(gaps.Dirs, maxListedFiles)+hint)
	}
	return notes
}

// BackUpRequest backs up the project of a submission that [PrepareRequest] has completed, and returns the messages about that.
func BackUpRequest(ctx context.Context, homeDir string, sub *sweeps.Submission, isActive func(sweeps.SweepID) bool) (notes []string, undo func() error, err error) {
	undo = func() error { return projectbackup.Open(homeDir).Remove(sub.ID) }
	file, plan, err := spec.Read(sub.Source, sub.File)
	if err != nil {
		return nil, undo, err
	}
	f := &File{Path: sub.File, Source: sub.Source, Spec: file, Plan: plan, WorkDir: sub.WorkDir}
	warning, notes, err := f.backUpProject(ctx, homeDir, sub.ID, sub.Name, isActive)
	if warning != "" {
		notes = slices.Insert(notes, 0, warning)
	}
	return notes, undo, err
}
