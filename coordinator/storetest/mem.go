package storetest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// Mem is a coordinator.Store in memory. Use NewMem.
type Mem struct {
	mu     sync.RWMutex
	sweeps map[sweeps.SweepID]*memSweep
	// removedSweeps are the removed sweeps that were not purged yet. Their rows are already gone.
	removedSweeps   map[sweeps.SweepID]bool
	cordonedWorkers map[sweeps.WorkerID]dispatch.Cordon
	files           []sweeps.SweepFiles // by sweep ID
	userUsage       []sweeps.DailyUsage
	audit           []sweeps.AuditEntry
}

var _ coordinator.Store = (*Mem)(nil)

// memSweep is a sweep with its rows.
type memSweep struct {
	record      *sweeps.Sweep
	rows        map[int64]*sweeps.Trial
	order       []int64            // the indices of rows, ascending
	live        map[int64]struct{} // the indices of the pending and running trials
	annotations map[int64]sweeps.Annotation
	texts       []sweeps.SourceText
}

// NewMem returns an empty store.
func NewMem() *Mem {
	return &Mem{sweeps: map[sweeps.SweepID]*memSweep{}, removedSweeps: map[sweeps.SweepID]bool{}, cordonedWorkers: map[sweeps.WorkerID]dispatch.Cordon{}}
}

// Commit implements coordinator.Store.
func (m *Mem) Commit(c dispatch.Changes) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.validateChanges(c); err != nil {
		return err
	}
	for _, s := range c.Sweeps {
		sw := m.sweeps[s.ID]
		if sw == nil {
			sw = &memSweep{rows: map[int64]*sweeps.Trial{}, live: map[int64]struct{}{}}
			m.sweeps[s.ID] = sw
		}
		sw.record = cloneSweep(s)
	}
	for _, t := range c.Trials {
		m.sweeps[t.Sweep].put(cloneTrial(t))
	}
	for _, r := range c.TrialUpdates {
		sw := m.sweeps[r.Ref.Sweep]
		if sw == nil || sw.rows[r.Ref.Index] == nil {
			continue
		}
		if t := cloneTrial(sw.rows[r.Ref.Index]); r.Apply(t) {
			sw.put(t)
		}
	}
	for _, a := range c.Cordons {
		m.cordonedWorkers[a.Worker] = a
		if a.Reason == "" {
			delete(m.cordonedWorkers, a.Worker)
		}
	}
	m.audit = append(m.audit, c.Audit...)
	m.audit = m.audit[max(0, len(m.audit)-coordinator.MaxAuditEntries):]
	for _, u := range c.Usage {
		i, found := slices.BinarySearchFunc(m.userUsage, u, compareDayThenUser)
		if !found {
			m.userUsage = slices.Insert(m.userUsage, i, sweeps.DailyUsage{By: u.By, Day: u.Day})
		}
		m.userUsage[i] = sweeps.DailyUsage{By: u.By, Day: u.Day, Trials: m.userUsage[i].Trials + u.Trials, Slots: m.userUsage[i].Slots + u.Slots, GPUs: m.userUsage[i].GPUs + u.GPUs}
	}
	for _, change := range c.Annotations {
		s := m.sweeps[change.Sweep]
		for _, i := range change.Indices {
			if s == nil {
				break
			}
			if s.annotations == nil {
				s.annotations = map[int64]sweeps.Annotation{}
			}
			s.annotations[i] = change.Apply(s.annotations[i])
			if s.annotations[i].Empty() {
				delete(s.annotations, i)
			}
		}
	}
	for _, id := range c.RemovedSweeps {
		if m.sweeps[id] != nil {
			m.removedSweeps[id] = true
			delete(m.sweeps, id)
		}
	}
	return nil
}

// validateChanges returns an error for changes that cannot be written, before any of them is written.
func (m *Mem) validateChanges(c dispatch.Changes) error {
	coming := map[sweeps.SweepID]bool{}
	for _, s := range c.Sweeps {
		if s.ID == "" {
			return fmt.Errorf("%w: a sweep without an id", sweeps.ErrInvalid)
		}
		coming[s.ID] = true
	}
	for _, t := range c.Trials {
		if t.Index < 0 {
			return fmt.Errorf("%w: trial %s has a negative index", sweeps.ErrInvalid, t.TrialKey)
		}
		if m.sweeps[t.Sweep] == nil && !coming[t.Sweep] {
			return fmt.Errorf("%w: trial %s: its sweep has no record", sweeps.ErrNotFound, t.TrialKey)
		}
	}
	return nil
}

