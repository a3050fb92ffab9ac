package upload

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/bundle"
	"swath/worker/exec"
)

// Release takes the checkpoint directory from an attempt that has been forgotten or given back, and frees its path for the next
// attempt. This is the only place that decides whether a script's checkpoints may be deleted:
//
//   - They are deleted or cached if the coordinator has acknowledged them, if the script saved nothing, or if the sweep file says so.
//   - Otherwise they become an unsent directory, which only the coordinator's order deletes; see report.go.
//
// After an error, the directory is still in its place.
func (at *Attempt) Release() error {
	s, dir := &at.saving, at.CheckpointDir
	s.mu.Lock()
	defer s.mu.Unlock()
	defer at.close()
	if dir == "" || os.Remove(dir) == nil || !fileio.IsDir(dir) {
		return nil
	}
	if at.applyResend(); at.mayHaveSaved() {
		if !at.Stays {
			at.conclude(context.Background()) // it reads no large files
		}
		at.keepStaged(s.last)
		if d := at.unsent(); d != nil {
			return at.up.keepUnsent(d, dir, s.last)
		}
		if d := at.cacheable(); d != nil && at.up.keepCached(d, dir) == nil {
			return nil
		}
		if at.finished() {
			at.up.uncache(func(d *localDir, _ int) bool { return d.Ref.TrialKey == at.Ref.TrialKey })
		}
	}
	at.Discard()
	return nil
}

// Discard removes the checkpoint directory of an attempt whose script has not run, or whose files Release found to be dispensable.
// It frees the path first, because deleting large files takes time.
func (at *Attempt) Discard() {
	dir := at.CheckpointDir
	if dir == "" || os.Remove(dir) == nil {
		return
	}
	if private := exec.PrivateCheckpointDir(at.Dir); os.Rename(dir, private) == nil {
		dir = private
	}
	if err := fileio.RemoveTree(dir); err != nil {
		at.Log.Warn("cannot remove the checkpoint directory; remove it manually", "dir", dir, "err", err)
	}
}

// close frees what the uploads of the attempt hold. The caller holds saving.mu.
func (at *Attempt) close() {
	s := &at.saving
	s.released = true
	s.last.removeCopy()
	if s.reader != nil {
		_ = s.reader.Close() // opened for reading
	}
	at.up.mu.Lock()
	_, reported := at.up.ending[at]
	delete(at.up.ending, at)
	local := len(at.up.unsent) > 0
	at.up.mu.Unlock()
	if reported || local { // the trial may have beaten or superseded an unsent checkpoint
		at.up.RequestReport()
	}
}

// mayHaveSaved reports whether the attempt's script has run, and the sweep may want what it saved.
func (at *Attempt) mayHaveSaved() bool {
	at.up.mu.Lock()
	out, ran := at.outcome, at.ran
	at.up.mu.Unlock()
	return at.up.Transfer != nil && ran && out != nil && !at.discards(*out)
}

// unsent describes the checkpoint directory of an attempt that has been concluded, if it has work that exists nowhere else; nil otherwise.
func (at *Attempt) unsent() *localDir {
	s, l := &at.saving, at.scan(true)
	d := &localDir{Ref: at.Ref, Trial: at.TrialID, Step: s.step, Size: l.size, Reason: at.failure()}
	switch last := s.last; {
	case last.isPending():
		d.describe(last)
	case l.entries == 0:
		return nil
	case s.announced != nil && s.reader.Named: // it could not be packed
	case last != nil && (s.reader.Named || !l.written.After(last.written)):
		return nil
	case last == nil && !at.changedSinceRestore(l):
		return nil
	}
	return d
}

// changedSinceRestore reports whether the script has saved anything itself.
func (at *Attempt) changedSinceRestore(l listing) bool {
	r := at.restored()
	return r.Report == 0 || (l.written.After(r.Written) && at.advanced())
}

// describe makes a snapshot the directory's checkpoint.
func (d *localDir) describe(s *snapshot) {
	d.Complete = true
	d.Name = s.Name
	d.Step = s.Step
	d.Tentative = s.ckpt.Tentative
	d.lines = s.lines
	d.Unclear, d.Pairing = s.ckpt.Unclear, s.ckpt.Pairing
	if v := s.ckpt.Value; !math.IsNaN(v) && !math.IsInf(v, 0) {
		d.Value = &v
	}
	if s.file != "" {
		d.Packed, d.Links = &bundle.Info{Digest: s.ckpt.Digest, Size: s.ckpt.Size}, s.ckpt.Links
	}
}

// cacheable describes the checkpoint directory if it has what the coordinator acknowledged last, and another attempt may soon need
// that here; nil otherwise.
func (at *Attempt) cacheable() *localDir {
	last := at.saving.last
	if last == nil || !at.mayResumeHere() || !at.isUnchanged(last) {
		return nil
	}
	d := &localDir{Ref: at.Ref, Trial: at.TrialID, Size: at.saving.scanner.last.size, Digest: last.ckpt.Digest}
	if d.describe(last); !hasRoom(at.up.Dir, 2*d.Size) {
		return nil
	}
	return d
}

// reportUnsent tells the coordinator where the attempt's files will stay. It does so before the end is reported, so that the end of a
// sweep already shows it.
func (at *Attempt) reportUnsent(ctx context.Context, d *localDir) {
	u := at.up
	d.path = filepath.Join(u.unsentDir(), dirName(at.Ref))
	u.mu.Lock()
	u.ending[at] = d
	u.mu.Unlock()
	_, _, err := u.report(ctx)
	switch {
	case at.finished() && (err != nil || !d.Complete):
		hint := sweeps.Hintf(sweeps.WarnOutput, "the trial's final output was not uploaded, and stays in %s: %s", u.row(d).Location(), d.Reason)
		u.mu.Lock()
		at.outputHint = hint
		u.mu.Unlock()
	case d.Complete, at.saving.last != nil, at.restored().Report > 0, at.saving.scanner.last.saved.IsZero():
	case at.pointsAfter(exec.Moment{}, restoredFile):
		at.warn(sweeps.WarnUnsaved,
			fmt.Sprintf("has no resume point, because its files were not known to be a complete checkpoint; they remain in %s", u.row(d).Location()),
			"name each checkpoint in the report file; see the guide \"Resume after a crash\"")
	}
}
