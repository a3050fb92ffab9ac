package worker

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/keeper"
	"swath/worker/upload"
)

// recover takes over the attempts that an earlier agent in this place left behind. The lock
// proves that the earlier agent does not run any more.
//
// An attempt that still runs in the keeper is adopted, and its end is reported when it
// comes. An attempt that ended meanwhile is reported with its outcome, which the keeper or
// the disk has. An attempt that is left without a keeper is given up: its processes are
// killed, and it is reported as lost, with all points and output in its files. The
// coordinator then runs the trial again, without charging it for the lost attempt.
func (a *Agent) recover() error {
	entries, err := os.ReadDir(a.home.attempts())
	if err != nil {
		return a.errPlace(err)
	}
	if st, err := os.Lstat(a.home.attempts()); err == nil {
		a.dirPool.mode = st.Mode() // an agent made this directory, with the same mode as a pooled directory
	}
	kept := a.launcher.find()
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), pooledPrefix) {
			_ = fileio.RemoveTree(filepath.Join(a.home.attempts(), e.Name())) // a leftover does no harm
			continue
		}
		k, isKept := kept[e.Name()]
		if a.takeOver(filepath.Join(a.home.attempts(), e.Name()), k, isKept) {
			delete(kept, e.Name())
		}
	}
	for key, k := range kept {
		if k.Outcome == nil {
			a.log.Warn("killing an attempt whose files are missing or corrupt", "attempt", key)
		}
		a.launcher.drop(key)
	}
	if !a.collects() {
		a.salvageAbandonedTrials()
	}
	return nil
}

// takeOver takes over the attempt of a directory, and reports whether it succeeded.
func (a *Agent) takeOver(dir string, k keeper.Attempt, isKept bool) bool {
	record, err := os.ReadFile(filepath.Join(dir, attemptFile))
	recorded := err == nil && len(record) > 0
	if !recorded && isKept {
		record, err = k.Record, nil
	}
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(record) == 0) {
		// The attempt never ran, or the agent and the keeper died together before its record was written, or the disk was full.
		if _, err := exec.KillOrphan(dir); err != nil {
			a.log.Error("a script of the previous worker may still be running; find and kill it manually", "dir", dir, "err", err)
		}
		if err := a.salvageAttempt(dir); err != nil {
			a.log.Warn("cannot remove the directory of an attempt without a record; remove it manually", "dir", dir, "err", err)
		}
		return false
	}
	was, start, bad := a.parseRecord(record, dir)
	if err = errors.Join(err, bad); err != nil {
		a.log.Error("cannot read the record of a previous worker's attempt, so it is not reported; remove its directory manually", "dir", dir, "err", err)
		return false
	}
	at := newAttempt(a, start, was.Task, dir)
	at.ran = was.Run
	at.secret = was.Secret
	at.tempDir = was.TempDir
	at.launchedOnce = true
	at.program.warnings = was.Warnings
	at.uploads.CheckpointDir = was.CheckpointDir
	if private := exec.PrivateCheckpointDir(dir); was.CheckpointDir == "" || isDir(private) { // it may have released the trial's directory
		at.uploads.CheckpointDir, at.uploads.SavedIn = private, was.CheckpointDir
	}
	at.concluded = a.collects()
	at.adoptView()
	if recorded {
		at.saved.Do(func() {}) // it is written
	}
	at.output.restoreCursor()
	at.announce()
	a.attempts[start.Ref] = at
	end, unknown := exec.LoadEnd(dir)
	switch {
	case isKept && k.Outcome == nil:
		at.log.Info("adopted an attempt of the previous worker", "pid", k.PID)
		at.proc, at.phase = k.Process(), phaseRunning
		at.uploads.Begin()
		at.watchLoggers("")
		at.watchSilence()
		at.writeRecord()
		if err := a.wandb.Adopt(at.wandbTrial(dir)); err != nil {
			at.log.Warn("metrics that the trial logs with the W&B client are no longer recorded", "err", err)
		}
		a.slots.Adopt(at.request)
		at.claimGPUs()
		at.idleSamples.Store(mayHaveUsedGPU)
		a.pool.Go(at.adopt)
		return true
	case isKept:
		end = exec.End{Outcome: *k.Outcome, Began: k.Began, Ended: k.Ended}
	case unknown != nil:
		end.Outcome = at.giveUp()
	}
	if !at.concluded {
		at.checkRecovered()
	}
	at.finish(end)
	a.pool.Go(at.awaitForget)
	return true
}

// giveUp kills the processes that an earlier agent left running for the attempt.
func (at *attempt) giveUp() sweeps.Outcome {
	killed, err := exec.KillOrphan(at.dir)
	if err != nil {
		at.log.Error("a script of the previous worker may still be running; find and kill it manually", "dir", at.dir, "err", err)
	}
	message := "the worker was killed, and the script had exited by the time the worker restarted"
	if killed {
		message = "the worker was killed, and the script was killed when the worker restarted"
	}
	return sweeps.Outcome{Class: sweeps.ClassLost, ExitCode: -1, Message: message}
}

// salvageAttempt removes the directory of an attempt without a record, but keeps what its script may have saved.
func (a *Agent) salvageAttempt(dir string) error {
	name := filepath.Base(dir)
	err := a.salvage(exec.PrivateCheckpointDir(dir), name)
	for _, trial := range []string{borrowed(dir), name[:max(0, strings.LastIndexByte(name, '-'))]} {
		if trial != "" && len(a.home.attemptsOf(trial)) == 1 {
			err = errors.Join(err, a.salvage(filepath.Join(a.home.trials(), trial), name))
		}
	}
	if ref, ok := upload.ParseAttemptName(name); ok && err == nil {
		_, err = keepArtifacts(a.home.root, exec.ArtifactDir(dir), string(ref.Sweep), ref) // the sweep's name is not known
	}
	if err != nil {
		return err
	}
	return errors.Join(removeTempDir(a.tempDirIn("", dir)), fileio.RemoveTree(dir))
}
