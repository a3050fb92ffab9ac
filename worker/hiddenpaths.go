package worker

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/outputpaths"
	"swath/worker/view"
)

// This file notices that the key outputs has hidden something that the script needs.

// outputPaths describes what the attempt's command reads and writes in a working directory.
func (at *attempt) outputPaths(dir string) outputpaths.Project {
	return outputpaths.Open(dir, at.projectRoot(dir), at.task, at.start.Params)
}

// hiddenAndWrittenFiles returns the user's files that the view hides, and those that the script has written there, by their paths in the project.
func (at *attempt) hiddenAndWrittenFiles(dir string) (hidden, written []string) {
	names, _ := view.HiddenFiles(dir, at.task.Outputs)
	for _, name := range names {
		hidden = append(hidden, filepath.Join(dir, name))
	}
	for _, file := range at.view.Written() {
		name, _ := filepath.Rel(at.view.Dir(), file) // both are in the view
		written = append(written, filepath.Join(dir, name))
	}
	return hidden, written
}

func onlyModels(files []string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !outputpaths.IsModel(file) })
}

// hiddenInputHint checks outputs that swath has guessed against what one of the first trials has written.
func (at *attempt) hiddenInputHint(out sweeps.Outcome) (hint sweeps.Hint) {
	run := at.currentProvenance()
	if at.task.OutputsGuess == "" || !out.OK() || run == nil || at.start.Ref.Index >= firstTrials || at.isSecondaryNode() {
		return hint
	}
	project := at.outputPaths(run.Dir)
	hidden, written := at.hiddenAndWrittenFiles(run.Dir)
	model := project.PossibleInput(hidden, written, at.start.Params)
	if model == "" {
		return hint
	}
	name, _ := filepath.Rel(run.Dir, model) // outputs covers it
	saved, _ := at.writeWatcherFor(run.Dir).SavedFiles()
	models := onlyModels(slices.Concat(written, saved))
	if len(models) == 0 {
		models = saved
	}
	project.IsNewDir = func(dir string) bool { return !fileio.Exists(dir) || at.writeWatcherFor(run.Dir).IsNewDir(dir) }
	fix := project.RemedyForInput(model, models)
	return sweeps.Hintf(sweeps.WarnHiddenInput, "outputs hides %s, and the trial saved no such model, so it may be an input that the trial lacked; "+
		"hint: to let trials see it, %s", filepath.ToSlash(name), fix)
}

// pathInMessage matches a quoted text, or a word with a slash or a dot.
var pathInMessage = lazyregexp.New("['\"`‘]([^'\"`’]+)['\"`’]|[^\\s'\"`‘:,()]*[/.][^\\s'\"`’:,()]*")

// outputsInMessage returns the paths among the outputs that an error message names, relative to the view.
func (at *attempt) outputsInMessage(message string) (names []string) {
	if at.view == nil {
		return nil
	}
	for _, match := range pathInMessage().FindAllStringSubmatch(at.wholeErrorLine(message), -1) {
		name := cmp.Or(match[1], strings.TrimRight(match[0], "."))
		if filepath.IsAbs(name) {
			name, _ = filepath.Rel(at.view.Dir(), name) // without a name, no entry covers it
		}
		name = filepath.ToSlash(filepath.Clean(name))
		if at.task.Outputs.Covers(name) {
			names = append(names, name)
		}
	}
	return names
}

// hiddenPathHint says that a failed attempt's error names a path that the project has, and the view does not. The error does not tell whether the
// script reads or writes there, so the hint has a line for each that is possible.
func (at *attempt) hiddenPathHint(out sweeps.Outcome) (hint sweeps.Hint) {
	run := at.currentProvenance()
	if run == nil || out.Class != sweeps.ClassExit {
		return hint
	}
	for _, name := range at.outputsInMessage(out.Message) {
		if fixes := at.hiddenPathFixes(run.Dir, name); fixes != nil && !at.task.AddedOutputs.Covers(name) { // swath withdraws its own entries
			return sweeps.RemarkHint(fmt.Sprintf("the error names %s, which `outputs` hides from the trials; hint: %s", name, strings.Join(fixes, "; hint: ")))
		}
	}
	return hint
}

// wholeErrorLine returns the printed line that a failure's message quotes. The message may lack its middle, and paths in a view are long.
func (at *attempt) wholeErrorLine(message string) string {
	_, end, isShortened := strings.Cut(message, "…")
	if isShortened {
		for line := range strings.Lines(string(exec.ReadLogHeadAndTail(at.dir, exec.Stderr))) {
			if strings.Contains(line, end) {
				message = line
			}
		}
	}
	return message
}

// hiddenPathFixes returns the lines that add a hidden path's missing directory, and that leave the path visible.
func (at *attempt) hiddenPathFixes(dir, name string) (fixes []string) {
	project, path := at.outputPaths(dir), filepath.Join(dir, name)
	missingDir := name
	if !fileio.IsDir(path) {
		missingDir = filepath.ToSlash(filepath.Dir(name))
	}
	if fileio.IsDir(filepath.Join(dir, missingDir)) && !fileio.Exists(filepath.Join(at.view.Dir(), missingDir)) {
		entries := append(slices.Clip(at.task.Outputs), sweeps.LiteralPattern(missingDir))
		fixes = append(fixes, "if the script writes there, "+project.OutputsHint(entries))
	}
	hidden, _ := at.hiddenAndWrittenFiles(dir)
	inView, err := os.ReadDir(filepath.Join(at.view.Dir(), name))
	isAbsent := len(inView) == 0 && (err == nil || os.IsNotExist(err))
	if isAbsent && slices.ContainsFunc(hidden, func(file string) bool { return fileio.Contains(path, file) }) {
		fixes = append(fixes, "if the script reads it, "+project.RemedyForInput(path, onlyModels(hidden)))
	}
	return fixes
}
