package upload

import (
	"os"
	"time"

	"swath/trainer/protocol"
	"swath/worker/exec"
)

// Many scripts resume from what they find in their output directory, and know nothing of swath. The sweep file can pass the checkpoint
// directory as that directory. The worker then announces the whole directory in the script's place. No entry is left out: a name cannot
// tell whether fold-2 replaces fold-1, as checkpoint-200 replaces checkpoint-100.

// folderLine is the line of a report that announces the whole checkpoint directory.
const folderLine = `{"checkpoint": "` + protocol.WholeFolder + `"}` + "\n"

// announceFolder announces the checkpoint directory if the script has written there, and has paused since or has ended. Whether the
// checkpoint is complete is checked before it is packed. The line is written immediately, because it says which metrics came before
// the checkpoint.
func (at *Attempt) announceFolder(ended bool) error {
	if at.saving.reader.Named || at.Task.Trainer != "" {
		return nil
	}
	files := at.scan(ended)
	at.trackWrites(files.written)
	isWriting := !ended && time.Since(files.written) < at.saving.rhythm.pause(at.up.Every)
	if files.entries == 0 || isWriting {
		return nil
	}
	// The final checkpoint has all metrics and all files, including logs.
	needsFinal := at.finished() && (at.saving.announced != nil || at.differsFromSnapshot(files) || at.needsRescoring())
	if !needsFinal && at.isCurrent(files.written) {
		return nil
	}
	at.saving.announcing = files.written
	if !ended {
		at.noteRest()
	}
	at.sightings() // a value that is first seen after the announcement would get its time
	return at.appendAnnouncement()
}

// appendAnnouncement adds folderLine to the attempt's report.
func (at *Attempt) appendAnnouncement() error {
	f, err := os.OpenFile(exec.ReportFile(at.Dir), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // an error of writing came before
	_, err = f.WriteString(folderLine)
	return err
}

// trackWrites updates what is known about the script's saves after a scan. written is the time of the last write to the directory.
func (at *Attempt) trackWrites(written time.Time) {
	if !written.Equal(at.saving.saves.scanned) {
		at.saving.saves.scanned = written
		at.lastSave(protocol.WholeFolder) // only a scan during a save shows when it began
	}
	pattern := &at.saving.rhythm
	if pattern.at.IsZero() || time.Since(written) >= at.up.Every/10 {
		pattern.at = time.Now()
	}
	if time.Since(pattern.at) > at.up.Every {
		pattern.hurried = true
	}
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
	if r.Report == 0 { // the attempt did not resume
		return true
	}
	return l.signature != r.Signature && at.pointsAfter(exec.Moment{Report: r.Report}, restoredFile)
}
