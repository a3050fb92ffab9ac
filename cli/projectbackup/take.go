package projectbackup

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// Take backs up a project for a new sweep. isActive reports whether another sweep is waiting or running. After an error, the backup uses
// no space.
func (s Store) Take(ctx context.Context, id sweeps.SweepID, p Project, isActive func(sweeps.SweepID) bool) (Gaps, error) {
	m := manifest{Sweep: id, Root: p.root(), Machine: fileio.MachineName(), Project: p, StartTime: time.Now()}
	candidates, gaps := p.findCandidates(m.Root, filepath.Dir(s.dir))
	m.HasAllModels = len(gaps.Models) == 0
	if len(candidates) == 0 {
		if fileio.IsDir(filepath.Dir(s.dir)) { // only a renewal needs the manifest, which is no reason to create a home
			_, _ = s.create(ctx, m, nil, isActive)
		}
		return gaps, nil
	}
	copies, err := s.create(ctx, m, candidates, isActive)
	isCopied := map[string]bool{}
	for _, f := range copies {
		isCopied[f.Path] = true
	}
	var unprotected []string
	manifests := sync.OnceValue(s.manifests) // most submissions have no gap
	for _, c := range candidates {
		if c.priority >= hiddenModel || isCopied[c.Path] {
			continue
		}
		unprotected = append(unprotected, c.Path)
		mayHaveWritten := func(other manifest) bool { return other.Root == m.Root && other.wasRunningDuring(c.Version) }
		if c.isAtDestination() && !slices.ContainsFunc(manifests(), mayHaveWritten) {
			gaps.AtDestinations = append(gaps.AtDestinations, pathIn(m.Root, c.Path))
		}
	}
	gaps.Models = append(unprotected, gaps.Models...)
	return gaps, err
}

// create makes a backup of the candidates that fit, and returns them.
func (s Store) create(ctx context.Context, m manifest, candidates []candidate, isActive func(sweeps.SweepID) bool) ([]file, error) {
	c, err := s.newCopier(ctx, m.Root, isActive)
	if err != nil {
		return nil, err
	}
	defer c.close()
	if !m.Project.IsFinalModel {
		candidates = s.withoutLeftovers(m, candidates)
	}
	if m.Files, err = c.copyAll(ctx, &m, candidates); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return nil, err
	}
	if err := m.write(c.dir); err != nil {
		return nil, err
	}
	if err := os.Rename(c.dir, s.backupDir(m.Sweep)); err != nil {
		return nil, err
	}
	return m.Files, nil
}

// withoutLeftovers omits the files that were last written during an earlier search of the same command, if an earlier sweep keeps the user's
// version of them. Otherwise, every sweep would leave another copy of a file that each trial rewrites. If the user wrote such a file, and not
// the script, the new trials leave it alone too. It never omits a model.
func (s Store) withoutLeftovers(m manifest, candidates []candidate) []candidate {
	earlier := slices.DeleteFunc(s.manifests(), func(other manifest) bool { return other.Root != m.Root || !other.IsPruned })
	isKept := map[string]bool{}
	for _, other := range earlier {
		for _, f := range other.Files {
			if !f.HasLateChange && f.hasCopy(s.backupDir(other.Sweep)) {
				isKept[f.Path] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(candidates), func(c candidate) bool {
		if c.priority < otherFile || !isKept[c.Path] {
			return false
		}
		isLeftover := false
		for _, other := range earlier {
			if !other.wasRunningDuring(c.Version) {
				continue
			}
			if other.Project.IsFinalModel {
				return false
			}
			hasSameCommand := other.Project.WorkDir == m.Project.WorkDir && slices.Equal(other.Project.Command, m.Project.Command)
			isLeftover = isLeftover || (other.RanInPlace && hasSameCommand)
		}
		return isLeftover
	})
}

// wasRunningDuring reports whether a version was written since the last start of a sweep, and before it was known to have stopped.
func (m *manifest) wasRunningDuring(v version) bool {
	end := time.Now()
	if m.IsPruned {
		end = time.UnixMilli(m.PrunedEnd + 1)
	} else if m.StopTime.After(m.StartTime) {
		end = m.StopTime
	}
	first, last := time.Unix(0, min(v.ModTime, v.ChangeTime)), time.Unix(0, max(v.ModTime, v.ChangeTime))
	return !m.StartTime.IsZero() && first.After(m.StartTime) && last.Before(end)
}
