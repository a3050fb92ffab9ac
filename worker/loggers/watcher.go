package loggers

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/worker/exec"
)

// Trial is what the watcher needs to know about an attempt of a trial.
type Trial struct {
	Key     string // names the attempt
	PID     int    // of its first process
	Began   time.Time
	Dir     string // the attempt's directory, absolute
	WorkDir string // empty for that of the process
	// CheckpointDir may hold the event files of earlier attempts, whose values the report already has.
	CheckpointDir string
	// OtherTrialsDir is a directory that may be below the working directory, with the files of other trials.
	OtherTrialsDir string
	// WandbKey is the attempt's key in package wandb, and WandbDir is the user's WANDB_DIR, if any.
	WandbKey, WandbDir string
	// NoEventFiles says that the attempt has ended without writing any, so that the search for them is skipped.
	NoEventFiles bool
	// View is the private view of WorkDir in which the attempt runs; nil for none.
	View View
}

// View tells which files an attempt has written in its private view of the working directory.
type View interface {
	// Written returns their paths.
	Written() []string
	// IsStored reports whether a file in the checkpoint directory is a duplicate of one of them.
	IsStored(path string) bool
}

// Watcher follows what the loggers of the running attempts of a worker write. The zero value is ready for use.
type Watcher struct {
	Log *slog.Logger

	nextListing time.Time // the earliest time at which pollTrials lists the processes again

	mu     sync.Mutex
	trials map[string]*trial
	claims map[string]claim // the files that belong to some trial, by path
}

// claim says which attempt has a file, and since when.
type claim struct {
	key string
	at  time.Time
	// shared says that another trial has written to the file, too. Names without the number of a process
	// have only the second, and trials that begin together may use the same one.
	shared bool
}

// sharingWindow is how long after the time in its name a file may be opened by another trial.
const sharingWindow = 2 * time.Second

const (
	// minTrialAge is the age below which a trial is left alone. No training writes event files so soon.
	minTrialAge = 100 * time.Millisecond
	// minPollInterval is the shortest time between two polls, and maxPollInterval the longest.
	minPollInterval = 100 * time.Millisecond
	maxPollInterval = 2 * time.Second
	// openFilesInterval is the shortest time between two checks of open files.
	openFilesInterval = 10 * time.Millisecond
	// pauseFactor limits the share of time that polls take: the next poll waits pauseFactor times as long as the last took.
	pauseFactor = 50
	// searchInterval is the time until the first search of the working directory, and at least between two.
	searchInterval = time.Second
)

// Watch makes the watcher look at an attempt, whose process was just started, or was started by an earlier agent.
func (w *Watcher) Watch(attempt Trial) {
	t := &trial{Trial: attempt, watcher: w, pids: map[int]bool{attempt.PID: true}, livePIDs: []int{attempt.PID}}
	if t.WorkDir == "" {
		t.WorkDir = workDirOf(attempt.PID)
		t.restoreState()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.initMaps()
	for _, other := range w.trials {
		if other.WorkDir == t.WorkDir {
			other.sharedWorkDir, t.sharedWorkDir = true, true
		}
	}
	w.trials[attempt.Key] = t
}

// initMaps makes the zero value ready. The caller holds mu.
func (w *Watcher) initMaps() {
	if w.trials == nil {
		w.trials, w.claims = map[string]*trial{}, map[string]claim{}
	}
}

// Run polls the trials until done is closed.
func (w *Watcher) Run(done <-chan struct{}) {
	next := time.NewTimer(minPollInterval)
	defer next.Stop()
	var polledAt time.Time
	var pollCost time.Duration
	for {
		select {
		case <-done:
			return
		case <-next.C:
		}
		trials := w.trialsToPoll()
		began := time.Now()
		if began.Sub(polledAt) >= max(pollInterval(trials), pauseFactor*pollCost) {
			pollCost = w.pollTrials(trials)
			polledAt = time.Now()
		}

		checkBegan := time.Now()
		checkDelay := w.checkOpenFiles(trials)
		next.Reset(max(checkDelay, pauseFactor*time.Since(checkBegan)))
	}
}

// pollInterval returns the time between two polls of trials: the longer they have run, the less often something is new.
func pollInterval(trials []*trial) time.Duration {
	longest := maxPollInterval
	for _, t := range trials {
		longest = min(longest, max(minPollInterval, time.Since(t.Began)/20))
	}
	return longest
}

// trialsToPoll returns the trials that have run for a moment.
func (w *Watcher) trialsToPoll() []*trial {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(w.trials)), func(t *trial) bool { return time.Since(t.Began) < minTrialAge })
}

