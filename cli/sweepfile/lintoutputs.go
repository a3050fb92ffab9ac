package sweepfile

import (
	"os"
	"path/filepath"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// lintSharedOutputs warns about output paths that are the same in all trials.
func (f *File) lintSharedOutputs() (all []lintWarning) {
	task := f.Spec.Task()
	if task.Trainer != "" {
		return nil
	}
	trials := f.firstParams()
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
	var shared []command.PathSetting
	for _, o := range command.SharedOutputs(task, f.script(), trials, read) {
		if name := filepath.ToSlash(filepath.Clean(o.Path)); f.Spec.Outputs.Covers(name) || (name != "." && f.Spec.Outputs.MayBeInside(name)) {
			continue // the worker warns if trials share another file there
		}
		if slices.ContainsFunc(absolute, func(a absoluteOutput) bool { return a.Path == o.Path }) {
			continue // it is redirected, or has the warning above
		}
		if entries, _ := os.ReadDir(f.projectPath(o.Path)); o.MayBeInput && len(entries) > 0 {
			continue // probably a pretrained model; the worker warns if trials write there
		}
		key, from := o.Name, ""
		switch o.Source {
		case "parameters": // the values above apply
		case "command", "env":
			key = o.Source
		case "":
			from = " by default"
		default:
			from = " in " + o.Source
		}
		shared = append(shared, o)
		all = append(all, lintWarning{
			FileError: f.Spec.ErrorAt(key, "all trials have the same output path, so they may overwrite or load each other's files: %s is %q%s", o.Name, o.Path, from),
		})
	}
	if shared != nil { // one hint covers all paths
		f.OutputsRemedy = sweeps.BreakMessageIntoLines(outputpaths.Open(f.WorkDir, code.RepositoryOf(f.WorkDir), task, trials...).RemedyForOptions(shared))
		all[len(all)-1].hint = f.OutputsRemedy
	}
	return all
}
