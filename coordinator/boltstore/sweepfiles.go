package boltstore

import (
	"encoding/json"
	"fmt"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// sweepFilesBucket maps sweep IDs to [sweeps.SweepFiles] in JSON. It is created with its first record.
var sweepFilesBucket = []byte("files")

// PutSweepFiles implements coordinator.Store.
func (s *stateStore) PutSweepFiles(f sweeps.SweepFiles) error {
	record, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return s.update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists(sweepFilesBucket)
		if err != nil {
			return err
		}
		return bucket.Put([]byte(f.Sweep), record)
	})
}

// SweepFiles implements coordinator.Store.
func (s *stateStore) SweepFiles() (list []sweeps.SweepFiles, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		list = nil
		bucket := tx.Bucket(sweepFilesBucket)
		if bucket == nil {
			return nil
		}
		return bucket.ForEach(func(k, v []byte) error {
			var f sweeps.SweepFiles
			if err := json.Unmarshal(v, &f); err != nil {
				return newDamagedError(s.f.path, fmt.Sprintf("the record of the files of sweep %s: %v", k, err))
			}
			list = append(list, f)
			return nil
		})
	})
	return list, err
}

// BestEpochs implements files.SweepBackup.
func (v *archivedSweep) BestEpochs() ([]sweeps.KeptCheckpoint, error) {
	list, err := (&stateStore{f: v.state}).SweepFiles()
	if err != nil {
		return nil, rewordAsBackupDamage(err)
	}
	for _, f := range list {
		if f.Sweep == v.sweep.ID {
			return f.BestEpochs, nil
		}
	}
	return nil, nil
}
