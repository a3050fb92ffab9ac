package upload

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/exec"
)

// restoredFile describes the checkpoint that an attempt resumed from, for the agent that reports the attempt's end.
const restoredFile = "restored.json"

// restoreRecord is the content of restoredFile. It is zero for an attempt that did not resume.
type restoreRecord struct {
	Report    int64     `json:"report"`               // the length of the inherited report; 0 only if the attempt did not resume
	Written   time.Time `json:"written"`              // the time of the newest file
	Largest   int64     `json:"largest"`              // the size of the largest file that is no log
	From      string    `json:"moved_from,omitempty"` // the earlier path of the checkpoint directory, if it differs
	Signature uint64    `json:"signature,omitempty"`  // see listing
	Local     string    `json:"local,omitempty"`      // the unsent directory that it came from, if any
	Inherited bool      `json:"inherited,omitempty"`  // the checkpoint is that of the trial which this one continues
	Asked     bool      `json:"asked,omitempty"`      // the command has a macro for the checkpoint, such as ${resume}
	Passed    bool      `json:"passed,omitempty"`     // such a macro had a value
	Counters  counters  `json:"counters,omitempty"`   // those that were printed before the checkpoint

	Measurement *sweeps.Measurement `json:"measurement,omitempty"` // of the training up to the checkpoint
}

// recordRestore records what the attempt has inherited, so that its own work can be told apart.
func (at *Attempt) recordRestore(from sweeps.Checkpoint, local string) error {
	report := exec.ReportFile(at.Dir)
	lines, err := os.ReadFile(report)
	if err != nil {
		return err
	}
	training := savedTraining(lines)
	r := restoreRecord{Local: local, Inherited: from.Attempt == 0, Measurement: training.Measurement}
	if at.Task.Trainer == "" && !at.IsLocalOnly {
		r.Counters = training.Counters
		at.RestoredViewSlot = protocol.ViewSlot(lines)
		savedIn := protocol.Directory(lines)
		if savedIn != "" && savedIn != at.CheckpointDir && at.Relocate != nil {
			if err := at.Relocate(savedIn); err != nil {
				return err
			}
		}
		if savedIn != at.CheckpointDir {
			r.From = savedIn
		}
	}
	if !r.Inherited || at.Task.Trainer == "" { // a built-in trainer that continues another trial may count its steps from the beginning
		lines = at.withContinuationMark(protocol.WithResumed(lines), r.Inherited)
		if err := os.WriteFile(report, lines, 0o644); err != nil {
			return err
		}
	}

	r.Report = int64(len(lines))
	r.Signature = at.summarizeFiles(at.CheckpointDir, func(_ string, info fs.FileInfo) {
		r.Written = laterOf(r.Written, info.ModTime())
		if !hasLogName(info.Name()) {
			r.Largest = max(r.Largest, info.Size())
		}
	}).signature
	return errors.Join(
		fileio.ReplaceJSON(filepath.Join(at.Dir, restoredFile), r),
		fileio.ReplaceJSON(filepath.Join(at.Dir, announcementFile), announcement{At: exec.Moment{Report: r.Report}}),
	)
}

func (at *Attempt) readRestoreRecord() (r restoreRecord) {
	_ = fileio.ReadJSON(filepath.Join(at.Dir, restoredFile), &r) // most attempts do not resume
	return r
}

// RecordResumeMacro records that the attempt's command has a macro for the restored checkpoint, and whether the macro had a value.
func (at *Attempt) RecordResumeMacro(found bool) {
	r := at.readRestoreRecord()
	if r.Report == 0 {
		return
	}
	r.Asked = true
	r.Passed = r.Passed || found
	if err := fileio.ReplaceJSON(filepath.Join(at.Dir, restoredFile), r); err != nil {
		at.Log.Warn("cannot record that the checkpoint was passed", "err", err)
	}
}

// hasProgressedSinceRestore reports whether the checkpoint directory may hold more than the checkpoint that the attempt resumed from. Scripts write
// small files when they start, and those must not turn an unusable checkpoint into a new one.
func (at *Attempt) hasProgressedSinceRestore() bool {
	r := at.readRestoreRecord()
	saved := r.Report == 0
	if !saved {
		eachFile(at.CheckpointDir, func(path string, info fs.FileInfo) {
			isNewSave := info.ModTime().After(r.Written) && !at.isLog(path) && 2*info.Size() >= r.Largest
			saved = saved || isNewSave
		})
	}
	return saved || at.hasPointsAfter(exec.Moment{Report: r.Report}, restoredFile)
}

// warn records a warning for the user, which is sent with the end of the attempt.
func (at *Attempt) warn(kind sweeps.WarningKind, problem, fix string) {
	at.Log.Info("the trial "+problem, "hint", fix)
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	if !slices.ContainsFunc(at.warnings, func(w sweeps.Warning) bool { return w.Kind == kind }) {
		at.warnings = append(at.warnings, sweeps.Warning{Kind: kind, Trial: at.Ref.Index, Problem: problem, Fix: fix})
	}
}

// Resumption returns what the coordinator needs to know about the checkpoints of an attempt that is done; nil for nothing. read is the
// position behind the attempt's last point.
func (at *Attempt) Resumption(out sweeps.Outcome, read exec.Position) *sweeps.Resumption {
	at.uploader.mu.Lock()
	unrestored, unusable := at.unrestored, at.unusableDigest
	at.uploader.mu.Unlock()
	if unrestored {
		return &sweeps.Resumption{Unrestored: true, Unusable: unusable}
	}
	if at.Dir == "" || at.IsLocalOnly {
		return nil
	}
	var r restoreRecord
	crashed := out.IsCrash()
	if crashed || read.Report.Offset > 0 {
		r = at.readRestoreRecord()
	}
	at.warnOfBadResume(r, out, read)
	stalled := crashed && !at.hasPointsAfter(exec.Moment{Report: r.Report}, restoredFile)
	if stalled && r.Local != "" {
		at.uploader.markIncomplete(r.Local)
	}
	at.uploader.mu.Lock()
	defer at.uploader.mu.Unlock()
	if !stalled && len(at.warnings) == 0 {
		return nil
	}
	return &sweeps.Resumption{Stalled: stalled, Loaded: at.hasLoadedCheckpoint, Local: r.Local != "", Warnings: slices.Clone(at.warnings)}
}

// warnOfBadResume warns about the ways in which an attempt did not continue from its checkpoint.
func (at *Attempt) warnOfBadResume(r restoreRecord, out sweeps.Outcome, read exec.Position) {
	switch {
	case at.hasReplacedCurves(r, read):
		at.warnOfRestart(r, out, read)
		return
	case r.From != "" && !(r.Inherited && at.Task.AdjustsParameters): // the members of a population copy each other's checkpoints all the time
		fix := "scripts that store this path, such as Lightning's, forget their best model, so check which step it is from; " +
			"the path stays the same only if you start the workers yourself, all with the same --home path"
		if filepath.Dir(r.From) == filepath.Dir(at.CheckpointDir) {
			fix = "scripts that store this path, such as Lightning's, forget their best model; continue a trial with one other trial at a time"
		}
		at.warn(sweeps.WarnMoved, fmt.Sprintf("resumed in %s, but its checkpoint was saved in %s", at.CheckpointDir, r.From), fix)
	}
	if r.Report > 0 && at.Task.Trainer == "" && out.OK() && at.Task.Objective != "" {
		at.warnOfWrongLength(r, read)
	}
}
