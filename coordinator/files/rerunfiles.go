package files

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"swath/sweeps"
)

// A rerun loses nothing: the model and the artifacts of a result are first copied to its [sweeps.ReplacedDir], which no quota evicts.

// PreserveResultFiles makes these copies for a trial. artifacts are those of its sweep.
func (fs *Files) PreserveResultFiles(t *sweeps.Trial, artifacts []sweeps.Artifact) error {
	for _, a := range artifacts {
		if a.Ref.Index == t.Index && !a.IsReplaced() && !t.StartedOverSince(a.Ref.Attempt) {
			if err := fs.Artifacts.copyTo(a, sweeps.ReplacedDir(t.Attempt)); err != nil {
				return err
			}
		}
	}
	stored, err := fs.CheckpointsOf(t)
	for i, k := range stored {
		name := "checkpoint"
		if i > 0 {
			name = fmt.Sprintf("checkpoint-%d", k.Step)
		}
		if k.Attempt > t.LastReplacedAttempt() {
			err = errors.Join(err, fs.unpackAsArtifacts(k.Digest, sweeps.Artifact{Ref: t.LatestAttempt(), Name: sweeps.ReplacedDir(t.Attempt) + name, Saved: k.SavedAt, Worker: t.WorkerName}))
		}
	}
	return err
}

// scheduleCrashCopies hands the trials that have finished after a crash to collectGarbage.
func (fs *Files) scheduleCrashCopies(trials []*sweeps.Trial) {
	for _, t := range trials {
		if t.State == sweeps.TrialFinished && len(t.EarlierCrashes()) > 0 {
			fs.garbageMu.Lock()
			fs.recovered = append(fs.recovered, *t)
			fs.garbageMu.Unlock()
			fs.wakeCollector()
		}
	}
}

// removeCrashCopies removes the copies that were made before the retries of a trial, if it now has a result. They would escape the retention rule.
// The copy of a file that the result lacks stays.
func (fs *Files) removeCrashCopies(t *sweeps.Trial) error {
	sw, err := fs.store.Sweep(string(t.Sweep))
	if err != nil {
		return err
	}
	file, err := fs.hooks.File(sw)
	if err != nil {
		return err
	}
	artifacts, err := fs.Artifacts.List(t.Sweep)
	artifacts = slices.DeleteFunc(artifacts, func(a sweeps.Artifact) bool { return a.Ref.Index != t.Index })
	inResult := map[string]bool{}
	for _, a := range artifacts {
		inResult[a.Name] = !t.StartedOverSince(a.Ref.Attempt)
	}
	for _, attempt := range t.SupersededCrashes(file.Spec.Objective.Name) {
		for _, a := range artifacts {
			name, isCopy := strings.CutPrefix(a.Name, sweeps.ReplacedDir(attempt))
			isSupersededModel := a.IsReplacedModel() && t.ResumePoint() >= 0
			if isCopy && (inResult[name] || isSupersededModel) {
				err = errors.Join(err, fs.cfg.Artifacts.Forget(a))
			}
		}
	}
	return err
}

// copyTo copies an artifact into a directory. If only its worker has the content, the worker keeps that.
func (ar *Artifacts) copyTo(a sweeps.Artifact, dir string) error {
	content, err := ar.contents.Open(a.Ref.TrialKey, a.Name)
	a.Name = dir + a.Name
	if isNotFound(err) {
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

// unpackAsArtifacts stores the files of a checkpoint as artifacts in the directory that dir names. A rerun is the remedy for a missing or damaged
// checkpoint, so that is no error.
func (fs *Files) unpackAsArtifacts(digest string, dir sweeps.Artifact) error {
	err := fs.eachFile(digest, func(name string, size int64, content io.Reader) error {
		file := dir
		file.Name, file.Size = dir.Name+"/"+name, size
		return fs.Artifacts.putIfRoom(file, bufio.NewReaderSize(content, 1<<20))
	})
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, tar.ErrHeader) || isNotFound(err) {
		return nil
	}
	return err
}

// replacedModels returns the files that unpackAsArtifacts has stored for a sweep. They are freed with its checkpoints.
func (ar *Artifacts) replacedModels(id sweeps.SweepID) ([]sweeps.Artifact, error) {
	list, err := ar.List(id)
	return slices.DeleteFunc(list, func(a sweeps.Artifact) bool { return !a.IsReplacedModel() }), err
}
