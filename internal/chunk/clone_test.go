package chunk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// cloneFixture is a read-only copy and a clone of it. The file "cache" is small, and linkedFile is not.
type cloneFixture struct {
	t               *testing.T
	manifest        *Manifest
	original, clone string
}

const linkedFile = "images/199"

func newCloneFixture(t *testing.T) cloneFixture {
	t.Helper()
	source := t.TempDir()
	f := cloneFixture{t: t, original: filepath.Join(t.TempDir(), "tree"), clone: filepath.Join(t.TempDir(), "tree")}
	f.check(errors.Join(os.WriteFile(filepath.Join(source, "cache"), []byte("old"), 0o644), os.Mkdir(filepath.Join(source, "images"), 0o755)))
	for i := range maxSmallFiles {
		f.check(os.WriteFile(filepath.Join(source, "images", fmt.Sprintf("%03d", i)), []byte("pixels"), 0o644))
	}
	listing, err := Scan(source)
	f.check(err)
	f.manifest, err = listing.BuildManifest(t.Context(), filepath.Join(t.TempDir(), "digests"), func(int64) {})
	f.check(err)
	getOnlyPiece := func(context.Context, Piece) ([]byte, error) { return f.manifest.ReadPiece(source, 0, nil) }
	t.Cleanup(func() { f.check(Remove(f.original)) })
	f.check(f.manifest.Write(t.Context(), f.original, getOnlyPiece, func(int) {}))
	f.check(f.manifest.Clone(t.Context(), f.original, f.clone))
	return f
}

func (f cloneFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f cloneFixture) isIntact() bool {
	original, err := f.manifest.StatIn(f.original)
	f.check(err)
	clone, err := f.manifest.StatClone(f.original, f.clone)
	return err == nil && clone.Fingerprint() == original.Fingerprint()
}

func (f cloneFixture) wantCache(dir, want string) {
	f.t.Helper()
	if got, err := os.ReadFile(filepath.Join(dir, "cache")); string(got) != want {
		f.t.Errorf("the cache in %s has %q (%v), want %q", dir, got, err, want)
	}
}

func TestRewrittenSmallFileStaysInItsClone(t *testing.T) {
	f := newCloneFixture(t)
	cache := filepath.Join(f.clone, "cache")
	info, err := os.Stat(cache)
	f.check(err)
	if info.Mode()&0o200 == 0 || !sameModTime(cache, filepath.Join(f.original, "cache")) {
		t.Errorf("the small file has the mode %v and the time %v, want a writable file with the original's time", info.Mode(), info.ModTime())
	}
	f.check(os.WriteFile(cache, []byte("new and longer"), 0o644))
	if !f.isIntact() {
		t.Error("a rewritten small file counts as damage")
	}

	f.check(os.Remove(filepath.Join(f.clone, linkedFile)))
	if f.isIntact() {
		t.Error("a missing file is not noticed")
	}
	other := filepath.Join(t.TempDir(), "tree")
	f.check(errors.Join(f.manifest.Clone(t.Context(), f.original, f.clone), f.manifest.Clone(t.Context(), f.original, other)))
	f.wantCache(f.clone, "new and longer")
	f.wantCache(f.original, "old")
	f.wantCache(other, "old")
}

func TestCloneIsRepaired(t *testing.T) {
	f := newCloneFixture(t)
	cache, image := filepath.Join(f.clone, "cache"), filepath.Join(f.clone, linkedFile)
	for name, damage := range map[string]func() error{
		"a linked file was replaced":        func() error { return errors.Join(os.Remove(image), os.WriteFile(image, nil, 0o644)) },
		"a copy was interrupted":            func() error { return errors.Join(os.Remove(cache), os.WriteFile(f.clone+".part", []byte("o"), 0o444)) },
		"an older worker linked everything": func() error { return hardLink(filepath.Join(f.original, "cache"), cache) },
	} {
		f.check(damage())
		if f.isIntact() {
			t.Errorf("%s: the damage is not noticed", name)
		}
		f.check(f.manifest.Clone(t.Context(), f.original, f.clone))
		if !f.isIntact() || !sameFile(filepath.Join(f.original, linkedFile), image) {
			t.Errorf("%s: the clone is not repaired", name)
		}
		f.wantCache(f.clone, "old")
	}
}
