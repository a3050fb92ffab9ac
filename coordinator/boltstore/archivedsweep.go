package boltstore

import (
	"archive/tar"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"swath/internal/sharedstore"
	"swath/sweeps"
)

// archivedSweep is the files.SweepBackup in an archive that Snapshot filled. Its databases are read from copies in the home.
type archivedSweep struct {
	home           *Stores
	archive        io.ReadSeekCloser
	files          map[string]archiveEntry
	state, metrics *boltFile
	sweep          *sweeps.Sweep
}

// archiveEntry says where a file is in an archive: where its header begins.
type archiveEntry struct {
	offset, size int64
	modTime      time.Time
}

// restoreTempDir is the directory of a home for the databases of a backup from which a sweep is restored.
const restoreTempDir = "restoring"

// OpenArchivedSweep finds a removed sweep in a backup. The error wraps sweeps.ErrNotFound if the backup lacks the sweep, and sweeps.ErrExists if the home
// still has it. Only one sweep at a time may be restored. The archive is closed with the result, or after an error.
func (s *Stores) OpenArchivedSweep(archive io.ReadSeekCloser, nameOrID string) (_ *archivedSweep, err error) {
	v := &archivedSweep{home: s, archive: archive, files: map[string]archiveEntry{}}
	defer func() {
		if err != nil {
			v.Close()
		}
	}()
	if err := v.indexArchive(); err != nil {
		return nil, err
	}
	if v.state, err = v.openDatabase(stateLayout); err != nil {
		return nil, rewordAsBackupDamage(err)
	}
	if v.sweep, err = (&stateStore{f: v.state}).Sweep(nameOrID); err != nil {
		return nil, rewordAsBackupDamage(err)
	}
	if existing, err := s.State.Sweep(string(v.sweep.ID)); err == nil {
		return nil, fmt.Errorf("%w: sweep %q was not removed", sweeps.ErrExists, existing.Name)
	}
	return v, nil
}

func (v *archivedSweep) homeDir() string { return filepath.Dir(v.home.stateFile().path) }

// indexArchive finds the files of the archive, without reading them.
func (v *archivedSweep) indexArchive() error {
	for at := int64(0); ; {
		_, err := v.archive.Seek(at, io.SeekStart)
		if err != nil {
			return fmt.Errorf("%w: %w", sweeps.ErrInvalid, err)
		}
		h, err := tar.NewReader(v.archive).Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return fmt.Errorf("%w: the backup is damaged: %w", sweeps.ErrInvalid, err)
		}
		if h.Typeflag == tar.TypeReg && filepath.IsLocal(filepath.FromSlash(h.Name)) {
			v.files[h.Name] = archiveEntry{at, h.Size, h.ModTime}
		}
		if at, err = v.archive.Seek(0, io.SeekCurrent); err != nil {
			return err
		}
		const block = 512 // tar pads each file to whole blocks
		at += (h.Size + block - 1) / block * block
	}
	if _, has := v.files[stateLayout.name]; !has {
		return fmt.Errorf("%w: state.db is missing, so this is not a backup, or it is truncated", sweeps.ErrInvalid)
	}
	return nil
}

// readFile returns the content of a file of the archive. It is valid until the next call.
func (v *archivedSweep) readFile(name string) (io.Reader, error) {
	if _, err := v.archive.Seek(v.files[name].offset, io.SeekStart); err != nil {
		return nil, err
	}
	file := tar.NewReader(v.archive)
	_, err := file.Next()
	return file, err
}

// extract writes a file of the archive to a path.
func (v *archivedSweep) extract(name, path string) error {
	file, err := v.readFile(name)
	if err != nil {
		return err
	}
	return restoreFile(path, 0o644, file, nil)
}

// openDatabase opens a copy of a database of the archive. An older one is upgraded.
func (v *archivedSweep) openDatabase(l layout) (*boltFile, error) {
	dir := filepath.Join(v.homeDir(), restoreTempDir)
	if err := v.extract(l.name, filepath.Join(dir, l.name)); err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // most systems keep the content of an open file; Close removes the rest
	return openFile(dir, l, Options{NoSync: true, LockTimeout: defaultLockTimeout})
}

// Sweep implements files.SweepBackup.
func (v *archivedSweep) Sweep() *sweeps.Sweep { return v.sweep }

// CreatedAt implements files.SweepBackup.
func (v *archivedSweep) CreatedAt() time.Time { return v.files[stateLayout.name].modTime }

// Close implements files.SweepBackup.
func (v *archivedSweep) Close() {
	for _, f := range []*boltFile{v.state, v.metrics} {
		if f != nil {
			_ = f.close() // it was only read
		}
	}
	_ = v.archive.Close()
	_ = os.RemoveAll(filepath.Join(v.homeDir(), restoreTempDir)) // the next restore tries again
}

