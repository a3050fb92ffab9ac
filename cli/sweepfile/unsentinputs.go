package sweepfile

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/trainer/builtin"
	"swath/trainer/data"
	"swath/worker"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// noteUnsentInputs prints the `data` line for the inputs that workers do not get, unless they share this machine's files.
func (a *Loader) noteUnsentInputs(ctx context.Context, cl *home.Client, f *File) {
	unsent := f.unsentInputs()
	if len(unsent) == 0 || a.AllWorkersUseHome(ctx, cl) {
		return
	}
	var inputs, credentials []string
	for _, name := range unsent {
		switch {
		case slices.Contains(f.uploadedTree.Credentials, path.Join(f.uploadedTree.Dir, name)): // the note about the snapshot has named it
		case code.LooksLikeCredentials(filepath.Join(f.WorkDir, name)):
			credentials = append(credentials, name)
		default:
			inputs = append(inputs, name)
		}
	}
	if len(inputs) > 0 {
		a.Note("note: workers do not get %s\nhint: if trials only read these files, and the workers lack them, set this in the sweep file: data: %s",
			plural.List(inputs), yamlList(withoutNestedPaths(slices.Concat(f.Spec.Data, inputs))))
	}
	if len(credentials) > 0 {
		a.Note("note: workers do not get %s\nhint: %s", plural.List(credentials), command.CredentialsHint)
	}
}

// AllWorkersUseHome reports whether workers are connected, and all of them keep their files in this home.
func (a *Loader) AllWorkersUseHome(ctx context.Context, cl *home.Client) bool {
	own := worker.IDsInHome(a.Config.Home)
	workers, _ := cl.Workers(ctx) // without the list, any machine may run trials
	workers = slices.DeleteFunc(workers, func(w sweeps.WorkerStatus) bool { return !w.Connected })
	return len(workers) > 0 && !slices.ContainsFunc(workers, func(w sweeps.WorkerStatus) bool { return !slices.Contains(own, w.ID) })
}

// unsentInputs returns the local paths that trials read, and that neither the uploaded snapshot nor `data` has.
func (f *File) unsentInputs() (paths []string) {
	hasSnapshot := f.uploadedTree.Root != "" && f.savedFunctionDir() == ""
	if f.Spec.Trainer != "" || hasSnapshot {
		paths = slices.DeleteFunc(f.namedInputs(), func(name string) bool {
			return filepath.IsAbs(name) || (f.Spec.Trainer == "" && !f.uploadedTree.Omits(name))
		})
	}
	return slices.DeleteFunc(withoutNestedPaths(paths), func(name string) bool {
		return slices.ContainsFunc(f.Spec.Data, func(listed string) bool { return isInPath(name, listed) })
	})
}

// namedInputs returns the paths that trials seem to read.
func (f *File) namedInputs() []string {
	if t, ok := builtin.Lookup(f.Spec.Trainer); ok {
		return f.imageDirs(t)
	}
	return outputpaths.OpenForDestinations(f.WorkDir, code.RepositoryOf(f.WorkDir), f.Spec.Task(), f.firstParams()...).NamedInputs()
}

// imageDirs returns the image directories of a built-in trainer's trials.
func (f *File) imageDirs(t builtin.Trainer) (dirs []string) {
	var names []string
	for _, p := range f.firstPlanned(maxCheckedTrials) {
		names = append(names, datasetOf(t, p.Params))
	}
	for _, value := range f.Spec.Space.PossibleInputFiles() { // a large grid reaches some values late
		if name, _ := value.(string); strings.HasPrefix(name, "folder:") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		dir := data.ImageDirPath(name)
		local := f.projectPath(dir)
		isBesideFile := fileio.IsDir(filepath.Join(filepath.Dir(f.Path), dir)) // once `data` lists it, chooseWorkDir finds it
		if (fileio.IsDir(local) || isBesideFile) && !fileio.Contains(local, f.WorkDir) {
			dirs = append(dirs, path.Clean(filepath.ToSlash(dir)))
		}
	}
	return dirs
}

// withoutNestedPaths removes repeated paths, and those inside another one.
func withoutNestedPaths(paths []string) (kept []string) {
	for _, name := range paths {
		if !slices.ContainsFunc(kept, func(other string) bool { return isInPath(name, other) }) {
			kept = append(slices.DeleteFunc(kept, func(other string) bool { return isInPath(other, name) }), name)
		}
	}
	return kept
}

// isInPath reports whether a relative path is dir, or lies inside it.
func isInPath(name, dir string) bool {
	return strings.HasPrefix(path.Clean(filepath.ToSlash(name))+"/", path.Clean(filepath.ToSlash(dir))+"/")
}

// yamlList returns texts as a list in one line of a sweep file.
func yamlList(texts []string) string {
	items := slices.Clone(texts)
	for i, text := range items {
		if spec.YAMLString(text) != text || strings.ContainsAny(text, ",[]{}:? ") {
			items[i] = strconv.Quote(text)
		}
	}
	return "[" + strings.Join(items, ", ") + "]"
}
