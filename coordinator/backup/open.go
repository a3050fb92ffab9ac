package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"swath/sweeps"
)

// Latest returns the backups at a path, for [Open], the latest first: a directory has several.
func Latest(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, unreadable(path, err)
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	names, err := backups(path)
	if err == nil && len(names) == 0 {
		err = errors.New("the directory has no backup")
	}
	if err != nil {
		return nil, unreadable(path, err)
	}
	slices.Reverse(names)
	for i, name := range names {
		names[i] = filepath.Join(path, name)
	}
	return names, nil
}

func unreadable(path string, err error) error {
	var inner *os.PathError
	if errors.As(err, &inner) {
		err = inner.Err
	}
	return fmt.Errorf("%w: read the backup %s: %w", sweeps.ErrNotFound, path, err)
}

// Open opens an archive: a tar file, a directory for its latest backup, or one of the lists in a directory.
func Open(path string) (io.ReadSeekCloser, error) {
	list, err := Latest(path)
	if err != nil {
		return nil, err
	}
	path = list[0]
	if filepath.Ext(path) != suffix {
		f, err := os.Open(path)
		if err != nil {
			return nil, unreadable(path, err)
		}
		return f, nil
	}
	l, err := read(path)
	if err != nil {
		return nil, unreadable(path, err)
	}
	r := &reader{path: path, digests: l.digests, ends: make([]int64, len(l.digests)), loaded: -1}
	end := int64(0)
	for i, digest := range l.digests {
		info, err := os.Stat(r.chunkPath(digest))
		if err != nil {
			return nil, unreadable(path, err)
		}
		end += info.Size()
		r.ends[i] = end
	}
	return r, nil
}

// reader reads the archive of a list.
type reader struct {
	path    string // of the list
	digests []string
	ends    []int64 // where each chunk ends
	at      int64
	loaded  int // the number of the chunk in memory
	chunk   []byte
}

func (r *reader) chunkPath(digest string) string {
	return chunkPath(filepath.Join(filepath.Dir(r.path), "chunks"), digest)
}

func (r *reader) Close() error { return nil }

func (r *reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.at
	case io.SeekEnd:
		offset += r.ends[len(r.ends)-1]
	}
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	r.at = offset
	return offset, nil
}

func (r *reader) Read(p []byte) (int, error) {
	i, _ := slices.BinarySearch(r.ends, r.at+1) // the first chunk that ends behind the next byte
	if i == len(r.ends) {
		return 0, io.EOF
	}
	if i != r.loaded {
		digest := r.digests[i]
		chunk, err := os.ReadFile(r.chunkPath(digest))
		if err != nil {
			return 0, err
		}
		if sum := sha256.Sum256(chunk); hex.EncodeToString(sum[:]) != digest {
			return 0, fmt.Errorf("%s is damaged, because its chunk %.12s has changed\nhint: restore another backup from the same directory", r.path, digest)
		}
		r.chunk, r.loaded = chunk, i
	}
	n := copy(p, r.chunk[int64(len(r.chunk))-(r.ends[i]-r.at):])
	r.at += int64(n)
	return n, nil
}
