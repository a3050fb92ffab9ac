package upload

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/internal/sharedstore"
	"swath/sweeps"
	"swath/trainer/protocol"
	"swath/worker/bundle"
	"swath/worker/exec"
)

// snapshot is a complete checkpoint with its report. While the script runs, it may replace its files at any moment, so the snapshot is
// a packed copy, which waits on disk until it is uploaded or a newer one replaces it. After the script has exited, and if the disk has
// no room for a copy, the bundle is streamed from the script's own files.
type snapshot struct {
	*announced
	lines                     []byte
	ckpt                      sweeps.Checkpoint // without a digest until the bundle has been read once
	bundle                    *bundle.Bundle
	file                      string            // the packed copy; empty for none
	staged                    *sharedstore.Part // the packed copy on shared storage; nil for none
	written                   time.Time         // see listing
	signature, savedSignature uint64            // likewise
	taken                     time.Time
	overwritten               bool // see overwritten.go
	sent                      bool // the coordinator has acknowledged it
}

// packedSuffix ends the names of packed copies.
const packedSuffix = ".packed"

func (s *snapshot) isPending() bool { return s != nil && !s.sent }

// open returns the bundle's content. The caller must call done.
func (s *snapshot) open() (r io.ReaderAt, done func(), err error) {
	if s.file == "" {
		return s.bundle, s.bundle.Close, nil
	}
	f, err := os.Open(s.file)
	return f, func() { _ = f.Close() }, err // opened for reading
}

// identify sets the digest and the size of the snapshot, unless there is an error.
func (s *snapshot) identify(info bundle.Info, err error) error {
	if err == nil {
		s.ckpt.Digest, s.ckpt.Size = info.Digest, info.Size
	}
	return err
}

func (s *snapshot) removeCopy() {
	if s.unstage(); s != nil && s.file != "" {
		_ = os.Remove(s.file) // the next agent removes what is left
		s.file = ""
	}
}

// isOutdated reports whether an error says that the script has replaced the checkpoint.
func isOutdated(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, bundle.ErrChanged)
}

// takeSnapshot makes the checkpoint that was announced last the attempt's snapshot. written is the time of the last write to the
// checkpoint directory when it was found complete.
func (at *Attempt) takeSnapshot(ctx context.Context, written time.Time, running bool) {
	s := &at.saving
	next, err := at.describe(s.announced, written)
	if err == nil && running {
		err = at.up.whilePacking(func() error { return at.freeze(ctx, next) })
	}
	if err == nil {
		if s.last.unstage(); s.last != nil && s.last.file != next.file {
			s.last.removeCopy()
		}
		s.announced = nil
		s.last = next
		s.failed = 0
		return
	}
	level := at.Log.Warn
	if isOutdated(err) || ctx.Err() != nil {
		level = at.Log.Info
	}
	level("cannot pack a checkpoint, so it is not uploaded", "checkpoint", s.announced.Name, "step", s.announced.Step, "err", err)
	at.noteFailure(err.Error())
	if running && errors.Is(err, fs.ErrNotExist) && s.reader.Named {
		s.announced = nil // the script has removed it, and announces another one
	}
}

// describe lists a checkpoint, and builds its report.
func (at *Attempt) describe(last *announced, written time.Time) (*snapshot, error) {
	named := at.saving.reader.Named
	l := at.list(filepath.Join(at.CheckpointDir, last.Name), nil)
	if !named && (!l.written.Equal(written) || l.savedSignature != at.saving.scanner.last.savedSignature) {
		return nil, bundle.ErrChanged
	}
	s := &snapshot{announced: last, written: l.written, signature: l.signature, savedSignature: l.savedSignature, taken: time.Now()}
	s.overwritten = named && !at.finished() && at.overwritten(l.written)
	var err error
	if s.lines, err = at.linesUpTo(last.At); err != nil {
		return nil, err
	}
	stated, err := at.objectiveAt(last.At, l.written)
	if err != nil {
		return nil, err
	}
	own := score{value: math.NaN()}
	if !s.overwritten { // otherwise its value belongs to weights that are gone
		own = at.scoreOf(last, stated)
	}
	if last.At.Step == unstepped {
		if own.isKnown() {
			last.Step = own.step
		} else if stated != nil {
			last.Step = stated.Step
		}
		last.Step = at.monotonic(last.Step)
	}
	s.ckpt = sweeps.Checkpoint{Step: last.Step, Value: own.value, Pairing: own.pairing, Unclear: own.unclear}
	if s.overwritten {
		if s.lines, err = at.linesUntilNow(last); err != nil {
			return nil, err
		}
	} else {
		s.lines = at.withLateLogs(s.lines, last.At)
	}
	if s.lines, err = at.withCounters(protocol.WithDirectory(s.lines, cmp.Or(at.SavedIn, at.CheckpointDir)), last.At); err != nil {
		return nil, err
	}
	s.lines = at.withLengths(s.lines)
	if s.bundle, err = bundle.Open(at.CheckpointDir, last.Name, s.lines, at.isLog); err != nil {
		return nil, err
	}
	s.ckpt.Size, s.ckpt.Links = s.bundle.Size(), s.bundle.HasLinks()
	isUnconfirmed := !named && !at.finished() && !at.pointsAfter(last.At, announcedFile)
	s.ckpt.Tentative = s.overwritten || isUnconfirmed
	return s, nil
}

