package upload

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"swath/sweeps"
	"swath/worker/exec"
)

// If a script does not announce its checkpoints (wholedirectory.go), the worker must infer that a save has ended before it uploads the
// directory. The evidence is that the script kept working after its last write, has long written nothing, or exited in an orderly way.

// minSilence is the shortest time without a write after which the directory counts as complete even if the script prints nothing.
const minSilence = 3 * time.Second

// isComplete reports whether the checkpoint that was announced last may be uploaded. A script that names a checkpoint vouches for it.
// For the whole directory there is only evidence, because a library may save several files with pauses in between. written is the
// time of the last write to the directory.
func (at *Attempt) isComplete(final bool, written time.Time) bool {
	s := &at.saving
	if s.announced == nil || s.reader.Named || at.finished() {
		return true
	}
	if final && at.Task.StartsOver { // no attempt will resume from it
		return true
	}
	if s.scanner.truncated {
		return false
	}
	if s.busy.IsZero() {
		s.busy = time.Now()
	}
	complete := at.continuedAfter(written)
	if final {
		// savedBeforeExit comes first, because it may warn.
		complete = at.savedBeforeExit(written) || complete || at.reportedAfterAnnouncement(written)
	} else if time.Since(written) > max(3*at.up.Every, minSilence) {
		complete = true // a script may train without printing
	}
	if !complete || !at.advanced() {
		return false
	}
	s.busy = time.Time{}
	return true
}

// continuedAfter reports whether the script has kept working for so long after a write that its save must have ended.
func (at *Attempt) continuedAfter(written time.Time) bool {
	s := &at.saving
	pause := at.up.Every
	if time.Since(s.busy) > 3*pause { // a script that saves so often also saves quickly
		pause /= 10
	}
	if at.lastActive().Sub(written) >= pause {
		return true
	}
	return s.rhythm.isRegular() && at.workedUntil().Sub(written) >= s.rhythm.pause(at.up.Every)
}

// reportedAfterAnnouncement reports whether a write was announced, and the script has reported a metric since.
func (at *Attempt) reportedAfterAnnouncement(written time.Time) bool {
	return at.isCurrent(written) && at.pointsAfter(at.saving.announced.At, announcedFile)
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
	wroteAfterSignal := since > -clockTick
	killed := ended.Sub(signaled) >= at.Grace
	switch {
	case since < -at.up.Every && !killed: // it was not saving
		return true
	case killed && wroteAfterSignal && out.ExitCode != 0:
		at.warn(sweeps.WarnUnsaved, fmt.Sprintf("was killed %s after SIGTERM, perhaps in the middle of saving a checkpoint", at.Grace),
			"allow more time in the sweep file, as in `grace: 5m`")
		return false
	case out.ExitCode == 0, since > dying:
		return true
	}
	exitedWithoutSignal := out.ExitCode > 0 && out.ExitCode < 128
	printedAfterWrite := !at.lastActive().Before(written)
	return wroteAfterSignal && (exitedWithoutSignal || printedAfterWrite)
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
