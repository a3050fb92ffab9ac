package boltstore

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"swath/internal/fileio"
	"swath/internal/sharedstore"
)

// referenceDir is the directory of a home with one small file for each checkpoint on shared storage, named by its digest. Backups
// include these files, so a restored home finds the checkpoints that still exist.
const referenceDir = "checkpoints/shared"

// referenceStore is the files.ReferenceStore in plain files.
type referenceStore struct{ files blobStore }

func newReferenceStore(home string, readOnly bool) *referenceStore {
	return &referenceStore{blobStore{root: filepath.Join(home, filepath.FromSlash(referenceDir)), readOnly: readOnly}}
}

// Put implements files.ReferenceStore.
func (r *referenceStore) Put(c sharedstore.Copy) error {
	path, err := r.files.path(c.Digest)
	if err != nil {
		return err
	}
	return r.write(path, func() ([]byte, error) { return json.Marshal(c) })
}

// write durably replaces a file of the directory. It calls content when the directory exists.
func (r *referenceStore) write(path string, content func() ([]byte, error)) (err error) {
	if r.files.readOnly {
		return storageError("write", path, syscall.EROFS)
	}
	if !r.WasUsed() {
		parent := filepath.Dir(r.files.root)
		err = errors.Join(os.MkdirAll(r.files.root, 0o755), fileio.SyncDir(parent), fileio.SyncDir(filepath.Dir(parent)))
	}
	var text []byte
	if err == nil {
		text, err = content()
	}
	if err == nil {
		err = fileio.ReplaceDurably(path, text)
	}
	if err != nil {
		return storageError("write", path, err)
	}
	return nil
}

// Get implements files.ReferenceStore.
func (r *referenceStore) Get(digest string) (c sharedstore.Copy, found bool, err error) {
	path, err := r.files.path(digest)
	if err != nil {
		return c, false, err
	}
	if err = fileio.ReadJSON(path, &c); errors.Is(err, fs.ErrNotExist) {
		return c, false, nil
	}
	if err != nil {
		return c, false, storageError("read", path, err)
	}
	return c, true, nil
}

// Remove implements files.ReferenceStore.
func (r *referenceStore) Remove(digest string) error {
	if err := r.files.Remove(digest); err != nil {
		return err
	}
	if err := fileio.SyncDir(r.files.root); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storageError("write", r.files.root, err)
	}
	return nil
}

// List implements files.ReferenceStore.
func (r *referenceStore) List() (map[string]sharedstore.Copy, error) {
	digests, err := r.files.List()
	all := map[string]sharedstore.Copy{}
	for digest := range digests {
		if c, found, _ := r.Get(digest); found { // a damaged file must not stop the coordinator; Get reports it to readers
			all[digest] = c
		}
	}
	return all, err
}

// WasUsed implements files.ReferenceStore.
func (r *referenceStore) WasUsed() bool {
	_, err := os.Stat(r.files.root)
	return !errors.Is(err, fs.ErrNotExist)
}

// CountSharedCheckpoints returns how many checkpoints on shared storage a backup refers to. It skips the contents if r can seek.
func CountSharedCheckpoints(backup io.Reader) (n int) {
	for in := tar.NewReader(backup); ; {
		h, err := in.Next()
		if err != nil || !strings.HasPrefix(h.Name, "checkpoints/") { // they come first
			return n
		}
		if strings.HasPrefix(h.Name, referenceDir+"/") {
			n++
		}
	}
}
