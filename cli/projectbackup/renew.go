package projectbackup

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"swath/sweeps"
)

// Renew prepares the backup of a sweep that has stopped for more trials. It copies the files again whose copies were dropped, and those
// that the user has changed since the last trial. isInterrupted says that no coordinator runs the sweep, and listTrials visits its trials.
// Other sweeps do not count toward the limit, so that the sweep keeps the protection that it had.
func (s Store) Renew(ctx context.Context, sw *sweeps.Sweep, isInterrupted bool, listTrials func(visit func(*sweeps.Trial) bool) error) error {
	dir := s.backupDir(sw.ID)
	m, err := readManifest(dir)
	if err != nil || m.IsReleased || !hasStopped(sw, isInterrupted) {
		return nil // the sweep has no backup, has lost it when it was removed, or its trials are changing the files
	}
	stop, wasKilled := slices.MaxFunc([]time.Time{m.StartTime, m.StopTime}, time.Time.Compare), false
	err = listTrials(func(t *sweeps.Trial) bool {
		if t.Assigned.After(m.StopTime) { // the end of an earlier attempt may have been recorded much later
			stop = slices.MaxFunc([]time.Time{stop, t.Started, t.Ended}, time.Time.Compare)
			wasKilled = wasKilled || t.State == sweeps.TrialRunning
		}
		return true
	})
	if err != nil {
		return err
	}
	m.Project.WorkDir = cmp.Or(m.Project.WorkDir, m.Root)
	start := time.Now()
	candidates, _ := m.Project.findCandidates(m.Root, filepath.Dir(s.dir)) // the submission has named the gaps

	c, err := s.newCopier(ctx, m.Root, func(sweeps.SweepID) bool { return false })
	if err != nil {
		return err
	}
	defer c.close()
	pruneMu.Lock()
	defer pruneMu.Unlock()
	if m, err = readManifest(dir); err != nil { // a query may have pruned it meanwhile
		return err
	}
	if sw.State.Terminal() && !m.IsPruned && m.PrunedEnd != sw.Ended.UnixMilli() { // no query has seen this end yet
		m.pruneAtEnd(dir, sw)
	}
	m.IsPruned, m.RenewTime = false, time.Now()
	if err := m.write(dir); err != nil { // from now on, queries of other processes leave the new copies alone
		return err
	}
	copies, err := c.copyAll(ctx, &m, m.selectForRenewal(dir, candidates, stop))
	if err != nil {
		return err
	}
	others := s.manifests()
	for _, f := range copies {
		if err := placeFile(os.Rename, f.copyPath(c.dir), f.copyPath(dir)); err != nil {
			return err
		}
		mayHaveWritten := func(other manifest) bool {
			return other.Sweep != m.Sweep && other.Root == m.Root && other.wasRunningDuring(f.Version)
		}
		hasOldContent := f.Version.ModTime <= stop.UnixNano() // as after chmod
		f.MayBeFromTrial = f.IsFromRenewal && (wasKilled || hasOldContent || slices.ContainsFunc(others, mayHaveWritten))
		m.add(f)
	}
	m.StartTime, m.RenewTime = start, time.Now()
	return m.write(dir)
}

// add records a new copy, which replaces the entry of its slot.
func (m *manifest) add(f file) {
	m.Files = slices.DeleteFunc(m.Files, func(old file) bool { return old.Path == f.Path && old.Slot == f.Slot })
	for i, old := range m.Files {
		if old.Path == f.Path && f.IsFromRenewal && !f.MayBeFromTrial {
			m.Files[i].IsSuperseded = true
		}
	}
	m.Files = append(m.Files, f)
}

// RecordStop notes that a run has stopped the trials of a sweep, whose ends are recorded only when it resumes. If the run has neither taken nor
// renewed the backup since it began, it had no trials.
func (s Store) RecordStop(id sweeps.SweepID, began time.Time) {
	s.update(id, func(m *manifest) {
		if m.StartTime.After(began) {
			m.StopTime = time.Now()
		}
	})
}

// hasStopped reports whether no trial of a sweep is changing files.
func hasStopped(sw *sweeps.Sweep, isInterrupted bool) bool {
	return isInterrupted || (sw.State != sweeps.SweepRunning && sw.Counts.Running == 0)
}

// selectForRenewal returns the candidates that need a new copy, each with a slot that has no copy of its path.
func (m *manifest) selectForRenewal(dir string, candidates []candidate, stop time.Time) (selected []candidate) {
	entries := map[string][]file{}
	for _, f := range m.Files {
		entries[f.Path] = append(entries[f.Path], f)
	}
	for _, c := range candidates {
		digest, isCredentials := m.Credentials[c.Path]
		lacksCopy, hasCurrentCopy := isCredentials && digest == "", false
		c.Slot = len(entries[c.Path])
		for _, f := range entries[c.Path] {
			if !f.hasCopy(dir) {
				lacksCopy, c.Slot = true, f.Slot
			} else if f.Version == c.Version {
				hasCurrentCopy = true
			}
		}
		c.IsFromRenewal = c.Version.ChangeTime > stop.UnixNano()
		if !hasCurrentCopy && (lacksCopy || c.IsFromRenewal) {
			selected = append(selected, c)
		}
	}
	return selected
}

// EndRenewal lets the next query drop the copies of [Store.Renew], because the sweep got no trials after all.
func (s Store) EndRenewal(id sweeps.SweepID) {
	s.update(id, func(m *manifest) { m.RenewTime = time.Time{} }) // otherwise, the renewal expires
}
