package boltstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// The buckets of source texts, which are created with their first record. Sweeps share the files that they have in common.
var (
	programsBucket = []byte("programs")
	textsBucket    = []byte("texts")
	textUsesBucket = []byte("text_uses")
)

// sourceTextRecord is a [sweeps.SourceText] with the key of each file's text. The store computes the keys, because a client's digests could
// name the text of another sweep.
type sourceTextRecord struct {
	sweeps.SourceText
	Keys [][]byte `json:"keys"`
}

// PutSourceText implements coordinator.Store.
func (s *stateStore) PutSourceText(id sweeps.SweepID, text sweeps.SourceText) error {
	return s.update(func(tx *bbolt.Tx) error {
		if sweepNumberOf(tx.Bucket(sweepIDsBucket), id) == 0 {
			return nil
		}
		return putSourceText(tx, id, text)
	})
}

func putSourceText(tx *bbolt.Tx, id sweeps.SweepID, text sweeps.SourceText) error {
	for _, name := range [][]byte{programsBucket, textsBucket, textUsesBucket} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	name := sourceTextKey(id, text.ID)
	if err := deleteSourceText(tx, name); err != nil {
		return err
	}
	record := sourceTextRecord{SourceText: text}
	texts := tx.Bucket(textsBucket)
	for _, f := range text.Files {
		key := sha256.Sum256([]byte(f.Text))
		record.Keys = append(record.Keys, key[:])
		if texts.Get(key[:]) == nil {
			if err := texts.Put(key[:], []byte(f.Text)); err != nil {
				return err
			}
		}
		if err := setMembership(tx.Bucket(textUsesBucket), slices.Concat(key[:], name), true); err != nil {
			return err
		}
	}
	encoded, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return tx.Bucket(programsBucket).Put(name, encoded)
}

// sourceTextKey returns the key of one of a sweep's records. Released versions have only one, without an ID.
func sourceTextKey(id sweeps.SweepID, textID string) []byte {
	return []byte(strings.TrimSuffix(string(id)+"/"+textID, "/"))
}

// sourceTextKeys returns the keys of all records of a sweep.
func sourceTextKeys(tx *bbolt.Tx, id sweeps.SweepID) (keys [][]byte) {
	programs := tx.Bucket(programsBucket)
	if programs == nil {
		return nil
	}
	if programs.Get([]byte(id)) != nil {
		keys = [][]byte{[]byte(id)}
	}
	return append(keys, keysWithPrefix(programs, []byte(id+"/"), math.MaxInt)...)
}

// deleteSourceText deletes a record, and the texts that no other one has.
func deleteSourceText(tx *bbolt.Tx, name []byte) error {
	programs, uses := tx.Bucket(programsBucket), tx.Bucket(textUsesBucket)
	record, _ := readSourceTextRecord(tx, name) // a damaged record must not keep its sweep from being removed
	for _, key := range record.Keys {
		err := uses.Delete(slices.Concat(key, name))
		if other, _ := uses.Cursor().Seek(key); !bytes.HasPrefix(other, key) {
			err = errors.Join(err, tx.Bucket(textsBucket).Delete(key))
		}
		if err != nil {
			return err
		}
	}
	return programs.Delete(name)
}

func readSourceTextRecord(tx *bbolt.Tx, name []byte) (record sourceTextRecord, err error) {
	if programs := tx.Bucket(programsBucket); programs != nil {
		if encoded := programs.Get(name); encoded != nil {
			err = json.Unmarshal(encoded, &record)
		}
	}
	if err == nil && len(record.Keys) != len(record.Files) {
		err = errors.New("its files and texts differ in number")
	}
	return record, err
}

// SourceText implements coordinator.Store.
func (s *stateStore) SourceText(id sweeps.SweepID, textID string) (text sweeps.SourceText, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		record, err := readSourceTextRecord(tx, sourceTextKey(id, textID))
		if err != nil {
			return newDamagedError(s.f.path, fmt.Sprintf("the source text of sweep %s: %v", id, err))
		}
		text = record.SourceText
		for i, key := range record.Keys {
			text.Files[i].Text = string(tx.Bucket(textsBucket).Get(key))
		}
		return nil
	})
	return text, err
}

// restoreSourceTexts brings the source texts of a saved sweep back.
func (v *archivedSweep) restoreSourceTexts(home *stateStore) error {
	var keys [][]byte
	if err := v.state.view(func(tx *bbolt.Tx) error { keys = sourceTextKeys(tx, v.sweep.ID); return nil }); err != nil {
		return err
	}
	for _, key := range keys {
		text, err := (&stateStore{f: v.state}).SourceText(v.sweep.ID, strings.TrimPrefix(string(key[len(v.sweep.ID):]), "/"))
		if err == nil {
			err = home.update(func(tx *bbolt.Tx) error { return putSourceText(tx, v.sweep.ID, text) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eraseFreePages overwrites deleted records, which would otherwise stay in the file and in its backups. A page that a reader may still see is
// listed as free too, so it waits briefly for a moment without readers. Those that begin during a write transaction see no free page.
func (f *boltFile) eraseFreePages() {
	for range 100 {
		hasReaders := false
		_ = f.update(func(tx *bbolt.Tx) error { // the records are deleted in any case, and a full disk must not prevent that
			hasReaders = f.readers.Load() > 0 || f.db.Stats().OpenTxN > 0
			if hasReaders {
				return errUnchanged
			}
			return errors.Join(errUnchanged, zeroFreePages(tx))
		})
		if !hasReaders {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func zeroFreePages(tx *bbolt.Tx) (err error) {
	out, err := os.OpenFile(tx.DB().Path(), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	zeros := make([]byte, tx.DB().Info().PageSize)
	for id := 0; ; id++ {
		page, err := tx.Page(id)
		if page != nil && page.Type == "free" {
			_, err = out.WriteAt(zeros, int64(id)*int64(len(zeros)))
		}
		if page == nil || err != nil {
			return err
		}
	}
}
