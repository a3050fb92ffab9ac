package sharedstore

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"swath/internal/bytesize"
	"swath/internal/fileio"
)

const (
	partSuffix = ".part"
	// maxPartAge is how long the part of another worker is left alone. That worker may be waiting for the coordinator.
	maxPartAge = 24 * time.Hour
	// syncEvery bounds the bytes that one sync must write, so that a large checkpoint is not taken for a hanging mount.
	syncEvery = 512 << 20
)

// inUse has the names of the parts that this process has neither published nor discarded.
var inUse sync.Map

// Part is a complete, durable checkpoint that the coordinator has not acknowledged. It is not safe for concurrent use.
type Part struct {
	Digest string
	Size   int64
	Store  *Store

	name      string    // as it was written
	path      string    // where it is now
	namespace Namespace // zero until it has a name from the coordinator
}

// Prepare returns an error unless this process can write a checkpoint of a size to a namespace.
func (s *Store) Prepare(n Namespace, size int64) error {
	if !validWord.MatchString(n.Home) {
		return fmt.Errorf("%.80q does not identify a home", n.Home)
	}
	return runWithTimeout(s.dir, nameTimeout, func() error { return s.prepare(n, size) })
}

func (s *Store) prepare(n Namespace, size int64) error {
	if err := s.makeNamespace(n); err != nil {
		return withoutPath(err)
	}
	dir := s.path(n.Name())
	if err := checkWritable(dir); err != nil {
		return err
	}
	if free, total, _ := fileio.DiskSpace(dir); total > 0 && free < size { // mounted buckets may report no size
		return fmt.Errorf("it has no room for a checkpoint of %s", bytesize.Format(size))
	}
	return nil
}

// Write copies a checkpoint of a size into the store in one pass, and hashes it on the way. Errors of r are returned as they are.
func (s *Store) Write(n Namespace, worker string, r io.Reader, size int64) (*Part, error) {
	if err := s.Prepare(n, size); err != nil {
		return nil, err
	}
	p := &Part{Store: s, Size: size, name: worker + "." + rand.Text() + partSuffix}
	path := s.path(n.Name(), p.name)
	p.path = path
	inUse.Store(p.name, true)
	f, err := callWithTimeout(s.dir, nameTimeout, func() (*os.File, error) { return os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644) })
	if err = withoutPath(err); err == nil {
		if p.Digest, err = s.copyHashed(f, r, size); err == nil {
			err = withoutPath(runWithTimeout(s.dir, contentTimeout, func() error { return syncAndClose(f, nil) }))
		}
		if err != nil {
			closeFile(s.dir, f)
		}
	}
	if err != nil {
		p.Discard()
		return nil, err
	}
	return p, nil
}

func (s *Store) copyHashed(f *os.File, r io.Reader, size int64) (digest string, err error) {
	hash := sha256.New()
	buf := make([]byte, min(size, 4<<20))
	for size > 0 {
		block := buf[:min(size, int64(len(buf)))]
		if _, err := io.ReadFull(r, block); err != nil {
			return "", err
		}
		var hashing sync.WaitGroup
		hashing.Go(func() { _, _ = hash.Write(block) }) // a hash never fails
		size -= int64(len(block))
		flush := size > 0 && size%syncEvery < int64(len(block))
		err := runWithTimeout(s.dir, contentTimeout, func() error {
			if _, err := f.Write(block); err != nil || !flush {
				return err
			}
			return f.Sync()
		})
		hashing.Wait()
		if err != nil {
			return "", withoutPath(err)
		}
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// Open opens the part for reading.
func (p *Part) Open() (*Reader, error) { return p.Store.open(p.relativePath()) }

// relativePath returns the part's path from the root of the store.
func (p *Part) relativePath() string {
	return filepath.Join(filepath.Base(filepath.Dir(p.path)), filepath.Base(p.path))
}

// Publish durably gives the part the name that the coordinator has drawn. It may be repeated if the acknowledgement was lost.
func (p *Part) Publish(c Copy) error {
	switch err := c.Check(); {
	case err != nil:
		return err
	case c.Store != p.Store.ID || c.Digest != p.Digest:
		return fmt.Errorf("checkpoint %.12s cannot be stored as %.12s", p.Digest, c.Digest)
	case p.namespace != Namespace{} && p.namespace != c.Namespace:
		return errors.New("the copy may belong to the coordinator that this one has replaced")
	}
	s := p.Store
	if err := s.checkSameStore(); err != nil {
		return err
	}
	if err := s.Prepare(c.Namespace, 0); err != nil {
		return err
	}
	from, to := p.path, s.path(c.Name(), c.name())
	if err := runWithTimeout(s.dir, nameTimeout, func() error { return errors.Unwrap(os.Rename(from, to)) }); err != nil {
		return err
	}
	p.path, p.namespace = to, c.Namespace
	inUse.Delete(p.name)
	return withoutPath(runWithTimeout(s.dir, contentTimeout, func() error { return fileio.SyncDir(filepath.Dir(to)) }))
}

// Discard deletes the part, unless it was published: only the coordinator knows whether such a file is needed. p may be nil.
func (p *Part) Discard() {
	if p == nil {
		return
	}
	if p.namespace == (Namespace{}) {
		_ = p.Store.remove(p.relativePath()) // RemoveLeftovers tries again
	}
	inUse.Delete(p.name)
}

// RemoveLeftovers deletes the abandoned parts of a home: those that earlier processes of a worker left in its namespace, and all old ones.
// In another namespace, a copy of the home may run a worker with the same ID.
func (s *Store) RemoveLeftovers(n Namespace, worker string) {
	// After an error, they stay until the next call.
	paths, _ := callWithTimeout(s.dir, nameTimeout, func() ([]string, error) { return fs.Glob(os.DirFS(s.path()), n.Home+"-*/*"+partSuffix) })
	for _, path := range paths {
		if _, used := inUse.Load(filepath.Base(path)); used {
			continue
		}
		st, err := callWithTimeout(s.dir, nameTimeout, func() (fs.FileInfo, error) { return os.Lstat(s.path(path)) })
		if err == nil && (strings.HasPrefix(path, n.Name()+"/"+worker+".") || time.Since(st.ModTime()) > maxPartAge) {
			_ = s.remove(path) // likewise
		}
	}
}
