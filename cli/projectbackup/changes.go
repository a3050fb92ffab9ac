package projectbackup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
)

// pruneMu lets a query wait for the comparison that the end of a sweep has started. Comparisons of several processes only repeat work.
var pruneMu sync.Mutex

// Annotate adds the note about replaced files to a status, and withdraws the warnings about lost models that have a copy. If the sweep has
// ended, it first drops the copies of unchanged files. isInterrupted says that no coordinator runs the sweep.
func (s Store) Annotate(st *sweeps.SweepStatus, isInterrupted bool) {
	isIdle := isInterrupted || (st.State != sweeps.SweepRunning && st.Counts.Running == 0) // otherwise, comparing would slow down the trials
	if !isIdle && !st.AllWarnings.Has(sweeps.WarnReplacedModel) {
		return
	}
	dir := s.backupDir(st.ID)
	pruneMu.Lock()
	defer pruneMu.Unlock()
	m, err := readManifest(dir)
	isElsewhere := m.Machine != fileio.MachineName() && !fileio.IsDir(m.Root) // machines may share the home, but not the project
	if err != nil || isElsewhere {
		return
	}
	isAboutToResume := st.Sweep.Ended.UnixMilli() == m.PrunedEnd && time.Since(m.RenewTime) < time.Minute // the status predates the request
	hasEnded := st.State.Terminal() && !isAboutToResume
	if hasEnded && !m.IsPruned {
		m.PrunedEnd = st.Sweep.Ended.UnixMilli()
		_ = m.prune(dir) // the next query tries again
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
			} else {
				changed = append(changed, f)
			}
		}
		safe = append(safe, f)
	}
	// The user has restored a file. Another sweep may have copied the wrong version before, and may replace the file again.
	if hasEnded && hasIntactCopy && !s.hasUnendedSweep(m.Root) {
		_ = m.prune(dir) // likewise
	}
	st.AllWarnings = slices.DeleteFunc(slices.Clone(st.AllWarnings), func(w sweeps.Warning) bool {
		return w.Kind == sweeps.WarnReplacedModel && m.hasCopiesOfModels(w.Problem, st.WorkDir, safe)
	})
	if len(changed) > 0 {
		st.AllWarnings.Add(m.describeChanges(dir, changed))
	}
}

func (s Store) hasUnendedSweep(root string) bool {
	return slices.ContainsFunc(s.unprunedManifests(), func(m manifest) bool { return m.Root == root })
}

// isRestored reports whether a file was written again with its earlier content, and is unchanged since.
func (m *manifest) isRestored(f file) bool {
	if f.RestoredVersion == (version{}) {
		return false
	}
	info, err := os.Stat(filepath.Join(m.Root, f.Path))
	return err == nil && versionOf(info) == f.RestoredVersion
}

// prune drops the copies of intact files, and the directories that become empty.
func (m *manifest) prune(dir string) error {
	for i, f := range m.Files {
		if f.IsDropped {
			continue
		}
		current, isIntact := m.compare(dir, f)
		if !isIntact {
			continue
		}
		m.Files[i].IsDropped = true
		if current != f.Version {
			m.Files[i].RestoredVersion = current
		}
		for path := copyPath(dir, f.Path); path != dir && os.Remove(path) == nil; {
			path = filepath.Dir(path)
		}
	}
	m.IsPruned = true
	return m.write(dir)
}

// compare reports whether a file still begins with the whole content of its copy, as an unchanged file and an appended log do.
func (m *manifest) compare(dir string, f file) (current version, isIntact bool) {
	path := filepath.Join(m.Root, f.Path)
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() < f.Version.Size {
		return current, false
	}
	current = versionOf(info)
	return current, (current == f.Version && !f.IsRecent) || hasPrefix(path, copyPath(dir, f.Path))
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

var moreModels = lazyregexp.New(`, \d+ more$`)

// hasCopiesOfModels reports whether all models that a worker's warning calls lost have a copy. Workers of all releases know nothing of
// the backup, and send only text.
func (m *manifest) hasCopiesOfModels(warning, workDir string, copies []file) bool {
	for _, f := range copies {
		name, _ := filepath.Rel(workDir, filepath.Join(m.Root, f.Path)) // without a name, nothing matches
		for _, separator := range []string{": ", ", "} {
			warning = strings.Replace(warning, separator+strings.ToValidUTF8(filepath.ToSlash(name), "?")+" was ", separator, 1)
		}
	}
	return !strings.Contains(warning, " was ") && (m.HasAllModels || !moreModels().MatchString(warning))
}

func (m *manifest) describeChanges(dir string, changed []file) sweeps.Warning {
	const maxListed = 6
	var names []string
	var size int64
	for _, f := range changed {
		names = append(names, f.Path)
		size += f.Version.Size
	}
	problem := fmt.Sprintf("since the sweep began, a trial or you replaced or deleted %s in the project (%s); the versions from before the sweep (%s) are in %s",
		plural.Count(len(names), "file"), plural.JoinAtMost(names, maxListed), bytesize.Format(size), copyPath(dir, ""))

	original := filepath.Join(m.Root, names[0])
	restore := shell.Quote("cp", "-p", copyPath(dir, names[0]), original)
	if !fileio.IsDir(filepath.Dir(original)) {
		restore = shell.Quote("mkdir", "-p", filepath.Dir(original)) + " && " + restore
	}
	fix := fmt.Sprintf("to restore a file, copy it back: `%s`", restore)
	if len(names) > 1 && m.IsPruned { // before, the directory also has the beginnings of logs that have grown
		fix += fmt.Sprintf("\nto restore all of them, even those that you edited: `%s`", shell.Quote("cp", "-R", copyPath(dir, "")+"/.", m.Root))
	}
	return sweeps.Warning{
		Kind: sweeps.WarnReplacedFiles, Trial: sweeps.WholeSweep,
		Problem: strings.ToValidUTF8(problem, "?"), Fix: strings.ToValidUTF8(fix, "?"),
	}
}