func (s *memSweep) put(t *sweeps.Trial) {
	if s.rows[t.Index] == nil {
		at, _ := slices.BinarySearch(s.order, t.Index)
		s.order = slices.Insert(s.order, at, t.Index)
	}
	s.rows[t.Index] = t
	if t.State.Terminal() {
		delete(s.live, t.Index)
	} else {
		s.live[t.Index] = struct{}{}
	}
}

func compareDayThenUser(a, b sweeps.DailyUsage) int {
	return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(a.By, b.By))
}

// AuditLog implements coordinator.Store.
func (m *Mem) AuditLog(match func(sweeps.AuditEntry) bool, limit int) (list []sweeps.AuditEntry, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, a := range slices.Backward(m.audit) {
		if match(a) && (limit <= 0 || len(list) < limit) {
			list = append(list, a)
		}
	}
	return list, nil
}

// Annotations implements coordinator.Store.
func (m *Mem) Annotations(id sweeps.SweepID) (map[int64]sweeps.Annotation, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if s := m.sweeps[id]; s != nil {
		return maps.Clone(s.annotations), nil
	}
	return nil, nil
}

// DailyUsage returns per-user usage; it implements coordinator.Store.
func (m *Mem) DailyUsage(from string) ([]sweeps.DailyUsage, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	i, _ := slices.BinarySearchFunc(m.userUsage, sweeps.DailyUsage{Day: from}, compareDayThenUser)
	return slices.Clone(m.userUsage[i:]), nil
}

// CordonedWorkers implements coordinator.Store.
func (m *Mem) CordonedWorkers() ([]dispatch.Cordon, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	list := slices.Collect(maps.Values(m.cordonedWorkers))
	slices.SortFunc(list, func(a, b dispatch.Cordon) int { return cmp.Compare(a.Worker, b.Worker) })
	return list, nil
}

// Sweeps implements coordinator.Store.
func (m *Mem) Sweeps() ([]*sweeps.Sweep, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	list := make([]*sweeps.Sweep, 0, len(m.sweeps))
	for _, s := range m.sweeps {
		list = append(list, cloneSweep(s.record))
	}
	slices.SortFunc(list, compareByCreation)
	return list, nil
}

// compareByCreation orders sweeps by time of creation, then id.
func compareByCreation(a, b *sweeps.Sweep) int {
	return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID))
}

// Sweep implements coordinator.Store. If several sweeps have the name, it returns the latest.
func (m *Mem) Sweep(nameOrID string) (*sweeps.Sweep, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if s := m.sweeps[sweeps.SweepID(nameOrID)]; s != nil {
		return cloneSweep(s.record), nil
	}
	var named *sweeps.Sweep
	for _, s := range m.sweeps {
		if s.record.Name == nameOrID && (named == nil || compareByCreation(s.record, named) > 0) {
			named = s.record
		}
	}
	if named == nil {
		return nil, fmt.Errorf("sweep %q: %w", nameOrID, sweeps.ErrNotFound)
	}
	return cloneSweep(named), nil
}

// Trials implements coordinator.Store.
func (m *Mem) Trials(id sweeps.SweepID, from int64, fn func(*sweeps.Trial) bool) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	s := m.sweeps[id]
	if s == nil {
		return nil
	}
	at, _ := slices.BinarySearch(s.order, from)
	s.forEachTrial(s.order[at:], fn)
	return nil
}

// Columns implements coordinator.Store. Its batches are small, so that tests get several of them.
func (m *Mem) Columns(id sweeps.SweepID, summaries func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)) (all []*columns.Batch, err error) {
	const batchRows = 3
	var b columns.Builder
	flush := func() {
		if b.Rows() > 0 && err == nil {
			var batch *columns.Batch
			batch, err = columns.OpenBytes(b.Batch())
			all = append(all, batch)
		}
	}
	readErr := m.Trials(id, 0, func(t *sweeps.Trial) bool {
		if t.State == sweeps.TrialRunning {
			t.Metrics, err = summaries(t.LatestAttempt())
		}
		b.Add(t)
		if b.Rows() == batchRows {
			flush()
		}
		return err == nil
	})
	flush()
	return all, errors.Join(readErr, err)
}

