package projectbackup

import (
	"cmp"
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
	for _, other := range s.manifests() {
		if other.IsPruned {
			continue
		}
		sharesLimit := isActive(other.Sweep) // an abandoned sweep must not take the place of new ones
		for _, f := range other.Files {
			key := sharedFile{pathIn(other.Root, f.Path), f.Version}
			c.shared[key] = f.copyPath(s.backupDir(other.Sweep))
			if sharesLimit && !f.IsClone && !isCounted[key] {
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

// copyAll copies the candidates that fit, except credentials, and tries to clone the other models. It notes the credentials in the manifest, and
// whether a model is left out.
func (c *copier) copyAll(ctx context.Context, m *manifest, candidates []candidate) (copies []file, err error) {
	countByType := map[string]int{}
	for _, f := range candidates {
		extension, isCopied := filepath.Ext(f.Path), false
		hasRoom := len(copies) < maxFiles && countByType[extension] < maxFilesOfType
		if hasRoom && code.LooksLikeCredentials(pathIn(c.root, f.Path)) {
			m.recordCredentials(f.Path)
		} else if hasRoom {
			if isCopied, err = c.copy(ctx, f.file); err != nil {
				return nil, err
			}
			if !isCopied && f.priority <= hiddenModel {
				f.IsClone = placeFile(fileio.Clone, pathIn(c.root, f.Path), f.copyPath(c.dir)) == nil
			}
		}
		if isCopied || f.IsClone {
			countByType[extension]++
			copies = append(copies, f.file)
		} else if f.priority <= hiddenModel {
			m.HasAllModels = false
		}
	}
	return copies, nil
}

// copy copies a file, unless it is too large or cannot be read.
func (c *copier) copy(ctx context.Context, f file) (isCopied bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	from, to := pathIn(c.root, f.Path), f.copyPath(c.dir)
	target, isLarge := sharedFile{from, f.Version}, f.Version.Size > c.limit/100
	if isLarge { // a link in the project may lead to a destination; for small files, looking costs more than a second copy
		target.path = fileio.ResolveLinks(from)
	}
	if other := cmp.Or(c.shared[sharedFile{from, f.Version}], c.shared[target]); other != "" && placeFile(os.Link, other, to) == nil {
		return true, nil
	}
	room := c.limit - c.used
	if isLarge {
		room -= c.limit / 10 // for the small results that follow
	}
	if f.Version.Size > room || !isReadable(from) {
		return false, nil
	}
	err = placeFile(func(from, to string) error { return fileio.CopyFile(from, to, false) }, from, to)
	if err != nil && !fileio.Exists(from) { // it was deleted meanwhile
		return false, nil
	}
	c.used, c.shared[target] = c.used+f.Version.Size, to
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
