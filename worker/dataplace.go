package worker

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/code"
)

// dataPlaces returns where each path of a task's data leads from dir.
func (dc *dirCache) dataPlaces(task *sweeps.Task, dir string) map[string]code.DataPlace {
	places := map[string]code.DataPlace{}
	for _, d := range task.Data {
		target, _ := filepath.EvalSymlinks(filepath.Join(dir, d.Path)) // missing data fails the attempt elsewhere
		cache, err := filepath.EvalSymlinks(dc.dir)
		switch {
		case d.Digest == "", dc.isReadInPlace(task, d, target):
			places[d.Path] = code.DataInPlace
		case err == nil && strings.HasPrefix(target, cache+string(filepath.Separator)):
			places[d.Path] = code.DataInCopy
		default:
			places[d.Path] = code.DataVerified
		}
	}
	return places
}

// isReadInPlace reports whether a path leads to the files that the coordinator serves. There is no other copy to switch to.
// Other files are verified or replaced by a copy, so it is safe to answer no.
func (dc *dirCache) isReadInPlace(task *sweeps.Task, d sweeps.Data, path string) bool {
	// An older record cannot tell a cache from an edit.
	// Compatibility: needed for releases up to 40ad6954.
	hasBaseline := task.Sources != nil && slices.ContainsFunc(task.Sources.Files, sweeps.SourceFile.HasBaseline)
	if !hasBaseline || d.Source == "" || !fileio.SameFile(filepath.Join(d.Source, d.File), path) || !isInSubmittersDir(task, d.Source) {
		return false
	}
	// The clones of a disk image share their inodes, and have older data. The first look decides, because trials may add caches.
	return dc.servedData.GetOrCompute(servedDataKey{task.Sources, d.Path}, func() bool {
		return !code.IsOlderThanRecord(path, d, task.Sources.Files)
	})
}

// servedDataKey identifies a path of data in a sweep's record.
type servedDataKey struct {
	sources *sweeps.SourceText
	path    string
}

// isInSubmittersDir reports whether a directory is in the very directory that the sweep was submitted from, and on its file system.
// Equal paths do not show that: another machine may have other data there, or mount its own disk below a shared project.
func isInSubmittersDir(task *sweeps.Task, path string) bool {
	dir, dirErr := filepath.EvalSymlinks(task.WorkDir)
	target, targetErr := filepath.EvalSymlinks(path)
	inode, inodeErr := fileio.Inode(dir)
	if errors.Join(dirErr, targetErr, inodeErr) != nil {
		return false
	}
	const separator = string(filepath.Separator)
	return inode == task.Sources.Inode && strings.HasPrefix(target+separator, dir+separator) && fileio.SameDevice(dir, target)
}
