package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/internal/memo"
	"swath/sweeps"
	"swath/worker/bundle"
	"swath/worker/upload"
)

// dirCache holds the fetched copies of program directories and data, and the environments that were set up
// for programs. The agents of a home share the cache:
//
//	<home>/code/<digest>/tree     a copy, in which all trials of its sweeps run
//	<home>/code/setup-<key>/venv  the environment that a setup made
//	                        done  the setup has succeeded
//	                        setup/ what it printed
//	<home>/code/program-<digest>   the archive that a copy is made of
//	`<home>/code/folder-<digest>`  a copy of data; see data.go
//	<home>/code/clone-<copy>-<key> a sweep's clone of that copy; see dataclone.go
//
// Each directory is created once, however many attempts need it. cacheexpiry.go removes it.
type dirCache struct {
	dir string

	mu     sync.Mutex
	making map[string]*making // by directory

	// variables has a setup.Result for each key of variablesKey. They may name this job, so no later agent gets them.
	variables sync.Map

	stateMu      sync.Mutex // guards what follows
	fingerprints memo.Cache[string, cachedFingerprint]
	progress     map[string]*copyProgress
	announced    map[string]bool // the copies that were reported to the coordinator
}

// making is a directory that is made ready once.
type making struct {
	begun atomic.Bool   // the directory was not ready, and is being made
	done  chan struct{} // closed when err and ended are set
	err   error
	ended time.Time
	used  time.Time // when its use was last noted on disk
}

// retryAfter is how long a failure is returned without another try.
const retryAfter = 30 * time.Second

// contains reports whether a directory is in one of the directories.
func (dc *dirCache) contains(dir string) bool {
	return strings.HasPrefix(dir, dc.dir+string(os.PathSeparator))
}

// ensure makes the directory name ready, unless it is ready already. While the attempt waits, follow is called
// regularly, and waited is set. If the attempt is stopped, it does not wait any longer, but the work continues for
// other attempts.
func (dc *dirCache) ensure(at *attempt, name string, ready func(dir string) bool, follow func(), do func(ctx context.Context, dir string) error) (dir string, waited bool, err error) {
	dir = filepath.Join(dc.dir, name)
	m := dc.find(at.agent, dir, ready, do)
	tick := time.NewTicker(at.agent.timeouts.poll)
	defer tick.Stop()
	for {
		select {
		case <-m.done:
			dc.markUsed(dir, m)
			return dir, waited, m.err
		default:
		}
		select {
		case <-m.done:
		case <-at.halted.Done():
			return dir, waited, errors.New("the attempt was stopped while this worker was preparing its code")
		case <-tick.C:
		}
		if m.begun.Load() {
			waited = true
			at.agent.slots.Yield(at.request)
			follow()
		}
	}
}

// find returns the state of a directory, and begins to make the directory ready if necessary.
func (dc *dirCache) find(a *Agent, dir string, ready func(dir string) bool, do func(ctx context.Context, dir string) error) *making {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	if m := dc.making[dir]; m != nil {
		select {
		case <-m.done:
			if m.err == nil && ready(dir) || m.err != nil && !errors.Is(m.err, errUnwanted) && time.Since(m.ended) < retryAfter {
				return m
			}
		default:
			return m
		}
	}
	m := &making{done: make(chan struct{})}
	if dc.making == nil {
		dc.making = map[string]*making{}
	}
	dc.making[dir] = m
	a.pool.Go(func() {
		m.err = dc.lockAndMake(a, dir, m, ready, do)
		m.ended = time.Now()
		close(m.done)
	})
	return m
}

// lockAndMake makes a directory ready, unless it is ready already. A lock keeps out the other agents of the home.
func (dc *dirCache) lockAndMake(a *Agent, dir string, m *making, ready func(string) bool, do func(context.Context, string) error) error {
	if err := os.MkdirAll(dc.dir, 0o755); err != nil {
		return err
	}
	lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // nothing was written
	if err := fileio.Lock(lock); err != nil {
		return fmt.Errorf("locking %s: %w", lock.Name(), err)
	}
	if ready(dir) {
		return nil
	}
	dc.removeUnused()
	m.begun.Store(true)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-a.closing:
			cancel()
		case <-ctx.Done():
		}
	}()
	return do(ctx, dir)
}

// renew makes an empty directory, in the place of one that an earlier attempt did not complete.
func renew(dir string) error { return errors.Join(fileio.RemoveTree(dir), os.Mkdir(dir, 0o755)) }

// markUsed notes now and then that a directory is in use.
func (dc *dirCache) markUsed(dir string, m *making) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	if now := time.Now(); m.err == nil && now.Sub(m.used) > time.Minute {
		m.used = now
		_ = os.Chtimes(dir+".lock", now, now) // on an error the directory may be removed too early, and made again
	}
}

