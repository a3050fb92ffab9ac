package boltstore

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// blobStore is the files.BlobStore in plain files: checkpoints/DIGEST. The name of a file
// that has not arrived completely ends in partSuffix. See linkedblobs.go for the blobs that are directories.
type blobStore struct {
	root      string
	readOnly  bool
	parts     sync.Map // *partFile by path
	lastWrite lastWrite
}

const partSuffix = ".part"

var digestPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

// path returns the file of a digest. It checks the digest, because digests come from clients.
func (c *blobStore) path(digest string) (string, error) {
	if !digestPattern.MatchString(digest) {
		return "", fmt.Errorf("%w: %.80q is not a SHA-256 in hexadecimal digits", sweeps.ErrInvalid, digest)
	}
	return filepath.Join(c.root, digest), nil
}

// Stat implements files.BlobStore.
func (c *blobStore) Stat(digest string) (size int64, complete bool, err error) {
	path, err := c.path(digest)
	if err != nil {
		return 0, false, err
	}
	for _, file := range []string{path, path + partSuffix} {
		info, err := statBlob(file)
		switch {
		case err == nil:
			return info.Size(), file == path, nil
		case !errors.Is(err, fs.ErrNotExist):
			return 0, false, storageError("inspect", file, err)
		}
	}
	return 0, false, nil
}

// Append implements files.BlobStore.
func (c *blobStore) Append(digest string, offset int64, data []byte) (err error) {
	defer c.lastWrite.recordResult(&err)
	path, err := c.path(digest)
	if err != nil {
		return err
	}
	path += partSuffix
	if c.readOnly {
		return storageError("write", path, syscall.EROFS)
	}
	p := c.takeOpenPartFile(path)
	if p == nil {
		p = &partFile{}
		if p.file, p.size, err = openForAppending(path, true); err != nil {
			return err
		}
	}
	if p.size != offset {
		_ = p.close() // Complete checks the content
		return fmt.Errorf("%w: file %.12s has %d bytes, but the upload continues at byte %d", sweeps.ErrConflict, digest, p.size, offset)
	}
	if _, err := p.file.WriteAt(data, offset); err != nil {
		_ = p.close() // likewise
		return storageError("write", path, err)
	}
	p.size += int64(len(data))
	p.idleTimer = time.AfterFunc(partIdleTimeout, func() { _ = c.takeOpenPartFile(path).close() }) // likewise
	c.parts.Store(path, p)
	return nil
}

// partFile is an incomplete file that stays open between appends, because NFS waits for its server at each close and each stat.
type partFile struct {
	file      *os.File
	size      int64
	idleTimer *time.Timer // closes the file of an abandoned upload
}

// partIdleTimeout is how long an incomplete file stays open without an append.
const partIdleTimeout = 10 * time.Second

// takeOpenPartFile hands the open file at path to the caller. It returns nil if there is none.
func (c *blobStore) takeOpenPartFile(path string) *partFile {
	found, _ := c.parts.LoadAndDelete(path)
	p, _ := found.(*partFile)
	if p != nil {
		p.idleTimer.Stop()
	}
	return p
}

// close closes the file, if there is one. NFS may report only now that earlier writes failed.
func (p *partFile) close() error {
	if p == nil {
		return nil
	}
	return p.file.Close()
}

// closeUnfinishedUploads closes the files of all unfinished uploads.
func (c *blobStore) closeUnfinishedUploads() {
	for path := range c.parts.Range {
		_ = c.takeOpenPartFile(path.(string)).close() // Complete checks the content
	}
}

// Complete implements files.BlobStore.
func (c *blobStore) Complete(digest string) (err error) {
	defer c.lastWrite.recordResult(&err)
	path, err := c.path(digest)
	if err != nil {
		return err
	}
	part := path + partSuffix
	if err := c.takeOpenPartFile(part).close(); err != nil {
		return storageError("write", part, err)
	}
	f, err := os.OpenFile(part, os.O_RDWR, 0)
	if err != nil {
		return storageError("complete", part, err)
	}
	defer func() { _ = f.Close() }() // after an error
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return storageError("read", part, err)
	}
	if got := hex.EncodeToString(hash.Sum(nil)); got != digest {
		return errors.Join(fmt.Errorf("%w: file %.12s arrived corrupted: its content has SHA-256 %.12s", sweeps.ErrInvalid, digest, got), f.Close(), os.Remove(part))
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil { // Windows cannot rename an open file
		return storageError("write", part, err)
	}
	if err := fileio.RenameDurably(part, path); err != nil {
		return storageError("complete", part, err)
	}
	return nil
}

// Read implements files.BlobStore.
func (c *blobStore) Read(digest string, offset int64, limit int) ([]byte, error) {
	path, err := c.path(digest)
	if err != nil {
		return nil, err
	}
	if offset < 0 {
		return nil, fmt.Errorf("%w: file %.12s: negative offset %d", sweeps.ErrInvalid, digest, offset)
	}
	data, err := readBlob(path, offset, limit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: file %.12s is not kept", sweeps.ErrNotFound, digest)
	}
	if err != nil {
		return nil, storageError("read", path, err)
	}
	return data, nil
}

// Remove implements files.BlobStore.
func (c *blobStore) Remove(digest string) error {
	path, err := c.path(digest)
	if err != nil {
		return err
	}
	_ = c.takeOpenPartFile(path + partSuffix).close() // its content is not needed
	if err := removeLinkedBlob(path); err != nil {
		return storageError("remove", path, err)
	}
	for _, file := range []string{path, path + partSuffix} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return storageError("remove", file, err)
		}
	}
	return nil
}

// List implements files.BlobStore.
func (c *blobStore) List() (map[string]int64, error) {
	entries, err := os.ReadDir(c.root)
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]int64{}, nil
	}
	if err != nil {
		return nil, storageError("read", c.root, err)
	}
	sizes := map[string]int64{}
	for _, e := range entries {
		path := filepath.Join(c.root, e.Name())
		digest := strings.TrimSuffix(strings.TrimSuffix(e.Name(), partSuffix), tempDirSuffix)
		switch {
		case !digestPattern.MatchString(digest): // not a blob, such as the directory of references
		case digest == e.Name():
			if info, err := statBlob(path); err == nil { // else it was removed meanwhile
				sizes[digest] = info.Size()
			}
		case !c.readOnly && isAbandoned(e):
			_ = os.RemoveAll(path) // if this fails, a later List tries again
		}
	}
	return sizes, nil
}

// isAbandoned reports whether nobody has added to an incomplete blob for a day.
func isAbandoned(e fs.DirEntry) bool {
	info, err := e.Info()
	return err == nil && time.Since(info.ModTime()) > 24*time.Hour
}

// DiskSpace implements files.BlobStore.
func (c *blobStore) DiskSpace() (free, total int64) {
	dir := c.root
	if _, err := os.Stat(dir); err != nil {
		dir = filepath.Dir(dir)
	}
	free, total, _ = fileio.DiskSpace(dir)
	return free, total
}
