package sharedfiles

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"swath/internal/fileio"
)

// Trials that only overwrite a model one after another do each other no harm, if each one's version is copied before the next trial starts.

// StoreModels passes the models that a finished trial has saved, and the other files of their directories, to a function that copies them. Their
// names are relative to the working directory. It does nothing if another trial may have written one. No trial begins meanwhile.
// Call it only if [Trial.HasMetModel], which ends after the first trials if those had their own paths.
func (t *Trial) StoreModels(store func(names []string, size int64) (isStored bool)) {
	if t == nil {
		return
	}
	w := t.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	var modelDirs []string
	largest, isTimestamped := int64(0), false
	for path, s := range t.saves {
		if w.files[path].isModel && fileio.Contains(w.Root, path) {
			largest, isTimestamped = max(largest, w.files[path].size), isTimestamped || w.timestampedPrefix(path) != ""
			w.hasOverwrites = w.hasOverwrites || s.before.size > 0
			if dir := filepath.Dir(path); !fileio.Contains(dir, w.Dir) && !slices.Contains(modelDirs, dir) {
				modelDirs = append(modelDirs, dir)
			}
		}
	}
	if largest == 0 || t.hadNeighbor || w.latest != t || (isTimestamped && !w.hasOverwrites) {
		return
	}
	var paths, names []string
	size := int64(0)
	for _, path := range slices.Sorted(maps.Keys(t.saves)) {
		isBeside := slices.ContainsFunc(modelDirs, func(dir string) bool { return fileio.Contains(dir, path) })
		if info, err := os.Stat(path); err == nil && (isBeside || w.files[path].isModel) && fileio.Contains(w.Root, path) {
			paths, names, size = append(paths, path), append(names, w.relativePath(path)), size+info.Size()
		}
	}
	// Nothing shows yet whether a later trial has the same path, which is too little reason to copy a long series.
	const smallSize, shortSeries = 1 << 30, 4
	isWorthCopying := w.hasOverwrites || size <= max(smallSize, shortSeries*largest)
	isStored := paths != nil && isWorthCopying && store(names, size)
	for _, path := range paths {
		w.files[path].isStored = isStored
		w.files[path].resetAccessTime(path) // the copy is no trial's read
	}
	t.isSampled = t.isSampled || !isStored // its collision explains the missing model
}
