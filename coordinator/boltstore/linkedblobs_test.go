package boltstore

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

const linkedContent = "head|first file||second file|tail"

var linkedDigest = strings.Repeat("ab", 32)

// linkFixture returns an empty store, and files with two adjacent parts of linkedContent.
func linkFixture(t *testing.T) (c *blobStore, link func() error, links []fileio.Extent) {
	t.Helper()
	dir := t.TempDir()
	for _, part := range []string{"|first file|", "|second file|"} {
		path := filepath.Join(dir, strings.Trim(part, "|"))
		err := os.WriteFile(path, []byte(part), 0o644)
		info, statErr := os.Stat(path)
		if err = errors.Join(err, statErr); err != nil {
			t.Fatal(err)
		}
		links = append(links, fileio.Extent{Offset: int64(strings.Index(linkedContent, part)), Size: info.Size(), Path: path, ModTime: info.ModTime()})
	}
	c = &blobStore{root: filepath.Join(dir, "checkpoints")}
	content := io.NewSectionReader(strings.NewReader(linkedContent), 0, int64(len(linkedContent)))
	return c, func() error { return c.Link(linkedDigest, content, links) }, links
}

func wantNoBlobs(t *testing.T, c *blobStore) {
	t.Helper()
	if left, err := os.ReadDir(c.root); len(left) > 0 || err != nil {
		t.Errorf("the store has %v, %v", left, err)
	}
	if _, err := c.Read(linkedDigest, 0, 1); !errors.Is(err, sweeps.ErrNotFound) {
		t.Errorf("reading gave %v", err)
	}
}

func TestLinkedBlobBehavesLikeAFile(t *testing.T) {
	c, link, links := linkFixture(t)
	if err := errors.Join(c.Append(linkedDigest, 0, []byte("he")), link()); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(c.root, linkedDigest)
	if !fileio.SameFile(links[0].Path, filepath.Join(dir, "0000000000000004.segment")) {
		t.Error("the file was copied")
	}
	if err := errors.Join(os.Remove(links[0].Path), os.WriteFile(filepath.Join(dir, ".DS_Store"), []byte("x"), 0o644)); err != nil {
		t.Fatal(err)
	}
	size, complete, err := c.Stat(linkedDigest)
	sizes, listErr := c.List()
	if size != int64(len(linkedContent)) || !complete || sizes[linkedDigest] != size || errors.Join(err, listErr) != nil {
		t.Errorf("the size is %d (complete: %v, %v), and the list %v (%v)", size, complete, err, sizes, listErr)
	}
	var read []byte
	for more := true; more; {
		data, err := c.Read(linkedDigest, int64(len(read)), 5)
		if err != nil {
			t.Fatal(err)
		}
		read, more = append(read, data...), len(data) > 0
	}
	if string(read) != linkedContent {
		t.Errorf("read %q", read)
	}

	var backedUp bytes.Buffer
	err = backUpDir(func(_ string, f fs.File) error {
		info, statErr := f.Stat()
		removeErr := c.Remove(linkedDigest) // the backup must still get all of it
		_, err := io.CopyN(&backedUp, f, info.Size())
		return errors.Join(statErr, removeErr, err)
	}, filepath.Dir(c.root), "checkpoints", func(path string) bool { return filepath.Base(path) == linkedDigest })
	if backedUp.String() != linkedContent || err != nil {
		t.Errorf("the backup has %q, %v", &backedUp, err)
	}
	wantNoBlobs(t, c)
}

func TestChangedFileIsNotLinked(t *testing.T) {
	c, link, links := linkFixture(t)
	links[1].ModTime = links[1].ModTime.Add(-time.Hour)
	if link() == nil {
		t.Error("a file that has changed was linked")
	}
	wantNoBlobs(t, c)
}

func TestInterruptedLinkIsNoBlob(t *testing.T) {
	c, link, _ := linkFixture(t)
	dir, then := filepath.Join(c.root, linkedDigest), time.Now().Add(-25*time.Hour)
	if err := errors.Join(link(), os.Rename(dir, dir+tempDirSuffix), os.Chtimes(dir+tempDirSuffix, then, then)); err != nil {
		t.Fatal(err)
	}
	if sizes, err := c.List(); len(sizes) > 0 || err != nil {
		t.Errorf("listed %v, %v", sizes, err)
	}
	wantNoBlobs(t, c)
}
