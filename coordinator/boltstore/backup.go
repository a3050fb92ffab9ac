package boltstore

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"swath/internal/fileio"
	"swath/sweeps"
)

// accessDir is the directory of a home with the coordinator's certificate authority, tokens and members.
const accessDir = "access"

// upDir is the directory of a home with the list of machines on which swath up started workers.
const upDir = "up"

// Snapshot calls add for each file of the home that belongs into a backup, as they were at one moment, while the home is in
// use. It first copies the two databases on the home's own disk, so that a slow add does not block commits. state.db comes
// last, so that a backup that was cut short lacks it.
func (s *Stores) Snapshot(add func(name string, f fs.File) error) error {
	state, metrics := s.stateFile(), s.metricsFile()
	var copies [2]*os.File // of state.db and metrics.db
	defer func() {
		for _, f := range copies {
			if f != nil {
				_ = f.Close() // it was only read
				_ = os.Remove(f.Name())
			}
		}
	}()
	attempts := attemptCounts{}
	err := withSnapshot(state, metrics, func(stateTx, metricsTx *bbolt.Tx) (err error) {
		for i, tx := range []*bbolt.Tx{stateTx, metricsTx} {
			if copies[i], err = copyToTempFile(tx); err != nil {
				return err
			}
		}
		return attempts.load(stateTx)
	})
	if err != nil {
		return err
	}

	home := filepath.Dir(state.path)
	// Checkpoints come first, because the coordinator deletes old ones when later ones replace them.
	if err := backUpDir(add, home, "checkpoints", func(path string) bool { return digestPattern.MatchString(filepath.Base(path)) }); err != nil {
		return err
	}
	if err := backUpDir(add, home, "logs", attempts.includesLog); err != nil {
		return err
	}
	if err := backUpShortLogs(add, home, attempts); err != nil {
		return err
	}
	isCopy := func(path string) bool { return filepath.Ext(path) != partSuffix && filepath.Ext(path) != linkSuffix }
	if err := backUpDir(add, home, artifactDir, isCopy); err != nil {
		return err
	}
	// With the access directory, workers and users can connect to the restored coordinator as before.
	if err := backUpDir(add, home, accessDir, func(path string) bool { return filepath.Ext(path) == ".json" || filepath.Base(path) == "authority.pem" }); err != nil {
		return err
	}
	// With the list of machines, swath up finds their workers from the restored home, and starts no others beside them.
	if err := backUpDir(add, home, upDir, func(path string) bool { return filepath.Ext(path) == ".host" || filepath.Base(path) == "name" }); err != nil {
		return err
	}
	if err := add(metricsLayout.name, copies[1]); err != nil {
		return err
	}
	return add(stateLayout.name, copies[0])
}

// withSnapshot runs fn with read transactions on both files that form one snapshot. A write
// transaction blocks commits to the first file until both have begun.
func withSnapshot(first, second *boltFile, fn func(a, b *bbolt.Tx) error) (err error) {
	defer first.recoverAndWrapError("copy", &err)
	release := func() {}
	if !first.db.IsReadOnly() {
		w, err := first.db.Begin(true)
		if err != nil {
			return err
		}
		release = func() { _ = w.Rollback() } // it changed nothing
	}
	a, err := first.db.Begin(false)
	if err != nil {
		release()
		return err
	}
	defer func() { _ = a.Rollback() }() // it only reads
	b, err := second.db.Begin(false)
	release()
	if err != nil {
		return err
	}
	defer func() { _ = b.Rollback() }() // it only reads
	return fn(a, b)
}

// copyToTempFile copies a database to a file on the same disk, which the caller closes and removes.
func copyToTempFile(tx *bbolt.Tx) (*os.File, error) {
	f, err := os.CreateTemp(filepath.Dir(tx.DB().Path()), "backup-*.tmp")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(f.Name()) // most systems keep the content until f is closed; so nothing is left if this process dies
	if _, err = tx.WriteTo(f); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	return f, err
}

// attemptCounts has the number of attempts of each trial in the snapshot, by the directory of its logs. Logs of later
// attempts are left out, because the restored coordinator gives their numbers again.
type attemptCounts map[string]int

func (a attemptCounts) load(tx *bbolt.Tx) error {
	return tx.Bucket(sweepIDsBucket).ForEach(func(id, number []byte) error {
		rows := tx.Bucket(trialsBucket).Cursor()
		for k, v := rows.Seek(number); k != nil && strings.HasPrefix(string(k), string(number)); k, v = rows.Next() {
			t, err := decodeTrial(sweeps.TrialKey{Sweep: sweeps.SweepID(id), Index: rowIndex(k)}, v)
			if err != nil {
				return err
			}
			a[filepath.Join("logs", string(id), strconv.FormatInt(t.Index, 10))] = t.Attempt
		}
		return nil
	})
}

