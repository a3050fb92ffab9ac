package sharedstore

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
)

const (
	// RootName is the directory of a store, inside the directory that the user names.
	RootName = "swath-checkpoints"
	idName   = "id"
)

var (
	// ErrUnmarked says that a directory exists, but has no store. It may be a mount point whose file system is not mounted.
	ErrUnmarked = errors.New("it has no " + RootName + "/" + idName + ", so it may not be mounted")
	// ErrMissing says that the right store is there, and does not have the checkpoint.
	ErrMissing = errors.New("the checkpoint is missing from the shared directory")
)

// Store is a shared directory as this machine sees it. It holds no open files.
type Store struct {
	// ID is the same on all machines that see the same directory.
	ID  string
	dir string
}

// Open returns the store in a directory. It writes nothing.
func Open(dir string) (*Store, error) {
	if dir == "" {
		return nil, errors.New("--shared-checkpoints is not set")
	}
	return callWithTimeout(dir, nameTimeout, func() (*Store, error) { return openStore(dir) })
}

func openStore(dir string) (*Store, error) {
	s := &Store{dir: dir}
	text, err := fileio.ReadHead(s.path(idName), 128) // an ID needs no more
	if errors.Is(err, fs.ErrNotExist) {
		if _, err = os.Stat(dir); err == nil {
			return nil, ErrUnmarked
		}
	}
	if err != nil {
		return nil, withoutPath(err)
	}
	s.ID = strings.TrimSpace(string(text))
	if !validWord.MatchString(s.ID) {
		return nil, fmt.Errorf("%s is damaged", s.path(idName))
	}
	return s, nil
}

// Exists reports whether this machine has a directory, with or without a store.
func Exists(dir string) bool { return isDir(dir, dir) }

func isDir(dir, path string) bool {
	st, err := callWithTimeout(dir, nameTimeout, func() (fs.FileInfo, error) { return os.Stat(path) })
	return err == nil && st.IsDir()
}

// Writable reports whether this process may create a store in dir.
func Writable(dir string) bool {
	is, _ := callWithTimeout(dir, nameTimeout, func() (bool, error) { return fileio.Writable(dir), nil }) // false if it hangs
	return is
}

// FreeBytes returns the free bytes of a store, or an error if this process cannot write to it.
func (s *Store) FreeBytes() (int64, error) {
	return callWithTimeout(s.dir, nameTimeout, func() (int64, error) {
		if !fileio.Writable(s.path()) {
			return 0, errNotWritable
		}
		free, _, _ := fileio.DiskSpace(s.dir)
		return free, nil
	})
}

var errNotWritable = errors.New("it is not writable")

// HasStoreRoot reports whether an administrator has created the root of a store in dir, and so confirmed that dir is the shared directory.
func HasStoreRoot(dir string) bool { return isDir(dir, filepath.Join(dir, RootName)) }

// Create creates a store in an existing directory, unless it has one.
func Create(dir string) (*Store, error) {
	return callWithTimeout(dir, nameTimeout, func() (*Store, error) { return create(dir) })
}

func create(dir string) (*Store, error) {
	s := &Store{dir: dir}
	if err := s.makeRoot(); err != nil {
		return nil, withoutPath(err)
	}
	f, err := os.OpenFile(s.path(idName), os.O_CREATE|os.O_EXCL|os.O_WRONLY, readOnly)
	if errors.Is(err, fs.ErrExist) {
		return openStore(dir)
	}
	if err != nil {
		return nil, withoutPath(err)
	}
	_, err = f.WriteString(rand.Text() + "\n")
	if err = cmp.Or(err, syncAndClose(f, err), fileio.SyncDir(s.path())); err != nil {
		_ = os.Remove(f.Name()) // the first error tells more
		return nil, withoutPath(err)
	}
	return openStore(dir)
}

func (s *Store) path(names ...string) string {
	return filepath.Join(s.dir, RootName, filepath.Join(names...))
}

