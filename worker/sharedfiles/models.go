package sharedfiles

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/outputpaths"
)

// This file finds the models that trials share, and those that each trial has read. The coordinator draws the consequences.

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
			case r.writtenAt < t.startClock || t.hadNeighborAt(r.writtenAt):
				t.loaded[r.path] = true
			default:
				t.readBack[r.path] = true
			}
		}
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

// recordModelsAtEnd completes the reads of a trial. Where the system shows none, a load call in the source counts.
func (t *Trial) recordModelsAtEnd() {
	w := t.watcher
	w.recordModelReads()
	for path, f := range w.files {
		if !f.isModel {
			continue
		}
		if (!f.isFollowed || w.reads.overflowed) && f.isOfSweep(w) && w.MayLoadModel() {
			t.loaded[path] = !f.foundAt.After(t.startTime)
			t.readBack[path] = true
		}
		t.hasMetModel = t.hasMetModel || f.atAnyWrite[t.key] || (t.loaded[path] && f.isOfSweep(w))
	}
}

// isOfSweep reports whether a trial may have written the file, which a pretrained model or a dataset has not been.
func (f *file) isOfSweep(w *Watcher) bool { return f.writes > 0 || f.modTime.After(w.SweepCreated) }

// HasMetModel reports whether a model of the sweep was written or read in the project while the trial ran. The trial must have ended.
func (t *Trial) HasMetModel() bool {
	if t == nil {
		return false
	}
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	return t.hasMetModel
}

// EndedAttempts counts the watched attempts that have ended.
func (w *Watcher) EndedAttempts() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.endedCount
}

// ModelUse returns the models that trials share, with their total size, and what the trial has read. From then on, no collision has these
// models. completed is as for [Trial.Collision], and isRetry says that the trial has had an earlier attempt, whose model is its own.
func (t *Trial) ModelUse(completed, isRetry bool) (use sweeps.ModelUse, size int64) {
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	t.completed = completed
	families := w.fileFamilies()
	for _, family := range slices.Sorted(maps.Keys(families)) {
		paths := slices.Sorted(slices.Values(families[family]))
		sharesSecond := w.sharesTimestampedPath(paths)
		for _, model := range paths {
			if !w.files[model].isModel {
				continue
			}
			isRewritten := w.collides(model, family, paths, sharesSecond) && !w.mayBeFalseCollision(model, paths)
			isShared := isRewritten || t.hasUsedEarlierModel(model, isRetry)
			isWithinReach := fileio.Contains(w.Root, model) || w.files[model].wasRead // otherwise, the warning's hint is all that helps
			if isShared && isWithinReach && utf8.ValidString(model) && !w.Outputs.Covers(w.relativePath(model)) {
				entry := w.entryFor(model, paths)
				w.Outputs = append(slices.Clip(w.Outputs), entry)
				w.sharedModels = append(w.sharedModels, entry)
			}
		}
	}
	use.Shared = slices.Clone(w.sharedModels)
	for _, model := range slices.Sorted(maps.Keys(w.files)) {
		f, name := w.files[model], w.relativePath(model)
		if use.Shared.Covers(name) && f.writes > 0 {
			size += f.size
		}
		switch {
		case !f.isOfSweep(w) || !utf8.ValidString(name):
		case t.loaded[model]:
			use.Loaded = append(use.Loaded, name)
		case t.readBack[model]:
			use.ReadBack = append(use.ReadBack, name)
		}
	}
	return use, size
}

// mayBeFalseCollision reports whether the evidence that two trials have written a model is enough only for a warning.
func (w *Watcher) mayBeFalseCollision(model string, paths []string) bool {
	f := w.files[model]
	mayBeCacheAndTie := !f.replaced && !outputpaths.HasModelName(filepath.Base(model))
	mayBeInOwnDir := len(paths) == 1 && len(f.atAllWrites) > 0 && w.hasModel(func(other string, g *file) bool { // its name may be random
		return g.writes > 0 && other != model && filepath.Base(other) == filepath.Base(model) && filepath.Dir(filepath.Dir(other)) == filepath.Dir(filepath.Dir(model))
	})
	return mayBeCacheAndTie || mayBeInOwnDir
}

// hasUsedEarlierModel reports whether the trial has taken over a model that an earlier trial had left, on this worker or on another.
func (t *Trial) hasUsedEarlierModel(model string, isRetry bool) bool {
	w, f := t.watcher, t.watcher.files[model]
	if isRetry {
		return false
	}
	if f.atAnyWrite[t.key] {
		values := w.varyingValueMasker()
		family := pathFamily(w.relativePath(model), values)
		isNamedAfterTrial := func(other string, _ *file) bool {
			return other != model && (filepath.Base(other) == filepath.Base(model) || pathFamily(w.relativePath(other), values) == family)
		}
		return t.completed && f.isOfUnwatchedTrial && f.replaced && !w.hasModel(isNamedAfterTrial)
	}
	for key := range f.atAnyWrite {
		if writer := w.trials[key]; writer == nil || writer.running || writer.endTime.After(t.startTime) {
			return false // it may have read its own model
		}
	}
	// The script has skipped its training, or could not load the weights.
	return t.loaded[model] && t.isOtherTrialsWork(model) && (f.replaced || outputpaths.HasModelName(filepath.Base(model)))
}

func (w *Watcher) hasModel(matches func(path string, f *file) bool) bool {
	for path, f := range w.files {
		if f.isModel && matches(path, f) {
			return true
		}
	}
	return false
}

// checkpointDir matches the name of a directory that has one checkpoint, such as checkpoint-500.
var checkpointDir = lazyregexp.New(`(?i)(?:checkpoint|ckpt|epoch|step)[-_=]?\d+$`)

// entryFor returns the entry of outputs for a shared model. That of a series covers the later epochs too, unless it would hide an input.
func (w *Watcher) entryFor(model string, family []string) string {
	name := w.relativePath(model)
	series := outputpaths.NumberWildcardPattern(name)
	if checkpointDir().MatchString(path.Base(path.Dir(name))) { // the script looks for the directory, and needs its other files
		series = path.Dir(series)
	}
	hidesInput := w.hasModel(func(other string, f *file) bool {
		return f.wasRead && f.writes == 0 && sweeps.Outputs{series}.Covers(w.relativePath(other))
	})
	isSeries := len(family) > 1 || w.timestampedPrefix(model) != ""
	if !isSeries || hidesInput {
		return sweeps.LiteralPattern(name)
	}
	return series
}
