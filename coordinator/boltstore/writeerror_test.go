package boltstore

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

func TestWriteErrorLastsUntilThatStoreIsWritten(t *testing.T) {
	dir := t.TempDir()
	s := openHome(t, dir, Options{NoSync: true})
	ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s1"}, Attempt: 1}
	update := func(f *boltFile, result error) error { return f.update(func(*bbolt.Tx) error { return result }) }
	for name, write := range map[string]func() error{
		"logs":        func() error { _, err := s.Logs.Append(ref, "stdout", 0, []byte("a")); return err },
		"checkpoints": func() error { return s.Blobs.Append(fmt.Sprintf("%064d", 0), 0, []byte("a")) },
	} {
		obstacle := filepath.Join(dir, name)
		if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if write() == nil || update(s.files[0], nil) != nil {
			t.Fatalf("%s: only this store should fail", name)
		}
		told(t, s.WriteError(), sweeps.ErrStorage, name)
		if err := errors.Join(os.Remove(obstacle), write(), s.WriteError()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, f := range s.files {
		_ = update(f, syscall.EDQUOT) // WriteError has the result
		told(t, s.WriteError(), sweeps.ErrStorage, f.path, "free some of your disk quota", "--remote-home")
		_, _ = update(f, nil), update(f, errUnchanged) // likewise
		if err := s.WriteError(); err != nil {
			t.Error(err)
		}
	}
}

func TestMissingMmapIsNamed(t *testing.T) {
	told(t, storageError("open", "state.db", syscall.ENODEV), sweeps.ErrStorage, "shared mmap", "--home", "--remote-home")
}

func TestCheckpointStaysOpenOnlyWhileItArrives(t *testing.T) {
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte("ab")))
	for name, end := range map[string]func(*blobStore) error{
		"completed": func(c *blobStore) error { return c.Complete(digest) },
		"removed":   func(c *blobStore) error { return c.Remove(digest) },
		"closed":    func(c *blobStore) error { c.closeUnfinishedUploads(); return nil },
		"abandoned": func(*blobStore) error { time.Sleep(2 * partIdleTimeout); synctest.Wait(); return nil },
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &blobStore{root: t.TempDir()}
			if err := c.Append(digest, 0, []byte("a")); err != nil {
				t.Fatal(err)
			}
			open, _ := c.parts.Load(filepath.Join(c.root, digest+partSuffix))
			f := open.(*partFile).file
			err := c.Append(digest, 1, []byte("b"))
			if _, closed := f.Stat(); err != nil || closed != nil {
				t.Fatal(err, closed)
			}
			if err := end(c); err != nil {
				t.Fatal(err)
			}
			if err := f.Close(); !errors.Is(err, os.ErrClosed) {
				t.Errorf("%s: the file was still open", name)
			}
		})
	}
}
