package upload

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/protocol"
)

// The last checkpoint of a finished trial is its output, which the coordinator keeps if the trial is the best.

// OutputHint returns a warning if the output of a finished attempt did not reach the coordinator, and the coordinator does not know
// that from a report. Call it only after IsDone has returned true.
func (at *Attempt) OutputHint() sweeps.Hint {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	return at.outputHint
}

// includeFinalFiles extends the last checkpoint that a finished script announced to the whole directory, if the script saved anything
// besides its numbered checkpoints. That is usually the final or the best model.
func (at *Attempt) includeFinalFiles() {
	s := &at.checkpoints
	if !s.reader.Named || at.Task.Trainer != "" || !at.hasFinished() {
		return
	}
	var last announcement
	if fileio.ReadJSON(filepath.Join(at.Dir, announcementFile), &last) == nil && last.Name != "" && hasOtherFiles(at.CheckpointDir, last.Name) {
		last.Name = protocol.WholeFolder
		s.announcement = &last
	}
}

// hasOtherFiles reports whether dir has files beside a checkpoint that are not just other numbered checkpoints.
func hasOtherFiles(dir, checkpoint string) bool {
	top, rest, nested := strings.Cut(filepath.ToSlash(filepath.Clean(checkpoint)), "/")
	entries, _ := os.ReadDir(dir) // packing reports an unreadable directory
	for _, e := range entries {
		found := false
		if !strings.HasPrefix(e.Name(), ".") && withoutDigits(e.Name()) != withoutDigits(top) {
			eachFile(filepath.Join(dir, e.Name()), func(string, fs.FileInfo) { found = true })
		}
		if found {
			return true
		}
	}
	return nested && hasOtherFiles(filepath.Join(dir, top), rest)
}

// withoutDigits returns a name without its digits.
func withoutDigits(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return r >= '0' && r <= '9' }), "")
}