// includesLog reports whether a log belongs to an attempt in the snapshot.
// Its path is logs/SWEEP/INDEX/ATTEMPT/STREAM.
func (a attemptCounts) includesLog(path string) bool {
	dir := filepath.Dir(path)
	if filepath.Base(path) == shortenedMarker {
		return true
	}
	n, err := strconv.Atoi(filepath.Base(dir))
	return err == nil && n <= a[filepath.Dir(dir)]
}

// backUpDir adds the wanted files of a directory of the home. It skips files that are deleted meanwhile.
func backUpDir(add func(name string, f fs.File) error, home, dir string, wanted func(path string) bool) error {
	return filepath.WalkDir(filepath.Join(home, dir), func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return storageError("read", path, err)
		}
		name, err := filepath.Rel(home, path)
		isLinkedBlob := d.IsDir() && filepath.Dir(name) == "checkpoints" // it is added as one file, and its segments are not wanted
		hasContent := d.Type().IsRegular() || isLinkedBlob
		if err != nil || !hasContent || !wanted(name) {
			return err
		}
		f, err := openAsFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return storageError("read", path, err)
		}
		defer func() { _ = f.Close() }() // it was only read
		return add(name, f)
	})
}

// Restore makes a home from a backup. dir must not be a home yet. It becomes one in the last
// step, so that an interrupted restore can simply be repeated. The home's log says who restored it. If the backup has members of a
// coordinator, asOf is its time: who was revoked later is a member again.
func Restore(dir string, r io.Reader, by string) (asOf time.Time, err error) {
	if Exists(dir) {
		return asOf, fmt.Errorf("%w: %s is already a swath home directory; hint: restore into another directory with --home DIR, or move this one away", sweeps.ErrConflict, dir)
	}
	damaged := func(why string) (time.Time, error) {
		return asOf, fmt.Errorf("%w: the backup cannot be restored: %s", sweeps.ErrInvalid, why)
	}
	hasMembers := false
	for in := tar.NewReader(r); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return damaged("it is truncated, and state.db is missing")
		}
		if err != nil {
			return damaged(err.Error())
		}
		name := filepath.FromSlash(h.Name)
		topLevel, _, _ := strings.Cut(h.Name, "/")
		known := []string{"logs", "checkpoints", artifactDir, accessDir, upDir, metricsLayout.name, stateLayout.name}
		if h.Typeflag != tar.TypeReg || !filepath.IsLocal(name) || !slices.Contains(known, topLevel) {
			return damaged(fmt.Sprintf("%q does not belong in a home directory", h.Name))
		}
		path := filepath.Join(dir, name)
		mode := fs.FileMode(0o644)
		if topLevel == accessDir || topLevel == upDir {
			mode = 0o600 // others must not read or change them
		}
		if err := fileio.MakePrivate(dir); err != nil {
			return asOf, storageError("create the home directory", dir, err)
		}
		hasMembers = hasMembers || topLevel == accessDir
		if h.Name == stateLayout.name {
			if hasMembers {
				asOf = h.ModTime // state.db was copied for the backup
			}
			return asOf, restoreFile(path, mode, in, func(file string) error { return markRestored(file, by, h.ModTime) })
		}
		if err := restoreFile(path, mode, in, nil); err != nil {
			return asOf, err
		}
	}
}

// restoreFile writes a file under a temporary name, and then renames it. beforeRename, unless nil, may change it first.
func restoreFile(path string, mode fs.FileMode, r io.Reader, beforeRename func(file string) error) error {
	dirMode := mode | mode>>2&0o111 // whoever may read the file may enter its directory
	if err := os.MkdirAll(filepath.Dir(path), dirMode); err != nil {
		return storageError("make", filepath.Dir(path), err)
	}
	f, err := os.OpenFile(path+".restored", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, mode)
	if err != nil {
		return storageError("write", path, err)
	}
	_, err = io.Copy(f, r)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.Join(fmt.Errorf("%w: the backup cannot be restored, because it is truncated", sweeps.ErrInvalid), f.Close(), os.Remove(f.Name()))
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil && beforeRename != nil {
		if err := beforeRename(f.Name()); err != nil {
			return err
		}
	}
	if err == nil {
		err = fileio.RenameDurably(f.Name(), path)
	}
	if err != nil {
		return storageError("write", path, err)
	}
	return nil
}
