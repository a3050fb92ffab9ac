// Package sharedfiles finds the files that several trials of a sweep write. One trial may then read what another has written, and only
// the last trial's file remains.
//
// Without privileges, the system does not tell which process wrote a file. So a [Watcher] records which trials were running at each write,
// and concludes that two of them wrote a path if both hold:
//
//   - The file's content was replaced. A cache that is written once or always alike is not, and neither is a log that is appended to.
//   - The trials cannot each have had their own file of that kind, such as model-1.pt and model-2.pt; see collision.go.
//
// models.go finds the shared files that are models, loads.go who has read which model, and takeover.go what it did with an older one.
// attribution.go has the exceptions: files that the user may be saving, and directories that are named after the current second.
//
// Directories are scanned when a trial begins and ends, unless that would slow down short trials. In between, Linux reports each write, and
// other systems are polled.
package sharedfiles

import (
	"cmp"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/code"
)

// Config says what a Watcher watches.
type Config struct {
	Dir  string // the working directory; absolute
	Root string // the repository that has it
	// Outputs are the paths that the sweep has made private already.
	Outputs sweeps.Outputs
	// SweepLabel is the name of the sweep as views append it to a file whose path is taken.
	SweepLabel string
	// SweepCreated is when the sweep was submitted. A model from before is the user's.
	SweepCreated time.Time
	// RunningTrials returns the trials of all sweeps that run in Dir now, including those that are not watched.
	RunningTrials func() []sweeps.TrialKey
	// MayLoadModel reports whether the script's source has a load call.
	MayLoadModel func() bool
	Goal         sweeps.Goal // of the objective; empty if it is not known
}

// Watcher follows the files that the trials of one sweep write in one directory. Its methods may be called by any goroutine.
type Watcher struct {
	Config
	startTime time.Time

	mu            sync.Mutex
	trials        map[sweeps.TrialKey]*Trial // the latest attempt of each, without those that ended long ago
	outsidePaths  []string                   // the paths outside Root that parameters name
	files         map[string]*file           // by absolute path
	dirs          map[string]*directory      // likewise
	activeCount   int                        // how many attempts run; a superseded one may still run beside its trial's next
	endedCount    int
	recent        []*Trial      // those of trials that are not sampled, the oldest first
	latest        *Trial        // the one that began last
	lastScan      time.Time     // when the last scan of all roots ended
	scanTime      time.Duration // how long it took
	idleTimer     *time.Timer   // ends the notifications; nil if none was needed yet
	hasOverwrites bool          // a trial has replaced a model
	reads         readLog
	sharedModels  sweeps.Outputs       // the entries that ModelUse has found
	events        *notifier            // nil while none runs, or has just run
	collision     *Collision           // the first one; all trials report it, so that there is one warning
	missedDir     string               // a directory that a scan could not finish
	oldModels     map[string]time.Time // when each model from before the sweep was written, by absolute path
	now           func() time.Time
}

// Trial is an attempt that is watched. The methods of a nil Trial do nothing.
type Trial struct {
	watcher *Watcher
	key     sweeps.TrialKey
	params  sweeps.Params

	// The watcher's mu guards these fields.

	running              bool
	startTime, endTime   time.Time
	scoreTimes           []time.Time        // when its first values were reported
	completed            bool               // the script ran to its end, so it has written all its files
	valueCount           int                // how many the objective has
	result               float64            // the last value of the objective; NaN for none
	scores               map[string]float64 // the last value of the objective, and of each metric that could become it
	readFiles            []string           // the files of earlier trials that were read, and not written, while it ran
	startClock, endClock int                // of the watcher's readLog
	loaded, readBack     map[string]bool    // see sweeps.ModelUse
	olderLoads           map[string]version // the models that it loaded as they were before its start
	saves                map[string]*save   // the files that were written while it ran
	improvements         int                // how many values of the objective were the best so far
	best                 float64
	isSampled            bool // it is one of the first, which get the checks that cost more than a short trial
	isAdopted            bool // it began before the watcher
	wasScanned           bool // at its end
	hadNeighbor          bool // another trial was running at one of the saves
	hasMetModel          bool
}

