package projectbackup

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// PruneRemovedSweeps drops the copies of unchanged files for the sweeps that another client has removed, and returns a note for each that keeps
// other copies. isRemoved also learns whether the backup was pruned before.
func (s Store) PruneRemovedSweeps(isRemoved func(id sweeps.SweepID, isPruned bool) bool) (notes sweeps.Warnings) {
	for _, m := range s.manifests() {
		dir := s.backupDir(m.Sweep)
		hasCopy := func(f file) bool { return f.hasCopy(dir) }
		if m.isElsewhere() || !slices.ContainsFunc(m.Files, hasCopy) || !isRemoved(m.Sweep, m.IsPruned) {
			continue
		}
		s.update(m.Sweep, func(m *manifest) {
			m.prune(dir)
			changed := slices.DeleteFunc(slices.Clone(m.Files), func(f file) bool { return !hasCopy(f) || f.HasLateChange })
			if note, hasChanges := m.describeChanges(dir, changed); hasChanges {
				note.Problem = fmt.Sprintf("a sweep of yours in %s was removed; %s", m.Root, note.Problem)
				note.Fix += "\nif you need none of them, delete " + dir
				notes = append(notes, note)
			}
		})
	}
	return notes
}
