package boltstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// The buckets of source texts, which are created with their first record. Sweeps share the files that they have in common.
var (
	programsBucket = []byte("programs")
	textsBucket    = []byte("texts")
	textUsesBucket = []byte("text_uses")
)

// programRecord is a [sweeps.SourceText] with the key of each file's text. The store computes the keys, because a client's digests could
// name the text of another sweep.
type programRecord struct {
	sweeps.SourceText
	Keys [][]byte `json:"keys"`
}

// PutSourceText implements coordinator.Store.
func (s *stateStore) PutSourceText(id sweeps.SweepID, text sweeps.SourceText) error {
	return s.update(func(tx *bbolt.Tx) error {
		if numberOf(tx.Bucket(sweepIDsBucket), id) == 0 {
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
	if err := deleteSourceText(tx, id); err != nil {
		return err
	}
	record, texts := programRecord{SourceText: text}, tx.Bucket(textsBucket)
	for _, f := range text.Files {
		key := sha256.Sum256([]byte(f.Text))
		record.Keys = append(record.Keys, key[:])
		if texts.Get(key[:]) == nil {
			if err := texts.Put(key[:], []byte(f.Text)); err != nil {
				return err
			}
		}
		if err := flag(tx.Bucket(textUsesBucket), slices.Concat(key[:], []byte(id)), true); err != nil {
			return err
		}
	}
	encoded, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return tx.Bucket(programsBucket).Put([]byte(id), encoded)
}

// deleteSourceText deletes the record of a sweep's source text, and the texts that no other sweep has.
func deleteSourceText(tx *bbolt.Tx, id sweeps.SweepID) error {
	programs, uses := tx.Bucket(programsBucket), tx.Bucket(textUsesBucket)
	if programs == nil {
		return nil
	}
	record, _ := readProgram(tx, id) // a damaged record must not keep its sweep from being removed
	for _, key := range record.Keys {
		err := uses.Delete(slices.Concat(key, []byte(id)))
		if other, _ := uses.Cursor().Seek(key); !bytes.HasPrefix(other, key) {
			err = errors.Join(err, tx.Bucket(textsBucket).Delete(key))
		}
		if err != nil {
			return err
		}
	}
	return programs.Delete([]byte(id))
}

func readProgram(tx *bbolt.Tx, id sweeps.SweepID) (record programRecord, err error) {
	if programs := tx.Bucket(programsBucket); programs != nil {
		if encoded := programs.Get([]byte(id)); encoded != nil {
			err = json.Unmarshal(encoded, &record)
		}
	}
	if err == nil && len(record.Keys) != len(record.Files) {
		err = errors.New("its files and texts differ in number")
	}
	return record, err
}

// SourceText implements coordinator.Store.
func (s *stateStore) SourceText(id sweeps.SweepID) (text sweeps.SourceText, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		record, err := readProgram(tx, id)
		if err != nil {
			return damaged(s.f.path, fmt.Sprintf("the source text of sweep %s: %v", id, err))
		}
		text = record.SourceText
		for i, key := range record.Keys {
			text.Files[i].Text = string(tx.Bucket(textsBucket).Get(key))
		}
		return nil
	})
	return text, err
}

// copySourceText brings the source text of a saved sweep back.
func (v *saved) copySourceText(home *stateStore) error {
	text, err := (&stateStore{f: v.state}).SourceText(v.sweep.ID)
	if err != nil || text.Version == "" {
		return err
	}
	return home.update(func(tx *bbolt.Tx) error { return putSourceText(tx, v.sweep.ID, text) })
}
