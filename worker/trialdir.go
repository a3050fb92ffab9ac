package worker

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/worker/exec"
	"swath/worker/upload"
)

// Frameworks store the path of their output directory in checkpoints, and forget their best model if it changes. So all attempts of
// a trial on a machine get the same checkpoint directory, whichever agent runs them. It is no link, because frameworks resolve links.
//
// The directory belongs to the attempt that created it. An attempt creates it after its own directory, and removes it before its own
// directory. So it is abandoned if the home has no directory of an attempt of the trial.
//
// A trial that continues another one borrows the path that its checkpoint was saved in, if that is free. It then counts as an attempt
// of that path's trial as well: it writes borrowedFile before it creates the directory. A previous owner's files have always been
// released or salvaged by then.

// borrowedFile is in an attempt's directory, and has the name of the checkpoint directory that the attempt borrows.
const borrowedFile = "borrowed"

// borrowedDirName returns the name of the checkpoint directory that the attempt in a directory borrows; empty for none.
func borrowedDirName(attemptDir string) string {
	name, _ := os.ReadFile(filepath.Join(attemptDir, borrowedFile)) // most attempts borrow nothing
	return string(name)
}

// trialsDir returns the parent of the checkpoint directories. The agents of a machine share it.
func (h *home) trialsDir() string { return filepath.Join(h.root, "worker", "trials") }

// attemptDirsOf returns the names of the attempt directories of a trial, of all agents that share the home.
func (h *home) attemptDirsOf(trial string) (dirs []string) {
	parent := filepath.Dir(h.dir)
	agents, _ := os.ReadDir(parent) // what cannot be read cannot be written either
	for _, agent := range agents {
		attempts := filepath.Join(parent, agent.Name(), "attempts")
		entries, _ := os.ReadDir(attempts)
		for _, e := range entries {
			if dir := filepath.Join(attempts, e.Name()); strings.HasPrefix(e.Name(), trial+"-") || borrowedDirName(dir) == trial {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// salvageAbandonedTrials frees the paths of the checkpoint directories that no attempt owns.
func (a *Agent) salvageAbandonedTrials() {
	entries, _ := os.ReadDir(a.home.trialsDir()) // it is missing before the first attempt
	for _, e := range entries {
		if len(a.home.attemptDirsOf(e.Name())) == 0 {
			_ = a.salvageTrialDir(filepath.Join(a.home.trialsDir(), e.Name())) // the next agent tries again
		}
	}
}

// salvageTrialDir frees the path of an abandoned checkpoint directory, whose attempt is not known.
func (a *Agent) salvageTrialDir(dir string) error {
	return a.salvageCheckpointDir(dir, filepath.Base(dir)+"-0")
}

// claimCheckpointDir gives the attempt an empty checkpoint directory: the trial's, unless another attempt still has it. That attempt
// may be running on another machine that shares the home. The attempt's own directory must exist.
func (at *attempt) claimCheckpointDir() error {
	at.uploads.DeleteCheckpointDir() // an attempt is prepared again if its script is edited while it waits
	dir, err := filepath.Abs(filepath.Join(at.agent.home.trialsDir(), trialFilePrefix(at.start.Ref.TrialKey)))
	if err != nil {
		return err
	}
	if !at.isSecondaryNode() && at.createTrialDir(dir) {
		at.uploads.CheckpointDir = dir
		return nil
	}
	if dir, err = filepath.Abs(exec.PrivateCheckpointDir(at.dir)); err != nil {
		return err
	}
	at.uploads.CheckpointDir = dir
	return os.MkdirAll(dir, 0o755)
}

// createTrialDir creates the trial's checkpoint directory, and reports whether it could. The previous attempt is cleared at about the
// time at which this one arrives, so createTrialDir waits for that.
func (at *attempt) createTrialDir(dir string) (created bool) {
	at.pollUntil(at.agent.timeouts.handOver, func() (done bool) {
		created, done = at.tryCreateTrialDir(dir)
		return done
	})
	return created
}

// tryCreateTrialDir is one try of createTrialDir. done is false if another attempt has the directory.
func (at *attempt) tryCreateTrialDir(dir string) (created, done bool) {
	err := os.Mkdir(dir, 0o755)
	if errors.Is(err, fs.ErrNotExist) && os.MkdirAll(filepath.Dir(dir), 0o755) == nil {
		err = os.Mkdir(dir, 0o755)
	}
	if !errors.Is(err, fs.ErrExist) {
		return err == nil, true
	}
	if !at.isOnlyAttemptOf(filepath.Base(dir)) {
		return false, false
	}
	return at.agent.salvageTrialDir(dir) == nil && os.Mkdir(dir, 0o755) == nil, true
}

func (at *attempt) isOnlyAttemptOf(trial string) bool {
	return !slices.ContainsFunc(at.agent.home.attemptDirsOf(trial), func(other string) bool { return other != at.dir })
}

// pollUntil polls a condition, and reports whether it held before the time was up or the attempt was halted.
func (at *attempt) pollUntil(timeout time.Duration, condition func() bool) bool {
	const poll = 10 * time.Millisecond
	for deadline := time.Now().Add(timeout); !condition(); {
		if time.Now().After(deadline) {
			return false
		}
		if !retry.Wait(at.haltCtx, poll) {
			return false
		}
	}
	return true
}

// relocateCheckpointDir moves the restored checkpoint to the directory that it was saved in, if that is a free trial directory of this machine.
func (at *attempt) relocateCheckpointDir(saved string) error {
	trials, err := filepath.Abs(at.agent.home.trialsDir())
	name := filepath.Base(saved)
	// The attempt has already tried its own trial's directory.
	if err != nil || saved != filepath.Join(trials, name) || name == trialFilePrefix(at.start.Ref.TrialKey) {
		return err
	}
	if _, ok := upload.ParseAttemptName(name + "-0"); !ok {
		return nil
	}
	timeout := at.agent.timeouts.handOver
	if at.task.AdjustsParameters { // the member of the population whose checkpoint was copied is usually training there
		timeout = 0
	}
	// A free path is not enough: after a crash, the next agent would release it again for an attempt whose record still exists.
	if !at.pollUntil(timeout, func() bool { return at.isOnlyAttemptOf(name) }) {
		return nil
	}
	marker := filepath.Join(at.dir, borrowedFile)
	at.pooledDir = nil // the next attempt must not find the marker
	if err := os.WriteFile(marker, []byte(name), 0o644); err != nil {
		return err
	}
	if created, _ := at.tryCreateTrialDir(saved); !created {
		return os.Remove(marker)
	}
	// Renaming onto the empty directory is not portable, and removing it first would give up the claim.
	from := at.uploads.CheckpointDir
	at.uploads.CheckpointDir = saved
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		err = errors.Join(err, os.Rename(filepath.Join(from, e.Name()), filepath.Join(saved, e.Name())))
	}
	return errors.Join(err, fileio.RemoveTree(from)) // it has only a copy of the checkpoint
}
