package projectbackup

import (
	"fmt"
	"slices"

	"swath/internal/bytesize"
	"swath/internal/plural"
	"swath/sweeps"
)

// Release deletes the backup of a sweep that is removed, except the only copies of replaced files.
func (s Store) Release(id sweeps.SweepID) error {
	isEmpty := false // unless the manifest says so
	s.update(id, func(m *manifest) {
		if !m.isElsewhere() {
			m.prune(s.backupDir(id))
		}
		m.IsReleased, m.Project = true, Project{} // the command may have a secret
		isEmpty = m.copiedNames(s.backupDir(id)) == nil
	})
	if isEmpty {
		return s.Remove(id)
	}
	return nil
}

// DescribeKeptCopies says which copies [Store.Release] has kept, and where; empty for none.
func (s Store) DescribeKeptCopies(id sweeps.SweepID) string {
	m, _ := readManifest(s.backupDir(id)) // without a backup, there are none
	names := m.copiedNames(s.backupDir(id))
	if names == nil {
		return ""
	}
	return fmt.Sprintf("the only earlier versions of %s (%s) stay in %s\nhint: if you do not need them, delete that directory",
		plural.JoinAtMost(names, maxListed), bytesize.Format(s.Size(id)), s.backupDir(id))
}

// copiedNames returns the names of the files that have a copy.
func (m *manifest) copiedNames(dir string) (names []string) {
	for _, f := range m.Files {
		if f.hasCopy(dir) && !slices.Contains(names, f.Path) {
			names = append(names, f.Path)
		}
	}
	return names
}

// PruneRemovedSweeps drops the copies of unchanged files for the sweeps that another client has removed, and returns a note for each that keeps
// other copies. isRemoved also learns whether the backup was pruned before.
func (s Store) PruneRemovedSweeps(isRemoved func(id sweeps.SweepID, isPruned bool) bool) (notes sweeps.Warnings) {
	for _, m := range s.manifests() {
		dir := s.backupDir(m.Sweep)
		hasCopy := func(f file) bool { return f.hasCopy(dir) }
		if m.IsReleased || m.isElsewhere() || !slices.ContainsFunc(m.Files, hasCopy) || !isRemoved(m.Sweep, m.IsPruned) {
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