// syncAndClose makes a new file durable and closes it. err is the result of writing it.
func syncAndClose(f *os.File, err error) error {
	if err == nil {
		_ = f.Chmod(readOnly) // undoes the umask; some volumes have fixed permissions
		err = f.Sync()
	}
	return cmp.Or(err, f.Close())
}

// withoutPath removes the path from an error, because messages name the user's directory instead.
func withoutPath(err error) error {
	if e := (*fs.PathError)(nil); errors.As(err, &e) {
		return e.Err
	}
	return err
}

// checkSameStore returns an error if the directory no longer has this store.
func (s *Store) checkSameStore() error {
	now, err := Open(s.dir)
	if err == nil && now.ID != s.ID {
		return errOtherStore
	}
	return err
}

var errOtherStore = errors.New("it is a different directory, with another " + RootName + "/" + idName)

// OpenCopy opens a checkpoint in the shared directory dir. The caller must verify its digest.
func OpenCopy(dir string, c Copy) (*Reader, error) {
	if err := c.Check(); err != nil {
		return nil, err
	}
	s := &Store{ID: c.Store, dir: dir}
	if err := s.checkSameStore(); err != nil {
		return nil, err
	}
	f, err := s.open(filepath.Join(c.Name(), c.name()))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cmp.Or(s.checkSameStore(), ErrMissing) // the file system may have gone meanwhile
	}
	return f, withoutPath(err)
}

// open opens a regular file. Other users can write to the store, so a symbolic link must not expose the files of this machine.
func (s *Store) open(name string) (*Reader, error) {
	f, err := callWithTimeout(s.dir, nameTimeout, func() (*os.File, error) { return s.openRegular(name) })
	if err != nil {
		return nil, err
	}
	return &Reader{dir: s.dir, f: f}, nil
}

func (s *Store) openRegular(name string) (*os.File, error) {
	root, err := s.openRoot()
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // nothing is buffered
	st, err := root.Lstat(name)
	if err != nil {
		return nil, err
	}
	if !st.Mode().IsRegular() {
		return nil, fs.ErrNotExist
	}
	return root.Open(name)
}

func (s *Store) openRoot() (*os.Root, error) {
	parent, err := os.OpenRoot(s.dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = parent.Close() }() // nothing is buffered
	return parent.OpenRoot(RootName)
}

// ReadChunk reads up to [ChunkSize] bytes of a checkpoint in the shared directory dir; none at the end.
func ReadChunk(dir string, c Copy, offset int64) ([]byte, error) {
	f, err := OpenCopy(dir, c)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.read(make([]byte, max(0, min(ChunkSize, c.Size-offset))), offset)
}

// List returns the checkpoints of a namespace.
func (s *Store) List(n Namespace) (files []File, err error) {
	entries, err := callWithTimeout(s.dir, nameTimeout, func() ([]fs.DirEntry, error) { return os.ReadDir(s.path(n.Name())) })
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, withoutPath(err)
	}
	for _, e := range entries {
		if f, ok := parseFile(e.Name()); ok {
			files = append(files, f)
		}
	}
	return files, nil
}

// Remove deletes checkpoints of a namespace. Another machine may delete them at the same time.
func (s *Store) Remove(n Namespace, files []File) (err error) {
	for _, f := range files {
		if bad := (Copy{Store: s.ID, Namespace: n, File: f}).Check(); bad != nil {
			return bad
		}
		err = cmp.Or(err, s.remove(filepath.Join(n.Name(), f.name())))
	}
	return err
}

func (s *Store) remove(name string) error {
	return runWithTimeout(s.dir, nameTimeout, func() error {
		root, err := s.openRoot()
		if err != nil {
			return withoutPath(err)
		}
		defer func() { _ = root.Close() }() // nothing is buffered
		if err := root.Remove(name); !errors.Is(err, fs.ErrNotExist) {
			return withoutPath(err)
		}
		return nil
	})
}
