package code

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/internal/chunk"
	"swath/sweeps"
)

func TestRewrittenCacheDoesNotHideAnEditOfUploadedData(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, size int) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Repeat("x", size)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("label", 1)
	listing, err := chunk.Scan(dir)
	if err != nil {
		t.Fatal(err)
	}
	path, stamp := filepath.Base(dir), listing.Fingerprint()
	task := &sweeps.Task{
		Data:    []sweeps.Data{{Path: path, Digest: "manifest", Stamp: stamp}},
		Sources: &sweeps.SourceText{Files: []sweeps.SourceFile{{Path: path, Digest: stamp, Role: sweeps.FileOfData}}},
	}
	checkout := NewCheckout(filepath.Dir(dir), task, map[string]*chunk.Directory{path: listing}, nil)
	for trial, isEdited := range []bool{false, true, false, false} {
		visit := checkout.Begin()
		write("cache", trial)
		if isEdited {
			write("label", 2)
		}
		checkout.dataScans.next = time.Now().Add(time.Hour) // as after a slow scan, which must not hide what trials write
		if changes := visit.End(true); len(changes) != 1 || (changes[0].DigestAfter != "") != isEdited {
			t.Errorf("trial %d: got %+v, want one change, with a write: %v", trial, changes, isEdited)
		}
	}
}