// fetch returns a directory in which the program of an attempt can run: a copy of the program's directory, with links to the data at
// the places. The copy is fetched if necessary. Without a copy the directory has the links only.
func (dc *dirCache) fetch(at *attempt, c sweeps.Code, places []place) (dir string, err error) {
	if c.Digest != "" && !bundle.IsDigest(c.Digest) || !filepath.IsLocal(filepath.FromSlash(path.Clean(c.Dir))) {
		return "", fmt.Errorf("%w: the code snapshot has an invalid digest %.80q or path %.80q", sweeps.ErrInvalid, c.Digest, c.Dir)
	}
	original := originalOf(at.task.WorkDir, c)
	name := chunk.Digest(fmt.Appendf(nil, "%s %q %q", c.Digest, places, original))[:16] // clones with the same program have data of their own
	if len(places) == 0 && original == "" && c.Digest != "" {
		name = c.Digest[:16]
	}
	a := at.agent
	in := filepath.FromSlash(path.Join(above(c.Dir, places), c.Dir)) // the working directory in the tree
	there := func(dir string) bool { return isDir(filepath.Join(dir, "tree")) }
	archive := ""
	if c.Pieces != "" && !there(filepath.Join(dc.dir, name)) {
		archive, err = dc.bringData(at, sweeps.Data{Path: "of the code snapshot", File: bundle.Archive, Digest: c.Pieces}, "")
		if at.prepares(""); err != nil {
			return "", fmt.Errorf("worker %s cannot get a copy of the directory %s: %w", a.cfg.Name, at.task.WorkDir, err)
		}
	}
	dir, _, err = dc.ensure(at, name, there, func() {}, func(ctx context.Context, dir string) error {
		part, fresh := filepath.Join(dir, "packed.part"), filepath.Join(dir, "tree.part")
		if err := errors.Join(renew(dir), os.MkdirAll(filepath.Join(fresh, in), 0o755)); err != nil {
			return err
		}
		if c.Digest != "" {
			if archive == "" { // a released version sent it as a whole
				if err := upload.Fetch(ctx, a.cfg.Transfer, c.Digest, part); err != nil {
					return err
				}
			}
			packed, err := os.Open(cmp.Or(archive, part))
			if err != nil {
				return err
			}
			if err := errors.Join(bundle.UnpackTree(packed, filepath.Join(fresh, above(c.Dir, places))), packed.Close(), fileio.RemoveTree(part)); err != nil {
				return err
			}
			if original != "" {
				if err := linkRest(filepath.Join(fresh, above(c.Dir, places)), original); err != nil {
					return err
				}
			}
			at.log.Info("using a cached code snapshot", "folder", at.task.WorkDir, "copy", dir, "bytes", c.Size)
		}
		if err := link(fresh, in, places); err != nil {
			return err
		}
		return os.Rename(fresh, filepath.Join(dir, "tree"))
	})
	if err != nil {
		return "", fmt.Errorf("worker %s does not have the directory %s, and cannot get a copy of it: %w", a.cfg.Name, at.task.WorkDir, err)
	}
	return filepath.Join(dir, "tree", in), nil
}

// originalOf returns the directory that a copy was made of: the working directory, or the repository that it is in. It is empty if this
// machine does not have the directory.
func originalOf(workDir string, c sweeps.Code) string {
	in := filepath.FromSlash(path.Clean(c.Dir))
	root, is := workDir, true
	if in != "." {
		root, is = strings.CutSuffix(workDir, string(filepath.Separator)+in)
	}
	if c.Digest == "" || !is || !isDir(root) {
		return ""
	}
	return root
}

// linkRest makes links in a copy to everything else that the original directory has, such as data that git ignores. So the program is as
// it was at submission, and finds the rest as if it ran in the original directory.
func linkRest(tree, from string) error {
	list, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrPermission) {
		return nil // the directory is private: the copy has all that this worker may see
	}
	if err != nil {
		return err
	}
	for _, entry := range list {
		to, at := filepath.Join(tree, entry.Name()), filepath.Join(from, entry.Name())
		there, err := os.Lstat(to)
		switch {
		case entry.Name() == ".git" || entry.Name() == "__pycache__":
		case err != nil:
			if err := fileio.Symlink(at, to); err != nil {
				return err
			}
		case there.IsDir() && entry.IsDir():
			if err := linkRest(to, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// above returns the directories that a copy of a program's directory has to be in, so that the places above it are in the tree, too.
func above(dir string, places []place) string {
	most := ""
	for _, p := range places {
		up := ""
		for rest := path.Join(dir, p.path); strings.HasPrefix(rest, "../"); rest = rest[3:] {
			up = path.Join(up, "up")
		}
		if len(up) > len(most) {
			most = up
		}
	}
	return most
}

// link makes links to data in a tree, whose directory in is the working directory.
func link(tree, in string, places []place) error {
	root, err := os.OpenRoot(tree)
	if err != nil {
		return err
	}
	for _, p := range places {
		name := filepath.Join(in, filepath.FromSlash(p.path))
		err = errors.Join(err, root.MkdirAll(filepath.Dir(name), 0o755), fileio.RemoveTreeIn(root, name), fileio.SymlinkIn(root, p.at, name))
	}
	return errors.Join(err, root.Close())
}
