package boltstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"swath/sweeps"
)

func TestArtifactsAreLinkedOnlyFromWorkerDirectories(t *testing.T) {
	home := t.TempDir()
	s := &artifactStore{root: filepath.Join(home, artifactDir)}
	modified := time.Unix(1_700_000_000, 0)
	const own = "worker/0/attempts/s-0-1/artifacts/model"
	for _, name := range []string{own, "other/artifacts/model"} {
		file := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte("12345"), 0o644), os.Chtimes(file, modified, modified)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(filepath.Join(home, "other"), filepath.Join(home, "worker", "link")); err != nil {
		t.Fatal(err)
	}
	a := sweeps.Artifact{Ref: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s"}, Attempt: 1}, Name: "model", Size: 5}
	for _, path := range []string{"", "other/artifacts/model", "worker/../other/artifacts/model", "worker/link/artifacts/model", "worker/1/artifacts/model"} {
		if linked, err := s.Link(a, path, modified, true); linked || err != nil {
			t.Errorf("%q: linked is %v, %v", path, linked, err)
		}
	}
	if linked, err := s.Link(a, own, modified.Add(time.Second), true); linked || err != nil {
		t.Errorf("another version of the file: linked is %v, %v", linked, err)
	}
	for _, test := range []struct {
		large bool
		size  int64
	}{{false, 5}, {false, 5}, {true, 0}, {true, 0}} {
		if linked, err := s.Link(a, own, modified, test.large); !linked || err != nil {
			t.Fatalf("linked is %v, %v", linked, err)
		}
		list, _ := s.List("s")
		size, _ := s.Size()
		stored, _ := filepath.Glob(filepath.Join(s.root, "s", "0", "*"))
		if len(list) != 1 || !list[0].Kept || size != test.size || len(stored) != 1 {
			t.Fatalf("large is %v: the list is %v, the size %d, the files %v", test.large, list, size, stored)
		}
		original, _ := os.Stat(filepath.Join(home, own))
		if content, _ := os.Stat(stored[0]); !os.SameFile(original, content) {
			t.Error("the content is a copy")
		}
	}
}
