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
		f := finder{store: s, tx: tx, sweeps: map[uint32]*sweeps.Sweep{}}
		var group []hit // the rows of one id
		c := tx.Bucket(trialIDsBucket).Cursor()
		k, _ := c.Seek([]byte(prefix))
		for ; k != nil && len(found) < limit; k, _ = c.Next() {
			id, number, index, ok := splitTrialIDKey(k)
			if !ok || !bytes.HasPrefix(id, []byte(prefix)) {
				break
			}
			if len(group) > 0 && !bytes.Equal(group[0].id, id) {
				if err := f.take(group, limit, &found); err != nil {
					return err
				}
				group = group[:0]
			}
			group = append(group, hit{id, number, index})
		}
		return f.take(group, limit, &found)
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

// hit is an entry of the bucket trial_ids.
type hit struct {
	id     []byte
	number uint32
	index  int64
}

// finder reads the rows of hits, within one transaction.
type finder struct {
	store  *stateStore
	tx     *bbolt.Tx
	sweeps map[uint32]*sweeps.Sweep
}

func (f *finder) sweep(number uint32) (*sweeps.Sweep, error) {
	if sw := f.sweeps[number]; sw != nil {
		return sw, nil
	}
	sw, err := f.store.readSweep(f.tx, binary.BigEndian.AppendUint32(nil, number))
	if err == nil {
		f.sweeps[number] = sw
	}
	return sw, err
}

// take appends the rows of one trial id to found, latest sweep first.
func (f *finder) take(group []hit, limit int, found *[]*sweeps.Trial) error {
	type candidate struct {
		hit
		sweep   sweeps.SweepID
		created time.Time
	}
	list := make([]candidate, 0, len(group))
	for _, h := range group {
		if removed(f.tx, h.number) {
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
