package sharedfiles

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/outputpaths"
)

// This file finds the models that trials cannot share without harm. The coordinator draws the consequences.

// isOfSweep reports whether a trial may have written the file, which a pretrained model or a dataset has not been.
func (f *file) isOfSweep(w *Watcher) bool { return f.writes > 0 || f.modTime.After(w.SweepCreated) }

// HasMetModel reports whether the next trial might load or overwrite a model of this one, or share one that it has loaded. The trial must have ended.
func (t *Trial) HasMetModel() bool {
	if t == nil {
		return false
	}
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	return t.hasMetModel
}

// HasSaved reports whether a model that some entries cover was saved in the project while the trial ran.
func (t *Trial) HasSaved(entries sweeps.Outputs) bool {
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.hasModel(func(path string, _ *file) bool { return t.saves[path] != nil && entries.Covers(w.relativePath(path)) })
}

// SavedNames returns the files that were written while the trial ran, relative to the working directory.
func (t *Trial) SavedNames() (names []string) {
	if t == nil {
		return nil
	}
	t.watcher.mu.Lock()
	defer t.watcher.mu.Unlock()
	for _, path := range slices.Sorted(maps.Keys(t.saves)) {
		names = append(names, t.watcher.relativePath(path))
	}
	return names
}

// EndedAttempts counts the attempts that have ended.
func (w *Watcher) EndedAttempts() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.endedCount
}

// Ending is what the worker knows of an attempt that has ended.
type Ending struct {
	Completed, HasCrashed bool
	IsRetry               bool           // the trial has had an earlier attempt
	Outputs               sweeps.Outputs // of the attempt
	Text                  func() string  // its source, its command and its parameters
	// MayOverwrite says that a model may stay in the project while trials only overwrite it one after another. KeepsBestEpoch says that the
	// sweep then wants more than the last version, and MustBeRead that even running trials may overwrite it together.
	MayOverwrite, KeepsBestEpoch, MustBeRead bool
}

// ModelUse returns what the trial has read, the models that must become private, and the size of its own. From then on, no collision has those models.
func (t *Trial) ModelUse(end Ending) (use sweeps.ModelUse, size int64) {
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	t.completed = end.Completed
	use.Takeovers, use.Inputs = t.judgeOlderLoads(end)
	use.IsIncomplete = t.isAdopted && w.MayLoadModel()
	mayCollide := len(t.loaded) > 0
	for path := range t.saves {
		if f := w.files[path]; f.isModel {
			size += f.size
			mayCollide = mayCollide || t.isSampled || f.replaced
		}
	}
	if mayCollide && t.wasScanned { // this takes as long as a scan
		t.findSharedModels(end, use.Takeovers)
	}
	for _, takeover := range use.Takeovers {
		if !takeover.IsSkip || !takeover.PredatesSweep {
			w.Outputs = appendIfNew(w.Outputs, sweeps.LiteralPattern(takeover.Path))
		}
	}
	use.Shared = slices.Clone(w.sharedModels)

	isReported := func(model string) bool {
		isUsers := slices.ContainsFunc(use.Takeovers, func(o sweeps.Takeover) bool { return o.PredatesSweep && o.Path == w.relativePath(model) })
		return (w.files[model].isOfSweep(w) || len(use.Takeovers) > 0) && !isUsers && utf8.ValidString(model)
	}
	for _, model := range slices.Sorted(maps.Keys(t.loaded)) {
		if t.loaded[model] && isReported(model) {
			use.Loaded = append(use.Loaded, w.relativePath(model))
		}
	}
	for _, model := range slices.Sorted(maps.Keys(t.readBack)) {
		if !t.loaded[model] && isReported(model) {
			use.ReadBack = append(use.ReadBack, w.relativePath(model))
		}
	}
	return use, size
}

func appendIfNew(entries sweeps.Outputs, entry string) sweeps.Outputs {
	if slices.Contains(entries, entry) {
		return entries
	}
	return append(slices.Clip(entries), entry)
}

// findSharedModels adds the models that several trials write, if that harms one of them.
func (t *Trial) findSharedModels(end Ending, takeovers []sweeps.Takeover) {
	w := t.watcher
	families := w.fileFamilies()
	for _, family := range slices.Sorted(maps.Keys(families)) {
		paths := slices.Sorted(slices.Values(families[family]))
		sharesSecond := t.isSampled && w.sharesTimestampedPath(paths)
		for _, model := range paths {
			f, name := w.files[model], w.relativePath(model)
			if !f.isModel || (end.MustBeRead && !f.wasRead) {
				continue
			}
			losesBestEpoch := end.KeepsBestEpoch && t.saves[model] != nil && t.saves[model].count > t.improvements && t.valueCount > 1 && t.result != t.best
			isHarmless := end.MayOverwrite && !f.hadConcurrentTrials && !t.loaded[model] && !losesBestEpoch
			if isHarmless || !utf8.ValidString(model) || w.Outputs.Covers(name) {
				continue
			}
			isRewritten := w.collides(model, family, paths, sharesSecond) && !w.mayBeFalseCollision(model, paths)
			isWithinReach := fileio.Contains(w.Root, model) || t.loaded[model] || t.readBack[model] // otherwise, the warning's hint is all that helps
			if isWithinReach && (isRewritten || (!end.IsRetry && !end.MayOverwrite && t.hasReplacedUnwatchedModel(model))) {
				entry := w.entryFor(name, len(paths) > 1 || w.timestampedPrefix(model) != "", takeovers)
				w.Outputs = append(slices.Clip(w.Outputs), entry)
				w.sharedModels = append(w.sharedModels, entry)
			}
		}
	}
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

// hasReplacedUnwatchedModel reports whether the trial has replaced a model that a trial of another worker had left.
func (t *Trial) hasReplacedUnwatchedModel(model string) bool {
	w, f := t.watcher, t.watcher.files[model]
	if t.saves[model] == nil || !t.completed || !f.isOfUnwatchedTrial || !f.replaced {
		return false
	}
	values := w.varyingValueMasker()
	family := pathFamily(w.relativePath(model), values)
	isNamedAfterTrial := func(other string, _ *file) bool {
		return other != model && (filepath.Base(other) == filepath.Base(model) || pathFamily(w.relativePath(other), values) == family)
	}
	return !w.hasModel(isNamedAfterTrial)
}

func (w *Watcher) hasModel(matches func(path string, f *file) bool) bool {
	for path, f := range w.files {
		if f.isModel && matches(path, f) {
			return true
		}
	}
	return false
}

// entryFor returns the entry of outputs for a model's relative path. That of a series covers the later epochs too, unless it would hide an input.
func (w *Watcher) entryFor(name string, isSeries bool, takeovers []sweeps.Takeover) string {
	series := outputpaths.NumberWildcardPattern(name)
	if seriesMember(name) != path.Base(name) { // the script looks for the directory, and needs its other files
		series = path.Dir(series)
	}
	hidesInput := w.hasModel(func(other string, f *file) bool {
		isTakenOver := slices.ContainsFunc(takeovers, func(o sweeps.Takeover) bool { return o.Path == w.relativePath(other) })
		return f.wasRead && !f.isOfSweep(w) && !isTakenOver && sweeps.Outputs{series}.Covers(w.relativePath(other))
	})
	if !isSeries || hidesInput {
		return sweeps.LiteralPattern(name)
	}
	return series
}
