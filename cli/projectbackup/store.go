// Package projectbackup copies the user's files into the home before the first trial of a sweep, because trials may replace or delete
// them, whatever swath has guessed about their outputs.
//
// A backup belongs to its sweep, and not to a process. Whoever first sees that the sweep has ended drops the copies of unchanged files:
// the home's coordinator, or a client if the coordinator has another home. The other copies outlast even the sweep. No file is
// ever restored, because the change may be the user's own.
//
// Before a sweep that has stopped continues, its backup is renewed. A path then has several copies if the user has changed it meanwhile.
//
// It is the backup that protects the user's files, and the guess of `outputs` is only a convenience. So a file that the guess has missed is no
// reason to add a rule to the guess.
package projectbackup

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
	// Project and the two times are zero in the backups of releases up to 583e855c.
	Project Project
	// StartTime is when the backup was taken or last renewed. StopTime is when a run last stopped its trials in order.
	StartTime, StopTime time.Time
	Files               []file // those of the first copy are in the order of their priority
	HasAllModels        bool
	// Credentials has the digests of the files that were skipped as credentials, by path. If the sweep has ended without changing such a
	// file, its digest is empty.
	Credentials map[string]string
	// IsPruned says that the sweep has ended, and that only changed files have a copy.
	IsPruned bool
	// RanInPlace says that the sweep has finished, and that all its trials ran in the project.
	RanInPlace bool
	// PrunedEnd is the end of the sweep for which the copies were dropped, in milliseconds. RenewTime is when they were last made again.
	PrunedEnd int64
	RenewTime time.Time
	// IsReleased says that the sweep was removed, and that the command which did so has named the copies.
	IsReleased bool
}

// file is a file of the project at the time of its copy.
type file struct {
	Path    string // see [nameIn]
	Version version
	// Slot is above 0 if the backup already had a copy of this path.
	Slot int
	// IsFromRenewal says that this version was written while the sweep was stopped. MayBeFromTrial says that a trial may have done that.
	IsFromRenewal, MayBeFromTrial bool
	// IsSuperseded says that the user has written a later version while the sweep was stopped.
	IsSuperseded bool
	// IsRecent says that another write could follow within the resolution of the file system's clock, so that the version proves nothing.
	IsRecent  bool
	IsDropped bool // its copy
	IsClone   bool // its copy shares the file's blocks, so it does not count toward the limit
	// HasLateChange says that the file was last changed after the sweep's end. A trial may still have replaced it before.
	HasLateChange bool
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

// nameIn returns how a backup names a file: relative to the root, or by its absolute path if it lies outside.
func nameIn(root, path string) string {
	if name, err := filepath.Rel(root, path); err == nil && filepath.IsLocal(name) {
		return name
	}
	return path
}

// pathIn is the inverse of nameIn.
func pathIn(root, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(root, name)
}

func (s Store) backupDir(id sweeps.SweepID) string {
	return filepath.Join(s.dir, fileio.SafeName(string(id)))
}

// copyDir returns the directory with the copies of a slot: files, files-2, and so on, or outside, outside-2 for the files outside the root.
func (f file) copyDir(backupDir string) string {
	name := "files"
	if filepath.IsAbs(f.Path) {
		name = "outside"
	}
	if f.Slot > 0 {
		name += fmt.Sprint("-", f.Slot+1)
	}
	return filepath.Join(backupDir, name)
}

func (f file) copyPath(backupDir string) string {
	volume := filepath.VolumeName(f.Path)
	return filepath.Join(f.copyDir(backupDir), strings.ReplaceAll(volume, ":", ""), f.Path[len(volume):])
}

// hasCopy also notices a copy that the user has deleted.
func (f file) hasCopy(backupDir string) bool {
	return !f.IsDropped && fileio.Exists(f.copyPath(backupDir))
}

// The entries of further slots have a file of their own. A released process would take them for the first copy of their path, and delete that.
// Compatibility: needed for data of releases up to 583e855c.
const manifestName, furtherSlotsName = "manifest", "manifest-2"

func readManifest(backupDir string) (m manifest, err error) {
	if err := readGob(filepath.Join(backupDir, manifestName), &m); err != nil {
		return m, err
	}
	var further []file
	if err := readGob(filepath.Join(backupDir, furtherSlotsName), &further); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return m, err
	}
	m.Files = append(m.Files, further...)
	return m, nil
}

func (m manifest) write(backupDir string) error {
	further := slices.DeleteFunc(slices.Clone(m.Files), func(f file) bool { return f.Slot == 0 })
	if len(further) > 0 {
		if err := writeGob(filepath.Join(backupDir, furtherSlotsName), further); err != nil {
			return err
		}
	}
	m.Files = slices.DeleteFunc(slices.Clone(m.Files), func(f file) bool { return f.Slot > 0 })
	return writeGob(filepath.Join(backupDir, manifestName), m)
}

func readGob(path string, value any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return gob.NewDecoder(bytes.NewReader(data)).Decode(value)
}

func writeGob(path string, value any) error {
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(value); err != nil {
		return err
	}
	return fileio.Replace(path, data.Bytes())
}

func (s Store) manifests() (list []manifest) {
	entries, _ := os.ReadDir(s.dir) // without the directory, there are none
	for _, e := range entries {
		if m, err := readManifest(filepath.Join(s.dir, e.Name())); err == nil {
			list = append(list, m)
		}
	}
	return list
}

// update changes the manifest of a sweep, if it has one. Its callers can do without the change, so it reports no error.
func (s Store) update(id sweeps.SweepID, change func(*manifest)) {
	pruneMu.Lock()
	defer pruneMu.Unlock()
	if m, err := readManifest(s.backupDir(id)); err == nil {
		change(&m)
		_ = m.write(s.backupDir(id))
	}
}

// Size returns the bytes of a sweep's copies.
func (s Store) Size(id sweeps.SweepID) (size int64) {
	m, _ := readManifest(s.backupDir(id)) // without a backup, there are no files
	for _, f := range m.Files {
		if f.hasCopy(s.backupDir(id)) {
			size += f.Version.Size
		}
	}
	return size
}

// Remove deletes the backup of a sweep that has never started, if it has one.
func (s Store) Remove(id sweeps.SweepID) error { return fileio.RemoveTree(s.backupDir(id)) }
