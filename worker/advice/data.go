package advice

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// This file has the advice about scripts that fail because they run on copies of their code and data.

var (
	notFoundPattern         = lazyregexp.New(`(?i)FileNotFoundError|no such file or directory`)
	permissionDeniedPattern = lazyregexp.New(`(?i)PermissionError|permission denied`)
	failedImportPattern     = lazyregexp.New(`(?:No module named|cannot import name) '(?:\w+\.)*(\w+)'`)
	// pathPattern matches a quoted name, or a word with a slash or a file extension.
	pathPattern = lazyregexp.New(`["']([^"'\n]+)["']|([^\s"':]*(?:/|\w\.[a-z])[^\s"':]+)`)
)

// dataFileHint returns advice if the script lacks a file that was not sent, or cannot overwrite its data.
func (t *Trial) dataFileHint() string {
	if t.SnapshotDir == "" {
		return ""
	}
	file := t.pathInErrorMessage()
	if file == "" {
		return ""
	}
	isData := slices.ContainsFunc(t.Task.Data, func(d sweeps.Data) bool { return fileio.Contains(filepath.FromSlash(d.Path), file) })
	isAbsent := !fileio.Exists(filepath.Join(t.SnapshotDir, file)) && !fileio.Exists(t.Task.WorkDir) // otherwise the snapshot links to all of the user's files
	switch {
	case isData && permissionDeniedPattern().MatchString(t.Outcome.Message):
		return fmt.Sprintf("the script cannot write %s, because a worker's copy of `data` is read-only; hint: write to another path, or list the file under `outputs`", file)
	case !isData && isAbsent && notFoundPattern().MatchString(t.Outcome.Message):
		return t.unsentFileHint(file)
	}
	return ""
}

// unsentModuleHint returns advice if the script imports a module of credentials in a way that the submitter could not follow.
func (t *Trial) unsentModuleHint() string {
	match := failedImportPattern().FindStringSubmatch(t.Outcome.Message)
	if match == nil || t.SnapshotDir == "" || t.Task.Sources == nil || !command.IsNamedLikeCredentials(match[1]+".py") {
		return ""
	}
	for _, f := range t.Task.Sources.Files {
		if filepath.Base(f.Path) == match[1]+".py" && !fileio.Exists(filepath.Join(t.SnapshotDir, f.Path)) {
			return t.unsentFileHint(f.Path)
		}
	}
	return ""
}

// unsentFileHint says why the snapshot lacks a file, and how to send it.
func (t *Trial) unsentFileHint(file string) string {
	problem := fmt.Sprintf("%s is not in the code snapshot, which omits %s", file, code.OmissionReason(file))
	if command.IsNamedLikeCredentials(file) {
		return problem + "; hint: " + command.CredentialsHint
	}
	var entries []string
	for _, d := range t.Task.Data {
		entries = append(entries, d.Path)
	}
	entries = append(entries, filepath.ToSlash(t.topmostMissingPath(file)))
	return problem + "; hint: " + sweeps.EntryHint("if it is an input, add to the sweep file", "data: "+formatYAMLList(entries...))
}

// pathInErrorMessage returns the last path in the error message, relative to the working directory; empty if the project has no such path.
func (t *Trial) pathInErrorMessage() string {
	matches := pathPattern().FindAllStringSubmatch(t.Outcome.Message, -1)
	if len(matches) == 0 {
		return ""
	}
	groups := matches[len(matches)-1][1:] // the quoted and the bare path; one is empty
	file := filepath.Clean(strings.Join(groups, ""))
	if !filepath.IsAbs(file) {
		return file
	}
	if name, err := filepath.Rel(t.SnapshotDir, file); err == nil && filepath.IsLocal(name) {
		return name
	}
	return ""
}

// topmostMissingPath returns the topmost part of a path that the working directory lacks.
func (t *Trial) topmostMissingPath(file string) string {
	for dir := filepath.Dir(file); dir != file && dir != "." && !fileio.Exists(filepath.Join(t.SnapshotDir, dir)); dir = filepath.Dir(dir) {
		file = dir
	}
	return file
}
