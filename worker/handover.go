package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/sweeps"
	"swath/worker/exec"
	"swath/worker/gpu"
)

// A scheduler's job without a coordinator must not keep its GPUs, but its own disk is erased when it ends. So it copies its identity and
// everything unacknowledged into the coordinator's home, on the shared file system. The copy looks like the directory of an agent that was
// shut down, and is reported like one: see handovercollect.go. It appears with one rename, after it has been synced.

const (
	handoverPrefix = "job-"      // of such a directory, beside those of the home's own agents
	incomingDir    = ".incoming" // has the incomplete ones
	offerFile      = "offer.json"
	unsentDir      = "unsent"

	// orphanTime is how long a job waits for its coordinator after its last trial. A shorter idle timeout than one minute shortens it.
	orphanTime = 5 * time.Minute
)

// handover is a complete copy, whose originals may be removed.
type handover struct{ attempts []*attempt }

// jobOffer is the part of a job's configuration that the coordinator needs in order to recognize its attempts.
type jobOffer struct {
	Name      string
	Slots     int
	Resources sweeps.Resources
	Labels    map[string]string
	GPUs      []gpu.Device
	OwnGPU    bool
	SharedDir string
}

// handOverWhenOrphaned hands over and stops the agent when it has long had neither a coordinator nor a running trial. It returns nil if ctx is
// done before that.
func (a *Agent) handOverWhenOrphaned(ctx context.Context, stop func()) *handover {
	if a.cfg.SharedHome == nil {
		return nil
	}
	timeout := orphanTime
	if a.cfg.IdleExit > 0 {
		timeout = min(timeout, 5*a.cfg.IdleExit)
	}
	for active := time.Now(); ; {
		if !retry.Wait(ctx, min(timeout/5, time.Second)) {
			return nil
		}
		if a.offlineSince.Load() == nil || a.hasAttemptIn(phaseRunning) {
			active = time.Now()
		}
		if time.Since(active) < timeout || a.sharedHome() == "" {
			continue
		}
		if a.hasAttemptIn(phaseWaiting) { // for data or a checkpoint that cannot come
			for _, at := range a.heldAttempts() {
				at.stop(sweeps.Outcome{Class: sweeps.ClassPreempted, Message: "its job could not reach the coordinator"})
			}
			continue
		}
		if h := a.tryHandover(); h != nil {
			stop()
			return h
		}
		active = time.Now()
	}
}

func (a *Agent) hasAttemptIn(want phase) bool {
	return slices.ContainsFunc(a.heldAttempts(), func(at *attempt) bool {
		current, _ := at.phaseAndOutcome()
		return current == want
	})
}

// sharedHome returns the home in which the agent may leave its results, or "".
func (a *Agent) sharedHome() string {
	if a.cfg.SharedHome == nil {
		return ""
	}
	id, err := os.ReadFile(filepath.Join(a.home.dir, coordinatorFile)) // a session may be changing a.home
	if err != nil {
		return ""
	}
	return a.cfg.SharedHome(string(id))
}

// tryHandover returns nil if the agent has a coordinator, has nothing to hand over, or cannot.
func (a *Agent) tryHandover() *handover {
	offline := a.offlineSince.Load()
	shared := a.sharedHome()
	h := &handover{slices.DeleteFunc(a.heldAttempts(), func(at *attempt) bool { return !canEnterDir(at.dir) })}
	isIdle := !a.hasAttemptIn(phaseWaiting) && !a.hasAttemptIn(phaseRunning)
	if offline == nil || shared == "" || !isIdle {
		return nil
	}
	if len(a.heldAttempts()) == 0 && hasNoEntries(filepath.Join(a.home.dir, unsentDir)) {
		return nil
	}
	parent := filepath.Join(shared, "worker")
	name := fmt.Sprintf("%s%s-%d", handoverPrefix, a.home.id, a.startTime.Unix())
	incomplete := filepath.Join(parent, incomingDir, name)
	defer func() { _ = fileio.RemoveTree(incomplete) }() // it has only copies
	err := a.copyHomeForHandover(incomplete, h.attempts)
	if a.offlineSince.Load() != offline {
		return nil // the coordinator is back
	}
	if err == nil {
		err = os.Rename(incomplete, filepath.Join(parent, name))
	}
	if err == nil {
		err = errors.Join(fileio.SyncDir(parent), fileio.SyncDir(shared))
	}
	if err != nil {
		a.log.Warn("cannot copy the job's results to the coordinator's home, so they stay on this node", "err", err)
		return nil
	}
	a.log.Info("the job has no coordinator; its results are in the shared home, and the worker is exiting", "dir", filepath.Join(parent, name))
	return h
}

