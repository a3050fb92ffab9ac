package code

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// repository is the git repository that a program is in; the zero value is none.
type repository struct {
	dir          string   // in the work tree
	watchedFiles []string // files that git writes when the commit or the index changes
	times        []time.Time
}

// gitTimeout is how long git may take.
const gitTimeout = 5 * time.Second

// findRepository asks git for the repository of a directory.
func findRepository(dir string) repository {
	out, ok := git(dir, "rev-parse", "--absolute-git-dir")
	if !ok {
		return repository{}
	}
	r := repository{dir: dir}
	for _, name := range []string{"HEAD", "index", "logs/HEAD"} {
		r.watchedFiles = append(r.watchedFiles, filepath.Join(strings.TrimSpace(out), name))
	}
	return r
}

// mayHaveChanged reports whether the commit may have changed since the last call.
func (r *repository) mayHaveChanged() bool {
	var times []time.Time
	for _, path := range r.watchedFiles {
		var t time.Time
		if st, err := os.Stat(path); err == nil {
			t = st.ModTime()
		}
		times = append(times, t)
	}
	same := slices.EqualFunc(times, r.times, time.Time.Equal)
	r.times = times
	return !same
}

// state returns the commit, and whether tracked files have changed since.
func (r *repository) state() (commit string, dirty bool) {
	if r.dir == "" {
		return "", false
	}
	out, _ := git(r.dir, "status", "--porcelain=v2", "--branch", "--untracked-files=no")
	for line := range strings.Lines(out) {
		switch oid, is := strings.CutPrefix(line, "# branch.oid "); {
		case is:
			commit = strings.TrimSpace(oid)
		case !strings.HasPrefix(line, "#"):
			dirty = true
		}
	}
	if commit == "(initial)" { // there is none yet
		return "", false
	}
	return commit, dirty
}

// git runs git, which must not write: others may be using the repository.
func git(dir string, args ...string) (stdout string, ok bool) {
	return gitWithTimeout(gitTimeout, dir, args...)
}

func gitWithTimeout(limit time.Duration, dir string, args ...string) (stdout string, ok bool) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "git", append([]string{"--no-optional-locks", "-C", dir}, args...)...)
	out, err := cmd.Output()
	return string(out), err == nil
}

// UneditedFiles returns the paths of the files below a directory that git tracks, and that have not been changed or deleted since.
func UneditedFiles(dir string) map[string]bool { return listUneditedFiles(dir, "") }

// RestorableFiles returns those of [UneditedFiles] whose content git certainly has. Of a link, git has only the name of its target, and it
// does not notice changes to a file that is marked skip-worktree or assume-unchanged.
func RestorableFiles(dir string) map[string]bool {
	const watchedRegularFile = "H 100"
	return listUneditedFiles(dir, watchedRegularFile)
}

// listUneditedFiles returns the unedited files whose status tag and mode begin with a prefix.
func listUneditedFiles(dir, prefix string) map[string]bool {
	out, _ := git(dir, "ls-files", "-z", "-v", "--stage", "--cached", "--modified") // outside a repository, there are none
	files := map[string]bool{}
	for entry := range strings.SplitSeq(out, "\x00") {
		status, name, hasName := strings.Cut(entry, "\t")
		if file := filepath.Join(dir, name); files[file] { // an edited file is listed twice
			delete(files, file)
		} else if hasName && strings.HasPrefix(status, prefix) {
			files[file] = true
		}
	}
	return files
}
