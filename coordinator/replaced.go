package coordinator

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// A rerun loses nothing: the model and the artifacts of a result are first copied to its [sweeps.ReplacedDir], which no quota evicts.

// keepReplaced keeps the files of those trials that have a result. After an error, they must not be rerun.
func (c *Coordinator) keepReplaced(ctx context.Context, sw *sweeps.Sweep, trials []*sweeps.Trial) error {
	trials = slices.DeleteFunc(slices.Clone(trials), func(t *sweeps.Trial) bool { return t.State != sweeps.TrialFinished && !t.Discarded() || t.Reused() })
	if len(trials) == 0 || c.Files.Artifacts.contents == nil {
		return nil
	}
	caller := request{}.personal(ctx)
	if err := caller.mayChange(sw.Name, sw.By); err != nil {
		return err
	}
	all, err := c.Files.Artifacts.list(sw.ID, nil)
	if err != nil {
		return err
	}
	for _, t := range trials {
		if err := c.Files.keepResult(t, all); err != nil {
			return fmt.Errorf("nothing was rerun, because the files of trial %d cannot be kept: %w; hint: to give them up, run `swath clean %s --checkpoints --artifacts`",
				t.Index, err, command.Quoted(sw.Name))
		}
	}
	return nil
}

func (fs *Files) keepResult(t *sweeps.Trial, artifacts []ListedArtifact) error {
	for _, a := range artifacts {
		if a.Index == t.Index && !a.IsReplaced() && a.Ref.Attempt > t.Replaced() {
			if err := fs.Artifacts.copyTo(a.Artifact, sweeps.ReplacedDir(t.Attempt)); err != nil {
				return err
			}
		}
	}
	stored, err := fs.checkpointsOf(t)
	for i, k := range stored {
		name := "checkpoint"
		if i > 0 {
			name = fmt.Sprintf("checkpoint-%d", k.Step)
		}
		if k.Attempt > t.Replaced() {
			err = errors.Join(err, fs.unpackTo(k.Digest, sweeps.Artifact{Ref: t.Latest(), Name: sweeps.ReplacedDir(t.Attempt) + name, Saved: k.Saved, Worker: t.WorkerName}))
		}
	}
	return err
}

// copyTo copies an artifact into a directory. If only its worker has the content, the worker keeps that.
func (ar *Artifacts) copyTo(a sweeps.Artifact, dir string) error {
	content, err := ar.contents.Open(a.Ref.TrialKey, a.Name)
	if a.Name = dir + a.Name; isNotFound(err) {
		return ar.contents.Put(a, nil)
	} else if err != nil {
		return err
	}
	return errors.Join(ar.putIfRoom(a, content), content.Close())
}

func (ar *Artifacts) putIfRoom(a sweeps.Artifact, content io.Reader) error {
	if !ar.hasRoom(a.Size) {
		return fmt.Errorf("%w: the coordinator's disk has no room for them", sweeps.ErrStorage)
	}
	return ar.contents.Put(a, content)
}

// unpackTo stores the files of a checkpoint as artifacts in the directory that dir names. A rerun is the remedy for a missing or damaged
// checkpoint, so that is no error.
func (fs *Files) unpackTo(digest string, dir sweeps.Artifact) error {
	read, err := fs.OpenBlob(digest)
	archive := tar.NewReader(bufio.NewReaderSize(&blobReader{read: read}, 1<<20))
	for err == nil {
		var h *tar.Header
		if h, err = archive.Next(); err != nil {
			break
		}
		if name, isSaved := strings.CutPrefix(h.Name, "checkpoint/"); isSaved && h.Typeflag == tar.TypeReg { // see package bundle
			file := dir
			file.Name, file.Size = dir.Name+"/"+name, h.Size
			err = fs.Artifacts.putIfRoom(file, archive)
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, tar.ErrHeader) || isNotFound(err) {
		return nil
	}
	return err
}

type blobReader struct {
	read   func(offset int64, limit int) ([]byte, error)
	offset int64
}

func (r *blobReader) Read(p []byte) (int, error) {
	b, err := r.read(r.offset, len(p))
	if r.offset += int64(len(b)); len(b) == 0 && err == nil {
		err = io.EOF
	}
	return copy(p, b), err
}

// replacedModels returns the files that unpackTo has stored for a sweep. They are freed with its checkpoints.
func (ar *Artifacts) replacedModels(id sweeps.SweepID) ([]ListedArtifact, error) {
	list, err := ar.list(id, nil)
	return slices.DeleteFunc(list, func(a ListedArtifact) bool { return !replacedModel().MatchString(a.Name) }), err
}

var replacedModel = lazyregexp.New(`^replaced/\d+/checkpoint(?:-\d+)?/`)

// explainReplaced describes the results that reruns of a trial have replaced.
func (c *Coordinator) explainReplaced(sw *sweeps.Sweep, file *spec.Spec, t *sweeps.Trial) (lines []string, err error) {
	for _, a := range slices.Backward(t.AllAttempts()) {
		if !a.Outcome.Class.Finishes() || a.Attempt > t.FreshAfter || t.Reused() {
			continue
		}
		metrics, err := c.finalSummaries(sw.ID, sweeps.AttemptRef{TrialKey: t.TrialKey, Attempt: a.Attempt})
		if err != nil {
			return nil, err
		}
		artifacts, err := c.Files.Artifacts.list(sw.ID, map[int64][]int64{t.Index: {t.Index}})
		if err != nil {
			return nil, err
		}
		line := fmt.Sprintf("a rerun replaced the result of attempt %d", a.Attempt)
		if curve := metrics[file.Objective.Name]; curve.Count > 0 {
			value, _ := curve.Best(file.Objective.Goal)
			line += fmt.Sprintf(", %s %s", file.Objective.Name, results.FormatNumber(value))
		}
		if dir := sweeps.ReplacedDir(a.Attempt); slices.ContainsFunc(artifacts, func(x ListedArtifact) bool { return strings.HasPrefix(x.Name, dir) }) {
			line += "; its files are among the trial's artifacts, under " + dir
		}
		lines = append(lines, line)
	}
	return lines, nil
}
