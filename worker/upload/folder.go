package upload

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// Many scripts resume from what they find in their output directory, and know nothing of swath. The sweep file can pass the checkpoint
// directory as that directory. The worker then announces the whole directory in the script's place. No entry is left out: a name cannot
// tell whether fold-2 replaces fold-1, as checkpoint-200 replaces checkpoint-100.

// folderLine is the line of a report that announces the whole checkpoint directory.
const folderLine = `{"checkpoint": "` + protocol.WholeFolder + `"}` + "\n"

// minSilence is the shortest time without a write after which the directory counts as complete even if the script prints nothing.
const minSilence = 3 * time.Second

// announceFolder announces the checkpoint directory if the script has written there, and has paused since or has ended. Whether the
// checkpoint is complete is checked before it is packed. The line is written immediately, because it says which metrics came before
// the checkpoint.
func (at *Attempt) announceFolder(ended bool) error {
	if at.saving.reader.Named || at.Task.Trainer != "" {
		return nil
	}
	l, r := at.scan(ended), &at.saving.rhythm
	if !l.written.Equal(at.saving.saves.scanned) {
		at.saving.saves.scanned = l.written
		at.lastSave(protocol.WholeFolder) // only a look during a save shows when it began
	}
	if r.at.IsZero() || time.Since(l.written) >= at.up.Every/10 {
		r.at = time.Now()
	}
	r.hurried = r.hurried || time.Since(r.at) > at.up.Every
	if l.entries == 0 || !ended && time.Since(l.written) < r.pause(at.up.Every) {
		return nil
	}
	// The final checkpoint has all metrics and all files, including logs.
	final := at.finished() && (at.saving.announced != nil || at.differsFromSnapshot(l) || at.needsRescoring())
	if !final && at.isCurrent(l.written) {
		return nil
	}
	at.saving.announcing = l.written
	if !ended {
		at.noteRest()
	}
	at.sightings() // a value that is first seen after the announcement would get its time
	f, err := os.OpenFile(exec.ReportFile(at.Dir), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // an error of writing came before
	_, err = f.WriteString(folderLine)
	return err
}

// rhythm says whether the pauses in a script's writes are the ends of its saves. They are if the script has reported a value between
// any two of them, as one that saves once per epoch does. A script that pauses in the middle of a save has two pauses without a value.
type rhythm struct {
	last      exec.Moment // of the last pause
	at        time.Time   // when the directory was last seen at rest
	rests     int         // pauses with a value since the one before
	irregular bool
	hurried   bool // the script saves so often that a shorter pause must count
}

// isRegular reports whether a pause is known to be the end of a save.
func (r *rhythm) isRegular() bool { return r.rests >= 2 && !r.irregular }

// pause returns how long the directory must be unchanged before it is announced.
func (r *rhythm) pause(every time.Duration) time.Duration {
	if r.hurried {
		return every / 50
	}
	return every / 10
}

// noteRest records that the script has paused after writing to its directory.
func (at *Attempt) noteRest() {
	r, began := &at.saving.rhythm, time.Now()
	if r.irregular {
		return
	}
	if r.last.Report == 0 {
		r.last.Report = at.restored().Report
	}
	if at.pointsAfter(r.last, announcedFile) {
		r.rests++
	} else if r.rests > 0 { // before its first value, a script writes its configuration
		r.irregular = true
	}
	r.last = at.moment()
	at.saving.scanner.next = later(at.saving.scanner.next, time.Now().Add(costShare*time.Since(began))) // it reads all output
}

// differsFromSnapshot reports whether anything in the directory, including logs, differs from the last checkpoint.
func (at *Attempt) differsFromSnapshot(l listing) bool {
	if last := at.saving.last; last != nil {
		return l.signature != last.signature
	}
	r := at.restored()
	return r.Report == 0 || l.signature != r.Signature && at.pointsAfter(exec.Moment{Report: r.Report}, restoredFile)
}

// isComplete reports whether the checkpoint that was announced last may be uploaded. A script that names a checkpoint vouches for it.
// For the whole directory there is only evidence, because a library may save several files with pauses in between. written is the
// time of the last write to the directory.
func (at *Attempt) isComplete(final bool, written time.Time) bool {
	s := &at.saving
	if s.announced == nil || s.reader.Named || at.finished() || final && at.Task.StartsOver { // nothing resumes from the last kind
		return true
	}
	if s.scanner.truncated {
		return false
	}
	if s.busy.IsZero() {
		s.busy = time.Now()
	}
	pause := at.up.Every
	if time.Since(s.busy) > 3*pause { // it saves all the time, and so in a moment
		pause /= 10
	}
	complete := at.lastActive().Sub(written) >= pause || s.rhythm.isRegular() && at.workedUntil().Sub(written) >= s.rhythm.pause(at.up.Every)
	if final {
		complete = at.savedBeforeExit(written) || complete || at.isCurrent(written) && at.pointsAfter(s.announced.At, announcedFile)
	} else {
		complete = complete || time.Since(written) > max(3*at.up.Every, minSilence) // a script may train without printing
	}
	if !complete || !at.advanced() {
		return false
	}
	s.busy = time.Time{}
	return true
}

// workedUntil returns the last time at which the script is known to have run undisturbed.
func (at *Attempt) workedUntil() time.Time {
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	switch {
	case !at.signaled.IsZero():
		return at.signaled
	case at.outcome == nil:
		return time.Now()
	}
	return time.Time{} // it may have died long ago, in the middle of a save
}

// isCurrent reports whether the last announcement, or the restored checkpoint, covers a write to the checkpoint directory.
func (at *Attempt) isCurrent(written time.Time) bool {
	if !at.saving.announcing.IsZero() { // the script may have saved again between the scan and the announcement
		return !written.After(at.saving.announcing)
	}
	st, err := os.Stat(filepath.Join(at.Dir, announcedFile))
	return err == nil && !written.After(st.ModTime())
}

// lastActive returns when the script last printed or reported something. The worker's own announcement does not count.
func (at *Attempt) lastActive() time.Time {
	f, err := os.Open(exec.ReportFile(at.Dir))
	if err != nil {
		return exec.LastPrinted(at.Dir)
	}
	defer func() { _ = f.Close() }() // opened for reading
	end := make([]byte, len(folderLine))
	if st, err := f.Stat(); err == nil {
		_, _ = f.ReadAt(end, st.Size()-int64(len(end))) // a shorter report has no announcement
	}
	if bytes.Equal(end, []byte(folderLine)) {
		return exec.LastPrinted(at.Dir)
	}
	return exec.LastWritten(at.Dir)
}

// savedBeforeExit reports whether the script of an ended attempt was stopped, and did not die in the middle of a save. It warns if the grace
// period cut a save short. The exit code alone is no evidence, because the process that gets it may be a shell or a launcher.
func (at *Attempt) savedBeforeExit(written time.Time) bool {
	const dying = 250 * time.Millisecond // a process that does not handle SIGTERM is dead after this long
	at.up.mu.Lock()
	out := *at.outcome
	signaled := at.signaled
	ended := at.ended
	at.up.mu.Unlock()
	if signaled.IsZero() {
		return out.ExitCode == 0
	}
	since := written.Sub(signaled)
	switch killed := ended.Sub(signaled) >= at.Grace; {
	case since < -at.up.Every && !killed: // it was not saving
		return true
	case killed && since > -clockTick && out.ExitCode != 0:
		at.warn(sweeps.WarnUnsaved, fmt.Sprintf("was killed %s after SIGTERM, perhaps in the middle of saving a checkpoint", at.Grace),
			"allow more time in the sweep file, as in `grace: 5m`")
		return false
	case out.ExitCode == 0:
		return true
	}
	handled := out.ExitCode > 0 && out.ExitCode < 128 || !at.lastActive().Before(written)
	return since > dying || since > -clockTick && handled
}

// pointsAfter reports whether the script has reported or printed a metric after a moment, at which a file of the attempt was written.
func (at *Attempt) pointsAfter(then exec.Moment, file string) bool {
	var since time.Time
	if st, err := os.Stat(filepath.Join(at.Dir, file)); err == nil {
		since = st.ModTime()
	}
	has, err := at.Output.PointsAfter(then, since)
	if err != nil {
		at.Log.Warn("cannot read the attempt's metrics", "err", err)
	}
	return has
}
