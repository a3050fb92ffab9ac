package upload

import (
	"time"

	"swath/internal/fileio"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// Many scripts resume from what they find in their output directory, and know nothing of swath. The sweep file can pass the checkpoint
// directory as that directory. The worker then announces the whole directory in the script's place. No entry is left out: a name cannot
// tell whether fold-2 replaces fold-1, as checkpoint-200 replaces checkpoint-100.

// wholeDirectoryLine is the line of a report that announces the whole checkpoint directory.
const wholeDirectoryLine = `{"checkpoint": "` + protocol.WholeFolder + `"}` + "\n"

// announceDirectory announces the checkpoint directory if the script has written there, and has paused since or has ended. Whether the
// checkpoint is complete is checked before it is packed. The line is written immediately, because it says which metrics came before
// the checkpoint.
func (at *Attempt) announceDirectory(ended bool) error {
	if at.checkpoints.reader.Named || at.Task.Trainer != "" {
		return nil
	}
	files := at.scanCheckpointDir(ended)
	at.trackWrites(files.lastWrite)
	isWriting := !ended && time.Since(files.lastWrite) < at.checkpoints.pattern.minPause(at.uploader.CheckpointInterval)
	if files.entries == 0 || isWriting {
		return nil
	}
	// The final checkpoint has all metrics and all files, including logs.
	needsFinal := at.hasFinished() && (at.checkpoints.announcement != nil || at.differsFromSnapshot(files) || at.needsRescoring())
	if !needsFinal && at.isWriteAnnounced(files.lastWrite) {
		return nil
	}
	at.checkpoints.announcedWrite = files.lastWrite
	if !ended {
		at.recordWritePause()
	}
	at.objectiveTimeline() // a value that is first seen after the announcement would get its time
	return at.appendAnnouncement()
}

// appendAnnouncement adds wholeDirectoryLine to the attempt's report.
func (at *Attempt) appendAnnouncement() error {
	return fileio.Append(exec.ReportFile(at.Dir), []byte(wholeDirectoryLine))
}

// trackWrites updates what is known about the script's saves after a scan. written is the time of the last write to the directory.
func (at *Attempt) trackWrites(written time.Time) {
	if !written.Equal(at.checkpoints.saves.lastWrite) {
		at.checkpoints.saves.lastWrite = written
		at.lastModelSaveTimes(protocol.WholeFolder) // only a scan during a save shows when it began
	}
	pattern := &at.checkpoints.pattern
	if pattern.lastIdle.IsZero() || time.Since(written) >= at.uploader.CheckpointInterval/10 {
		pattern.lastIdle = time.Now()
	}
	if time.Since(pattern.lastIdle) > at.uploader.CheckpointInterval {
		pattern.savesOften = true
	}
}

// savePattern says whether the pauses in a script's writes are the ends of its saves. They are if the script has reported a value between
// any two of them, as one that saves once per epoch does. A script that pauses in the middle of a save has two pauses without a value.
type savePattern struct {
	lastPause     exec.Moment
	lastIdle      time.Time // when the directory was last seen at rest
	regularPauses int       // pauses with a value since the one before
	irregular     bool
	savesOften    bool // the script saves so often that a shorter pause must count
}

// isRegular reports whether a pause is known to be the end of a save.
func (r *savePattern) isRegular() bool { return r.regularPauses >= 2 && !r.irregular }

// minPause returns how long the directory must be unchanged before it is announced.
func (r *savePattern) minPause(checkpointInterval time.Duration) time.Duration {
	if r.savesOften {
		return checkpointInterval / 50
	}
	return checkpointInterval / 10
}

// recordWritePause records that the script has paused after writing to its directory.
func (at *Attempt) recordWritePause() {
	pattern := &at.checkpoints.pattern
	began := time.Now()
	if pattern.irregular {
		return
	}
	if pattern.lastPause.Report == 0 {
		pattern.lastPause.Report = at.readRestoreRecord().Report
	}
	if at.hasPointsAfter(pattern.lastPause, announcementFile) {
		pattern.regularPauses++
	} else if pattern.regularPauses > 0 { // before its first value, a script writes its configuration
		pattern.irregular = true
	}
	pattern.lastPause = at.currentMoment()
	at.checkpoints.scanner.nextScan = laterOf(at.checkpoints.scanner.nextScan, time.Now().Add(snapshotPauseFactor*time.Since(began))) // it reads all output
}

// differsFromSnapshot reports whether anything in the directory, including logs, differs from the last checkpoint.
func (at *Attempt) differsFromSnapshot(l listing) bool {
	if last := at.checkpoints.snapshot; last != nil {
		return l.signature != last.signature
	}
	r := at.readRestoreRecord()
	if r.Report == 0 { // the attempt did not resume
		return true
	}
	return l.signature != r.Signature && at.hasPointsAfter(exec.Moment{Report: r.Report}, restoredFile)
}
