package boltstore

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// putAnnotations applies changes to the tags and notes of trials. It skips sweeps that have been removed meanwhile.
func putAnnotations(tx *bbolt.Tx, list []sweeps.AnnotationChange) error {
	if len(list) == 0 {
		return nil
	}
	bucket, err := tx.CreateBucketIfNotExists(annotationsBucket)
	if err != nil {
		return err
	}
	for _, change := range list {
		number := sweepNumberOf(tx.Bucket(sweepIDsBucket), change.Sweep)
		if number == 0 {
			continue
		}
		for _, i := range change.Indices {
			key := rowKey(number, i)
			var annotation sweeps.Annotation
			if old := bucket.Get(key); old != nil {
				if err := json.Unmarshal(old, &annotation); err != nil {
					return fmt.Errorf("the tags of trial %s/%d: %w", change.Sweep, i, err)
				}
			}
			annotation = change.Apply(annotation)
			if annotation.Empty() {
				err = bucket.Delete(key)
			} else if record, e := json.Marshal(annotation); e == nil {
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
func (s *stateStore) Annotations(id sweeps.SweepID) (annotations map[int64]sweeps.Annotation, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		annotations = map[int64]sweeps.Annotation{}
		bucket := tx.Bucket(annotationsBucket)
		number := sweepNumberOf(tx.Bucket(sweepIDsBucket), id)
		if bucket == nil || number == 0 {
			return nil
		}
		c := bucket.Cursor()
		for k, v := c.Seek(rowKey(number, 0)); k != nil && binary.BigEndian.Uint32(k) == number; k, v = c.Next() {
			var annotation sweeps.Annotation
			if err := json.Unmarshal(v, &annotation); err != nil {
				return newDamagedError(s.f.path, fmt.Sprintf("the tags of trial %s/%d: %v", id, rowIndex(k), err))
			}
			annotations[rowIndex(k)] = annotation
		}
		return nil
	})
	return annotations, err
}
