package code

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/sweeps/command"
)

// RepositoryOf returns the root of the git work tree that has a directory, or the directory itself if there is none.
func RepositoryOf(dir string) string {
	return NearestDir(dir, func(at string) bool {
		_, err := os.Lstat(filepath.Join(at, ".git"))
		return err == nil
	})
}

// NearestDir returns the first match among a directory and its parents, or the directory itself if there is none.
func NearestDir(dir string, matches func(dir string) bool) string {
	for at := dir; at != filepath.Dir(at); at = filepath.Dir(at) {
		if matches(at) {
			return at
		}
	}
	return dir
}

// IsGenerated reports whether a directory is hidden, or belongs to a tool instead of the project: an environment, a cache or a swath home.
func IsGenerated(dir string) bool {
	return isGeneratedName(filepath.Base(dir)) || filepath.Base(dir) == wandbDir || isVenvOrSwathHome(dir) || OwnedBySwath(dir)
}

// wandbDir has a directory for each run of the W&B client.
const wandbDir = "wandb"

func isGeneratedName(name string) bool {
	return strings.HasPrefix(name, ".") || name == "__pycache__" || name == "node_modules" || name == "site-packages"
}

// IsToolDir reports whether a directory with these entries is an environment or a swath home. For most others, it makes no system call.
func IsToolDir(dir string, entries []fs.DirEntry) bool {
	isMarker := func(e fs.DirEntry) bool {
		return slices.Contains([]string{"pyvenv.cfg", "conda-meta", "state.db", "worker"}, e.Name())
	}
	return slices.ContainsFunc(entries, isMarker) && isVenvOrSwathHome(dir)
}

// ListDir returns up to so many entries of a directory, sorted by name, and whether these are all. A missing or forbidden directory has
// none, as for a script. Any other error may pass, so it says nothing about the entries.
func ListDir(dir string, maxEntries int) (entries []fs.DirEntry, complete bool, err error) {
	f, err := os.Open(dir)
	if err == nil {
		entries, err = f.ReadDir(maxEntries + 1)
		_ = f.Close() // opened for reading
	}
	if errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		err = nil
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries[:min(len(entries), maxEntries)], len(entries) <= maxEntries && err == nil, err
}

// IsScript reports whether a file's name is that of a script, which may compute paths from its own location.
func IsScript(name string) bool {
	return command.FileTypeOf(strings.ToLower(name)).IsScript
}
