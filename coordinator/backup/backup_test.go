package backup

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
)

// home is a directory with files, in the order of their names.
type home struct {
	t   *testing.T
	dir string
}

func (h home) write(name string, data []byte) {
	h.t.Helper()
	if err := os.WriteFile(filepath.Join(h.dir, name), data, 0o600); err != nil {
		h.t.Fatal(err)
	}
}

func (h home) snapshot(add func(string, fs.File) error) error {
	entries, err := os.ReadDir(h.dir)
	for _, e := range entries {
		f, openErr := os.Open(filepath.Join(h.dir, e.Name()))
		err = errors.Join(err, openErr)
		if err == nil {
			err = errors.Join(add(e.Name(), f), f.Close())
		}
	}
	return err
}

// same fails the test if the archive does not have exactly the home's files.
func (h home) same(archive string) {
	h.t.Helper()
	r, err := Open(archive)
	if err != nil {
		h.t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	entries, err := os.ReadDir(h.dir)
	if err != nil {
		h.t.Fatal(err)
	}
	in := tar.NewReader(r)
	for _, e := range entries {
		header, err := in.Next()
		if err != nil || header.Name != e.Name() {
			h.t.Fatalf("%s: want %s, got %v, %v", archive, e.Name(), header, err)
		}
		got, err := io.ReadAll(in)
		want, _ := os.ReadFile(filepath.Join(h.dir, e.Name()))
		if err != nil || !bytes.Equal(got, want) {
			h.t.Errorf("%s: %s differs, %v", archive, e.Name(), err)
		}
	}
	if _, err := in.Next(); !errors.Is(err, io.EOF) {
		h.t.Errorf("%s has more files, or a bad end: %v", archive, err)
	}
}

// TestOnlyChangesAreCopied: after a change, a backup writes little, and all backups that are kept can be read.
func TestOnlyChangesAreCopied(t *testing.T) {
	testutil.E2E(t)
	h, dir := home{t, t.TempDir()}, filepath.Join(t.TempDir(), "backups")
	random := rand.NewChaCha8([32]byte{1})
	content := func(n int) []byte {
		b := make([]byte, n)
		_, _ = random.Read(b)
		return b
	}
	log, database := content(3<<20), content(40<<20)
	h.write("a.log", log)
	h.write("checkpoint", content(20<<20))
	h.write("empty", nil)
	h.write("state.db", database)
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	first, err := WriteIncremental(dir, Writer{Home: "h"}, h.snapshot, now)
	if err != nil || first.StoredBytes < first.TotalBytes {
		t.Fatalf("%+v, %v", first, err)
	}
	h.same(dir)
	for i := range 4 {
		now = now.Add(time.Hour)
		log = append(log, content(1000)...)
		h.write("a.log", log)
		copy(database[i*8<<20:], content(4096))
		h.write("state.db", database)
		w, err := WriteIncremental(dir, Writer{Home: "h"}, h.snapshot, now)
		if err != nil || w.StoredBytes > 5*maxChunk || w.StoredBytes == 0 {
			t.Fatalf("after small changes: %+v, %v", w, err)
		}
		h.same(dir)
	}
	if err := WriteArchive(&bytes.Buffer{}, h.snapshot); err != nil {
		t.Error(err)
	}

	// A chunk that changed is never restored.
	l, err := readManifest(filepath.Join(dir, now.Format(manifestNameLayout)))
	if err != nil {
		t.Fatal(err)
	}
	path := chunkPath(filepath.Join(dir, "chunks"), l.digests[len(l.digests)/2])
	if err := os.WriteFile(path, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, r); err == nil || !strings.Contains(err.Error(), "is damaged") {
		t.Errorf("a damaged chunk: %v", err)
	}
}

// TestOldBackupsGo: the last backups are kept, and one of each of the last days. No chunk is left of the others.
func TestOldBackupsGo(t *testing.T) {
	h, dir := home{t, t.TempDir()}, t.TempDir()
	now := time.Date(2026, 1, 1, 0, 30, 0, 0, time.UTC)
	for i := range 12 * 4 {
		h.write("state.db", []byte{byte(i), byte(i >> 8)})
		if _, err := WriteIncremental(dir, Writer{Home: "h"}, h.snapshot, now.Add(time.Duration(i)*6*time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	names, err := manifestNames(dir)
	if err != nil {
		t.Fatal(err)
	}
	var at []string
	for _, name := range names {
		at = append(at, name[8:13])
	}
	want := []string{"06T18", "07T18", "08T18", "09T18", "10T18", "11T12", "11T18", "12T00", "12T06", "12T12", "12T18"}
	if !slices.Equal(at, want) {
		t.Errorf("kept %v, want %v", at, want)
	}
	chunks := 0
	err = filepath.WalkDir(filepath.Join(dir, "chunks"), func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			chunks++
		}
		return err
	})
	if err != nil || chunks != len(want) {
		t.Errorf("%d chunks for %d backups, %v", chunks, len(want), err)
	}
	h.same(dir)
}