// file is what is known of a regular file.
type file struct {
	size                int64
	modTime             time.Time
	content             sample // after the last write; empty if there was none
	writes              int
	writeTimes          []time.Time // when the first writes were seen
	valuesAtFirstWrite  int         // how many values of the objective a running trial had at most at the first write
	hadConcurrentTrials bool        // several trials were running at a write
	replaced            bool        // a write changed the content, instead of adding to it
	unread              bool        // its access time was set back after the last write
	foundAt             time.Time
	savedAt             time.Time // when this version was seen, if a trial was running
	// isPickle says that it may be a model with a plain name, and isStored that its last version has a copy in a trial's checkpoint.
	isPickle, isStored bool
	// isFollowed says that the system reports the reads of a model. isOfUnwatchedTrial says that it was first found with a time after the submission.
	isModel, isFollowed, wasRead, isOfUnwatchedTrial bool
	// samples counts the writes whose content was read before the next write began, and overwrites those that trials have reported.
	samples, overwrites int
	// These trials were running at the first write, at any write, and at all writes.
	atFirstWrite, atAnyWrite, atAllWrites trialSet
}

type trialSet map[sweeps.TrialKey]bool

type directory struct {
	existed bool // before the first trial
}

const (
	// maxFiles bounds the memory of a watcher.
	maxFiles = 50_000
	// maxRecentTrials does too, and so the time for each trial.
	maxRecentTrials = 200
	// scanShare is how many times as long as a scan the trials run between two scans, at least.
	scanShare = 30
	// clockTolerance is how far the clock of a file server may be behind.
	clockTolerance = time.Minute
)

// New returns a watcher that has seen no trial.
func New(cfg Config) *Watcher {
	return &Watcher{
		Config: cfg, startTime: time.Now(), now: time.Now,
		trials: map[sweeps.TrialKey]*Trial{}, files: map[string]*file{}, dirs: map[string]*directory{}, oldModels: map[string]time.Time{},
	}
}

// Begin watches an attempt. Call it before the script starts. Only a sampled one can show a [Collision] of other files than models.
// Like the values of its parameters, the words may name paths outside the project.
func (w *Watcher) Begin(key sweeps.TrialKey, params sweeps.Params, isSampled bool, words ...string) *Trial {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.activeCount++
	if w.events == nil {
		w.events, w.lastScan = newNotifier(w.onChange, w.rescan), time.Time{}
	}
	w.scanIfDue(isSampled, w.lastScan)
	named := params.Leaves()
	for _, word := range words {
		named = append(named, sweeps.Leaf{Path: filepath.Base(word), Value: word})
	}
	for _, leaf := range named {
		if path := w.outsidePath(leaf.Path, leaf.Value); path != "" && !slices.Contains(w.outsidePaths, path) && len(w.outsidePaths) < maxRecentTrials {
			w.outsidePaths = append(w.outsidePaths, path)
			w.scanOutsidePath(path)
		}
	}
	t := &Trial{watcher: w, key: key, params: params, isSampled: isSampled, running: true, startTime: w.now(), result: math.NaN(), scores: map[string]float64{}}
	t.loaded, t.readBack, t.olderLoads, t.saves = map[string]bool{}, map[string]bool{}, map[string]version{}, map[string]*save{}
	w.recordModelReads()
	t.startClock = w.reads.tick()
	w.trials[key], w.latest = t, t
	return t
}

// Adopt watches the rest of an attempt that an earlier worker has started. ended is zero if it still runs, and wasAlone says that no other trial can have run beside it.
func (w *Watcher) Adopt(key sweeps.TrialKey, params sweeps.Params, began, ended time.Time, wasAlone bool) *Trial {
	t := w.Begin(key, params, false)
	w.mu.Lock()
	defer w.mu.Unlock()
	t.startTime, t.isAdopted, t.hadNeighbor = began, true, !wasAlone
	for path, f := range w.files {
		if isLater := !ended.IsZero() && f.modTime.After(ended); isLater && f.isModel {
			t.hadNeighbor = true // such as a training that the user has run meanwhile
		} else if !isLater && f.modTime.After(began) {
			t.saves[path] = &save{count: 1, hasReplaced: true}
		}
	}
	return t
}