// RestoreTrials implements files.SweepBackup. The sweep counts as removed until it has a record: if this process dies before, the next one frees
// the space.
func (v *archivedSweep) RestoreTrials(change func(*sweeps.Trial)) (err error) {
	id := v.sweep.ID
	state := v.home.State.(*stateStore)
	home := v.homeDir()
	if err := v.checkReusedSweepsExist(state); err != nil {
		return err
	}

	// The sweep gets a new number, which is listed only among the removed sweeps. undoSweepRemoval later makes its rows reachable.
	var number []byte
	err = state.update(func(tx *bbolt.Tx) error {
		ids := tx.Bucket(sweepIDsBucket)
		n, err := assignSweepNumber(ids, id)
		number = binary.BigEndian.AppendUint32(nil, n)
		return errors.Join(err, ids.Delete([]byte(id)), tx.Bucket(removedBucket).Put([]byte(id), number))
	})
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(v.files)) {
		if strings.HasPrefix(name, "logs/"+string(id)+"/") || strings.HasPrefix(name, artifactDir+"/"+string(id)+"/") {
			if err := v.extract(name, filepath.Join(home, filepath.FromSlash(name))); err != nil {
				return err
			}
		}
	}
	v.home.Artifacts.(*artifactStore).invalidateSize()

	if v.metrics, err = v.openDatabase(metricsLayout); err == nil {
		err = v.restoreSeries()
	}
	if err == nil {
		old := binary.BigEndian.AppendUint32(nil, v.sweepNumberInBackup())
		err = copyRenumberedRows(v.state, state.update, annotationsBucket, old, number, func([]byte) error { return nil })
	}
	if err == nil {
		err = v.restoreSourceTexts(state)
	}
	if err == nil {
		err = v.restoreTrialRecords(state, number, change)
	}
	return rewordAsBackupDamage(err)
}

// sweepNumberInBackup is the sweep's number in the backup.
func (v *archivedSweep) sweepNumberInBackup() (n uint32) {
	_ = v.state.view(func(tx *bbolt.Tx) error { n = sweepNumberOf(tx.Bucket(sweepIDsBucket), v.sweep.ID); return nil }) // it was found before
	return n
}

// checkReusedSweepsExist returns an error if the home lacks a sweep whose results this one reuses: it has their series and output.
func (v *archivedSweep) checkReusedSweepsExist(home *stateStore) error {
	var origins []string
	err := v.state.view(func(tx *bbolt.Tx) error {
		number := sweepNumberOf(tx.Bucket(sweepIDsBucket), v.sweep.ID)
		return tx.Bucket(sweepIDsBucket).ForEach(func(id, n []byte) error {
			if tx.Bucket(reusesBucket).Get(reuseKey(binary.BigEndian.Uint32(n), number)) != nil {
				origins = append(origins, string(id))
			}
			return nil
		})
	})
	for _, id := range origins {
		if _, missing := home.Sweep(id); errors.Is(missing, sweeps.ErrNotFound) {
			return fmt.Errorf("%w: sweep %q reuses results of sweep %s, which was also removed; hint: restore that sweep first", sweeps.ErrConflict, v.sweep.Name, id)
		}
	}
	return rewordAsBackupDamage(err)
}

// restoreTrialRecords copies the records of the trials, many in a commit.
func (v *archivedSweep) restoreTrialRecords(home *stateStore, number []byte, change func(*sweeps.Trial)) error {
	const trialsPerCommit = 1000
	id := []byte(v.sweep.ID)
	var batch []*sweeps.Trial
	commitBatch := func() error {
		rows, err := encodeTrials(batch)
		batch = batch[:0]
		if err != nil || len(rows) == 0 {
			return err
		}
		return home.update(func(tx *bbolt.Tx) error {
			ids := tx.Bucket(sweepIDsBucket)
			if err := ids.Put(id, number); err != nil { // putTrials asks for it; after this commit, nothing leads to the rows
				return err
			}
			_, err := putTrials(tx, rows)
			return errors.Join(err, ids.Delete(id))
		})
	}
	var commitErr error
	err := (&stateStore{f: v.state}).Trials(v.sweep.ID, 0, func(t *sweeps.Trial) bool {
		change(t)
		batch = append(batch, t)
		if len(batch) == trialsPerCommit {
			commitErr = commitBatch()
		}
		return commitErr == nil
	})
	if err = errors.Join(err, commitErr); err != nil {
		return err
	}
	return commitBatch()
}

