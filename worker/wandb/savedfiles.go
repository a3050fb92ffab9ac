package wandb

import (
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"swath/internal/fileio"
)

// receiveSavedFile receives a file of a run. The run's directory lies in the trial's artifacts, and has the file already. But
// what a script saves with wandb.save is only a link there, perhaps to a file that is gone after the trial.
func (t *trial) receiveSavedFile(w http.ResponseWriter, r *http.Request) {
	file := r.PathValue("file")
	runDirs, _ := fileio.Glob(t.dir, "wandb", "run-*-"+r.PathValue("run")) // the run's id has letters and digits
	for _, runDir := range runDirs {
		link, err := os.Lstat(filepath.Join(runDir, "files", filepath.FromSlash(file)))
		if err != nil || link.Mode()&fs.ModeSymlink == 0 {
			continue
		}
		if err := writeFileInDir(filepath.Join(runDir, "saved"), file, r.Body); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
	}
	_, _ = io.Copy(io.Discard, r.Body) // the content is not needed
}

// findSavedFile returns a file that a run of the trial has saved, or left in its directory; empty for none. A later run counts more
// than an earlier one, and this attempt more than the others.
func (t *trial) findSavedFile(file string) string {
	if !filepath.IsLocal(file) {
		return ""
	}
	dirs := []string{t.dir}
	if t.earlierArtifactDir != nil {
		dirs = append(dirs, t.earlierArtifactDir())
	}
	for _, dir := range dirs {
		runs, _ := fileio.Glob(dir, "wandb", "run-*") // sorted by date
		for _, run := range slices.Backward(runs) {
			for _, part := range []string{"saved", "files"} {
				found := filepath.Join(run, part, filepath.FromSlash(file))
				if fileio.IsFile(found) {
					return found
				}
			}
		}
	}
	return ""
}

// serveSavedFile sends a file to a script that asks for it with wandb.restore.
func (t *trial) serveSavedFile(w http.ResponseWriter, r *http.Request) {
	f, err := os.Open(t.findSavedFile(r.PathValue("file")))
	if err != nil {
		http.Error(w, "no run of the trial has saved the file", http.StatusNotFound)
		return
	}
	defer func() { _ = f.Close() }() // opened for reading
	_, _ = io.Copy(w, f)             // a client that is gone needs none
}

// answerRestoreQuery answers the queries of wandb.restore: for a run, and for its files.
func (t *trial) answerRestoreQuery(q query, project object, urlOf func(parts ...string) string) object {
	edges := []any{}
	names, _ := q["fileNames"].([]any)
	for _, n := range names {
		name, _ := n.(string)
		info, err := os.Stat(t.findSavedFile(name))
		if err != nil {
			continue
		}
		edges = append(edges, object{"cursor": "", "node": object{
			"id": name, "name": name, "url": urlOf("saved", name), "directUrl": urlOf("saved", name), "sizeBytes": info.Size(), "mimetype": "", "md5": "",
		}})
	}
	return object{"project": object{"internalId": project["internalId"], "run": object{
		"id": q.firstString("name"), "name": q.firstString("name"), "displayName": q.firstString("name"), "projectId": "0", "state": "running", "config": "{}",
		"summaryMetrics": "{}", "systemMetrics": "{}", "tags": []any{}, "historyLineCount": 0, "sweepName": nil, "user": object{"name": "swath", "username": "swath"},
		"fileCount": len(edges), "files": object{"edges": edges, "pageInfo": object{"hasNextPage": false, "endCursor": nil}},
	}}}
}
