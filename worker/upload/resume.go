package upload

import (
	"bytes"
	"context"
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
	"swath/worker/bundle"
	"swath/worker/exec"
)

// Resume unpacks the checkpoint that the attempt resumes from into its folder. If that fails, the
// attempt begins anew. Resume gives up when ctx is done.
func (at *Attempt) Resume(ctx context.Context, from sweeps.Checkpoint) {
	if at.up.Transfer == nil {
		return
	}
	report, dir := exec.ReportFile(at.Dir), at.CheckpointDir
	at.cached.Store(true)
	fetched, err := at.unpack(ctx, from.Digest, dir, report)
	if err == nil {
		if err = at.noteRestored(from); err == nil {
			at.Log.Info("resuming from a checkpoint", "step", from.Step, "fetched", fetched)
			return
		}
	}
	if ctx.Err() == nil {
		at.warn(sweeps.WarnMissing, fmt.Sprintf("started from the beginning, because its checkpoint could not be restored (%v)", err),
			"check the free disk space of the worker, and the coordinator's --checkpoint-quota")
	}
	_ = os.Remove(report)
	if entries, err := os.ReadDir(dir); err == nil {
		for _, e := range entries {
			_ = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
}

// restoredFile describes the checkpoint that an attempt resumed from, for the agent that reports the attempt's end.
const restoredFile = "restored.json"

// restored is the content of restoredFile. It is zero for an attempt that did not resume.
type restored struct {
	Report  int64     `json:"report"`               // the length of the inherited report
	Written time.Time `json:"written"`              // the time of the newest file
	Largest int64     `json:"largest"`              // the size of the largest file that is no log
	From    string    `json:"moved_from,omitempty"` // the earlier path of the checkpoint directory, if it differs
}

// noteRestored records what the attempt has inherited, so that its own work can be told apart.
func (at *Attempt) noteRestored(from sweeps.Checkpoint) error {
	report := exec.ReportFile(at.Dir)
	lines, err := os.ReadFile(report)
	if err != nil {
		return err
	}
	var r restored
	// A trial that continues another one may count its steps from the beginning, and its directory is always another one.
	if from.Attempt > 0 {
		if before := protocol.Directory(lines); before != at.CheckpointDir && at.Task.Trainer == "" && !at.Stays {
			r.From = before
		}
		lines = protocol.WithResumed(lines)
		if err := os.WriteFile(report, lines, 0o644); err != nil {
			return err
		}
	}
	r.Report = int64(len(lines))
	eachFile(at.CheckpointDir, func(info fs.FileInfo) {
		if info.ModTime().After(r.Written) {
			r.Written = info.ModTime()
		}
		if !isLog(info.Name()) {
			r.Largest = max(r.Largest, info.Size())
		}
	})
	return errors.Join(
		fileio.ReplaceJSON(filepath.Join(at.Dir, restoredFile), r),
		fileio.ReplaceJSON(filepath.Join(at.Dir, announcedFile), announced{At: exec.Moment{Report: r.Report}}),
	)
}

func (at *Attempt) restored() (r restored) {
	_ = fileio.ReadJSON(filepath.Join(at.Dir, restoredFile), &r) // most attempts do not resume
	return r
}

// advanced reports whether the checkpoint directory may hold more than the checkpoint that the attempt resumed from. Scripts write
// small files when they start, and those must not turn an unusable checkpoint into a new one.
func (at *Attempt) advanced() bool {
	r := at.restored()
	saved := r.Report == 0
	if !saved {
		eachFile(at.CheckpointDir, func(info fs.FileInfo) {
			saved = saved || info.ModTime().After(r.Written) && !isLog(info.Name()) && 2*info.Size() >= r.Largest
		})
	}
	return saved || at.pointsAfter(exec.Moment{Report: r.Report}, restoredFile)
}

// warn records a warning for the user, which is sent with the end of the attempt.
func (at *Attempt) warn(kind sweeps.WarningKind, problem, fix string) {
	at.Log.Info("the trial "+problem, "hint", fix)
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	if !slices.ContainsFunc(at.warnings, func(w sweeps.Warning) bool { return w.Kind == kind }) {
		at.warnings = append(at.warnings, sweeps.Warning{Kind: kind, Trial: at.Ref.Index, Problem: problem, Fix: fix})
	}
}

// Resumption returns what the coordinator needs to know about the checkpoints of an attempt that is Done; nil for nothing. read is the
// position behind the attempt's last point.
func (at *Attempt) Resumption(out sweeps.Outcome, read exec.Position) *sweeps.Resumption {
	if at.Dir == "" || at.Stays {
		return nil
	}
	var r restored
	crashed := out.Class == sweeps.ClassExit || out.Class == sweeps.ClassSignal
	if crashed || read.Report.Offset > 0 {
		r = at.restored()
	}
	if read.Resumed.StartedOver(at.Task.Objective) {
		at.warn(sweeps.WarnRestarted, "did not resume from its checkpoint: it trained from the beginning, and its earlier values were replaced",
			"pass the checkpoint to the script, as in `resume_from_checkpoint: {value: \"${resume}\"}`")
	} else if r.From != "" {
		at.warn(sweeps.WarnMoved, fmt.Sprintf("resumed in %s, but its checkpoint was saved in %s", at.CheckpointDir, r.From),
			"scripts that store this path, such as Lightning's, forget their best model; give all workers the same --home path")
	}
	stalled := crashed && !at.pointsAfter(exec.Moment{Report: r.Report}, restoredFile)
	at.up.mu.Lock()
	defer at.up.mu.Unlock()
	if !stalled && len(at.warnings) == 0 {
		return nil
	}
	return &sweeps.Resumption{Stalled: stalled, Warnings: slices.Clone(at.warnings)}
}

// unpack unpacks the bundle with a digest, which is fetched if the cache does not have it.
func (at *Attempt) unpack(ctx context.Context, digest, dir, report string) (fetched bool, err error) {
	if !bundle.IsDigest(digest) {
		return false, fmt.Errorf("%w: %.80q is not the SHA-256 digest of a checkpoint", sweeps.ErrInvalid, digest)
	}
	c := &at.up.cache
	if f := c.find(digest, at.Trial); f != nil {
		err := bundle.Verify(f.Name(), digest)
		if err == nil {
			err = bundle.Unpack(f, dir, report)
		}
		if err = errors.Join(err, f.Close()); err == nil {
			return false, nil
		}
		c.empty() // the bundle is damaged, or the disk had no room for its content
	}
	part := filepath.Join(c.dir, filepath.Base(at.Dir)+partSuffix)
	if err := Fetch(ctx, at.up.Transfer, digest, part); err != nil {
		return true, err
	}
	f, err := os.Open(part)
	if err != nil {
		return true, err
	}
	err = errors.Join(bundle.Unpack(f, dir, report), f.Close())
	c.keep(part, digest, at.Trial)
	return true, err
}

// Fetch reads a bundle from the coordinator into a file. While the coordinator cannot be
// reached it tries again. After a broken connection it goes on where the file ends.
func Fetch(ctx context.Context, t Transfer, digest, part string) error {
	for damaged := 0; ; {
		err := fetchRest(ctx, t, digest, part)
		if err == nil {
			if err = bundle.Verify(part, digest); err == nil {
				return nil
			}
			_ = os.Remove(part)
			if damaged++; damaged > 1 {
				return err
			}
			continue
		}
		if !errors.Is(err, sweeps.ErrUnavailable) || ctx.Err() != nil {
			_ = os.Remove(part)
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

// FetchPiece reads a small file from the coordinator into memory. Otherwise it behaves like [Fetch], but does not verify the
// content.
func FetchPiece(ctx context.Context, t Transfer, digest string, size int64) ([]byte, error) {
	b := bytes.NewBuffer(make([]byte, 0, size))
	for {
		err := t.ReadCheckpoint(ctx, digest, int64(b.Len()), b)
		if !errors.Is(err, sweeps.ErrUnavailable) || ctx.Err() != nil {
			return b.Bytes(), err
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func fetchRest(ctx context.Context, t Transfer, digest, part string) (err error) {
	f, err := os.OpenFile(part, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	return t.ReadCheckpoint(ctx, digest, st.Size(), f)
}
