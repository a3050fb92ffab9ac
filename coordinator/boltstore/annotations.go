package boltstore

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// putMarks changes what people noted about trials. The sweep may have been removed meanwhile: then there is nothing to note.
func putMarks(tx *bbolt.Tx, list []sweeps.AnnotationChange) error {
	if len(list) == 0 {
		return nil
	}
	bucket, err := tx.CreateBucketIfNotExists(marksBucket)
	if err != nil {
		return err
	}
	for _, m := range list {
		number := numberOf(tx.Bucket(sweepIDsBucket), m.Sweep)
		if number == 0 {
			continue
		}
		for _, i := range m.Indices {
			key := rowKey(number, i)
			var mark sweeps.Annotation
			if old := bucket.Get(key); old != nil {
				if err := json.Unmarshal(old, &mark); err != nil {
					return fmt.Errorf("the tags of trial %s/%d: %w", m.Sweep, i, err)
				}
			}
			if mark = m.Apply(mark); mark.Empty() {
				err = bucket.Delete(key)
			} else if record, e := json.Marshal(mark); e == nil {
				err = bucket.Put(key, record)
			} else {
				err = e
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Annotations implements coordinator.Store.
func (s *stateStore) Annotations(id sweeps.SweepID) (marks map[int64]sweeps.Annotation, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		marks = map[int64]sweeps.Annotation{}
		bucket, number := tx.Bucket(marksBucket), numberOf(tx.Bucket(sweepIDsBucket), id)
		if bucket == nil || number == 0 {
			return nil
		}
		c := bucket.Cursor()
		for k, v := c.Seek(rowKey(number, 0)); k != nil && binary.BigEndian.Uint32(k) == number; k, v = c.Next() {
			var mark sweeps.Annotation
			if err := json.Unmarshal(v, &mark); err != nil {
				return damaged(s.f.path, fmt.Sprintf("the tags of trial %s/%d: %v", id, rowIndex(k), err))
			}
			marks[rowIndex(k)] = mark
		}
		return nil
	})
	return marks, err
}