// scanIfDue scans all roots if that is required, or if it takes only a small share of the time since a moment.
func (w *Watcher) scanIfDue(isRequired bool, since time.Time) (hasScanned bool) {
	began := time.Now()
	if !isRequired && began.Sub(since) < scanShare*w.scanTime {
		return false
	}
	w.scan(w.roots())
	w.lastScan = time.Now()
	w.scanTime = w.lastScan.Sub(began)
	return true
}

// End says that the script has ended. Call it before the next trial takes the slot. Only the first call counts.
func (t *Trial) End(python PythonReads) {
	if t == nil {
		return
	}
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	if !t.running {
		return
	}
	t.wasScanned = w.scanIfDue(t.isSampled || len(python.Models) > 0, slices.MinFunc([]time.Time{t.startTime, w.lastScan}, time.Time.Compare))
	if t.isSampled {
		t.recordReads()
	}
	t.recordModelsAtEnd(python)
	w.endedCount++
	t.running, t.endClock = false, w.reads.tick()
	t.endTime = w.now()
	w.activeCount--
	w.forgetOldTrials(t)
	switch {
	case w.activeCount > 0:
	case t.isSampled || scanShare*w.scanTime < w.now().Sub(t.startTime):
		w.stopNotifications()
	case w.idleTimer == nil: // without notifications, the next short trial would need a scan
		w.idleTimer = time.AfterFunc(idleTime, w.stopIfIdle)
	default:
		w.idleTimer.Reset(idleTime)
	}
}

// idleTime is how long notifications continue after a short trial.
const idleTime = 200 * time.Millisecond

func (w *Watcher) stopIfIdle() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.activeCount == 0 && w.events != nil {
		w.stopNotifications()
	}
}

func (w *Watcher) stopNotifications() {
	w.events.close()
	w.events = nil
	w.reads.close()
}

// forgetOldTrials adds a trial that has ended to the recent ones, and drops the oldest if they are too many.
func (w *Watcher) forgetOldTrials(ended *Trial) {
	if ended.isSampled {
		return
	}
	w.recent = append(w.recent, ended)
	if oldest := w.recent[0]; len(w.recent) > maxRecentTrials {
		w.recent = w.recent[1:]
		if w.trials[oldest.key] == oldest {
			delete(w.trials, oldest.key)
		}
	}
}

// RecordValue records the latest value of a metric, if it is a score. The first trials of a sweep may not know which one is the objective.
func (t *Trial) RecordValue(metric string, value float64, isObjective bool) {
	if t == nil || (!isObjective && !sweeps.NamesScore(metric)) {
		return
	}
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	t.scores[metric] = value
	if isObjective {
		if t.valueCount == 0 || t.watcher.Goal == "" || t.watcher.Goal.Better(value, t.best) {
			t.best = value
			t.improvements++
		}
		t.result = value
		t.valueCount++
		t.scoreTimes = appendTimeUnlessFull(t.scoreTimes, t.watcher.now())
	}
}

// RecordWrites records files that the trial has certainly written, wherever they are.
func (t *Trial) RecordWrites(paths []string) {
	if t == nil {
		return
	}
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, path := range paths {
		if w.dirs[filepath.Dir(path)] != nil || slices.Contains(w.outsidePaths, path) {
			continue // the writes themselves were seen
		}
		if w.files[path] == nil {
			w.files[path] = &file{}
		}
		f := w.files[path]
		wasWrittenByOthers := f.writes > 0 && !f.atAnyWrite[t.key]
		f.replaced = f.replaced || wasWrittenByOthers
		f.recordWrite(trialSet{t.key: true})
	}
}

// RecordOverwrites records files that the trial has certainly overwritten. Writes in the same instant are seen as one, so if a
// version was never sampled, it counts as different.
func (t *Trial) RecordOverwrites(paths []string) {
	if t == nil {
		return
	}
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, path := range paths {
		if f := w.files[path]; f != nil && f.hadConcurrentTrials {
			f.overwrites++
			f.replaced = f.replaced || f.overwrites > max(1, f.samples)
		}
	}
}

