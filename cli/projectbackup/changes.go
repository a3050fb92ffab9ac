package projectbackup

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/sweeps"
)

// pruneMu lets a query wait for the comparison that the end of a sweep has started. Comparisons of several processes only repeat work.
var pruneMu sync.Mutex

// ReportAndPrune adds the note about replaced files to a status, and withdraws the warnings about lost models that have a copy. If the sweep has
// ended, it first drops the copies of unchanged files. isInterrupted says that no coordinator runs the sweep.
func (s Store) ReportAndPrune(st *sweeps.SweepStatus, isInterrupted bool) {
	isIdle := hasStopped(st.Sweep, isInterrupted) // otherwise, comparing would slow down the trials
	if !isIdle && !st.AllWarnings.Has(sweeps.WarnReplacedModel) {
		return
	}
	dir := s.backupDir(st.ID)
	pruneMu.Lock()
	defer pruneMu.Unlock()
	m, err := readManifest(dir)
	if err != nil || m.isElsewhere() {
		return
	}
	isAboutToResume := st.Sweep.Ended.UnixMilli() == m.PrunedEnd && time.Since(m.RenewTime) < time.Minute // the status predates the request
	hasEnded := st.State.Terminal() && !isAboutToResume
	if hasEnded && !m.IsPruned {
		m.pruneAtEnd(dir, st.Sweep)
		_ = m.write(dir) // the next query tries again
	}
	for i, f := range m.Files {
		if f.HasLateChange && m.isNamedByWorker(st, f) {
			m.Files[i].HasLateChange = false
			_ = m.write(dir) // likewise
		}
	}
	var safe, changed []file
	hasIntactCopy := false
	for _, f := range m.Files {
		switch {
		case !f.hasCopy(dir):
			if !m.isRestored(f) {
				continue
			}
		case !isIdle: // the files are still changing
		default:
			if _, isIntact := m.compare(dir, f); isIntact {
				hasIntactCopy = true
			} else if !f.HasLateChange {
				changed = append(changed, f)
			}
		}
		safe = append(safe, f)
	}
	// The user has restored a file. Another sweep may have copied the wrong version before, and may replace the file again.
	if hasEnded && hasIntactCopy && !s.hasUnendedSweep(m.Root) {
		m.prune(dir)
		_ = m.write(dir) // likewise
	}
	st.AllWarnings = slices.DeleteFunc(slices.Clone(st.AllWarnings), func(w sweeps.Warning) bool {
		return w.Kind == sweeps.WarnReplacedModel && m.hasCopiesOfModels(w, st.WorkDir, safe)
	})
	if note, hasChanges := m.describeChanges(dir, changed); hasChanges {
		st.AllWarnings.Add(note)
	}
	if isIdle {
		m.reportCredentials(&st.AllWarnings)
	}
}

// isElsewhere reports whether the project is on another machine. Machines may share the home, but not the project.
func (m *manifest) isElsewhere() bool {
	return m.Machine != fileio.MachineName() && !fileio.IsDir(m.Root)
}

func (s Store) hasUnendedSweep(root string) bool {
	return slices.ContainsFunc(s.manifests(), func(m manifest) bool { return m.Root == root && !m.IsPruned })
}

// isRestored reports whether a file was written again with its earlier content, and is unchanged since.
func (m *manifest) isRestored(f file) bool {
	if f.RestoredVersion == (version{}) {
		return false
	}
	info, err := os.Stat(pathIn(m.Root, f.Path))
	return err == nil && versionOf(info) == f.RestoredVersion
}

// pruneAtEnd prunes a backup for the first time since its sweep has ended, which a client may learn days later.
func (m *manifest) pruneAtEnd(dir string, sw *sweeps.Sweep) {
	m.PrunedEnd = sw.Ended.UnixMilli()
	m.RanInPlace = sw.State == sweeps.SweepFinished && sw.Code.Digest == "" // a sweep may lie idle for days before it is cancelled
	m.prune(dir)
	for i, f := range m.Files {
		if !f.IsDropped && m.wasChangedAfter(f, sw.Ended) {
			m.Files[i].HasLateChange = true
		}
	}
	for name := range m.Credentials {
		if !m.hasReplacedCredentials(name) || m.wasChangedAfter(file{Path: name}, sw.Ended) {
			m.Credentials[name] = ""
		}
	}
}

