package upload

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/fileio"
	"swath/sweeps"
)

// fakeLinker checks the links against the content, and records the extension or else the name of each file.
type fakeLinker struct {
	*fixture
	err    error
	linked string
}

func (l *fakeLinker) LinkCheckpoint(ctx context.Context, w sweeps.WorkerID, ref sweeps.AttemptRef, ckpt sweeps.Checkpoint, r io.ReaderAt, links []fileio.Extent) error {
	if l.err != nil {
		return l.err
	}
	for _, link := range links {
		file, err := os.ReadFile(link.Path)
		l.must(err)
		if part, _ := io.ReadAll(io.NewSectionReader(r, link.Offset, link.Size)); !bytes.Equal(part, file) {
			l.Errorf("%s is not at offset %d", link.Path, link.Offset)
		}
		name := filepath.Base(link.Path)
		l.linked += name[strings.LastIndex(name, ".")+1:]
	}
	_, err := l.UploadCheckpoint(ctx, w, ref, ckpt, r, nil)
	return err
}

func TestOnlyFilesThatNeverChangeAreLinked(t *testing.T) {
	large := "weights" + strings.Repeat(".", minLinkSize)
	for name, c := range map[string]struct {
		prepare func(l *fakeLinker, at *Attempt, model string)
		class   sweeps.Class
		want    string
	}{
		"finished": {func(*fakeLinker, *Attempt, string) {}, sweeps.ClassOK, "model"},
		"failed":   {func(*fakeLinker, *Attempt, string) {}, sweeps.ClassExit, ""},
		"small":    {func(l *fakeLinker, _ *Attempt, model string) { l.must(os.Truncate(model, 7)) }, sweeps.ClassOK, ""},
		"promoted": {func(_ *fakeLinker, at *Attempt, _ string) { at.Task.ContinuesTrials = true }, sweeps.ClassOK, ""},
		"running":  {func(l *fakeLinker, at *Attempt, _ string) { l.uploadDue(at) }, sweeps.ClassOK, "packed"},
		"running built-in": {func(l *fakeLinker, at *Attempt, _ string) {
			at.Task.Trainer = "vit"
			l.uploadDue(at)
		}, sweeps.ClassOK, "model"},
		"another name": {func(l *fakeLinker, _ *Attempt, model string) {
			l.must(os.Link(model, filepath.Join(l.home, "in-the-project")))
		}, sweeps.ClassOK, ""},
		"behind a symbolic link": {func(l *fakeLinker, at *Attempt, _ string) {
			elsewhere := filepath.Join(l.home, "scratch")
			l.must(os.Rename(at.CheckpointDir, elsewhere))
			l.must(os.Symlink(elsewhere, at.CheckpointDir))
		}, sweeps.ClassOK, ""},
		"still open": {func(l *fakeLinker, _ *Attempt, model string) {
			f, err := os.OpenFile(model, os.O_WRONLY, 0)
			l.must(err)
			l.Cleanup(func() { _ = f.Close() })
		}, sweeps.ClassOK, ""},
		"no hard links": {func(l *fakeLinker, _ *Attempt, _ string) { l.err = errors.ErrUnsupported }, sweeps.ClassOK, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := &fakeLinker{fixture: newFixture(t)}
			l.up.Linker = l
			at := l.attempt(0, 1)
			at.Begin()
			l.save(at, 1, 0.5)
			c.prepare(l, at, l.write(at.CheckpointDir, "model", large))
			l.end(at, c.class)
			if l.linked != c.want {
				t.Errorf("linked %q, want %q", l.linked, c.want)
			}
			if got, err := os.ReadFile(filepath.Join(l.download().CheckpointDir, "model")); !bytes.HasPrefix(got, []byte("weights")) {
				t.Errorf("the stored model has %d bytes, %v", len(got), err)
			}
		})
	}
}
