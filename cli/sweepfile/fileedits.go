package sweepfile

import (
	"cmp"
	"maps"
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
	if path == "" || !IsSubmittedByUser(cl, st) {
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

// editedKeys returns the keys that the user has edited in a sweep's file, and in which the file now differs from the sweep.
func editedKeys(sw *sweeps.Sweep, path string) (keys []string) {
	source, err := os.ReadFile(path)
	if err != nil || isProgram(path, source) {
		return nil
	}
	written := spec.DigestKeys(source)
	if maps.Equal(written, sw.Written) || (len(sw.Written) == 0 && !isNewerThanSweep(sw, path)) {
		return nil // any difference comes from flags such as --set
	}
	r, _ := resolve(path, source, Options{NoCheck: true}) // an invalid file has edits too
	source = r.Source
	if source == nil {
		return nil
	}
	if before, err := spec.ParseSweep(sw); err == nil && r.Spec != nil {
		r.WorkDir = sw.WorkDir
		source = r.AsVersionOf(sw, before).Source
	}
	isVersion := func(v sweeps.Version) bool { return len(spec.Differences(v.Source, source)) == 0 }
	if len(sw.Written) == 0 && slices.ContainsFunc(sw.Versions, isVersion) {
		return nil // the sweep has changed, as by swath extend
	}
	for _, d := range spec.Differences(sw.Source, source) {
		if len(sw.Written) == 0 || isEditedByUser(sw, written, source, d.Key) {
			keys = append(keys, d.Key)
		}
	}
	return keys
}

// isEditedByUser reports whether the user has caused the difference at a key between a sweep and its file, which resolves to source.
func isEditedByUser(sw *sweeps.Sweep, written sweeps.KeyDigests, source []byte, key string) bool {
	topKey, _, _ := strings.Cut(key, ".")
	if topKey == "metric" || topKey == "metrics" { // swath writes its choice into the file, and the sweep may have changed since
		hasSameValue := func(v sweeps.Version) bool { return !spec.DigestKeys(v.Source).DifferAt(spec.DigestKeys(source), key) }
		if spec.WasEditedFromOpenMetric(sw) && slices.ContainsFunc(sw.Versions, hasSameValue) {
			return false
		}
	}
	seed := "parameters." + cmp.Or(sw.Code.SeedName, sweeps.SeedParam)
	mayComeFromLine := slices.Contains([]string{"env", "baseline", "program"}, topKey) || strings.HasPrefix(key+".", seed+".")
	return written.DifferAt(sw.Written, key) || (mayComeFromLine && written.DifferAt(sw.Written, "command"))
}

// isNewerThanSweep guesses from its time whether the file of a sweep without digests was edited.
func isNewerThanSweep(sw *sweeps.Sweep, path string) bool {
	submitted := sw.Created
	if spec.WasEditedFromOpenMetric(sw) { // swath has written the objective into the file
		submitted = sw.Versions[0].EditedAt
	}
	info, err := os.Stat(path)
	return err == nil && info.ModTime().After(submitted)
}
