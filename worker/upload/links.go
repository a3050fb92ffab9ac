package upload

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/bundle"
)

// In a local run, the coordinator stores the large files of a checkpoint as hard links, so they are written and hashed only once. A write to
// such a file would change the stored checkpoint. A file is therefore linked only if nothing will write to it again.

// Linker is a coordinator in the worker's process.
type Linker interface {
	// LinkCheckpoint is [Transfer.UploadCheckpoint], but links the given parts of the content, and trusts the digest.
	LinkCheckpoint(ctx context.Context, worker sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint, r io.ReaderAt, links []fileio.Extent) error
}

// minLinkSize is the size from which on a link is worth its additional syncs.
const minLinkSize = 16 << 20

// linkableFiles returns the files of a checkpoint that the coordinator may link.
func (at *Attempt) linkableFiles(b *bundle.Bundle) (links []fileio.Extent) {
	if at.uploader.Linker == nil {
		return nil
	}
	// A built-in trainer never rewrites a file. A script may, until it has finished; and so may a trial that continues in its cached directory.
	isBuiltin := at.Task.Trainer != ""
	isLastUse := at.hasFinished() && !at.mayResumeHere()
	for _, file := range b.Extents() {
		if file.Size < minLinkSize {
			continue
		}
		if isBuiltin || (isLastUse && at.ownsFile(file.Path)) {
			links = append(links, file)
		}
	}
	return links
}

// ownsFile reports whether a file disappears with the checkpoint directory. One behind a symbolic link to another directory does not.
func (at *Attempt) ownsFile(path string) bool {
	parent, parentErr := filepath.EvalSymlinks(filepath.Dir(at.CheckpointDir))
	resolved, err := filepath.EvalSymlinks(path)
	isInside := strings.HasPrefix(resolved, filepath.Join(parent, filepath.Base(at.CheckpointDir))+string(filepath.Separator))
	return parentErr == nil && err == nil && isInside && fileio.IsUnshared(path)
}

// linkablePackedCopy returns the packed copy of a snapshot as its only link, if that is worthwhile. The worker never rewrites such a copy.
func (u *Uploader) linkablePackedCopy(s *snapshot) []fileio.Extent {
	if u.Linker == nil || s.ckpt.Size < minLinkSize {
		return nil
	}
	info, err := os.Stat(s.file)
	if err != nil {
		return nil
	}
	return []fileio.Extent{{Path: s.file, Size: s.ckpt.Size, ModTime: info.ModTime()}}
}

// tryLink stores a snapshot by links, and reports whether the coordinator has recorded it. Otherwise it must be uploaded, which either
// succeeds or reports the reason.
func (u *Uploader) tryLink(ctx context.Context, ref sweeps.AttemptRef, s *snapshot, r io.ReaderAt) (recorded bool) {
	links := s.links
	s.links = nil // a retry may come when the files are no longer private
	if len(links) == 0 {
		return false
	}
	err := u.whilePacking(func() error { return u.Linker.LinkCheckpoint(ctx, u.Worker, ref, s.ckpt, r, links) })
	if err != nil {
		u.Log.Info("cannot link a checkpoint, so it is copied", "err", err)
	}
	return err == nil
}
