package boltstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// FindTrial implements coordinator.Store.
func (s *stateStore) FindTrial(prefix string, limit int) ([]*sweeps.Trial, error) {
	var found []*sweeps.Trial
	err := s.f.view(func(tx *bbolt.Tx) error {
		found = nil
		f := trialFinder{store: s, tx: tx, sweeps: map[uint32]*sweeps.Sweep{}}
		var group []trialIDEntry // the rows of one id
		c := tx.Bucket(trialIDsBucket).Cursor()
		k, _ := c.Seek([]byte(prefix))
		for ; k != nil && len(found) < limit; k, _ = c.Next() {
			id, number, index, ok := splitTrialIDKey(k)
			if !ok || !bytes.HasPrefix(id, []byte(prefix)) {
				break
			}
			if len(group) > 0 && !bytes.Equal(group[0].id, id) {
				if err := f.appendTrials(group, limit, &found); err != nil {
					return err
				}
				group = group[:0]
			}
			group = append(group, trialIDEntry{id, number, index})
		}
		return f.appendTrials(group, limit, &found)
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

// trialIDEntry is an entry of the bucket trial_ids.
type trialIDEntry struct {
	id     []byte
	number uint32
	index  int64
}

// trialFinder reads the rows of trial IDs, within one transaction.
type trialFinder struct {
	store  *stateStore
	tx     *bbolt.Tx
	sweeps map[uint32]*sweeps.Sweep
}

func (f *trialFinder) sweep(number uint32) (*sweeps.Sweep, error) {
	if sw := f.sweeps[number]; sw != nil {
		return sw, nil
	}
	sw, err := f.store.readSweep(f.tx, binary.BigEndian.AppendUint32(nil, number))
	if err == nil {
		f.sweeps[number] = sw
	}
	return sw, err
}

// appendTrials appends the rows of one trial id to found, latest sweep first.
func (f *trialFinder) appendTrials(group []trialIDEntry, limit int, found *[]*sweeps.Trial) error {
	type candidate struct {
		trialIDEntry
		sweep   sweeps.SweepID
		created time.Time
	}
	list := make([]candidate, 0, len(group))
	for _, h := range group {
		if isSweepRemoved(f.tx, h.number) {
			continue
		}
		sw, err := f.sweep(h.number)
		if err != nil {
			return err
		}
		list = append(list, candidate{h, sw.ID, sw.Created})
	}
	slices.SortFunc(list, func(a, b candidate) int {
		return cmp.Or(b.created.Compare(a.created), cmp.Compare(b.sweep, a.sweep), cmp.Compare(a.index, b.index))
	})
	for _, h := range list {
		if len(*found) >= limit {
			return nil
		}
		t, err := f.store.readTrial(f.tx, h.number, sweeps.TrialKey{Sweep: h.sweep, Index: h.index})
		if err != nil {
			return err
		}
		*found = append(*found, t)
	}
	return nil
}
