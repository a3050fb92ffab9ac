package sweepfile

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/sweeps/command"
	"swath/worker/view"
)

// checkViewIsPossible returns an error if the file has keys that need a view, but its trials cannot have one.
func (f *File) checkViewIsPossible() error {
	if len(f.Spec.Settings) > 0 && f.savedFunctionDir() != "" {
		return f.Spec.ErrorAt("settings", "settings does not apply to a Python function, which gets its parameters as arguments")
	}
	if len(f.Spec.Outputs) == 0 || f.savedFunctionDir() == "" {
		return nil
	}
	return f.Spec.ErrorAt("outputs", "outputs does not apply to a Python function, which runs in its caller's directory\n"+
		"hint: save files under swath.path(NAME), which is separate for each trial")
}

// lintUnrestoredOutputs warns if the file passes a checkpoint to its script, but no checkpoint is ever restored.
func (f *File) lintUnrestoredOutputs() []lintWarning {
	if first, err := f.firstTrial(); err != nil || !f.Spec.ResumeDisabled || !command.UsesResumeMacro(f.Spec.Task(), first.Params) {
		return nil
	}
	return []lintWarning{{
		FileError: f.Spec.ErrorAt("outputs", "the sweep file passes a checkpoint to the script, but with outputs, an interrupted trial starts over"),
		hint:      "to restore its checkpoint and outputs, add `resume: true`",
	}}
}

// absoluteOutput is an absolute path of an output, with the key of the sweep file that gives it to the script.
type absoluteOutput struct {
	view.AbsoluteOutput
	key string
}

// absoluteOutputs returns the distinct absolute paths of outputs that the first trials get.
func (f *File) absoluteOutputs() (all []absoluteOutput) {
	if len(f.Spec.Outputs) == 0 {
		return nil
	}
	first, err := f.firstTrial()
	if err != nil {
		return nil
	}
	finder, seen := view.NewPathFinder(f.Spec.Outputs, f.openForDestinations().AbsoluteOutputOptions(), f.WorkDir), map[string]bool{}
	search := func(key string, texts ...string) {
		for _, o := range finder.Find(strings.Join(texts, "\n")) {
			if !seen[o.Path] {
				seen[o.Path] = true
				all = append(all, absoluteOutput{o, key})
			}
		}
	}
	for _, p := range f.firstPlanned(maxCheckedTrials) {
		search("parameters", string(p.Params.JSON()))
	}
	task := f.Spec.Task()
	values := f.macroValues()
	values.ParamsFile = "params.json"
	line, _ := command.Line(task, first.Params, values) // another check reports the error
	search("command", line...)
	search("env", command.Environ(task, nil, os.LookupEnv)...)
	for _, file := range task.Settings {
		text, _ := os.ReadFile(f.projectPath(file)) // another check reports the error
		search("settings", string(text))
	}
	return all
}

// hiddenFilesNote names the user's files that trials do not see because of outputs; empty if there are none.
func (f *File) hiddenFilesNote() string {
	const maxListed = 3
	if len(f.Spec.Outputs) == 0 {
		return ""
	}
	files, more := view.HiddenFiles(f.WorkDir, f.Spec.Outputs)
	files = slices.DeleteFunc(files, func(file string) bool {
		return slices.Contains(f.Spec.Settings, file) || slices.ContainsFunc(f.Spec.Task().StartingModels(), func(model string) bool { return isInPath(file, model) })
	})
	list := strings.Join(files[:min(len(files), maxListed)], ", ")
	switch {
	case len(files) == 0:
		return ""
	case more:
		list += " and many more"
	case len(files) > maxListed:
		list += " and " + plural.Count(len(files)-maxListed, "other file")
	}
	note := "outputs: these files of yours are hidden from the trials: " + list
	for _, o := range f.absoluteOutputs() {
		if !o.MayBeInput && fileio.Exists(o.Path) {
			note += fmt.Sprintf("\nthe absolute path %s is redirected to the trial's own copy, so they are hidden there too", o.Path)
		}
	}
	return note
}

// OutputsNote says what becomes of the trials' outputs; empty if the file lists none.
func (f *File) OutputsNote(home string) string {
	s := f.Spec
	if len(s.Outputs) == 0 {
		return ""
	}
	interrupted := "an interrupted trial gets them back"
	if s.ResumeDisabled {
		interrupted = "an interrupted trial starts over"
	}
	note := fmt.Sprintf("outputs: each trial has its own %s, stored as its checkpoint; %s", strings.Join(s.Outputs, ", "), interrupted)
	for _, pattern := range s.Outputs {
		if link, target := f.findLinkOutsideProject(pattern); link != "" {
			note += fmt.Sprintf("\n%s is a link to %s, but outputs are stored in the swath home, here %s\nhint: if that disk is too small, choose another with --home", link, target, home)
		}
	}
	switch {
	case s.CheckpointRetention.Last > 0 || s.KeepsBeatenModelsIfRoom():
		return note
	case s.DiscardFinalModel:
		return note + "\nno finished trial keeps its outputs"
	}
	return note + "\nonly the winner and its contenders keep their outputs"
}

// findLinkOutsideProject returns the part of a path that is a link out of the working directory, with its target; empty for none.
func (f *File) findLinkOutsideProject(name string) (link, target string) {
	project, _ := filepath.EvalSymlinks(f.WorkDir) // without it, no link is found either
	for ; name != "."; name = path.Dir(name) {
		if _, err := os.Readlink(filepath.Join(f.WorkDir, name)); err != nil {
			continue
		}
		if target, err := filepath.EvalSymlinks(filepath.Join(f.WorkDir, name)); err == nil && !fileio.Contains(project, target) {
			return name, target
		}
	}
	return "", ""
}
