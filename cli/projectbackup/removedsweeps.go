package projectbackup

import (
	"slices"

	"swath/sweeps"
)

// RecordCoordinator notes the address that has accepted a sweep. Only that coordinator can tell that the sweep was removed.
func (s Store) RecordCoordinator(id sweeps.SweepID, address string) {
	s.update(id, func(m *manifest) { m.Coordinator = address })
}

// PruneRemovedSweeps drops the copies of unchanged files for the sweeps that another client has removed from a coordinator. It returns the
// directories in which copies remain.
func (s Store) PruneRemovedSweeps(address string, listSweeps func() ([]*sweeps.SweepStatus, error)) (dirs []string) {
	// The manifests are read first, so that the list has every sweep that is being submitted.
	accepted := slices.DeleteFunc(s.manifests(), func(m manifest) bool { return address == "" || m.Coordinator != address })
	if len(accepted) == 0 {
		return nil
	}
	list, err := listSweeps()
	if err != nil {
		return nil
	}
	for _, m := range accepted {
		if m.isElsewhere() || slices.ContainsFunc(list, func(st *sweeps.SweepStatus) bool { return st.ID == m.Sweep }) {
			continue
		}
		dir := s.backupDir(m.Sweep)
		s.update(m.Sweep, func(m *manifest) { m.prune(dir) })
		if s.Size(m.Sweep) > 0 {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