// wasChangedAfter reports whether a file's last change came after the end of a sweep. Of a deletion, its directory tells only the latest
// possible time, which counts only if the trials ran elsewhere.
func (m *manifest) wasChangedAfter(f file, end time.Time) bool {
	path := pathIn(m.Root, f.Path)
	info, err := os.Stat(path)
	for err != nil && m.Project.RunsInSnapshot && path != m.Root {
		path = filepath.Dir(path)
		info, err = os.Stat(path)
	}
	if err != nil {
		return false
	}
	// A worker that removes its hard link to the file after the end also sets the change time.
	wasWrittenDuringSweep := info.ModTime().UnixNano() > f.Version.ModTime && !info.ModTime().After(end)
	changed := time.Unix(0, chunk.ChangeTime(info))
	return !wasWrittenDuringSweep && changed.After(end) && changed.Before(time.Now()) // a file server's clock may be ahead
}

// prune drops the copies of intact files, and the directories that become empty.
func (m *manifest) prune(dir string) {
	isKept := map[string]bool{}
	for i, f := range m.Files {
		if f.IsDropped {
			continue
		}
		current, isIntact := m.compare(dir, f)
		wouldBeRestoredOver := f.MayBeFromTrial && isKept[f.Path] // it may be the user's after all
		if !isIntact || wouldBeRestoredOver {
			isKept[f.Path] = true
			continue
		}
		m.Files[i].IsDropped = true
		if current != f.Version {
			m.Files[i].RestoredVersion = current
		}
		for path := f.copyPath(dir); path != dir && os.Remove(path) == nil; {
			path = filepath.Dir(path)
		}
	}
	m.IsPruned = true
}

// compare reports whether a file still begins with the whole content of its copy, as an unchanged file and an appended log do.
func (m *manifest) compare(dir string, f file) (current version, isIntact bool) {
	path := pathIn(m.Root, f.Path)
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() < f.Version.Size {
		return current, false
	}
	current = versionOf(info)
	return current, (current == f.Version && !f.IsRecent) || hasPrefix(path, f.copyPath(dir))
}

func hasPrefix(path, prefixPath string) bool {
	prefix, err := os.Open(prefixPath)
	if err != nil {
		return false
	}
	defer func() { _ = prefix.Close() }() // opened for reading
	whole, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = whole.Close() }() // opened for reading
	want, got := make([]byte, 64<<10), make([]byte, 64<<10)
	for {
		n, err := prefix.Read(want)
		if err != nil {
			return errors.Is(err, io.EOF)
		}
		if _, err := io.ReadFull(whole, got[:n]); err != nil || !bytes.Equal(want[:n], got[:n]) {
			return false
		}
	}
}

// hasCopiesOfModels reports whether all models that a worker's warning calls lost have a copy.
func (m *manifest) hasCopiesOfModels(w sweeps.Warning, workDir string, copies []file) bool {
	lacksCopy := func(name string) bool {
		return !slices.ContainsFunc(copies, func(f file) bool { return m.nameInWarnings(workDir, f) == name })
	}
	return len(w.Paths) > 0 && !slices.ContainsFunc(w.Paths, lacksCopy) && (m.HasAllModels || !w.HasMorePaths)
}

// isNamedByWorker reports whether a worker has seen a trial replace or delete a file.
func (m *manifest) isNamedByWorker(st *sweeps.SweepStatus, f file) bool {
	return slices.ContainsFunc(st.AllWarnings, func(w sweeps.Warning) bool {
		return w.Kind == sweeps.WarnReplacedModel && slices.Contains(w.Paths, m.nameInWarnings(st.WorkDir, f))
	})
}

// nameInWarnings returns a file's path as [sweeps.Warning.Paths] has it.
func (m *manifest) nameInWarnings(workDir string, f file) string {
	name, _ := filepath.Rel(workDir, pathIn(m.Root, f.Path)) // without a name, nothing matches
	return strings.ToValidUTF8(filepath.ToSlash(name), "?")
}