// objectiveAt returns the last value of the objective at a checkpoint, whose newest file was written at a time; nil for none.
func (at *Attempt) objectiveAt(then exec.Moment, written time.Time) (*exec.Placed, error) {
	if at.Task.Objective == "" {
		return nil, nil
	}
	curve, err := at.Output.CurveAt(at.Task.Objective, then, written)
	if len(curve) == 0 {
		return nil, err
	}
	return &curve[len(curve)-1], err
}

// monotonic returns the step for a checkpoint that was announced without one. Coordinators ignore a checkpoint with a lower step than
// the attempt's previous one, so the result never goes back, even if the script's steps do.
func (at *Attempt) monotonic(step int64) int64 {
	s := &at.saving
	if step > s.step {
		s.step = step
		if err := fileio.ReplaceJSON(filepath.Join(at.Dir, stepFile), s.step); err != nil {
			at.Log.Warn("cannot save the step of a checkpoint", "err", err)
		}
	}
	return s.step
}

// freeze fixes the content of a running script's snapshot: it packs a copy, on shared storage or else here if there is room, and
// computes the digest.
func (at *Attempt) freeze(ctx context.Context, s *snapshot) error {
	if err := at.up.stage(ctx, s); isOutdated(err) || ctx.Err() != nil {
		s.unstage()
		return errors.Join(err, ctx.Err())
	}
	part := filepath.Join(at.up.packedDir(), filepath.Base(at.Dir)+partSuffix)
	packed := false
	if s.staged == nil && at.up.tryMakeRoom(2*s.bundle.Size()) { // the script needs room for its next checkpoint, too
		err := s.identify(s.bundle.Pack(ctx, part))
		if isOutdated(err) || ctx.Err() != nil {
			return errors.Join(err, removeFile(part), ctx.Err())
		}
		packed = err == nil
	}
	if !packed && s.staged == nil {
		if err := s.identify(s.bundle.Sum(ctx)); err != nil {
			return err
		}
	}
	// The bundle may have the next save, or a part of it. A named checkpoint may be removed once it is packed.
	now := at.list(filepath.Join(at.CheckpointDir, s.Name), nil)
	directoryChanged := !at.saving.reader.Named && now.savedSignature != s.savedSignature
	if now.written.After(s.written) || directoryChanged {
		s.unstage()
		return errors.Join(bundle.ErrChanged, removeFile(part))
	}
	if !packed {
		return nil
	}
	s.file = at.packedFile()
	return os.Rename(part, s.file)
}

func (at *Attempt) packedFile() string {
	return filepath.Join(at.up.packedDir(), filepath.Base(at.Dir)+packedSuffix)
}

// isUnchanged reports whether the script's files are still those of a snapshot.
func (at *Attempt) isUnchanged(s *snapshot) bool {
	return at.list(filepath.Join(at.CheckpointDir, s.Name), nil).signature == s.signature
}

// hasRoom reports whether the disk of a directory has so many free bytes, or may have.
func hasRoom(dir string, size int64) bool {
	free, _, known := fileio.Space(dir)
	return !known || free >= size
}

// removeFile removes a file that may not exist.
func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// linesUpTo returns the report that the next attempt begins with, if it resumes from the
// checkpoint that was announced then.
func (at *Attempt) linesUpTo(then exec.Moment) ([]byte, error) {
	lines, err := bundle.Lines(exec.ReportFile(at.Dir), then.Report)
	if err != nil {
		return nil, err
	}
	return at.withPrinted(lines, then)
}

// withPrinted adds the metrics that were printed before a moment to a report whose last line announces a checkpoint.
func (at *Attempt) withPrinted(report []byte, then exec.Moment) ([]byte, error) {
	printed, err := at.Output.Printed(then)
	if err != nil {
		return nil, err
	}
	return printed.AddTo(report)
}

// withLateLogs adds the values of loggers that reached the report after a checkpoint was announced. Loggers are read with a delay, so
// some of the values belong to the checkpoint. The others do no harm, because the next attempt replaces the steps that it repeats.
func (at *Attempt) withLateLogs(lines []byte, then exec.Moment) []byte {
	report, err := os.ReadFile(exec.ReportFile(at.Dir))
	if err != nil || int64(len(report)) < then.Report {
		return lines
	}
	return protocol.BeforeLastLine(lines, protocol.LoggedLines(report[then.Report:]))
}
