package code

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// MaxListed is the number of entries beyond which a directory counts as a dataset.
	MaxListed = 500
	// maxWalked is how many entries a walk looks at, so that it takes milliseconds in any project.
	maxWalked = 20_000
)

// RepositoryOf returns the root of the git work tree that has a directory, or the directory itself if there is none.
func RepositoryOf(dir string) string {
	for at := dir; at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Lstat(filepath.Join(at, ".git")); err == nil {
			return at
		}
	}
	return dir
}

// IsGenerated reports whether a directory is hidden, or belongs to a tool instead of the project: an environment, a cache or a swath home.
func IsGenerated(dir string) bool {
	name := filepath.Base(dir)
	return strings.HasPrefix(name, ".") || name == "__pycache__" || name == "node_modules" || isEnvironment(dir) || OwnedBySwath(dir)
}

// Walk calls visit once for each directory of a project, below one root after the other and breadth first. It skips generated
// directories. Of a dataset, it lists only some entries, and enters none. links says whether it follows links to directories.
func Walk(roots []string, links bool, visit func(dir string, entries []fs.DirEntry, complete bool)) {
	left, seen := maxWalked, map[string]bool{}
	for _, root := range roots {
		for queue := []string{root}; len(queue) > 0 && left > 0; queue = queue[1:] {
			dir := queue[0]
			resolved, err := filepath.EvalSymlinks(dir)
			if err != nil || seen[resolved] {
				continue
			}
			seen[resolved] = true
			entries, complete := List(dir)
			left -= len(entries)
			visit(dir, entries, complete)
			if !complete && dir != root {
				continue
			}
			for _, e := range entries {
				path := filepath.Join(dir, e.Name())
				if (e.IsDir() || links && e.Type()&fs.ModeSymlink != 0 && isDir(path)) && !IsGenerated(path) {
					queue = append(queue, path)
				}
			}
		}
	}
}

// List returns up to [MaxListed] entries of a directory, sorted by name, and whether these are all.
func List(dir string) (entries []fs.DirEntry, complete bool) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, false
	}
	entries, _ = f.ReadDir(MaxListed + 1) // an empty directory is an error here
	_ = f.Close()                         // opened for reading
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries[:min(len(entries), MaxListed)], len(entries) <= MaxListed
}

// IsScript reports whether a file's name is that of a script, which may compute paths from its own location.
func IsScript(name string) bool {
	return slices.Contains([]string{".py", ".sh", ".bash", ".r", ".jl", ".lua", ".pl", ".rb", ".js", ".m"}, strings.ToLower(filepath.Ext(name)))
}
