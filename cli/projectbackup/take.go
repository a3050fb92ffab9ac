package projectbackup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/internal/retry"
	"swath/sweeps"
	"swath/worker/code"
)

const (
	// maxSize bounds the backups of all waiting and running sweeps together, in bytes. They also get at most a tenth of the free space.
	maxSize = 1 << 30
	// maxFiles bounds the time of a backup. maxFilesOfType keeps a dataset with many small directories from taking the place of results.
	maxFiles, maxFilesOfType = 2000, 500
)

// Take backs up a project for a new sweep, and returns the models that are neither backed up nor hidden from the trials. isActive reports
// whether another sweep is waiting or running. After an error, the backup uses no space.
func (s Store) Take(ctx context.Context, id sweeps.SweepID, p Project, isActive func(sweeps.SweepID) bool) (unprotected []string, err error) {
	m := manifest{Sweep: id, Root: code.RepositoryOf(p.WorkDir), Machine: fileio.MachineName()}
	candidates, olderModels := p.findCandidates(m.Root, filepath.Dir(s.dir))
	m.HasAllModels = len(olderModels) == 0
	if len(candidates) > 0 {
		m.Files, err = s.copyCandidates(ctx, m, candidates, isActive)
	}
	isCopied := map[file]bool{}
	for _, f := range m.Files {
		isCopied[f] = true
	}
	for _, c := range candidates {
		if c.priority == visibleModel && !isCopied[c.file] {
			unprotected = append(unprotected, c.Path)
		}
	}
	return append(unprotected, olderModels...), err
}

// copyCandidates makes a backup of the candidates that fit, and returns them.
func (s Store) copyCandidates(ctx context.Context, m manifest, candidates []candidate, isActive func(sweeps.SweepID) bool) ([]file, error) {
	c, err := s.newCopier(ctx, m.Root, isActive)
	if err != nil {
		return nil, err
	}
	defer c.close()
	countByType := map[string]int{}
	for _, f := range candidates {
		extension, isCopied := filepath.Ext(f.Path), false
		if len(m.Files) < maxFiles && countByType[extension] < maxFilesOfType {
			if isCopied, err = c.copy(ctx, f.file); err != nil {
				return nil, err
			}
		}
		if isCopied {
			countByType[extension]++
			m.Files = append(m.Files, f.file)
		} else if f.priority <= hiddenModel {
			m.HasAllModels = false
		}
	}
	if len(m.Files) == 0 {
		return nil, nil
	}
	if err := m.write(c.dir); err != nil {
		return nil, err
	}
	if err := os.Rename(c.dir, s.backupDir(m.Sweep)); err != nil {
		return nil, err
	}
	return m.Files, nil
}

// Renew copies the files again whose copies were dropped at the end of a sweep, because more of its trials are about to run.
// Other sweeps do not count toward its limit, so that it keeps the protection that the sweep had.
func (s Store) Renew(ctx context.Context, id sweeps.SweepID) error {
	dir := s.backupDir(id)
	if m, err := readManifest(dir); err != nil || !m.IsPruned {
		return nil // the sweep has no backup, or still has all copies
	}
	c, err := s.newCopier(ctx, "", func(sweeps.SweepID) bool { return false })
	if err != nil {
		return err
	}
	defer c.close()
	pruneMu.Lock()
	defer pruneMu.Unlock()
	m, err := readManifest(dir)
	if err != nil {
		return err
	}
	c.root = m.Root
	m.IsPruned, m.RenewTime = false, time.Now()
	if err := m.write(dir); err != nil { // from now on, queries of other processes leave the new copies alone
		return err
	}
	for i, f := range m.Files {
		info, err := os.Stat(filepath.Join(m.Root, f.Path))
		if err != nil || !info.Mode().IsRegular() || f.hasCopy(dir) {
			continue
		}
		current := newFile(f.Path, info)
		isCopied, err := c.copy(ctx, current)
		if isCopied {
			m.Files[i] = current
			err = placeFile(os.Rename, copyPath(c.dir, f.Path), copyPath(dir, f.Path))
		}
		if err != nil {
			return errors.Join(err, m.prune(dir))
		}
	}
	m.RenewTime = time.Now()
	return m.write(dir)
}

// EndRenewal lets the next query drop the copies of [Store.Renew], because the sweep got no trials after all.
func (s Store) EndRenewal(id sweeps.SweepID) {
	pruneMu.Lock()
	defer pruneMu.Unlock()
	if m, err := readManifest(s.backupDir(id)); err == nil && !m.IsPruned {
		m.RenewTime = time.Time{}
		_ = m.write(s.backupDir(id)) // otherwise, the renewal expires
	}
}

// copier fills a temporary directory. Only one exists at a time in a home, so it can remove what a killed process has left.
type copier struct {
	root, dir   string
	lock        *os.File
	shared      map[sharedFile]string // the copies that other backups have
	limit, used int64
}

type sharedFile struct {
	path    string // absolute
	version version
}

func (s Store) newCopier(ctx context.Context, root string, isActive func(sweeps.SweepID) bool) (*copier, error) {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(filepath.Join(s.dir, ".lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for errors.Is(fileio.TryLock(lock), fileio.ErrLocked) { // a file system without locks gives another error, and still gets a backup
		if !retry.Wait(ctx, 50*time.Millisecond) {
			return nil, errors.Join(ctx.Err(), lock.Close())
		}
	}
	c := &copier{root: root, dir: filepath.Join(s.dir, ".partial"), lock: lock, shared: map[sharedFile]string{}, limit: maxSize}
	if err := fileio.RemoveTree(c.dir); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	isCounted := map[sharedFile]bool{}
	for _, other := range s.unprunedManifests() {
		sharesLimit := isActive(other.Sweep) // an abandoned sweep must not take the place of new ones
		for _, f := range other.Files {
			key := sharedFile{filepath.Join(other.Root, f.Path), f.Version}
			c.shared[key] = copyPath(s.backupDir(other.Sweep), f.Path)
			if sharesLimit && !isCounted[key] {
				isCounted[key] = true
				c.used += f.Version.Size
			}
		}
	}
	if free, _, isKnown := fileio.DiskSpace(s.dir); isKnown {
		c.limit = min(c.limit, (free+c.used)/10)
	}
	return c, nil
}

func (c *copier) close() {
	_ = fileio.RemoveTree(c.dir) // the next copier tries again
	_ = c.lock.Close()           // nothing was written to it
}

// copy copies a file, unless it is too large or cannot be read.
func (c *copier) copy(ctx context.Context, f file) (isCopied bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	from, to := filepath.Join(c.root, f.Path), copyPath(c.dir, f.Path)
	if other := c.shared[sharedFile{from, f.Version}]; other != "" && placeFile(os.Link, other, to) == nil {
		return true, nil
	}
	room := c.limit - c.used
	if isLarge := f.Version.Size > c.limit/100; isLarge {
		room -= c.limit / 10 // for the small results that follow
	}
	if f.Version.Size > room || !isReadable(from) {
		return false, nil
	}
	err = placeFile(func(from, to string) error { return fileio.CopyFile(from, to, false) }, from, to)
	if err != nil && !fileio.Exists(from) { // it was deleted meanwhile
		return false, nil
	}
	c.used += f.Version.Size
	return err == nil, err
}

// placeFile creates a file, and its directory if necessary.
func placeFile(create func(from, to string) error, from, to string) error {
	if err := create(from, to); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return create(from, to)
}

func isReadable(path string) bool {
	f, err := os.Open(path)
	return err == nil && f.Close() == nil
}
