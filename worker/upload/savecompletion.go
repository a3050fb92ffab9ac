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

// isSaveComplete reports whether the checkpoint that was announced last may be uploaded. A script that names a checkpoint vouches for it.
// For the whole directory there is only evidence, because a library may save several files with pauses in between. written is the
// time of the last write to the directory.
func (at *Attempt) isSaveComplete(ended bool, written time.Time) bool {
	s := &at.checkpoints
	if s.announcement == nil || s.reader.Named || at.hasFinished() {
		return true
	}
	if ended && at.Task.ResumeDisabled { // no attempt will resume from it
		return true
	}
	if s.scanner.truncated {
		return false
	}
	if s.busySince.IsZero() {
		s.busySince = time.Now()
	}
	complete := at.keptWorkingAfter(written)
	if ended {
		// checkSaveEndedBeforeExit comes first, because it may warn.
		complete = at.checkSaveEndedBeforeExit(written) || complete || at.reportedAfterAnnouncement(written)
	} else if time.Since(written) > max(3*at.uploader.CheckpointInterval, minSilence) {
		complete = true // a script may train without printing
	}
	if !complete || !at.hasProgressedSinceRestore() {
		return false
	}
	s.busySince = time.Time{}
	return true
}

// keptWorkingAfter reports whether the script has kept working for so long after a write that its save must have ended.
func (at *Attempt) keptWorkingAfter(written time.Time) bool {
	s := &at.checkpoints
	pause := at.uploader.CheckpointInterval
	if time.Since(s.busySince) > 3*pause { // a script that saves so often also saves quickly
		pause /= 10
	}
	if at.lastOutputTime().Sub(written) >= pause {
		return true
	}
	return s.pattern.isRegular() && at.lastUndisturbedTime().Sub(written) >= s.pattern.minPause(at.uploader.CheckpointInterval)
}

// reportedAfterAnnouncement reports whether a write was announced, and the script has reported a metric since.
func (at *Attempt) reportedAfterAnnouncement(written time.Time) bool {
	return at.isWriteAnnounced(written) && at.hasPointsAfter(at.checkpoints.announcement.At, announcementFile)
}

// lastUndisturbedTime returns the last time at which the script is known to have run undisturbed.
func (at *Attempt) lastUndisturbedTime() time.Time {
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	switch {
	case !at.signalTime.IsZero():
		return at.signalTime
	case at.outcome == nil:
		return time.Now()
	}
	return time.Time{} // it may have died long ago, in the middle of a save
}

// isWriteAnnounced reports whether the last announcement, or the restored checkpoint, covers a write to the checkpoint directory.
func (at *Attempt) isWriteAnnounced(written time.Time) bool {
	if !at.checkpoints.announcedWrite.IsZero() { // the script may have saved again between the scan and the announcement
		return !written.After(at.checkpoints.announcedWrite)
	}
	st, err := os.Stat(filepath.Join(at.Dir, announcementFile))
	return err == nil && !written.After(st.ModTime())
}

// lastOutputTime returns when the script last printed or reported something. The worker's own announcement does not count.
func (at *Attempt) lastOutputTime() time.Time {
	f, err := os.Open(exec.ReportFile(at.Dir))
	if err != nil {
		return exec.LastPrinted(at.Dir)
	}
	defer func() { _ = f.Close() }() // opened for reading
	end := make([]byte, len(wholeDirectoryLine))
	if st, err := f.Stat(); err == nil {
		_, _ = f.ReadAt(end, st.Size()-int64(len(end))) // a shorter report has no announcement
	}
	if bytes.Equal(end, []byte(wholeDirectoryLine)) {
		return exec.LastPrinted(at.Dir)
	}
	return exec.LastWritten(at.Dir)
}

// checkSaveEndedBeforeExit reports whether the script of an ended attempt was stopped, and did not die in the middle of a save. It warns if the grace
// period cut a save short. The exit code alone is no evidence, because the process that gets it may be a shell or a launcher.
func (at *Attempt) checkSaveEndedBeforeExit(written time.Time) bool {
	const maxExitDelay = 250 * time.Millisecond // a process that does not handle SIGTERM is dead after this long
	at.uploader.mu.Lock()
	out := *at.outcome
	signaled := at.signalTime
	ended := at.endTime
	at.uploader.mu.Unlock()
	if signaled.IsZero() {
		return out.ExitCode == 0
	}
	writeDelay := written.Sub(signaled)
	wroteAfterSignal := writeDelay > -clockTick
	killed := ended.Sub(signaled) >= at.Grace
	switch {
	case writeDelay < -at.uploader.CheckpointInterval && !killed: // it was not saving
		return true
	case killed && wroteAfterSignal && out.ExitCode != 0:
		at.warn(sweeps.WarnUnsaved, fmt.Sprintf("was killed %s after SIGTERM, perhaps in the middle of saving a checkpoint", at.Grace),
			"allow more time in the sweep file, as in `grace: 5m`")
		return false
	case out.ExitCode == 0, writeDelay > maxExitDelay:
		return true
	}
	exitedWithoutSignal := out.ExitCode > 0 && out.ExitCode < 128
	return wroteAfterSignal && (exitedWithoutSignal || !at.lastOutputTime().Before(written))
}

// hasPointsAfter reports whether the script has reported or printed a metric after a moment, at which a file of the attempt was written.
func (at *Attempt) hasPointsAfter(then exec.Moment, file string) bool {
	var since time.Time
	if st, err := os.Stat(filepath.Join(at.Dir, file)); err == nil {
		since = st.ModTime()
	}
	has, err := at.Output.HasPointsAfter(then, since)
	if err != nil {
		at.Log.Warn("cannot read the attempt's metrics", "err", err)
	}
	return has
}
