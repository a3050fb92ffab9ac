package boltstore

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"go.etcd.io/bbolt"

	"swath/coordinator"
	"swath/sweeps"
)

// putAuditEntries appends entries to the audit log, and drops the oldest ones beyond coordinator.MaxAuditEntries.
func putAuditEntries(tx *bbolt.Tx, list []sweeps.AuditEntry) error {
	if len(list) == 0 {
		return nil
	}
	bucket, err := tx.CreateBucketIfNotExists(auditBucket)
	if err != nil {
		return err
	}
	number := uint64(0)
	for _, a := range list {
		if number, err = bucket.NextSequence(); err != nil {
			return err
		}
		record, err := json.Marshal(a)
		if err != nil {
			return err
		}
		if err := bucket.Put(binary.BigEndian.AppendUint64(nil, number), record); err != nil {
			return err
		}
	}
	c := bucket.Cursor()
	for k, _ := c.First(); k != nil && binary.BigEndian.Uint64(k)+coordinator.MaxAuditEntries <= number; k, _ = c.First() {
		if err := c.Delete(); err != nil {
			return err
		}
	}
	return nil
}

// AuditLog implements coordinator.Store.
func (s *stateStore) AuditLog(match func(sweeps.AuditEntry) bool, limit int) (list []sweeps.AuditEntry, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		list = nil
		bucket := tx.Bucket(auditBucket)
		if bucket == nil {
			return nil
		}
		c := bucket.Cursor()
		for k, v := c.Last(); k != nil && (limit <= 0 || len(list) < limit); k, v = c.Prev() {
			var a sweeps.AuditEntry
			if err := json.Unmarshal(v, &a); err != nil {
				return newDamagedError(s.f.path, fmt.Sprintf("an audit log entry: %v", err))
			}
			if match(a) {
				list = append(list, a)
			}
		}
		return nil
	})
	return list, err
}
