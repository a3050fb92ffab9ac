package storetest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"

	"swath/coordinator/files"
	"swath/internal/fileio"
	"swath/sweeps"
)

// TestBlobStore verifies the contract of files.BlobStore. open works as for [TestLogStore].
func TestBlobStore(t *testing.T, open func(t *testing.T, home string) files.BlobStore) {
	home := t.TempDir()
	s := open(t, home)
	content := bytes.Repeat([]byte("0123456789"), 1000)
	digest := Digest(content)

	expectStored := func(want int64, complete bool) {
		t.Helper()
		size, isComplete, err := s.Stat(digest)
		if size != want || isComplete != complete || err != nil {
			t.Errorf("have %d, %v, %v, want %d, %v", size, isComplete, err, want, complete)
		}
	}
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	expectStored(0, false)
	if sizes, err := s.List(); len(sizes) != 0 || err != nil {
		t.Errorf("an empty store lists %v, %v", sizes, err)
	}
	ok(s.Append(digest, 0, content[:4000]))
	expectStored(4000, false)
	if err := s.Append(digest, 5000, content[5000:]); !errors.Is(err, sweeps.ErrConflict) {
		t.Errorf("a gap: %v", err)
	}
	s = open(t, home) // the bytes that had arrived are not lost
	expectStored(4000, false)
	if _, err := s.Read(digest, 0, 10); !errors.Is(err, sweeps.ErrNotFound) {
		t.Errorf("a part was read: %v", err)
	}
	ok(s.Append(digest, 4000, content[4000:]))
	ok(s.Complete(digest))
	s = open(t, home)
	expectStored(10000, true)
	got, err := s.Read(digest, 9990, 100)
	if string(got) != "0123456789" || err != nil {
		t.Errorf("read %q, %v", got, err)
	}
	if got, err := s.Read(digest, 10000, 100); len(got) != 0 || err != nil {
		t.Errorf("read %q behind the end, %v", got, err)
	}
	if sizes, err := s.List(); len(sizes) != 1 || sizes[digest] != 10000 || err != nil {
		t.Errorf("listed %v, %v", sizes, err)
	}
	ok(s.Remove(digest))
	ok(s.Remove(digest))
	expectStored(0, false)

	// A file whose content does not match its digest is dropped.
	ok(s.Append(digest, 0, content[1:]))
	if err := s.Complete(digest); !errors.Is(err, sweeps.ErrInvalid) {
		t.Errorf("another content was taken: %v", err)
	}
	expectStored(0, false)
	for _, bad := range []string{"", "abc", "../../../etc/passwd", digest[:63] + "/", digest[:63] + "G"} {
		if err := s.Append(bad, 0, nil); !errors.Is(err, sweeps.ErrInvalid) {
			t.Errorf("digest %q: %v", bad, err)
		}
	}
}

// Digest is the digest of a content.
func Digest(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// MemBlobs is a files.BlobStore in memory. The zero value is empty.
type MemBlobs struct {
	// Free and Total are what DiskSpace returns.
	Free, Total int64

	mu    sync.Mutex
	files map[string][]byte
	parts map[string][]byte
}

var _ files.BlobStore = (*MemBlobs)(nil)

// Stat implements files.BlobStore.
func (m *MemBlobs) Stat(digest string) (size int64, complete bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f, ok := m.files[digest]; ok {
		return int64(len(f)), true, nil
	}
	return int64(len(m.parts[digest])), false, nil
}

// Append implements files.BlobStore.
func (m *MemBlobs) Append(digest string, offset int64, data []byte) error {
	if b, err := hex.DecodeString(digest); err != nil || len(b) != sha256.Size {
		return fmt.Errorf("%w: digest %q", sweeps.ErrInvalid, digest)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.parts == nil {
		m.parts = map[string][]byte{}
	}
	if n := int64(len(m.parts[digest])); n != offset {
		return fmt.Errorf("%w: %d bytes are there", sweeps.ErrConflict, n)
	}
	m.parts[digest] = append(m.parts[digest], data...)
	return nil
}

// Complete implements files.BlobStore.
func (m *MemBlobs) Complete(digest string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	content := m.parts[digest]
	delete(m.parts, digest)
	if Digest(content) != digest {
		return fmt.Errorf("%w: another content", sweeps.ErrInvalid)
	}
	if m.files == nil {
		m.files = map[string][]byte{}
	}
	m.files[digest] = content
	return nil
}

// Link implements files.BlobStore.
func (m *MemBlobs) Link(string, *io.SectionReader, []fileio.Extent) error {
	return errors.ErrUnsupported
}

// Read implements files.BlobStore.
func (m *MemBlobs) Read(digest string, offset int64, limit int) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f, ok := m.files[digest]
	if !ok {
		return nil, fmt.Errorf("%w: file %.12s", sweeps.ErrNotFound, digest)
	}
	f = f[min(offset, int64(len(f))):]
	return slices.Clone(f[:min(limit, len(f))]), nil
}

// Remove implements files.BlobStore.
func (m *MemBlobs) Remove(digest string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.files, digest)
	delete(m.parts, digest)
	return nil
}

// List implements files.BlobStore.
func (m *MemBlobs) List() (map[string]int64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sizes := map[string]int64{}
	for digest, f := range m.files {
		sizes[digest] = int64(len(f))
	}
	return sizes, nil
}

// DiskSpace implements files.BlobStore.
func (m *MemBlobs) DiskSpace() (free, total int64) { return m.Free, m.Total }