// checkOpenFiles looks only at the files that processes have open, and returns when to do so again. A file's name may not say
// whose it is. If several trials run in a directory, the open file says it, and a short training run closes it soon.
func (w *Watcher) checkOpenFiles(trials []*trial) (nextDelay time.Duration) {
	nextDelay = minPollInterval
	for _, t := range trials {
		if !w.sharesWorkDir(t) {
			continue
		}
		wait := max(openFilesInterval, time.Since(t.Began)/1000)
		t.mu.Lock()
		if time.Since(t.openFilesCheckedAt) >= wait {
			t.addOpenFiles()
			t.openFilesCheckedAt = time.Now()
		}
		t.mu.Unlock()
		nextDelay = min(nextDelay, wait)
	}
	return nextDelay
}

// sharesWorkDir reports whether another trial has run in the trial's working directory at the same time.
func (w *Watcher) sharesWorkDir(t *trial) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return t.sharedWorkDir
}

// pollTrials finds the processes of the trials, and what is new in their files. It returns the cost that delays the next poll.
func (w *Watcher) pollTrials(trials []*trial) time.Duration {
	if len(trials) == 0 {
		return 0
	}
	began := time.Now()
	leaders := make([]int, len(trials))
	for i, t := range trials {
		leaders[i] = t.PID
	}
	thisHost.add(currentHostName())
	var pidsByLeader map[int][]int
	hasAllPIDs := false
	if !began.Before(w.nextListing) {
		pidsByLeader, hasAllPIDs = processesOf(leaders)
		if !hasAllPIDs { // a listing without /proc is slow, so it has its own pause and does not delay the metrics
			w.nextListing = time.Now().Add(pauseFactor * time.Since(began))
			began = time.Now()
		}
	}
	for _, t := range trials {
		t.pollFiles(pidsByLeader[t.PID], hasAllPIDs)
	}
	return time.Since(began)
}

// Finish reads the rest of an attempt's files, after its processes have ended. reported says that the report has metrics of
// loggers. warning says why others are not in it; it is empty if there are none. untouched says that the attempt has left
// nothing in its own directories.
func (w *Watcher) Finish(attempt Trial, untouched bool) (reported bool, warning string) {
	w.mu.Lock()
	w.initMaps()
	t := w.trials[attempt.Key]
	w.mu.Unlock()
	if time.Since(attempt.Began) < minTrialAge && (untouched || !attempt.mayHaveLogged()) {
		w.removeTrial(attempt.Key)
		return false, ""
	}
	if t == nil { // it ended at once, or without an agent
		t = &trial{Trial: attempt, watcher: w, pids: map[int]bool{}}
		t.restoreState()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	thisHost.add(currentHostName())
	t.addAttemptDirFiles()
	if !attempt.NoEventFiles {
		t.searchForFiles()
	}
	t.reportNewValues()
	t.reportMissingPoints()
	if err := t.moveLoggedArtifacts(); err != nil {
		w.Log.Warn("files that the trial passed to a logger are lost", "attempt", t.Key, "err", err)
	}
	w.removeTrial(attempt.Key)
	if t.ambiguousFile != "" {
		warning = fmt.Sprintf("the metrics in %s are not recorded, because concurrent trials wrote there and the file does not identify its trial; "+
			"hint: let each trial write to its own directory, such as ${artifacts}, or list the log directory under outputs in the sweep file", t.ambiguousFile)
	}
	return t.reported, warning
}

// mayHaveLogged reports whether a logger may have written to the attempt's own directories.
func (t Trial) mayHaveLogged() bool {
	return isModifiedSince(exec.ArtifactDir(t.Dir), t.Began) || fileio.IsDir(mlflowDir(t.Dir))
}

// removeTrial removes a trial, and the files that no running trial could take for its own.
func (w *Watcher) removeTrial(key string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.trials, key)
	oldest := time.Now()
	for _, t := range w.trials {
		if t.Began.Before(oldest) {
			oldest = t.Began
		}
	}
	maps.DeleteFunc(w.claims, func(_ string, c claim) bool { return c.at.Before(oldest.Add(-time.Second)) })
}
