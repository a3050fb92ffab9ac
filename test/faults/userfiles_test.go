//go:build linux && system

package faults_test

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/shell"
)

// userFileNames are the files that a project has before its sweep.
var userFileNames = []string{
	"clf.pkl", "my results.csv", "résumé 模型.txt", "latin1-\xe9.dat", "WEIGHTS", "table.x9z", "it's $final.json",
	"old runs/model (64, 32).pt", "old runs/scores", "old runs/-\xff\xfe", "größen/a/b/plot.unknown",
}

// changes are what trials do to the file $f. With the user's edit, they replace no more files than the status lists by name.
var changes = []string{
	`echo trial >"$f"`,
	`echo trial >"$f.new" && mv "$f.new" "$f"`,
	`mv "$f" "$f.old"`,
	`rm "$f"`,
	`tr a-z A-Z <"$f" >"$LEDGER.text" && cat "$LEDGER.text" >"$f"`, // keeps the size
	`echo trial >>"$f"`,
}

// userFiles are the user's files in the project. Trials change some, and the user edits two others.
type userFiles struct {
	protected        map[string]string // by name, the content from before the sweep; empty after rm
	edits            map[string]string // by name, what the user last wrote
	rewritten, grown string
}

// createUserFiles writes the files, and a queue of changes for the script. The queue is short enough to be empty before the sweep first
// ends, after which only the submitter's commands would renew the backup.
func (r *run) createUserFiles(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 3)) // a separate stream leaves the seed's faults unchanged
	names := slices.Clone(userFileNames)
	rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	r.userFiles = userFiles{protected: map[string]string{}, edits: map[string]string{}, rewritten: names[len(changes)], grown: names[len(changes)+1]}
	for i, name := range names {
		path := r.path("project", name)
		r.userFiles.protected[name] = fmt.Sprintf("the user's file %d\n", i)
		r.check(os.MkdirAll(filepath.Dir(path), 0o755))
		r.check(os.WriteFile(path, []byte(r.userFiles.protected[name]), 0o644))
		if rng.IntN(2) == 0 { // swath trusts the size and times of an old file, and compares the content of a new one
			yesterday := time.Now().Add(-24 * time.Hour)
			r.check(os.Chtimes(path, yesterday, yesterday))
		}
	}
	r.check(os.Mkdir(r.path("ledger.changes"), 0o755))
	for i, pick := range rng.Perm(len(changes)) {
		text := fmt.Sprintf("f=%s\n%s\n", shell.Quote(names[i]), changes[pick])
		r.check(os.WriteFile(r.path("ledger.changes", fmt.Sprint(i, ".sh")), []byte(text), 0o644))
	}
}

// stopChanges empties the script's queue, because a sweep that is restored after rm has no backup.
func (r *run) stopChanges() {
	for _, path := range r.glob(r.path("ledger.changes", "*.sh")) {
		os.Remove(path) // a trial may just have taken it
	}
}

// editUserFiles rewrites one file, and adds a line to another.
func (r *run) editUserFiles() {
	u, line := &r.userFiles, fmt.Sprintf("edit %d\n", len(r.history))
	u.edits[u.rewritten] = line
	u.edits[u.grown] = r.readUserFile(u.grown) + line
	for name, text := range u.edits {
		r.check(os.WriteFile(r.path("project", name), []byte(text), 0o644))
	}
}

// readUserFile opens the file for writing too. A worker would otherwise take the check for a trial's read of a shared model, and repeat the trial.
func (r *run) readUserFile(name string) string {
	f, err := os.OpenFile(r.path("project", name), os.O_RDWR, 0)
	if err != nil {
		return "" // a trial may have deleted it
	}
	defer f.Close()
	text, err := io.ReadAll(f)
	r.check(err)
	return string(text)
}

// replacedFiles returns the protected files that no longer begin with their content from before the sweep.
func (r *run) replacedFiles() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.userFiles.protected)), func(name string) bool {
		return strings.HasPrefix(r.readUserFile(name), r.userFiles.protected[name])
	})
}

// backedUpFiles returns the content of the copies in the submitter's home, by name.
func (r *run) backedUpFiles() map[string]string {
	copies := map[string]string{}
	for _, dir := range r.glob(r.path("client", "originals", "*", "files")) {
		r.check(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			copies[strings.TrimPrefix(path, dir+"/")] = string(text)
			return err
		}))
	}
	return copies
}

// checkUserFiles checks that each file is intact or has a copy, and that no edit was undone.
func (r *run) checkUserFiles() {
	copies := r.backedUpFiles()
	for _, name := range r.replacedFiles() {
		if want := r.userFiles.protected[name]; copies[name] != want {
			r.t.Fatalf("the user's file %q is lost: it has %q and its copy %q, want %q", name, r.readUserFile(name), copies[name], want)
		}
	}
	for name, want := range r.userFiles.edits {
		if got := r.readUserFile(name); got != want {
			r.t.Fatalf("the user's edit of %q was undone: it has %q, want %q", name, got, want)
		}
	}
}

// checkReplacedFiles checks that the ended sweep keeps exactly the replaced files, and names those that trials have replaced.
func (r *run) checkReplacedFiles() {
	replaced := r.replacedFiles()
	status := strings.Join(strings.Fields(r.query("status s")), " ")
	r.checkCopies()
	_, note, _ := strings.Cut(status, "replaced or deleted")
	listed, _, _ := strings.Cut(note, "the versions from before the sweep")
	for name := range r.userFiles.protected {
		if name == r.userFiles.rewritten { // the note omits it if the user edited it while the sweep was stopped, or after its end
			continue
		}
		if want := slices.Contains(replaced, name); strings.Contains(listed, strings.ToValidUTF8(name, "?")) != want {
			r.t.Errorf("the status names %q as replaced: %t, want %t\n%s", name, !want, want, status)
		}
	}
	r.t.Logf("%d of the user's files were replaced, and have a copy", len(replaced))
}

// checkCopies checks that the home has copies of exactly the replaced files. That holds from the sweep's end on, also after rm.
func (r *run) checkCopies() {
	if kept, replaced := slices.Sorted(maps.Keys(r.backedUpFiles())), r.replacedFiles(); !slices.Equal(kept, replaced) {
		r.t.Errorf("the home has copies of %q, want %q", kept, replaced)
	}
	r.checkUserFiles()
}

// releaseUserFiles is called after rm. If the sweep is restored, only the files that already have a copy stay protected.
func (r *run) releaseUserFiles() {
	r.checkCopies()
	replaced := r.replacedFiles()
	maps.DeleteFunc(r.userFiles.protected, func(name, _ string) bool { return !slices.Contains(replaced, name) })
}
