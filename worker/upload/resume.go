package upload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/bundle"
	"swath/worker/exec"
)

// Resume unpacks the checkpoint that the attempt resumes from into its folder. If that fails, the
// attempt begins anew. Resume gives up when ctx is done.
func (at *Attempt) Resume(ctx context.Context, from sweeps.Checkpoint) {
	if at.up.Transfer == nil {
		return
	}
	report, dir := exec.ReportFile(at.Dir), exec.CheckpointDir(at.Dir)
	at.cached.Store(true)
	fetched, err := at.unpack(ctx, from.Digest, dir, report)
	if err == nil {
		var st fs.FileInfo
		if st, err = os.Stat(report); err == nil {
			at.resumed = st.Size()
			// Another agent has to know that this attempt did not make the checkpoint in the
			// report. An error does no harm: the agent would upload a checkpoint that the
			// coordinator has already.
			_ = fileio.ReplaceJSON(filepath.Join(at.Dir, announcedFile), announced{At: exec.Moment{Report: at.resumed}})
			at.Log.Info("going on from a checkpoint", "step", from.Step, "fetched", fetched)
			return
		}
	}
	if ctx.Err() == nil {
		at.Log.Warn("cannot fetch or unpack the checkpoint to resume from: the attempt starts from the beginning", "step", from.Step, "err", err)
	}
	_ = os.Remove(report)
	if entries, err := os.ReadDir(dir); err == nil {
		for _, e := range entries {
			_ = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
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