// restoreSeries copies the series of the sweep, and those of its resource usage, whose ID begins with "SWEEP/".
func (v *archivedSweep) restoreSeries() error {
	home := v.home.metricsFile()
	oldNumbers := map[string][]byte{}
	err := v.metrics.view(func(tx *bbolt.Tx) error {
		return tx.Bucket(sweepNumbersBucket).ForEach(func(id, number []byte) error {
			if sweepID, _, _ := strings.Cut(string(id), "/"); sweepID == string(v.sweep.ID) {
				oldNumbers[string(id)] = bytes.Clone(number)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	for id, oldNumber := range oldNumbers {
		var number []byte
		err := home.update(func(tx *bbolt.Tx) error {
			n, err := assignSweepNumber(tx.Bucket(sweepNumbersBucket), sweeps.SweepID(id))
			number = binary.BigEndian.AppendUint32(nil, n)
			return err
		})
		checkBlocks := func(b []byte) error {
			list, err := splitBlocks(b)
			if err == nil {
				_, err = decodeBlocks(list)
			}
			return err
		}
		checkSeries := func(b []byte) error {
			s, err := decodeSeries(b)
			if err == nil {
				err = checkBlocks(s.tail)
			}
			return err
		}
		for _, part := range []struct {
			bucket []byte
			check  func([]byte) error
		}{{chunksBucket, checkBlocks}, {seriesBucket, checkSeries}, {attemptsBucket, func([]byte) error { return nil }}} {
			if err == nil {
				err = copyRenumberedRows(v.metrics, home.update, part.bucket, oldNumber, number, part.check)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyRenumberedRows copies the entries of a bucket whose keys begin with a number, and gives them another number. Other commits may come between its
// own.
func copyRenumberedRows(from *boltFile, update func(func(*bbolt.Tx) error) error, bucket, oldNumber, newNumber []byte, check func(value []byte) error) error {
	const bytesPerCommit = 4 << 20
	// next is the first key of the next commit, or nil after the last one.
	for next := oldNumber; next != nil; {
		var keys, values [][]byte
		err := from.view(func(tx *bbolt.Tx) error {
			b := tx.Bucket(bucket)
			if b == nil { // the bucket of annotations is created with the first one
				next = nil
				return nil
			}
			c := b.Cursor()
			size := 0
			k, v := c.Seek(next)
			for ; bytes.HasPrefix(k, oldNumber) && size < bytesPerCommit; k, v = c.Next() {
				if err := check(v); err != nil {
					return newDamagedError(from.path, err)
				}
				keys = append(keys, slices.Concat(newNumber, k[len(oldNumber):]))
				values = append(values, bytes.Clone(v))
				size += len(k) + len(v)
			}
			next = nil
			if bytes.HasPrefix(k, oldNumber) {
				next = bytes.Clone(k)
			}
			return nil
		})
		if err == nil && len(keys) > 0 {
			err = update(func(tx *bbolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists(bucket)
				for i, k := range keys {
					if err == nil {
						err = b.Put(k, values[i])
					}
				}
				return err
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// RestoreBlob implements files.SweepBackup.
func (v *archivedSweep) RestoreBlob(digest string) (size int64, err error) {
	blobs := v.home.Blobs.(*blobStore)
	path, err := blobs.path(digest)
	if err != nil {
		return 0, err
	}
	e, has := v.files["checkpoints/"+digest]
	if !has {
		return 0, fmt.Errorf("%w: the backup has no file %.12s", sweeps.ErrNotFound, digest)
	}
	if err := v.extract("checkpoints/"+digest, path+partSuffix); err != nil {
		return 0, err
	}
	return e.size, blobs.Complete(digest)
}

// Reference implements files.SweepBackup.
func (v *archivedSweep) Reference(digest string) (at sharedstore.Copy, err error) {
	name := referenceDir + "/" + digest
	if _, has := v.files[name]; !has {
		return at, fmt.Errorf("%w: the backup does not refer to a file %.12s", sweeps.ErrNotFound, digest)
	}
	file, err := v.readFile(name)
	if err != nil {
		return at, err
	}
	if json.NewDecoder(file).Decode(&at) != nil || at.Check() != nil || at.Digest != digest {
		return at, fmt.Errorf("%w: the backup's %s is damaged; hint: use another backup", sweeps.ErrInvalid, name)
	}
	return at, nil
}

// rewordAsBackupDamage rewords an error about a damaged database if the file came from the backup.
func rewordAsBackupDamage(err error) error {
	if d := (*damagedError)(nil); errors.As(err, &d) && filepath.Base(filepath.Dir(d.path)) == restoreTempDir {
		return fmt.Errorf("%w: the backup's %s is damaged (%v); hint: use another backup", sweeps.ErrInvalid, filepath.Base(d.path), d.cause)
	}
	return err
}
