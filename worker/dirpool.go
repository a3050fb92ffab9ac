package worker

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"swath/internal/fileio"
	"swath/worker/exec"
)

// dirPool keeps the directories of ended attempts for reuse. A pooled directory is in its initial state: empty subdirectories,
// empty output files, and a parameter file that will be overwritten. Creating and removing these files costs more than the rest
// of a short attempt, and on some file systems more than its process. Reusing them takes one rename.
//
// Only attempts that ended quickly and printed nothing add their directory to the pool. No process may still be writing to it.
// The end of the attempt's process group does not prove that, because processes can leave their group, so the worker asks the
// operating system whether the files are open. If the system cannot tell, the files are created again.
type dirPool struct {
	mu           sync.Mutex
	free         []*pooledDir
	addedCount   int         // the number of directories ever added
	renamedCount int         // the number of directories renamed by renameIdleDirs
	mode         os.FileMode // of directories as they are made here
	renameTimer  *time.Timer // calls renameIdleDirs; nil if all have names of their own
}

// pooledDir is an attempt's directory that can be reused.
type pooledDir struct {
	dir     string
	freedAt time.Time // when it became free; zero once it has a name of its own
	// stats has the directory and its artifact directory as prepareForReuse found them. hasReliableTimes is false if
	// one of them had changed just before, because then its time may not show a later
	// change.
	stats            [2]fs.FileInfo
	hasReliableTimes bool
}

const (
	pooledPrefix  = ".spare-" // no attempt's directory begins like this
	maxPooledDirs = maxBurst  // as many as short trials wait at a time
	// clockTick is longer than the resolution of file times. Changes that are further apart have
	// different times.
	clockTick = 50 * time.Millisecond
	// parkAfter is how long a pooled directory keeps the name of its last attempt. If short trials
	// follow each other, it is taken before that, and is renamed once instead of twice.
	parkAfter = 200 * time.Millisecond
)

// take renames a pooled directory to dir and returns it. It returns nil if none is available.
func (p *dirPool) take(dir string) *pooledDir {
	p.mu.Lock()
	n := len(p.free)
	if n == 0 {
		p.mu.Unlock()
		return nil
	}
	// If an attempt comes again, it has to get its own directory.
	i := slices.IndexFunc(p.free, func(d *pooledDir) bool { return d.dir == dir })
	if i < 0 {
		i = n - 1
	}
	pooled := p.free[i]
	p.free = slices.Delete(p.free, i, i+1)
	p.mu.Unlock()
	if pooled.dir != dir && syscall.Rename(pooled.dir, dir) != nil { // fails if dir has files already
		_ = fileio.RemoveTree(pooled.dir) // the next agent removes what is left
		return nil
	}
	pooled.dir = dir
	return pooled
}

// put adds the directory of an ended attempt to the pool, and reports whether it could.
func (p *dirPool) put(at *attempt) (added bool) {
	pooled := at.pooledDir
	if pooled == nil || !at.wasSilent() {
		pooled = p.prepareForReuse(at.dir)
		if pooled == nil {
			return false
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.free) >= maxPooledDirs {
		return false
	}
	p.addedCount++
	pooled.freedAt = time.Now()
	p.free = append(p.free, pooled)
	if p.renameTimer == nil {
		p.renameTimer = time.AfterFunc(parkAfter, p.renameIdleDirs)
	}
	return true
}

// renameIdleDirs renames the directories that were not reused immediately, so that they no longer appear under the names of their attempts.
func (p *dirPool) renameIdleDirs() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.renameTimer = nil
	p.free = slices.DeleteFunc(p.free, func(d *pooledDir) bool {
		if d.freedAt.IsZero() || time.Since(d.freedAt) < parkAfter {
			return false
		}
		p.renamedCount++
		dir := filepath.Join(filepath.Dir(d.dir), pooledPrefix+strconv.Itoa(p.renamedCount))
		if syscall.Rename(d.dir, dir) != nil { // os.Rename would first check whether dir exists
			_ = fileio.RemoveTree(d.dir) // the next agent removes what is left
			return true
		}
		d.dir = dir
		d.freedAt = time.Time{}
		return false
	})
	if n := len(p.free); n > 0 && !p.free[n-1].freedAt.IsZero() {
		p.renameTimer = time.AfterFunc(parkAfter, p.renameIdleDirs)
	}
}

// isUnchanged reports whether the directory has the same entries and permissions as when prepareForReuse saw it.
func (d *pooledDir) isUnchanged() bool {
	if !d.hasReliableTimes {
		return false
	}
	for i, dir := range d.dirs() {
		st, err := os.Lstat(dir)
		if err != nil || st.Mode() != d.stats[i].Mode() || !st.ModTime().Equal(d.stats[i].ModTime()) {
			return false
		}
	}
	return true
}

func (d *pooledDir) dirs() [2]string {
	const sep = string(os.PathSeparator)
	return [2]string{d.dir, d.dir + sep + "artifacts"}
}

// prepareForReuse prepares a directory for reuse. It returns nil if the directory cannot be reused.
func (p *dirPool) prepareForReuse(dir string) *pooledDir {
	d := &pooledDir{dir: dir}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		switch name := e.Name(); {
		case !e.IsDir():
			if !exec.IsReusable(dir, name) && os.Remove(path) != nil {
				return nil
			}
		case name != "artifacts", !hasNoEntries(path):
			return nil
		}
	}
	d.hasReliableTimes = true
	for i, path := range d.dirs() {
		st, err := os.Lstat(path)
		if err != nil || st.Mode() != p.mode {
			return nil
		}
		d.stats[i] = st
		d.hasReliableTimes = d.hasReliableTimes && time.Since(st.ModTime()) > clockTick
	}
	return d
}

// close removes the pooled directories.
func (p *dirPool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pooled := range p.free {
		_ = fileio.RemoveTree(pooled.dir) // the next agent removes what is left
	}
	p.free = nil
}

func hasNoEntries(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return false
	}
	names, err := f.Readdirnames(1)
	_ = f.Close() // opened for reading
	return len(names) == 0 && errors.Is(err, io.EOF)
}
