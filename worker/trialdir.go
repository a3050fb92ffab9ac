package worker

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/worker/exec"
)

// Frameworks store the path of their output directory in checkpoints, and forget their best model if it changes. So all attempts of
// a trial on a machine get the same checkpoint directory, whichever agent runs them. It is no link, because frameworks resolve links.
//
// The directory belongs to the attempt that created it. An attempt creates it after its own directory, and removes it before its own
// directory. So it is abandoned if the home has no directory of an attempt of the trial.

// trials returns the parent of the checkpoint directories. The agents of a machine share it.
func (h *home) trials() string { return filepath.Join(h.root, "worker", "trials") }

// attemptsOf returns the names of the attempt directories of a trial, of all agents that share the home.
func (h *home) attemptsOf(trial string) (dirs []string) {
	parent := filepath.Dir(h.dir)
	agents, _ := os.ReadDir(parent) // what cannot be read cannot be written either
	for _, agent := range agents {
		attempts := filepath.Join(parent, agent.Name(), "attempts")
		entries, _ := os.ReadDir(attempts)
		for _, e := range entries {
			if strings.HasPrefix(e.Name(), trial+"-") {
				dirs = append(dirs, filepath.Join(attempts, e.Name()))
			}
		}
	}
	return dirs
}

// salvageAbandonedTrials frees the paths of the checkpoint directories that no attempt owns.
func (a *Agent) salvageAbandonedTrials() {
	entries, _ := os.ReadDir(a.home.trials()) // it is missing before the first attempt
	for _, e := range entries {
		if len(a.home.attemptsOf(e.Name())) == 0 {
			_ = a.salvageTrialDir(filepath.Join(a.home.trials(), e.Name())) // the next agent tries again
		}
	}
}

// salvageTrialDir frees the path of an abandoned checkpoint directory, whose attempt is not known.
func (a *Agent) salvageTrialDir(dir string) error {
	return a.uploads.Salvage(dir, filepath.Base(dir)+"-0")
}

// claimCheckpointDir gives the attempt an empty checkpoint directory: the trial's, unless another attempt still has it. That attempt
// may be running on another machine that shares the home. The attempt's own directory must exist.
func (at *attempt) claimCheckpointDir() error {
	at.uploads.Discard() // an attempt is prepared again if its script is edited while it waits
	dir, err := filepath.Abs(filepath.Join(at.agent.home.trials(), trialName(at.start.Ref.TrialKey)))
	if err != nil {
		return err
	}
	if !at.isSecondary() && at.createTrialDir(dir) {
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
func (at *attempt) createTrialDir(dir string) bool {
	const poll = 10 * time.Millisecond
	for deadline := time.Now().Add(at.agent.timeouts.handOver); ; {
		err := os.Mkdir(dir, 0o755)
		if errors.Is(err, fs.ErrNotExist) && os.MkdirAll(filepath.Dir(dir), 0o755) == nil {
			err = os.Mkdir(dir, 0o755)
		}
		if !errors.Is(err, fs.ErrExist) {
			return err == nil
		}
		owners := slices.DeleteFunc(at.agent.home.attemptsOf(filepath.Base(dir)), func(other string) bool { return other == at.dir })
		if len(owners) == 0 {
			return at.agent.salvageTrialDir(dir) == nil && os.Mkdir(dir, 0o755) == nil
		}
		if time.Now().After(deadline) {
			return false
		}
		select {
		case <-at.halted.Done():
			return false
		case <-time.After(poll):
		}
	}
}
