package upload

import (
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/protocol"
)

// The last checkpoint of a finished trial is its output, which the coordinator keeps if the trial is the best.

// OutputHint returns a warning if the output of a finished attempt did not reach the coordinator. Call it only after Done has
// returned true.
func (at *Attempt) OutputHint() sweeps.Hint {
	if !at.finished() {
		return sweeps.Hint{}
	}
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	if at.lost == "" || at.Task.Retention == (sweeps.Retention{}) {
		return sweeps.Hint{}
	}
	return sweeps.Hintf(sweeps.HintOutput, "the trial's final output was not kept: %s", at.lost)
}

// noteLost records why the latest checkpoint did not reach the coordinator, or "" if it did.
func (at *Attempt) noteLost(reason string) {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	at.lost = reason
}

// includeFinalFiles extends the last checkpoint that a finished script announced to the whole directory, if the script saved
// something else afterwards. That is usually the final model.
func (at *Attempt) includeFinalFiles() {
	s := &at.saving
	if s.widened || !s.reader.Named || at.Task.Trainer != "" || !at.finished() {
		return
	}
	s.widened = true
	var last announced
	if fileio.ReadJSON(filepath.Join(at.Dir, announcedFile), &last) == nil && last.Name != "" && savedAfter(at.CheckpointDir, last.Name) {
		last.Name = protocol.WholeFolder
		s.announced = &last
	}
}

// savedAfter reports whether dir has an entry that is at least as new as the checkpoint, and is not just another numbered checkpoint.
func savedAfter(dir, checkpoint string) bool {
	unnumbered := func(name string) string {
		return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return r >= '0' && r <= '9' }), "")
	}
	top, _, _ := strings.Cut(filepath.ToSlash(checkpoint), "/")
	saved := newestIn(filepath.Join(dir, checkpoint))
	entries, _ := os.ReadDir(dir) // packing reports an unreadable directory
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") || unnumbered(e.Name()) == unnumbered(top) {
			continue
		}
		if written := newestIn(filepath.Join(dir, e.Name())); !written.IsZero() && !written.Before(saved) {
			return true
		}
	}
	return false
}
