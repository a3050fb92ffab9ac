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

	"swath/worker/exec"
)

// dirPool are directories of ended attempts that other attempts can reuse. They are as they
// were before their attempts began: empty folders, empty files for the output, parameters
// that will be overwritten. Making and removing all these costs more than the rest of a
// short attempt, and on some file systems more than its process. A spare is renamed
// instead.
//
// Only attempts that ended within a moment and printed nothing leave a spare. No process
// may still write to it. It is not enough that the attempt's group is gone, as processes
// can leave their group. So the system is asked who has the files open. Where it does not
// tell, the files are made anew.
type dirPool struct {
	mu    sync.Mutex
	free  []*pooledDir
	made  int         // how many there ever were
	named int         // how many were renamed by park
	mode  os.FileMode // of directories as they are made here
	due   *time.Timer // calls park; nil if all have names of their own
}

// pooledDir is a directory that can be reused.
type pooledDir struct {
	dir   string
	freed time.Time // when it became free; zero once it has a name of its own
	// was has the directory and its two folders as inspect found them. sure is false if
	// one of them had changed just before, because then its time may not show a later
	// change.
	was  [3]fs.FileInfo
	sure bool
}

const (
	sparePrefix = ".spare-" // no attempt's directory begins like this
	maxSpares   = maxBurst  // as many as short trials wait at a time
	// clockTick is longer than the resolution of file times. Changes that are further apart have
	// different times.
	clockTick = 50 * time.Millisecond
	// parkAfter is how long a spare keeps the name of the attempt that left it. If short trials
	// follow each other, the spare is taken before that, and is renamed once instead of twice.
	parkAfter = 200 * time.Millisecond
)

// take gives an attempt a spare for its directory; nil if there is none.
func (s *dirPool) take(dir string) *pooledDir {
	s.mu.Lock()
	n := len(s.free)
	if n == 0 {
		s.mu.Unlock()
		return nil
	}
	// If an attempt comes again, it has to get its own directory.
	i := slices.IndexFunc(s.free, func(p *pooledDir) bool { return p.dir == dir })
	if i < 0 {
		i = n - 1
	}
	spare := s.free[i]
	s.free = slices.Delete(s.free, i, i+1)
	s.mu.Unlock()
	if spare.dir != dir && syscall.Rename(spare.dir, dir) != nil { // fails if dir has files already
		_ = os.RemoveAll(spare.dir) // the next agent removes what is left
		return nil
	}
	spare.dir = dir
	return spare
}

// give makes a spare of the directory of an ended attempt, and reports whether that was
// possible.
func (s *dirPool) give(at *attempt) bool {
	spare := at.spare
	if spare == nil || !at.silent() {
		if spare = s.inspect(at.dir); spare == nil {
			return false
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.free) >= maxSpares {
		return false
	}
	s.made++
	spare.freed = time.Now()
	s.free = append(s.free, spare)
	if s.due == nil {
		s.due = time.AfterFunc(parkAfter, s.park)
	}
	return true
}

// park renames spares that were not taken at once, so that nobody finds them under the names of
// their attempts.
func (s *dirPool) park() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.due = nil
	s.free = slices.DeleteFunc(s.free, func(p *pooledDir) bool {
		if p.freed.IsZero() || time.Since(p.freed) < parkAfter {
			return false
		}
		s.named++
		dir := filepath.Join(filepath.Dir(p.dir), sparePrefix+strconv.Itoa(s.named))
		if syscall.Rename(p.dir, dir) != nil { // os.Rename would first check whether dir exists
			_ = os.RemoveAll(p.dir) // the next agent removes what is left
			return true
		}
		p.dir, p.freed = dir, time.Time{}
		return false
	})
	if n := len(s.free); n > 0 && !s.free[n-1].freed.IsZero() {
		s.due = time.AfterFunc(parkAfter, s.park)
	}
}

// unchanged reports whether nothing was made, removed or renamed in the spare since
// inspect, and its permissions have not changed.
func (p *pooledDir) unchanged() bool {
	if !p.sure {
		return false
	}
	for i, dir := range p.folders() {
		st, err := os.Lstat(dir)
		if err != nil || st.Mode() != p.was[i].Mode() || !st.ModTime().Equal(p.was[i].ModTime()) {
			return false
		}
	}
	return true
}

func (p *pooledDir) folders() [3]string {
	const sep = string(os.PathSeparator)
	return [3]string{p.dir, p.dir + sep + "checkpoint", p.dir + sep + "artifacts"}
}

// inspect makes a spare of a directory; nil if the directory cannot be reused.
func (s *dirPool) inspect(dir string) *pooledDir {
	p := &pooledDir{dir: dir}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		switch name := e.Name(); {
		case !e.IsDir():
			if !exec.Reusable(dir, name) && os.Remove(path) != nil {
				return nil
			}
		case name != "checkpoint" && name != "artifacts", !empty(path):
			return nil
		}
	}
	p.sure = true
	for i, path := range p.folders() {
		st, err := os.Lstat(path)
		if err != nil || st.Mode() != s.mode {
			return nil
		}
		p.was[i] = st
		p.sure = p.sure && time.Since(st.ModTime()) > clockTick
	}
	return p
}

// close removes the spares.
func (s *dirPool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, spare := range s.free {
		_ = os.RemoveAll(spare.dir) // the next agent removes what is left
	}
	s.free = nil
}

func empty(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return false
	}
	names, err := f.Readdirnames(1)
	_ = f.Close() // opened for reading
	return len(names) == 0 && errors.Is(err, io.EOF)
}
