package sharedfiles

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// This file finds the models that each trial has read. Linux shows every read, but not who made it. Python's record shows that, but only for
// the formats that Python opens itself. Where neither is available, a load call in the source counts.

var (
	pickleFormat = lazyregexp.New(`(?i)\.(?:pkl|pickle|joblib)$`)
	// pythonFormat matches the models that Python opens itself, unlike safetensors or HDF5.
	pythonFormat = lazyregexp.New(`\.(?:pt|pth|pth\.tar|ckpt|pkl|pickle|joblib)$`)
	resultsName  = lazyregexp.New(`(?i)result|score|metric|history|stats|record|loss|trial|study|summary|board|runs|(?:^|[^a-z])logs?(?:$|[^a-z])`)
)

func (w *Watcher) isModel(path string) bool {
	return outputpaths.IsModel(path) && (outputpaths.HasModelName(filepath.Base(path)) || !code.IsCache(w.relativePath(path)))
}

// isPlainPickle reports whether a pickle is named neither like a model, nor like a cache or results.
func (w *Watcher) isPlainPickle(path string) bool {
	return pickleFormat().MatchString(path) && !w.isModel(path) && !outputpaths.IsCacheName(path) && !resultsName().MatchString(filepath.Base(path))
}

func (f *file) mayBeModel() bool { return f.isModel || f.isPickle }

// version is the state of a file between two writes.
type version struct {
	size    int64
	modTime time.Time
	savedAt time.Time // by the watcher's clock; zero unless a trial was running
}

func (f *file) version() version { return version{f.size, f.modTime, f.savedAt} }

// save has the writes to a file while a trial ran.
type save struct {
	count       int
	before      version // zero for a new file
	hasReplaced bool    // it existed, and a write has changed its content
}

// recordSave records a write. t is nil for a trial of another sweep.
func (t *Trial) recordSave(path string, before version, hasReplaced, hasNeighbor bool) {
	if t == nil {
		return
	}
	if t.saves[path] == nil {
		t.saves[path] = &save{before: before}
	}
	s := t.saves[path]
	s.count++
	s.hasReplaced = s.hasReplaced || (hasReplaced && s.before.size > 0)
	t.hadNeighbor = t.hadNeighbor || hasNeighbor
}

// read says when a model was opened for reading, and when that version had been written, by the clock of a readLog.
type read struct {
	path                string
	openedAt, writtenAt int
}

// recordModelReads counts the latest reads for the trials that were running.
func (w *Watcher) recordModelReads() {
	for _, r := range w.reads.take() {
		w.files[r.path].wasRead = true
		for _, t := range w.trials {
			switch {
			case !t.running || r.openedAt < t.startClock:
			case t.isAdopted: // the log does not know when the file was written
				t.readBack[r.path] = true
			case r.writtenAt < t.startClock:
				t.recordOlderLoad(r.path)
			case t.hadNeighborAt(r.writtenAt):
				t.loaded[r.path] = true
			default:
				t.readBack[r.path] = true
			}
		}
	}
}

// recordOlderLoad records that the trial has loaded a model as it found it.
func (t *Trial) recordOlderLoad(path string) {
	t.loaded[path], t.olderLoads[path] = true, t.watcher.files[path].version()
	if s := t.saves[path]; s != nil {
		t.olderLoads[path] = s.before
	}
}

// hadNeighborAt reports whether another watched trial was running at a time of the read log.
func (t *Trial) hadNeighborAt(clock int) bool {
	for _, other := range t.watcher.trials {
		if other != t && other.startClock <= clock && (other.running || (other.endClock >= clock && other.endTime.After(t.startTime))) {
			return true
		}
	}
	return false
}

// PythonReads is what Python's own record says about the models that an attempt has read.
type PythonReads struct {
	Models []PythonRead // the files that may be models, each as it was first found
	// IsComplete says that the attempt has read no other file of a format that Python opens itself.
	IsComplete bool
}

// PythonRead is a file that Python has read.
type PythonRead struct {
	Path    string // absolute
	Size    int64
	ModTime time.Time
	IsOlder bool // than the attempt
}

// MayBeModel reports whether a file belongs in [PythonReads].
func MayBeModel(path string) bool {
	return pickleFormat().MatchString(path) || outputpaths.HasModelExtension(path)
}

// recordModelsAtEnd completes the reads of a trial.
func (t *Trial) recordModelsAtEnd(python PythonReads) {
	w := t.watcher
	w.recordModelReads()
	isUnseen := func(f *file) bool { return !f.isFollowed || w.reads.overflowed || t.isAdopted }
	for path, s := range t.saves {
		if f := w.files[path]; f.isModel && isUnseen(f) && !t.isAdopted {
			t.readBack[path] = true
			if s.before.modTime.After(w.SweepCreated) { // nothing shows that it was loaded before the save, so the user is not asked
				t.loaded[path] = true
			}
		}
	}

	isOwnRead := map[string]bool{}
	for _, r := range python.Models {
		path := w.knownPath(r.Path)
		f := w.files[path]
		if f == nil || !f.mayBeModel() {
			continue
		}
		isOwnRead[path], f.wasRead = true, true
		wasSeen := !isUnseen(f) && (t.loaded[path] || t.readBack[path])
		if !wasSeen && r.IsOlder {
			t.loaded[path], t.olderLoads[path] = true, version{size: r.Size, modTime: r.ModTime}
			t.findUnseenSaves(path)
		} else if !wasSeen {
			t.loaded[path], t.readBack[path] = false, true
		}
	}
	isRuledOut := func(path string, _ bool) bool {
		return !isOwnRead[path] && ((python.IsComplete && pythonFormat().MatchString(path)) || !w.MayLoadModel())
	}
	maps.DeleteFunc(t.loaded, isRuledOut)
	maps.DeleteFunc(t.readBack, isRuledOut)
	maps.DeleteFunc(t.olderLoads, func(path string, _ version) bool { return !t.loaded[path] })

	t.hasMetModel = len(t.olderLoads) > 0
	for path, s := range t.saves {
		t.hasMetModel = t.hasMetModel || (w.files[path].isModel && (t.isSampled || t.isAdopted || s.before.size > 0 || w.hasOverwrites))
	}
}

// findUnseenSaves records the saves of a loaded model and of its series, whose directory may not be watched.
func (t *Trial) findUnseenSaves(model string) {
	w, member := t.watcher, seriesMember(filepath.ToSlash(model))
	start := strings.LastIndex(model, member)
	series, _ := fileio.Glob(model[:start], outputpaths.NumberWildcardPattern(member)+model[start+len(member):]) // no match is fine
	for _, path := range series {
		info, err := os.Stat(path)
		if err != nil || t.saves[path] != nil || !info.ModTime().After(t.startTime) {
			continue
		}
		if w.knownPath(path) == path && w.files[path] != nil {
			t.recordSave(path, t.olderLoads[path], true, true)
		}
	}
}

// knownPath returns the path by which the watcher knows a file. It may have found the file through a link, or not at all.
func (w *Watcher) knownPath(path string) string {
	if w.files[path] != nil {
		return path
	}
	for other, f := range w.files {
		if f.mayBeModel() && filepath.Base(other) == filepath.Base(path) && fileio.SameFile(other, path) {
			return other
		}
	}
	if w.isModel(path) { // it may be one of a long series, or the script has deleted it
		w.files[path] = &file{foundAt: w.now(), isModel: true}
		if info, err := os.Stat(path); err == nil {
			w.files[path].size, w.files[path].modTime = info.Size(), info.ModTime()
		}
	}
	return path
}