// Rows implements coordinator.Store.
func (m *Mem) Rows(id sweeps.SweepID, indices []int64) ([]*sweeps.Trial, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	out := make([]*sweeps.Trial, len(indices))
	for i, index := range indices {
		if s := m.sweeps[id]; s != nil && s.rows[index] != nil {
			out[i] = cloneTrial(s.rows[index])
		}
	}
	return out, nil
}

// ActiveTrials implements coordinator.Store.
func (m *Mem) ActiveTrials(id sweeps.SweepID, fn func(*sweeps.Trial) bool) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	s := m.sweeps[id]
	if s == nil {
		return nil
	}
	s.forEachTrial(slices.Sorted(maps.Keys(s.live)), fn)
	return nil
}

func (s *memSweep) forEachTrial(order []int64, fn func(*sweeps.Trial) bool) {
	for _, i := range order {
		if !fn(cloneTrial(s.rows[i])) {
			return
		}
	}
}

// TrialsWithCheckpoints implements coordinator.Store. It looks at every row.
func (m *Mem) TrialsWithCheckpoints(fn func(*sweeps.Trial) bool) error {
	list, err := m.Sweeps()
	if err != nil {
		return err
	}
	more := true
	for _, sw := range list {
		err := m.Trials(sw.ID, 0, func(t *sweeps.Trial) bool {
			if len(t.Checkpoints) > 0 {
				more = fn(t)
			}
			return more
		})
		if err != nil || !more {
			return err
		}
	}
	return nil
}

// FindTrial implements coordinator.Store. It looks at every row.
func (m *Mem) FindTrial(prefix string, limit int) ([]*sweeps.Trial, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var hits []*sweeps.Trial
	for _, s := range m.sweeps {
		for _, t := range s.rows {
			if strings.HasPrefix(string(t.ID), prefix) {
				hits = append(hits, t)
			}
		}
	}
	slices.SortFunc(hits, func(a, b *sweeps.Trial) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), compareByCreation(m.sweeps[b.Sweep].record, m.sweeps[a.Sweep].record), cmp.Compare(a.Index, b.Index))
	})
	hits = hits[:max(min(limit, len(hits)), 0)]
	for i, t := range hits {
		hits[i] = cloneTrial(t)
	}
	return hits, nil
}

// FindFinishedTrials implements coordinator.Store. It looks at every row.
func (m *Mem) FindFinishedTrials(ids []sweeps.TrialID, of map[sweeps.SweepID]bool) ([]*sweeps.Trial, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	best := map[sweeps.TrialID]*sweeps.Trial{}
	for id, s := range m.sweeps {
		if !of[id] {
			continue
		}
		for _, t := range s.rows {
			if t.State != sweeps.TrialFinished || t.Outcome.Class == sweeps.ClassStopped {
				continue
			}
			if b := best[t.ID]; b == nil || cmp.Or(cmp.Compare(t.Sweep, b.Sweep), cmp.Compare(t.Index, b.Index)) < 0 {
				best[t.ID] = t
			}
		}
	}
	out := make([]*sweeps.Trial, len(ids))
	for i, id := range ids {
		if t := best[id]; t != nil && id != "" {
			out[i] = cloneTrial(t)
		}
	}
	return out, nil
}

// ReusingSweeps implements coordinator.Store.
func (m *Mem) ReusingSweeps(id sweeps.SweepID) ([]sweeps.SweepID, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var list []sweeps.SweepID
	for other, s := range m.sweeps {
		for _, t := range s.rows {
			if t.ReusedFrom.Sweep == id && id != "" {
				list = append(list, other)
				break
			}
		}
	}
	return list, nil
}

// RemovedSweeps implements coordinator.Store.
func (m *Mem) RemovedSweeps() ([]sweeps.SweepID, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Collect(maps.Keys(m.removedSweeps)), nil
}

// Purge implements coordinator.Store.
func (m *Mem) Purge(id sweeps.SweepID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.removedSweeps, id)
	return nil
}

// Close implements coordinator.Store. The store can still be used.
func (m *Mem) Close() error { return nil }
