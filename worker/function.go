package worker

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
)

// functionSummary is what the trial of a saved Python function leaves in its attempt's directory: see python/swath/_inputs.py. Other
// trials leave none, and neither does one that is killed.
type functionSummary struct {
	Dir string `json:"dir"` // the working directory, which is the caller's if this machine has it
	How string `json:"how"` // the file with the function's sources
	// Reread were written during the trial and then read. Resumed were read and then written. Changed differ from what earlier trials read.
	Reread  []string `json:"reread"`
	Resumed []string `json:"resumed"`
	Changed []string `json:"changed"`
	// Packages describes the imported packages whose versions are not the caller's.
	Packages     []string `json:"packages"`
	NoLoggers    bool     `json:"no_loggers"` // the trial cannot have written TensorBoard files
	ReturnedNone bool     `json:"returned_none"`
}

// function returns the summary of an attempt that has ended; nil if there is none.
func (at *attempt) function() *functionSummary {
	var f functionSummary
	if filepath.Base(at.task.Program) != "trial.py" || fileio.ReadJSON(filepath.Join(at.dir, "function.json"), &f) != nil {
		return nil
	}
	return &f
}

// hints returns the warnings about what the function's results depend on.
func (f *functionSummary) hints(worker string) (list []sweeps.Hint) {
	if f == nil {
		return nil
	}
	if len(f.Packages) > 0 {
		list = append(list, sweeps.Hintf(sweeps.WarnPackages, "worker %s ran the function with %s, so its results may not be comparable; "+
			"hint: install the caller's versions there, and rerun these trials", worker, firstFew(f.Packages)))
	}
	if len(f.Changed) > 0 {
		list = append(list, sweeps.Hintf(sweeps.WarnInput, "the function reads %s, which changed after earlier trials had read it; "+
			"hint: repeat the call to start a new sweep", firstFew(f.Changed)))
	}
	return list
}

func firstFew(list []string) string {
	const few = 8
	if len(list) > few {
		return strings.Join(list[:few], ", ") + " and more"
	}
	return strings.Join(list, ", ")
}

// source returns the text in which to look for file names. A file that the trial read back counts as named once more, because its name
// may be in a variable.
func (f *functionSummary) source() string {
	var how struct {
		Sources map[string]string `json:"sources"`
	}
	_ = fileio.ReadJSON(f.How, &how) // without it, models that were read back are still found
	return strings.Join(slices.Concat(slices.Collect(maps.Values(how.Sources)), f.Reread, f.Resumed), "\n")
}

// sharedByFunction is sharedModel for a function. As in Optuna, trials that run one after another may use the same scratch file.
func (at *attempt) sharedByFunction(f *functionSummary) (hint sweeps.Hint) {
	_, began, ended := at.span()
	dir, source := filepath.Clean(f.Dir), f.source()
	roots := []string{dir}
	for _, path := range slices.Concat(f.Reread, f.Resumed) {
		if !strings.HasPrefix(path, f.Dir) && !slices.Contains(roots, path) {
			roots = append(roots, path)
		}
	}
	for _, root := range roots {
		from := dir
		if root != dir {
			from = filepath.Dir(root)
		}
		s := at.agent.shared.lookBelow(from, root, began, ended, at.start.Params, func() string { return source })
		path := filepath.Join(from, s.file)
		if s.loaded = s.loaded || !s.together && slices.Contains(f.Resumed, path); s.file != "" && (s.together || s.loaded) {
			s.file = strings.TrimPrefix(path, f.Dir)
			hint = s.hint(fmt.Sprintf("save it as swath.path(%q), which is separate for each trial", filepath.Base(path)))
		}
	}
	return hint
}
