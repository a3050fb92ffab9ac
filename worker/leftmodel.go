package worker

import (
	"os"
	"path/filepath"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/exec"
	"swath/worker/outputpaths"
)

// leftModelHint says that a crashed attempt has saved a model where the trial's next attempt would find it. Many scripts load such a model, and
// then train all their epochs again, so the coordinator gives the trial no second chance.
func (at *attempt) leftModelHint(out sweeps.Outcome, read exec.Position) (hint sweeps.Hint) {
	run := at.currentProvenance()
	isScript := at.task.Trainer == "" && at.task.SavedFunctionDir() == ""
	if !out.MayPass() || !at.start.RetriesCrashes || !isScript || run == nil || run.Dir == "" {
		return hint
	}
	// Before the first value, a new model is more likely another trial's, or a download that preceded an outage.
	mayHaveTrained := read.Seq > 0 || (!out.IsTransient() && at.concurrentTrialParams(run.Dir) == nil)
	if !mayHaveTrained || !command.MayLoadModel(openProgram(run.Dir, at.task).Sources()) {
		return hint
	}
	project := outputpaths.OpenForDestinations(run.Dir, at.projectRoot(run.Dir), at.task, at.start.Params)
	model := at.findNewModel(project)
	if model == "" {
		return hint
	}
	name, remedy := model, project.Remedy(model)
	if relative, err := filepath.Rel(run.Dir, model); err == nil && filepath.IsLocal(relative) {
		name = filepath.ToSlash(relative)
	}
	return sweeps.Hintf(sweeps.WarnLeftModel, "gets no second chance, because a retry might train on from %s, which was saved before the crash; "+
		"hint: move that file away before you rerun the trial; hint: %s", name, remedy)
}

// findNewModel returns a model outside outputs that has changed since the attempt began, unless its path has another trial's values; empty for none.
func (at *attempt) findNewModel(project outputpaths.Project) (model string) {
	_, began, _ := at.runInterval()
	search := code.Search{Roots: []string{project.Dir, project.Root}, Since: began, Links: true}
	others := at.concurrentTrialParams(project.Dir)
	check := func(file string) {
		name, _ := filepath.Rel(project.Dir, file) // without a name, no entry covers it
		if model != "" || at.task.Outputs.Covers(filepath.ToSlash(name)) || !outputpaths.IsModel(file) {
			return
		}
		isNamedAfter := func(other sweeps.Params) bool {
			return countParamsInPath(name, other) > countParamsInPath(name, at.paramsForPaths())
		}
		if info, err := os.Stat(file); err == nil && info.ModTime().After(began) && !slices.ContainsFunc(others, isNamedAfter) {
			model = file
		}
	}
	macros := command.NamesOf(at.start.TrialID, at.start.Ref.Index, at.task.Sweep)
	for _, leaf := range at.start.Params.Leaves() {
		macros[leaf.Path] = sweeps.FormatValue(leaf.Value)
	}
	for _, d := range project.Destinations(macros) {
		search.Roots = append(search.Roots, d.Path)
		check(d.Path)
	}
	search.Run(func(l code.Listing) {
		for _, e := range l.Files {
			check(filepath.Join(l.Dir, e.Name()))
		}
	})
	return model
}
