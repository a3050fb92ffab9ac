package fileio

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"swath/internal/testutil"
)

func writeFiles(t *testing.T, root string, names ...string) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(name), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func TestRemoveTreeHandlesReadOnlyDirectoriesAndLinks(t *testing.T) {
	root := t.TempDir()
	writeFiles(t, root, "tree/cache/locked/file", "tree/file", "dataset/shard")
	tree := filepath.Join(root, "tree")
	err := errors.Join(
		os.Symlink("../dataset", filepath.Join(tree, "data")), os.Symlink("dataset", filepath.Join(root, "link")),
		os.Chmod(filepath.Join(tree, "cache", "locked"), 0), os.Chmod(filepath.Join(tree, "cache"), 0o500), os.Chmod(tree, 0o500))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{tree, tree, filepath.Join(root, "link")} {
		if err := RemoveTree(path); err != nil || exists(path) {
			t.Errorf("%s: error %v, exists: %v", path, err, exists(path))
		}
	}
	if !exists(filepath.Join(root, "dataset", "shard")) {
		t.Error("the target of a link was removed")
	}
}

func TestRemoveTreeNeverEntersAMount(t *testing.T) {
	testutil.System(t)
	for name, point := range map[string]string{"below": "tree/a/mount", "itself": "tree"} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			writeFiles(t, root, "dataset/train/shard", "tree/a/mount/hidden", "tree/a/scratch", "tree/z")
			point := filepath.Join(root, point)
			// A bind mount within one file system has the same device number.
			if err := syscall.Mount(filepath.Join(root, "dataset"), point, "", syscall.MS_BIND, ""); err != nil {
				t.Skipf("needs root: %v", err)
			}
			defer func() { _ = syscall.Unmount(point, syscall.MNT_DETACH) }()
			if err := RemoveTree(filepath.Join(root, "tree")); !errors.Is(err, ErrMounted) {
				t.Errorf("got %v, want ErrMounted", err)
			}
			if !exists(filepath.Join(root, "dataset", "train", "shard")) {
				t.Error("the mounted dataset was deleted")
			}
			if exists(filepath.Join(root, "tree", "z")) || exists(filepath.Join(root, "tree", "a", "scratch")) {
				t.Error("the files beside the mount remain")
			}
		})
	}
}
