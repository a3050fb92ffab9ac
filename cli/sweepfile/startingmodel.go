package sweepfile

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"swath/cli/home"
	"swath/cli/projectbackup"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// This file keeps the trials of a new sweep from starting with another model than the user expects; see [sweeps.ModelQuestion].

// checkStartingModels returns an error if the script's source shows that the first trial would train on from one of the user's models, and replace it.
func (f *File) checkStartingModels(dir string) error {
	script := code.ScriptPath(f.Spec.Task())
	if f.skipsChecks || !f.Spec.ReviewsModels() || f.savedFunctionDir() != "" || filepath.Ext(script) != ".py" {
		return nil
	}
	source, _ := os.ReadFile(f.projectPath(script)) // another check reports the error
	for _, name := range command.FilesLoadedAndSaved(string(source)) {
		name = path.Clean(name)
		if file := filepath.Join(dir, name); filepath.IsLocal(name) && fileio.IsFile(file) && outputpaths.IsModel(file) && !code.IsCache(name) && !f.Spec.Outputs.Covers(name) {
			hints := sweeps.StartingModelHints(f.Spec.Task().Data, []string{name}, append(slices.Clip(f.Spec.Outputs), sweeps.LiteralPattern(name)))
			return fmt.Errorf("%w: %s loads %s and saves it again, so each trial would start from the previous one's model, and swath cannot tell whether yours is a base model or a leftover\nhint: %s",
				sweeps.ErrInvalid, script, name, sweeps.BreakMessageIntoLines(hints))
		}
	}
	return nil
}

// checkStartingModelsAreOriginal returns an error if the model from which each trial starts is the one that a trial of an earlier sweep has left,
// before swath asked about it.
func (f *File) checkStartingModelsAreOriginal(ctx context.Context, cl *home.Client, homeDir string) error {
	models := f.Spec.Task().StartingModels()
	if models == nil || f.skipsChecks {
		return nil
	}
	all, _ := cl.Sweeps(ctx)                  // the submission reports the error
	for _, st := range slices.Backward(all) { // the first one has the original
		for _, model := range models {
			if !st.AllWarnings.Has(sweeps.WarnUsersModel) || !f.OwnsSweep(st.Sweep) {
				continue
			}
			restore := projectbackup.Open(homeDir).RestoreCommand(st.ID, f.projectPath(model))
			if restore != "" && !hasUsersChange(ctx, cl, st.Sweep, f.projectPath(model)) {
				return fmt.Errorf("%w: a trial of %s has replaced %s, so the trials would not start from your version\nhint: restore it first: `%s`\n"+
					"hint: to start from the file as it is, pass --no-check", sweeps.ErrInvalid, st.Name, model, restore)
			}
		}
	}
	return nil
}
