package boltstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// Commit implements coordinator.Store.
func (s *stateStore) Commit(c dispatch.Changes) error {
	if c.IsEmpty() {
		return nil
	}
	rows, err := encodeTrials(c.Trials)
	if err != nil {
		return err
	}
	defer func() {
		if s.columns.markCommitted() {
			s.cacheBuilder.wake()
		}
	}()
	return s.update(func(tx *bbolt.Tx) error {
		for _, id := range c.RestoredSweeps {
			if err := undoSweepRemoval(tx, id); err != nil {
				return fmt.Errorf("restore sweep %s: %w", id, err)
			}
		}
		for _, sw := range c.Sweeps {
			if err := putSweep(tx, sw); err != nil {
				return fmt.Errorf("sweep %s: %w", sw.ID, err)
			}
		}
		changed, err := putTrials(tx, rows)
		if err != nil {
			return err
		}
		if err := s.applyTrialUpdates(tx, c.TrialUpdates, &changed); err != nil {
			return err
		}
		s.columns.recordChangedRows(tx, changed)
		if err := putCordoned(tx, c.Cordons); err != nil {
			return err
		}
		if err := addUserUsage(tx, c.Usage); err != nil {
			return err
		}
		if err := putAuditEntries(tx, c.Audit); err != nil {
			return fmt.Errorf("write the audit log: %w", err)
		}
		if err := putAnnotations(tx, c.Annotations); err != nil {
			return fmt.Errorf("record tags: %w", err)
		}
		for _, id := range c.RemovedSweeps {
			if err := s.markSweepRemoved(tx, id); err != nil {
				return fmt.Errorf("remove sweep %s: %w", id, err)
			}
		}
		return nil
	})
}

// update runs a transaction that changes records. Every change must go through it, or else the cache
// of columns is discarded.
func (s *stateStore) update(fn func(*bbolt.Tx) error) error {
	return s.f.update(func(tx *bbolt.Tx) error {
		if err := fn(tx); err != nil {
			return err
		}
		return s.columns.stampTransaction(tx)
	})
}

// putSweep writes a sweep's record, its source if that is new, and its indices.
func putSweep(tx *bbolt.Tx, sw *sweeps.Sweep) error {
	ids, names := tx.Bucket(sweepIDsBucket), tx.Bucket(sweepNamesBucket)
	records, sources := tx.Bucket(sweepsBucket), tx.Bucket(sourcesBucket)
	number := sweepNumberOf(ids, sw.ID)
	if number == 0 {
		var err error
		if number, err = assignSweepNumber(ids, sw.ID); err != nil {
			return err
		}
	}
	key := binary.BigEndian.AppendUint32(nil, number)
	isNew := records.Get(key) == nil
	putSource := func(key, source []byte) error {
		if !isNew && bytes.Equal(sources.Get(key), source) {
			return nil
		}
		return sources.Put(key, source)
	}
	if err := putSource(key, sw.Source); err != nil {
		return err
	}
	for i, v := range sw.Versions {
		if err := putSource(sourceVersionKey(key, i), v.Source); err != nil {
			return err
		}
	}

	hasNewName := isNew
	if !isNew {
		// A sweep that was renamed gives its old name back.
		old, err := decodeSweep(records.Get(key), nil)
		if err != nil {
			return err
		}
		if old.Name != sw.Name && bytes.Equal(names.Get(nameKey(old.Name)), key) {
			if err := names.Delete(nameKey(old.Name)); err != nil {
				return err
			}
		}
		hasNewName = old.Name != sw.Name
	}
	if hasNewName {
		if err := names.Put(nameKey(sw.Name), key); err != nil {
			return err
		}
	}
	record, err := json.Marshal(sw)
	if err != nil {
		return err
	}
	return records.Put(key, record)
}

// sourceVersionKey is the key of an earlier version of a sweep's file.
func sourceVersionKey(number []byte, version int) []byte {
	return binary.BigEndian.AppendUint32(bytes.Clone(number), uint32(version))
}

// nameKey is the key of a name: bbolt has no empty keys, and names may be empty in
// tests.
func nameKey(name string) []byte { return append([]byte{'='}, name...) }

// encodedTrial is a trial's record on its way into the file.
type encodedTrial struct {
	key            sweeps.TrialKey
	record         []byte
	live           bool // pending or running
	hasCheckpoints bool
	reusedFrom     sweeps.SweepID       // the sweep whose result it reuses; empty for none
	runs           []*sweeps.Provenance // what its attempts ran
}

// encodeTrials encodes trials and sorts them by key, which saves seeking in the file. If a trial has
// several records, the last one counts.
func encodeTrials(trials []*sweeps.Trial) ([]encodedTrial, error) {
	rows := make([]encodedTrial, len(trials))
	buf := make([]byte, 0, 256*len(trials))
	for i, t := range trials {
		if t.Index < 0 {
			return nil, fmt.Errorf("%w: trial %s has a negative index", sweeps.ErrInvalid, t.TrialKey)
		}
		var runs []*sweeps.Provenance
		_ = forEachRun(t, func(r **sweeps.Provenance) error { runs = append(runs, *r); return nil }) // this function returns no errors
		begin := len(buf)
		buf = appendTrial(buf, t)
		rows[i] = encodedTrial{
			key: t.TrialKey, record: buf[begin:len(buf):len(buf)],
			live: !t.State.Terminal(), hasCheckpoints: len(t.Checkpoints) > 0, reusedFrom: t.ReusedFrom.Sweep, runs: runs,
		}
	}
	slices.SortStableFunc(rows, func(a, b encodedTrial) int {
		return cmp.Or(cmp.Compare(a.key.Sweep, b.key.Sweep), cmp.Compare(a.key.Index, b.key.Index))
	})
	return rows, nil
}

