// Package projectbackup copies the user's files into the home before the first trial of a sweep, because trials may replace or delete
// them, whatever swath has guessed about their outputs.
//
// A backup belongs to its sweep, and not to a process. Whoever first sees that the sweep has ended drops the copies of unchanged files:
// the home's coordinator, or a client if the coordinator has another home. The other copies stay until the sweep is removed. No file is
// ever restored, because the change may be the user's own.
package projectbackup

import (
	"bytes"
	"encoding/gob"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/sweeps"
)

// Store has the backups of a home.
type Store struct{ dir string }

// Open returns the store of a home. It creates nothing.
func Open(home string) Store { return Store{dir: filepath.Join(home, "originals")} }

// manifest describes a backup. It is encoded with gob, because a file name need not be valid UTF-8.
type manifest struct {
	Sweep         sweeps.SweepID
	Root, Machine string // where the project is
	Files         []file // in the order of their priority
	HasAllModels  bool
	// IsPruned says that the sweep has ended, and that only changed files have a copy.
	IsPruned bool
	// PrunedEnd is the end of the sweep for which the copies were dropped, in milliseconds. RenewTime is when they were last made again.
	PrunedEnd int64
	RenewTime time.Time
}

// file is a file of the project at the time of its copy.
type file struct {
	Path    string // relative to the root
	Version version
	// IsRecent says that another write could follow within the resolution of the file system's clock, so that the version proves nothing.
	IsRecent  bool
	IsDropped bool // its copy
	// RestoredVersion is set if the copy was dropped after the file had been written again with its earlier content.
	RestoredVersion version
}

type version struct{ Size, ModTime, ChangeTime int64 }

func versionOf(info fs.FileInfo) version {
	return version{info.Size(), info.ModTime().UnixNano(), chunk.ChangeTime(info)}
}

func newFile(path string, info fs.FileInfo) file {
	const clockResolution = 2 * time.Second
	return file{Path: path, Version: versionOf(info), IsRecent: time.Since(info.ModTime()) < clockResolution}
}

func (s Store) backupDir(id sweeps.SweepID) string {
	return filepath.Join(s.dir, fileio.SafeName(string(id)))
}

func copyPath(backupDir, path string) string { return filepath.Join(backupDir, "files", path) }

// hasCopy also notices a copy that the user has deleted.
func (f file) hasCopy(backupDir string) bool {
	return !f.IsDropped && fileio.Exists(copyPath(backupDir, f.Path))
}

func readManifest(backupDir string) (m manifest, err error) {
	data, err := os.ReadFile(filepath.Join(backupDir, "manifest"))
	if err == nil {
		err = gob.NewDecoder(bytes.NewReader(data)).Decode(&m)
	}
	return m, err
}

func (m manifest) write(backupDir string) error {
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(m); err != nil {
		return err
	}
	return fileio.Replace(filepath.Join(backupDir, "manifest"), data.Bytes())
}

// unprunedManifests describes the backups of the sweeps that are not known to have ended.
func (s Store) unprunedManifests() (list []manifest) {
	entries, _ := os.ReadDir(s.dir) // without the directory, there are none
	for _, e := range entries {
		if m, err := readManifest(filepath.Join(s.dir, e.Name())); err == nil && !m.IsPruned {
			list = append(list, m)
		}
	}
	return list
}

// Remove deletes the backup of a sweep, if it has one.
func (s Store) Remove(id sweeps.SweepID) error { return fileio.RemoveTree(s.backupDir(id)) }