// outsidePath returns the path outside the repository that a parameter names; empty for none. Caches and datasets are meant to be shared,
// and a parent of the project has many other files.
func (w *Watcher) outsidePath(name string, value any) string {
	path, _ := value.(string)
	name = strings.ToLower(name)
	if strings.Contains(name, "cache") || strings.Contains(name, "data") || strings.Contains(path, "${") {
		return ""
	}
	path = w.absolutePath(path)
	if fileio.Contains(w.Root, path) || fileio.Contains(path, w.Root) {
		return ""
	}
	return path
}

// scanOutsidePath records what a path has before the first trial that names it starts.
func (w *Watcher) scanOutsidePath(path string) {
	trials := w.trials
	w.trials = nil // no trial has written these files
	w.scan([]string{path})
	w.trials = trials
}

func (w *Watcher) roots() []string { return append([]string{w.Dir, w.Root}, w.outsidePaths...) }

func (w *Watcher) runningTrials() trialSet {
	running := trialSet{}
	for key, t := range w.trials {
		if t.running {
			running[key] = true
		}
	}
	return running
}

// scan records the changes of all files at or below some paths, and asks for notifications of later ones.
func (w *Watcher) scan(roots []string) {
	var dirs []string
	for _, root := range roots {
		if fileio.IsDir(root) {
			dirs = append(dirs, root)
			continue
		}
		w.events.watch(filepath.Dir(root)) // it is a file, or a trial will create it
		w.recordIfWritten(root)
	}
	search := code.Search{Roots: dirs, Since: w.startTime.Add(-clockTolerance), Links: true, BeforeListing: w.events.watch}
	missed := search.Run(func(l code.Listing) {
		if w.dirs[l.Dir] == nil {
			w.dirs[l.Dir] = &directory{existed: len(w.trials) == 0}
		}
		for _, e := range l.Files {
			w.recordIfWritten(filepath.Join(l.Dir, e.Name()))
		}
	})
	if w.missedDir == "" && len(missed) > 0 {
		w.missedDir = w.relativePath(missed[0])
	}
}

// UnsearchedDir returns a directory in which writes may have been missed; empty for none.
func (t *Trial) UnsearchedDir() string {
	if t == nil {
		return ""
	}
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	return t.watcher.missedDir
}

// predatesSweep reports whether an entry was last changed before the sweep's first trial here.
func (w *Watcher) predatesSweep(info fs.FileInfo) bool {
	return info.ModTime().Before(w.startTime.Add(-clockTolerance))
}

// rescan is called if writes may have been missed.
func (w *Watcher) rescan() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.events != nil {
		w.scan(w.roots())
	}
}

// onChange is called when a file has been written, or a directory created.
func (w *Watcher) onChange(path string, isDir bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch isWatched := w.dirs[filepath.Dir(path)] != nil || slices.Contains(w.outsidePaths, path); {
	case w.events == nil || !isWatched: // it came too late, or is about a neighbor of a watched path
	case !isDir:
		w.recordIfWritten(path)
	case !code.IsGenerated(path):
		w.scan([]string{path})
	}
}

