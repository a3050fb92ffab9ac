package upload

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/trainer/protocol"
	"swath/worker/exec"
)

// Many programs resume from what they find in a folder of their own, and know nothing of swath. The sweep file can name the checkpoint folder as
// that folder. Then the worker announces the whole folder in the program's place. No entry is left out: a name cannot tell whether
// fold-2 replaces fold-1, as checkpoint-200 replaces checkpoint-100.

// folderLine is the line of a report that announces the whole checkpoint folder.
const folderLine = `{"checkpoint": "` + protocol.WholeFolder + `"}` + "\n"

// announceFolder announces the checkpoint folder if the program has written there, and has paused since or has ended. Whether the checkpoint is
// complete is asked before it is packed. The line is written at once, because it says which metrics came before the checkpoint.
func (at *Attempt) announceFolder(ended bool) error {
	dir := exec.CheckpointDir(at.Dir)
	if at.saving.reader.Named || at.Task.Trainer != "" {
		return nil
	}
	newest := newestIn(dir)
	if newest.IsZero() || !ended && time.Since(newest) < at.up.Every/10 {
		return nil
	}
	var before time.Time // when the folder was announced last, or the attempt found it
	if st, err := os.Stat(filepath.Join(at.Dir, announcedFile)); err == nil {
		before = st.ModTime()
	}
	if !newest.After(before) {
		return nil
	}
	f, err := os.OpenFile(exec.ReportFile(at.Dir), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // an error of writing came before
	_, err = f.WriteString(folderLine)
	return err
}

// isComplete reports whether the checkpoint that was announced last is complete. If that is the whole folder, the program must have printed or
// reported something long after it wrote there: a library may write a checkpoint in several files, with pauses in between. All files of a program that
// ended well are complete.
func (at *Attempt) isComplete() bool {
	s := &at.saving
	if s.announced == nil || s.reader.Named || at.finished() {
		return true
	}
	if s.busy.IsZero() {
		s.busy = time.Now()
	}
	pause := at.up.Every
	if time.Since(s.busy) > 3*pause { // it writes all the time, and so in a moment
		pause /= 10
	}
	if exec.LastWritten(at.Dir).Sub(newestIn(exec.CheckpointDir(at.Dir))) < pause {
		return false
	}
	s.busy = time.Time{}
	return true
}

// newestIn returns when a file in a folder was last written; zero if there is none.
func newestIn(dir string) (newest time.Time) {
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error { // a file that cannot be read is gone
		if err != nil || !d.Type().IsRegular() {
			return nil //nolint:nilerr // see above
		}
		if st, err := d.Info(); err == nil && st.ModTime().After(newest) {
			newest = st.ModTime()
		}
		return nil
	})
	return newest
}