// putTrials writes the rows and their entries in the indices. It returns the rows that were not live
// before: batches of columns may have their old content.
func putTrials(tx *bbolt.Tx, rows []encodedTrial) (changed []rowID, err error) {
	ids := tx.Bucket(sweepIDsBucket)
	trials := tx.Bucket(trialsBucket)
	live := tx.Bucket(liveBucket)
	trialIDs := tx.Bucket(trialIDsBucket)
	checkpointed := tx.Bucket(checkpointedBucket)
	// Rows come in order of index and grow a little when they end.
	trials.FillPercent = 0.85
	var sweep sweeps.SweepID
	var number uint32
	newIDs := map[rowID][]byte{}
	for _, r := range rows {
		if number == 0 || r.key.Sweep != sweep {
			sweep, number = r.key.Sweep, sweepNumberOf(ids, r.key.Sweep)
			if number == 0 {
				return nil, fmt.Errorf("%w: trial %s: its sweep has no record", sweeps.ErrNotFound, r.key)
			}
		}
		key := rowKey(number, r.key.Index)
		id, _, err := decodeIDAndState(r.record)
		if err != nil {
			return nil, err
		}
		var oldID []byte // nil unless the row stays in trialIDs
		wasLive := false
		if old := trials.Get(key); old != nil {
			var state []byte
			if oldID, state, err = decodeIDAndState(old); err != nil {
				return nil, fmt.Errorf("trial %s: %w", r.key, err)
			}
			wasLive = !sweeps.TrialState(state).Terminal()
			if !bytes.Equal(oldID, id) {
				if err := trialIDs.Delete(trialIDKey(oldID, number, r.key.Index)); err != nil {
					return nil, err
				}
				oldID = nil
			}
		}
		if !wasLive {
			changed = append(changed, rowID{number, r.key.Index})
		}
		// The ids are spread all over their bucket: each write costs a page. So an id that is there
		// is not written again.
		if oldID == nil {
			newIDs[rowID{number, r.key.Index}] = trialIDKey(id, number, r.key.Index)
		}
		switch {
		case r.live && !wasLive:
			err = live.Put(key, nil)
		case !r.live && wasLive:
			err = live.Delete(key)
		}
		if err != nil {
			return nil, err
		}
		if has := checkpointed.Get(key) != nil; has != r.hasCheckpoints {
			if err := setMembership(checkpointed, key, r.hasCheckpoints); err != nil {
				return nil, err
			}
		}
		if err := trials.Put(key, r.record); err != nil {
			return nil, err
		}
		for _, run := range r.runs {
			if err := putRun(tx.Bucket(runsBucket), number, run); err != nil {
				return nil, err
			}
		}
		if r.reusedFrom != "" {
			if err := recordReuse(tx, sweepNumberOf(ids, r.reusedFrom), number); err != nil {
				return nil, err
			}
		}
	}
	// bbolt splits pages only at the commit, so inserting many keys in random order takes quadratic time.
	for _, key := range slices.SortedFunc(maps.Values(newIDs), bytes.Compare) {
		if err := trialIDs.Put(key, nil); err != nil {
			return nil, err
		}
	}
	return changed, nil
}

// applyTrialUpdates rewrites the records of trials, and appends those that changed to changed.
func (s *stateStore) applyTrialUpdates(tx *bbolt.Tx, list []dispatch.TrialUpdate, changed *[]rowID) error {
	trials := tx.Bucket(trialsBucket)
	for _, m := range list {
		number := sweepNumberOf(tx.Bucket(sweepIDsBucket), m.Ref.Sweep)
		key := rowKey(number, m.Ref.Index)
		record := trials.Get(key)
		if record == nil {
			continue // its sweep was removed
		}
		t, err := decodeTrial(m.Ref.TrialKey, record)
		if err != nil {
			return newDamagedError(s.f.path, fmt.Sprintf("trial %s: %v", m.Ref.TrialKey, err))
		}
		if m.Apply(t) {
			*changed = append(*changed, rowID{number, m.Ref.Index})
			if err := trials.Put(key, appendTrial(nil, t)); err != nil {
				return err
			}
			if len(m.Checkpoints) > 0 {
				if err := setMembership(tx.Bucket(checkpointedBucket), key, true); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// setMembership puts a key into a set, or takes it out.
func setMembership(set *bbolt.Bucket, key []byte, isMember bool) error {
	if isMember {
		return set.Put(key, []byte{})
	}
	return set.Delete(key)
}

// recordReuse notes that a sweep reuses a result of another, whose number is origin. A removed sweep
// has no number, and nothing is noted.
func recordReuse(tx *bbolt.Tx, origin, number uint32) error {
	if origin == 0 {
		return nil
	}
	key := reuseKey(origin, number)
	reuses := tx.Bucket(reusesBucket)
	if reuses.Get(key) != nil {
		return nil
	}
	return reuses.Put(key, []byte{})
}

func reuseKey(origin, number uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, origin), number)
}
