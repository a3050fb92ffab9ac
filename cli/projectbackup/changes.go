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

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
)

// pruneMu lets a query wait for the comparison that the end of a sweep has started. Comparisons of several processes only repeat work.
var pruneMu sync.Mutex

// Annotate adds the note about replaced files to a status, and withdraws the warnings about lost models that have a copy. If the sweep has
// ended, it first drops the copies of unchanged files. isIdle says that no trial is running, so that the files are worth comparing.
func (s Store) Annotate(st *sweeps.SweepStatus, isIdle bool) {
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
	if st.State.Terminal() && !m.IsPruned && !isAboutToResume {
		m.PrunedEnd = st.Sweep.Ended.UnixMilli()
		_ = m.prune(dir) // the next query tries again
	}
	copies := slices.DeleteFunc(m.Files, func(f file) bool { return !fileio.Exists(copyPath(dir, f.Path)) })
	st.AllWarnings = slices.DeleteFunc(slices.Clone(st.AllWarnings), func(w sweeps.Warning) bool {
		return w.Kind == sweeps.WarnReplacedModel && m.hasCopiesOfModels(w.Problem, st.WorkDir, copies)
	})
	if !isIdle {
		return
	}
	if changed := slices.DeleteFunc(copies, func(f file) bool { return m.isIntact(dir, f) }); len(changed) > 0 {
		st.AllWarnings.Add(m.describeChanges(dir, st.Name, changed))
	}
}

// prune drops the copies of intact files, and the directories that become empty.
func (m *manifest) prune(dir string) error {
	for _, f := range m.Files {
		if !m.isIntact(dir, f) {
			continue
		}
		for path := copyPath(dir, f.Path); path != dir && os.Remove(path) == nil; {
			path = filepath.Dir(path)
		}
	}
	m.IsPruned = true
	return m.write(dir)
}

// isIntact reports whether a file still begins with the whole content of its copy, as an unchanged file and an appended log do.
func (m *manifest) isIntact(dir string, f file) bool {
	path := filepath.Join(m.Root, f.Path)
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() < f.Version.Size {
		return false
	}
	return (versionOf(info) == f.Version && !f.IsRecent) || hasPrefix(path, copyPath(dir, f.Path))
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
		warning = strings.Replace(warning, " "+filepath.ToSlash(name)+" was ", " ", 1)
	}
	return !strings.Contains(warning, " was ") && (m.HasAllModels || !moreModels().MatchString(warning))
}

func (m *manifest) describeChanges(dir, sweep string, changed []file) sweeps.Warning {
	const maxListed = 6
	var names []string
	for _, f := range changed {
		names = append(names, f.Path)
	}
	original := filepath.Join(m.Root, names[0])
	restore := shell.Quote("cp", "-p", copyPath(dir, names[0]), original)
	if !fileio.IsDir(filepath.Dir(original)) {
		restore = shell.Quote("mkdir", "-p", filepath.Dir(original)) + " && " + restore
	}
	problem := fmt.Sprintf("since the sweep began, a trial or you replaced or deleted %s in the project (%s); the earlier versions are in %s",
		plural.Count(len(names), "file"), plural.JoinAtMost(names, maxListed), copyPath(dir, ""))
	fix := fmt.Sprintf("to restore a file, copy it back: `%s`\n`swath rm %s` deletes these copies with the sweep", restore, shell.Quote(sweep))
	return sweeps.Warning{
		Kind: sweeps.WarnReplacedFiles, Trial: sweeps.WholeSweep,
		Problem: strings.ToValidUTF8(problem, "?"), Fix: strings.ToValidUTF8(fix, "?"),
	}
}
