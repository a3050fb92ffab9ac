package boltstore

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// Most trials of a sweep ran the same command and code on the same kind of machine. So the record
// of a trial has only the ID of its run. The bucket runs has the run itself, once per sweep.

func runKey(number uint32, id string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, number), id...)
}

// putRun writes a run, unless it is there.
func putRun(runs *bbolt.Bucket, number uint32, r *sweeps.Provenance) error {
	key := runKey(number, r.ID)
	if runs.Get(key) != nil {
		return nil
	}
	record := *r
	record.ID = "" // it is in the key
	b, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return runs.Put(key, b)
}

// readRun returns a run. It keeps runs that were read, because the trials of a sweep share them.
func (s *stateStore) readRun(tx *bbolt.Tx, number uint32, id string) (*sweeps.Provenance, error) {
	key := runKey(number, id)
	if r, has := s.runs.Get(string(key)); has {
		return r, nil
	}
	r := &sweeps.Provenance{ID: id}
	if err := json.Unmarshal(tx.Bucket(runsBucket).Get(key), r); err != nil {
		return nil, fmt.Errorf("run %s: %w", id, err)
	}
	s.runs.Put(string(key), r)
	return r, nil
}

// forEachRun calls fn for every run that the record of a trial names.
func forEachRun(t *sweeps.Trial, fn func(**sweeps.Provenance) error) error {
	if t.Run != nil {
		if err := fn(&t.Run); err != nil {
			return err
		}
	}
	for i := range t.Past {
		if r := &t.Past[i].Run; *r != nil {
			if err := fn(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// readTrial reads the row of a trial, and the runs of its attempts.
func (s *stateStore) readTrial(tx *bbolt.Tx, number uint32, key sweeps.TrialKey) (*sweeps.Trial, error) {
	t, err := decodeTrial(key, tx.Bucket(trialsBucket).Get(rowKey(number, key.Index)))
	if err == nil {
		err = forEachRun(t, func(r **sweeps.Provenance) (err error) {
			*r, err = s.readRun(tx, number, (*r).ID)
			return err
		})
	}
	if err != nil {
		return nil, newDamagedError(s.f.path, fmt.Sprintf("trial %s: %v", key, err))
	}
	return t, nil
}