// recordIfWritten records a write to a file, if there was one since the last call.
func (w *Watcher) recordIfWritten(path string) {
	if isIgnored(path) {
		return
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 { // an empty file is about to be written, or is a lock
		return
	}
	f := w.files[path]
	if f == nil {
		if len(w.files) >= maxFiles {
			w.missedDir = cmp.Or(w.missedDir, w.relativePath(filepath.Dir(path)))
			return
		}
		f = &file{foundAt: w.now()}
		w.files[path] = f
	}
	isChanged := info.Size() != f.size || !info.ModTime().Equal(f.modTime)
	if isChanged && !f.isModel {
		f.isModel, f.isPickle = w.isModel(path), w.isPlainPickle(path)
	}
	if f.mayBeModel() {
		w.recordModelReads()
		f.isFollowed = w.reads.follow(path, isChanged)
	}
	if !isChanged {
		return
	}
	isOld := f.size == 0 && w.predatesSweep(info) // an earlier scan did not reach it
	before := f.version()
	f.size, f.modTime, f.savedAt, f.isStored = info.Size(), info.ModTime(), time.Time{}, false

	running := w.runningTrials()
	if len(running) == 0 || isOld {
		if f.isModel && f.modTime.Before(w.SweepCreated) {
			w.oldModels[path] = f.modTime
		} else if f.mayBeModel() && f.writes == 0 && f.modTime.After(w.SweepCreated) {
			f.isOfUnwatchedTrial = true
			f.content, _ = readSample(path, f.content, true)
		}
		return
	}
	for key := range running {
		if f.writes == 0 {
			f.valuesAtFirstWrite = max(f.valuesAtFirstWrite, w.trials[key].valueCount)
		}
	}
	for _, key := range w.RunningTrials() {
		if w.trials[key] == nil {
			running[key] = true
		}
	}

	content, differs := readSample(path, f.content, f.mayBeModel())
	for key := range running {
		// An old file has no sample, because it may be one of thousands.
		w.trials[key].recordSave(path, before, differs || (before.size > 0 && f.content == nil && content != nil), len(running) > 1)
	}
	f.savedAt = w.now()
	if after, err := os.Stat(path); err == nil && after.ModTime().Equal(f.modTime) {
		f.samples++
	}
	f.content = content
	f.replaced = f.replaced || differs
	f.unread = false
	f.recordWrite(running)
	f.writeTimes = appendTimeUnlessFull(f.writeTimes, w.now())
}

func (f *file) recordWrite(during trialSet) {
	f.writes++
	if f.writes == 1 {
		f.atFirstWrite = during
		f.atAnyWrite = trialSet{}
		f.atAllWrites = maps.Clone(during)
	}
	f.hadConcurrentTrials = f.hadConcurrentTrials || len(during) > 1
	if len(f.atAnyWrite) < maxRecentTrials {
		maps.Copy(f.atAnyWrite, during)
	}
	maps.DeleteFunc(f.atAllWrites, func(key sweeps.TrialKey, _ bool) bool { return !during[key] })
}

// isIgnored reports whether a file is hidden, is the journal of a database, or is of a kind that users edit while a sweep runs.
func isIgnored(path string) bool {
	name := strings.ToLower(filepath.Base(path))
	hasSuffix := func(suffix string) bool { return strings.HasSuffix(name, suffix) }
	isSource := code.IsScript(name) && !hasSuffix(".m") // that also stands for "model"
	return strings.HasPrefix(name, ".") || isSource ||
		slices.ContainsFunc([]string{"-journal", "-wal", "-shm", ".lock", "~", ".ipynb", ".md", ".tex", ".html"}, hasSuffix)
}

// recordReads records which files of earlier trials were read while the trial ran, if the file system keeps access times.
func (t *Trial) recordReads() {
	for path, f := range t.watcher.files {
		if f.writes == 0 {
			continue
		}
		info, err := os.Stat(path)
		if err != nil || (f.unread && fileio.AccessTime(info).Before(info.ModTime())) {
			continue
		}
		if f.unread && !f.atAnyWrite[t.key] {
			for key, reader := range t.watcher.trials { // any of the running trials may have read it
				if reader.running && !f.atAnyWrite[key] {
					reader.readFiles = append(reader.readFiles, path)
				}
			}
		}
		f.resetAccessTime(path)
	}
}

// resetAccessTime makes the next read visible, because most systems record only the first one after a write.
func (f *file) resetAccessTime(path string) {
	f.unread = os.Chtimes(path, f.modTime.Add(-time.Second), time.Time{}) == nil
}

func (w *Watcher) absolutePath(path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(w.Dir, path)
}

// relativePath returns a path relative to the working directory, with slashes.
func (w *Watcher) relativePath(path string) string {
	name, err := filepath.Rel(w.Dir, path)
	if err != nil {
		return path
	}
	return filepath.ToSlash(name)
}
