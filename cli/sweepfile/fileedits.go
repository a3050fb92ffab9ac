package sweepfile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// PathOf returns the file that a sweep was started from; empty if this machine does not have it. The record has the path as it was
// typed, and the working directory is either where it was typed or the file's directory.
func PathOf(sw *sweeps.Sweep) string {
	if sw.WorkDir == "" {
		return ""
	}
	candidates := []string{sw.File}
	if !filepath.IsAbs(sw.File) {
		candidates = []string{filepath.Join(sw.WorkDir, sw.File), filepath.Join(sw.WorkDir, filepath.Base(sw.File))}
	}
	if i := slices.IndexFunc(candidates, fileio.IsFile); i >= 0 {
		return candidates[i]
	}
	return ""
}

// WarnOfEdits warns if the user has edited a sweep's file, and the sweep is about to continue without these edits.
func (a *Loader) WarnOfEdits(cl *home.Client, st *sweeps.SweepStatus) {
	path := PathOf(st.Sweep)
	if path == "" || !isSubmittedByUser(cl, st) {
		return
	}
	keys := editedKeys(st.Sweep, path)
	if len(keys) == 0 || slices.Contains(keys, "name") { // with another name, the file is meant for another sweep
		return
	}
	if cwd, err := os.Getwd(); err == nil && fileio.Contains(cwd, path) {
		path, _ = filepath.Rel(cwd, path) // it is below cwd
	}
	a.Warn("%s keeps its submitted settings, so your edits to %s (%s) do not apply\nhint: to use them, run `swath run %s`",
		st.Name, path, strings.Join(keys, ", "), shell.Quote(path))
}

// editedKeys returns the keys in which an edited file differs from its sweep.
func editedKeys(sw *sweeps.Sweep, path string) (keys []string) {
	submitted := sw.Created
	if len(sw.Versions) > 0 && spec.HasEmptyMetricKey(sw.Versions[0].Source) { // swath has written the objective into the file
		submitted = sw.Versions[0].EditedAt
	}
	if info, err := os.Stat(path); err != nil || !info.ModTime().After(submitted) {
		return nil // any difference comes from flags such as --set
	}
	source, err := os.ReadFile(path)
	if err != nil || isProgram(path, source) {
		return nil
	}
	if source, _, err = spec.InlineExternalValues(source, path, includeResolver(path).list, includeResolver(path).read); err != nil {
		return nil
	}
	sourceWithLine := sourceIfHasLine(source)
	if source, _, err = withCommandList(source, path, Options{NoCheck: true}); err != nil {
		return nil
	}
	source = spec.WithInferredGoal(withInferredDefaults(source, path, Options{}))
	f := (&File{Path: path, WorkDir: sw.WorkDir, sourceWithLine: sourceWithLine}).withSource(source)
	if before, err := spec.Parse(sw.Source, sw.File); err == nil && f.Spec != nil {
		source = f.AsVersionOf(before).Source
	}
	if slices.ContainsFunc(sw.Versions, func(v sweeps.Version) bool { return len(spec.Differences(v.Source, source)) == 0 }) {
		return nil // the sweep has changed, as by swath extend
	}
	for _, d := range spec.Differences(sw.Source, source) {
		keys = append(keys, d.Key)
	}
	return keys
}