// copyHomeForHandover makes dir a synced copy of the agent's directory.
func (a *Agent) copyHomeForHandover(dir string, attempts []*attempt) error {
	if err := os.MkdirAll(filepath.Join(dir, "attempts"), 0o700); err != nil {
		return err
	}
	for _, at := range attempts {
		if err := at.copyTo(filepath.Join(dir, "attempts", filepath.Base(at.dir))); err != nil {
			return err
		}
	}
	for _, name := range []string{idFile, coordinatorFile, generationFile, unsentDir} {
		err := fileio.CopyDurably(filepath.Join(a.home.dir, name), filepath.Join(dir, name))
		if isOptional := name == generationFile && errors.Is(err, os.ErrNotExist); err != nil && !isOptional {
			return err
		}
	}
	cfg := a.cfg
	text, err := json.Marshal(jobOffer{cfg.Name, cfg.Slots, cfg.Resources, cfg.Labels, cfg.GPUs.Devices, cfg.OwnGPU, cfg.SharedDir})
	if err != nil {
		return err
	}
	return errors.Join(fileio.SyncDir(filepath.Join(dir, "attempts")), fileio.ReplaceDurably(filepath.Join(dir, offerFile), text))
}

// copyTo copies an ended attempt. Its checkpoint directory becomes part of the copy.
func (at *attempt) copyTo(dir string) error {
	record, err := at.finalizeForHandover()
	if err != nil {
		return err
	}
	if err := fileio.CopyDurably(at.dir, dir); err != nil {
		return err
	}
	private := exec.PrivateCheckpointDir(dir)
	if saved := at.uploads.CheckpointDir; canEnterDir(saved) && !fileio.Contains(at.dir, saved) {
		err = fileio.CopyDurably(saved, private)
	}
	return errors.Join(err, os.MkdirAll(private, 0o755), fileio.ReplacePrivateDurably(filepath.Join(dir, attemptFile), record))
}

// finalizeForHandover does the part of a report that needs this machine, and returns a record with its findings.
func (at *attempt) finalizeForHandover() (record []byte, err error) {
	if !at.output.readMu.TryLock() {
		return nil, errors.New("an attempt is being reported")
	}
	defer at.output.readMu.Unlock()
	at.writeRecord() // now, because it reads the warnings
	if out := at.end.Outcome; !at.concluded && out.Class.FinishesTrial() {
		read, err := at.output.readToEnd()
		if err != nil {
			return nil, err
		}
		var resultFileHint sweeps.Hint
		if out.OK() {
			_, resultFileHint = at.appendResultFile(read)
		}
		at.program.warnings = append(slices.Clip(at.program.warnings), resultFileHint, at.sharedFilesHint(out, at.readFunctionSummary()), at.incompleteSearchHint(), at.unusedGPUHint(read))
		at.program.findings = at.lostModels
	}
	at.concluded = true
	at.uploads.SaveScore()
	if at.view != nil {
		at.agent.removeView(at.uploads.CheckpointDir, fallbackDirIn(at.dir))
	}
	if err := exec.SaveEnd(at.dir, *at.end); err != nil {
		return nil, err
	}
	return at.encodeRecord()
}

// readToEnd returns the position after all points of an ended attempt.
func (o *output) readToEnd() (exec.Position, error) {
	r, err := o.openPoints(o.acked.points.position)
	if err != nil {
		return exec.Position{}, err
	}
	defer r.close()
	for {
		if points, err := r.read(pointsBatch, true); err != nil || len(points) == 0 {
			return r.position(), err
		}
	}
}

// removeHandedOverFiles keeps the next job on this node from reporting the same attempts, or from using the same identity.
func (a *Agent) removeHandedOverFiles(h *handover) {
	if h == nil {
		return
	}
	err := errors.Join(os.Remove(a.home.idFile()), fileio.RemoveTree(filepath.Join(a.home.dir, unsentDir)))
	for _, at := range h.attempts {
		if a.findAttempt(at.start.Ref) == at {
			at.uploads.DeleteCheckpointDir()
			err = errors.Join(err, fileio.RemoveTree(at.dir))
			a.launcher.forget(at)
		}
	}
	if err != nil {
		a.log.Warn("cannot remove the files that were copied to the shared home", "err", err)
	}
}
