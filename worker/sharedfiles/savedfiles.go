package sharedfiles

import (
	"maps"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/worker/outputpaths"
)

// This file finds the trials' models among the files that they have written into the project. A model may have any name, but unlike a cache
// or a shared log, it differs between trials.

// likelihood says how likely the files of a family are the trials' models.
type likelihood int

const (
	noModel        likelihood = iota
	onlyTrialsFile            // no second trial has shown yet whether it differs
	differingText             // such as a table of results, or a model in JSON
	differingFile             // in a format that users do not edit
	recognizedAsModel
)

var (
	plotOrEvents = lazyregexp.New(`(?i)\.(?:png|jpe?g|gif|svg|pdf)$|tfevents|\.wandb$`)
	copyLabel    = lazyregexp.New(`^\d+(?:\.\d+)?$`)
)

// SavedFiles returns those written files of the project that are most likely the trials' models. names has one name for each family of them.
func (w *Watcher) SavedFiles() (files, names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	families := w.fileFamilies()
	best := onlyTrialsFile
	for _, family := range slices.Sorted(maps.Keys(families)) {
		paths := slices.Sorted(slices.Values(families[family]))
		rank := w.modelLikelihood(paths)
		if rank < best {
			continue
		}
		if rank > best {
			best, files, names = rank, nil, nil
		}
		var own []string
		for _, path := range paths {
			own = append(own, w.withoutCopyLabel(path))
		}
		name := w.relativePath(own[0])
		own = slices.Compact(own)
		if len(own) > 1 {
			name = strings.ReplaceAll(family, "#", "*")
		}
		files, names = append(files, own...), append(names, name)
	}
	return files, names
}

// modelLikelihood judges the files of a family.
func (w *Watcher) modelLikelihood(family []string) likelihood {
	path := w.withoutCopyLabel(family[0])
	name := w.relativePath(path)
	isReplaced := slices.ContainsFunc(family, func(path string) bool { return w.files[path].replaced })
	completed, _, creators := w.countTrials(family)
	differs := isReplaced || min(len(family), creators) > 1
	isText := userFormat().MatchString(name)
	switch {
	case !fileio.Contains(w.Root, path), !differs && w.isCache(family):
		return noModel
	case outputpaths.IsModel(path):
		return recognizedAsModel
	case outputpaths.IsCacheName(name), logFormat().MatchString(name), plotOrEvents().MatchString(name):
		return noModel
	case len(family) == 1 && w.mayBeWrittenByUser(family[0]):
		return noModel
	case differs && isText:
		return differingText
	case differs:
		return differingFile
	case completed <= 1 && !isText:
		return onlyTrialsFile
	}
	return noModel
}

// isCache reports whether the files of a family were never replaced, and some trials completed without writing one.
func (w *Watcher) isCache(family []string) bool {
	completed, writers, _ := w.countTrials(family)
	return writers < completed && !slices.ContainsFunc(family, func(path string) bool {
		return w.files[path].replaced || outputpaths.HasModelName(w.relativePath(path)) // a script may save only a good model
	})
}

// countTrials counts the completed trials, and those of them that were running when a file of a family was written, and when one was created.
func (w *Watcher) countTrials(family []string) (completed, writers, creators int) {
	for key, t := range w.trials {
		if !t.completed {
			continue
		}
		completed++
		if slices.ContainsFunc(family, func(path string) bool { return w.files[path].atAnyWrite[key] }) {
			writers++
		}
		if slices.ContainsFunc(family, func(path string) bool { return w.files[path].atFirstWrite[key] }) {
			creators++
		}
	}
	return completed, writers, creators
}

// withoutCopyLabel returns the path that the script has used for a file that a view has kept as PATH.SWEEP-INDEX.
func (w *Watcher) withoutCopyLabel(path string) string {
	label := "." + w.SweepLabel + "-"
	if i := strings.LastIndex(path, label); i >= 0 && copyLabel().MatchString(path[i+len(label):]) {
		return path[:i]
	}
	return path
}
