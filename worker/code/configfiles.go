package code

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
)

// WithConfigFiles adds the config files that a task's program reads to the values of its parameters, so that [NamedFilesVersion] covers them. An edit
// there changes results as much as one in the script. parameters are the names that have these values, as far as they are known.
func WithConfigFiles(dir string, task *sweeps.Task, parameters []string, values []any) []any {
	if task.Trainer != "" {
		return values
	}
	program := MacroValues(dir, task).Program
	script := ScriptPath(task)
	files := program.ConfigFiles(task, script, parameters, FileReaderIn(dir))
	if groups := program.HydraDir(script); groups != "" {
		files = append(files, hydraGroupFiles(dir, groups, values)...)
	}
	all := slices.Clone(values)
	for _, file := range files {
		all = append(all, file)
	}
	return all
}

// hydraGroupFiles returns the files that values may select in Hydra's config groups, as model=large selects model/large.yaml.
func hydraGroupFiles(dir, groups string, values []any) (files []string) {
	entries, _ := os.ReadDir(pathIn(dir, groups)) // Hydra reports a missing directory
	for _, group := range entries {
		for _, v := range values {
			if choice, _ := v.(string); choice != "" && group.IsDir() {
				if file := path.Join(groups, group.Name(), choice+".yaml"); fileio.IsFile(pathIn(dir, file)) {
					files = append(files, file)
				}
			}
		}
	}
	return files
}

// ScriptPath returns the path of a task's script, with slashes; empty if the command has none in Python.
func ScriptPath(task *sweeps.Task) string {
	for _, script := range command.Scripts(command.ProgramReceivingArgs(task.Command)) {
		if task.Program == "" && script.IsPython() && !script.IsModule {
			return filepath.ToSlash(script.Name)
		}
	}
	return filepath.ToSlash(task.Program)
}

// FileReaderIn returns a function that reads files, with relative paths taken from a directory.
func FileReaderIn(dir string) func(file string) ([]byte, error) {
	return func(file string) ([]byte, error) { return os.ReadFile(pathIn(dir, file)) }
}

// InputsHydraRejects is [command.Program.InputsHydraRejects] for a trial of a program in a directory.
func InputsHydraRejects(dir string, task *sweeps.Task, program *command.Program, params sweeps.Params) []string {
	isThere := func(name string) bool { return fileio.Exists(pathIn(dir, name)) }
	return program.InputsHydraRejects(ScriptPath(task), task.Inputs, params, isThere, FileReaderIn(dir))
}

// ConfigReader is [FileReaderIn] for files that may be configs of a task. A dataset is returned as empty, without being read.
func ConfigReader(dir string, task *sweeps.Task, params sweeps.Params) func(file string) ([]byte, error) {
	return func(file string) ([]byte, error) {
		if isLargeJSON(dir, file) && !MacroValues(dir, task).NamesAsConfig(task, params, file) {
			return nil, nil
		}
		return FileReaderIn(dir)(file)
	}
}

// isLargeJSON reports whether a file is more likely a dataset than a config.
func isLargeJSON(dir, file string) bool {
	return strings.EqualFold(filepath.Ext(file), ".json") && isDataset(pathIn(dir, file))
}
