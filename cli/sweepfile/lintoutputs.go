package sweepfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// lintSharedOutputs warns about output paths that are the same in all trials.
func (f *File) lintSharedOutputs() (all []lintWarning) {
	task := f.Spec.Task()
	if task.Trainer != "" {
		return nil
	}
	var trials []sweeps.Params
	for _, p := range f.firstPlanned(maxLintedTrials) {
		trials = append(trials, p.Params)
	}
	if len(trials) == 0 {
		return nil
	}
	absolute := f.absoluteOutputs()
	for _, o := range absolute {
		if o.MayBeInput && !code.IsScript(o.Path) {
			all = append(all, lintWarning{
				FileError: f.Spec.ErrorAt(o.key, "outputs does not protect %s: the path is absolute and exists, so it may be an input, and all trials share it", o.Path),
				hint:      "if the script writes there, add its relative path to `outputs`; if it only reads it, list only what it writes",
			})
		}
	}
	read := code.ConfigReader(f.WorkDir, task, trials[0])
	for _, o := range command.SharedOutputs(task, code.MacroValues(f.WorkDir, task).Program, trials, read) {
		if f.Spec.Outputs.Covers(filepath.ToSlash(filepath.Clean(o.Path))) {
			continue
		}
		if slices.ContainsFunc(absolute, func(a absoluteOutput) bool { return a.Path == o.Path }) {
			continue // it is redirected, or has the warning above
		}
		if entries, _ := os.ReadDir(f.projectPath(o.Path)); o.MayBeInput && len(entries) > 0 {
			continue // probably a pretrained model; the worker warns if trials write there
		}
		perTrialPath := "${artifacts}"
		if ext := filepath.Ext(o.Path); len(ext) > 1 && (ext[1] < '0' || ext[1] > '9') { // model.pt is a file, and lr0.01 a directory
			perTrialPath += "/" + filepath.Base(o.Path)
		}
		key := o.Name
		from := ""
		fix := fmt.Sprintf("set the parameter `%s: {value: %q}`", o.Name, perTrialPath)
		switch o.Source {
		case "parameters": // the values above apply
		case "command", "env":
			key, fix = o.Source, "replace the path with "+perTrialPath
		case "":
			from = " by default"
		default:
			from = " in " + o.Source
		}
		problem := f.Spec.ErrorAt(key, "all trials have the same output path, so they may overwrite or load each other's files: %s is %q%s", o.Name, o.Path, from)
		all = append(all, lintWarning{FileError: problem, hint: fix + ", which is separate for each trial"})
	}
	return all
}
