package loggers

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/worker/exec"
	"swath/worker/wandb"
)

// runFile is a file of the W&B client whose run does not reach the worker's server. Its values become the same lines that the
// server would write, so that results do not depend on where the client reports.
type runFile struct {
	Path   string `json:"path"`
	Offset int64  `json:"offset"`
	Done   bool   `json:"done,omitempty"` // its summary is in the report

	reader *wandb.RunReader
}

// takeRunFiles adds the trial's own run files among some paths, and returns the paths that are no run files.
func (t *trial) takeRunFiles(paths []string) (others []string) {
	slices.Sort(paths) // by the time in their names
	for _, path := range paths {
		if !wandb.IsRunFile(path) {
			others = append(others, path)
			continue
		}
		// Links and copies give a run several paths.
		isSame := func(r *runFile) bool { return filepath.Base(filepath.Dir(r.Path)) == filepath.Base(filepath.Dir(path)) }
		if t.isRunOwnerKnown[path] || slices.ContainsFunc(t.state.Runs, isSame) {
			continue
		}
		needs, known := wandb.HasUnreceivedMetrics(path, t.WandbKey, exec.ArtifactDir(t.Dir))
		if t.isRunOwnerKnown == nil {
			t.isRunOwnerKnown = map[string]bool{}
		}
		t.isRunOwnerKnown[path] = known
		if needs {
			t.state.Runs = append(t.state.Runs, &runFile{Path: path})
			t.unsaved = true
		}
	}
	return others
}

// announcedRun matches the line in which the client names a run's directory, unless it is silenced.
var announcedRun = lazyregexp.New(`Run data is saved locally in ([^\r\n]+)`)

// searchForRunFiles looks for run files where the search of the working directory does not reach.
func (t *trial) searchForRunFiles() {
	root := t.WandbDir
	if !filepath.IsAbs(root) {
		root = filepath.Join(t.WorkDir, root)
	}
	dirs := []string{filepath.Join(root, "wandb"), filepath.Join(root, ".wandb")}
	head, _ := fileio.ReadHead(filepath.Join(t.Dir, string(exec.Stderr)), 256<<10) // a part is enough
	for _, m := range announcedRun().FindAllSubmatch(head, -1) {
		dirs = append(dirs, string(m[1]))
	}
	for _, dir := range dirs {
		t.takeRunFiles(findLoggerFiles(dir, "", t.Began))
	}
}

// followRunFiles adds what is new in the trial's run files to its report.
func (t *trial) followRunFiles() {
	var undecided []string // they were still empty, and may be closed by now
	for path, decided := range t.isRunOwnerKnown {
		if !decided {
			undecided = append(undecided, path)
		}
	}
	t.takeRunFiles(undecided)
	for _, r := range t.state.Runs {
		if err := t.followRun(r); err != nil && t.ended { // until then, the next poll tries again
			t.watcher.Log.Warn("some metrics of the W&B client are not recorded", "attempt", t.Key, "file", r.Path, "err", err)
		}
	}
}

func (t *trial) followRun(r *runFile) error {
	if r.reader == nil {
		r.reader = wandb.NewRunReader(r.Offset)
	}
	for !r.Done {
		before := r.Offset
		lines, offset, readErr := r.reader.ReadHistoryLines(r.Path)
		if errors.Is(readErr, fs.ErrNotExist) { // the script has cleaned up
			readErr = nil
		}
		r.Offset = offset
		atEnd := len(lines) == 0
		if atEnd && t.ended {
			lines = r.reader.SummaryLines()
			r.Done = true
			t.state.LastRunEnd = wandb.LastRunEnd(t.state.LastRunEnd, r.reader.End())
			t.unsaved = true
		}
		if len(lines) > 0 {
			if err := t.appendToReport(lines); err != nil {
				*r = runFile{Path: r.Path, Offset: before}
				return err
			}
		}
		if atEnd {
			return readErr
		}
	}
	return nil
}

// LastWandbRunEnd returns the end of the last W&B run of the attempt in a directory, wherever the client reported it. Call it after
// [Watcher.Finish].
func LastWandbRunEnd(attemptDir string) wandb.RunEnd {
	return wandb.LastRunEnd(wandb.ServedRunEnd(exec.ReportFile(attemptDir)), loadState(attemptDir).LastRunEnd)
}

// HasWandbRuns reports whether run files of the W&B client were read for the attempt in a directory.
func HasWandbRuns(attemptDir string) bool { return len(loadState(attemptDir).Runs) > 0 }
