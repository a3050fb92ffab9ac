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

// ListNewestFirst returns the backups at a path, for [Open], the latest first: a directory has several.
func ListNewestFirst(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, readError(path, err)
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	names, err := manifestNames(path)
	if err == nil && len(names) == 0 {
		err = errors.New("the directory has no backup")
	}
	if err != nil {
		return nil, readError(path, err)
	}
	slices.Reverse(names)
	for i, name := range names {
		names[i] = filepath.Join(path, name)
	}
	return names, nil
}

func readError(path string, err error) error {
	var inner *os.PathError
	if errors.As(err, &inner) {
		err = inner.Err
	}
	return fmt.Errorf("%w: read the backup %s: %w", sweeps.ErrNotFound, path, err)
}

// Open opens an archive: a tar file, a directory for its latest backup, or one of the manifests in a directory.
func Open(path string) (io.ReadSeekCloser, error) {
	list, err := ListNewestFirst(path)
	if err != nil {
		return nil, err
	}
	path = list[0]
	if filepath.Ext(path) != manifestSuffix {
		f, err := os.Open(path)
		if err != nil {
			return nil, readError(path, err)
		}
		return f, nil
	}
	m, err := readManifest(path)
	if err != nil {
		return nil, readError(path, err)
	}
	r := &chunkReader{path: path, digests: m.digests, ends: make([]int64, len(m.digests)), chunkIndex: -1}
	end := int64(0)
	for i, digest := range m.digests {
		info, err := os.Stat(r.chunkPath(digest))
		if err != nil {
			return nil, readError(path, err)
		}
		end += info.Size()
		r.ends[i] = end
	}
	return r, nil
}

// chunkReader reads the archive of a manifest.
type chunkReader struct {
	path       string // of the manifest
	digests    []string
	ends       []int64 // where each chunk ends
	offset     int64
	chunkIndex int // the number of the chunk in memory; -1 for none
	chunk      []byte
}

func (r *chunkReader) chunkPath(digest string) string {
	return chunkPath(filepath.Join(filepath.Dir(r.path), "chunks"), digest)
}

func (r *chunkReader) Close() error { return nil }

func (r *chunkReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.offset
	case io.SeekEnd:
		offset += r.ends[len(r.ends)-1]
	}
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	r.offset = offset
	return offset, nil
}

func (r *chunkReader) Read(p []byte) (int, error) {
	i, _ := slices.BinarySearch(r.ends, r.offset+1) // the first chunk that ends behind the next byte
	if i == len(r.ends) {
		return 0, io.EOF
	}
	if i != r.chunkIndex {
		digest := r.digests[i]
		chunk, err := os.ReadFile(r.chunkPath(digest))
		if err != nil {
			return 0, err
		}
		if sum := sha256.Sum256(chunk); hex.EncodeToString(sum[:]) != digest {
			return 0, fmt.Errorf("%s is damaged, because its chunk %.12s has changed\nhint: restore another backup from the same directory", r.path, digest)
		}
		r.chunk, r.chunkIndex = chunk, i
	}
	chunkStart := r.ends[i] - int64(len(r.chunk))
	n := copy(p, r.chunk[r.offset-chunkStart:])
	r.offset += int64(n)
	return n, nil
}
