// Package outputpaths chooses the entries of a sweep file's key outputs: for a file that swath generates ([Project.Propose]), and for every
// hint about the files that trials write ([Project.Remedy]).
//
// An entry hides the user's files from the trials. That protects an earlier model, but a trial must still find its inputs. So one rule turns a
// written file into entries ([Project.Entries]), and the first trials check a guess ([Project.PossibleInput]).
package outputpaths

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/worker/code"
)

// Project describes what a sweep's command reads and writes. Paths are absolute, unless they are entries of outputs.
type Project struct {
	Dir     string // the working directory
	Root    string // the repository or snapshot that has Dir
	Outputs sweeps.Outputs
	Inputs  []string // the existing paths that the command or its config names, except for output options
	// IsNewDir reports whether a trial has created a directory, so that the script does not expect it to exist. It may be nil.
	IsNewDir func(dir string) bool
	// HidesFromSearch reports whether a search of the script would miss files in the view that some entries need. It may be nil.
	HidesFromSearch func(entries sweeps.Outputs) bool

	task     *sweeps.Task
	program  *command.Program
	source   string // of the script and its modules
	settings []command.PathSetting
	// allText has the source, the command and the settings. matchesText remembers the searches in it, because many runs have names of one pattern.
	allText     string
	matchesText map[string]bool
	uses        func() pathUses
	// savedExtensions are those of the files that the source saves with PyTorch.
	savedExtensions []string
	// maySaveAnywhere says that the script may have saved a model at a path that neither it nor the command shows.
	maySaveAnywhere bool
}

// Open reads the script and the config files of a task. trials are the parameters of its first trials.
func Open(dir, root string, task *sweeps.Task, trials ...sweeps.Params) Project {
	return open(dir, root, task, trials, (*code.Program).Text)
}

// OpenForDestinations is like [Open], but does not search a compiled program for save calls. It has none, and the search would take seconds.
// The guess of outputs needs that text, because it shows whether the program saves to SWATH_CHECKPOINT_DIR.
func OpenForDestinations(dir, root string, task *sweeps.Task, trials ...sweeps.Params) Project {
	return open(dir, root, task, trials, func(script *code.Program) string {
		if functionDir := task.SavedFunctionDir(); functionDir != "" { // its program only loads a pickle
			return string(readHead(filepath.Join(functionDir, sweeps.FunctionSource), 1<<20))
		}
		if slices.ContainsFunc(script.Sources(), func(s command.Source) bool { return command.IsBinary(s.Text) }) {
			return ""
		}
		return script.Text()
	})
}

func open(dir, root string, task *sweeps.Task, trials []sweeps.Params, sourceOf func(*code.Program) string) Project {
	expanded := *task
	expanded.Command = code.CommandWords(dir, task)
	script := code.Open(dir, expanded.Command)
	p := Project{
		Dir: dir, Root: root, Outputs: task.Outputs,
		task: task, program: code.MacroValues(dir, task).Program, source: sourceOf(script),
	}
	p.savedExtensions = command.TorchSavedExtensions(p.source)
	var first sweeps.Params
	if len(trials) > 0 {
		first = trials[0]
	}
	p.maySaveAnywhere = command.MaySaveModel(script.Sources()) && !command.UsesCheckpoints(task, first, p.source)
	savedOptions, createdOptions := command.SavedOptions(p.source)
	settings := command.PathSettings(&expanded, p.program, trials, code.ConfigReader(dir, task, first))
	savedPositional := p.findSavedPositional(settings)
	for _, s := range settings {
		path, option := p.absolutePath(s.Path), strings.ReplaceAll(strings.TrimLeft(s.Name, "-"), "-", "_")
		// A directory that the script creates, with files and no model, may have a dataset or results. So it is neither an output nor an input.
		isCreated := slices.Contains(createdOptions, option)
		s.IsSaved = s == savedPositional || slices.Contains(savedOptions, option) || (isCreated && (!isFilledDir(path) || p.newestModel(path) != ""))
		p.settings = append(p.settings, s)
		if s.IsInput() && !isCreated && fileio.Exists(path) && !fileio.Contains(path, dir) {
			p.Inputs = append(p.Inputs, path)
		}
	}
	p.allText, p.matchesText = fmt.Sprint(p.source, task.Command, p.settings), map[string]bool{}
	p.uses = sync.OnceValue(p.findPathUses)
	return p
}

// findSavedPositional returns the last positional argument, except for data, if its directory has a model that the source saves by name. An
// earlier one with such a model may be the stage that the script loads.
func (p Project) findSavedPositional(settings []command.PathSetting) (last command.PathSetting) {
	for _, s := range settings {
		if s.Name == "" && !command.IsDataName(filepath.Base(s.Path)) && !configfile.IsConfigFile(s.Path) {
			last = s
		}
	}
	isSaved := func(model string) bool { return command.SavesFile(p.source, filepath.Base(model)) }
	if slices.ContainsFunc(filesIn(p.absolutePath(last.Path), IsModel), isSaved) {
		return last
	}
	return command.PathSetting{}
}

func (p Project) absolutePath(path string) string {
	if rest, isInHome := strings.CutPrefix(path, "~/"); isInHome {
		home, _ := os.UserHomeDir() // without one, the path names no file
		return filepath.Join(home, rest)
	}
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(p.Dir, path)
}

// name returns a path relative to the working directory, with slashes.
func (p Project) name(path string) string {
	name, _ := filepath.Rel(p.Dir, path) // it fails only for another volume, which no entry covers
	return filepath.ToSlash(name)
}

// isOutside reports whether an option has an absolute path that no entry can make private.
func (p Project) isOutside(s command.PathSetting) bool {
	return isAbsolute(s.Path) && !fileio.Contains(p.Root, p.absolutePath(s.Path))
}
