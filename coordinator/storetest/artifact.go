package storetest

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator/files"
	"swath/sweeps"
)

// TestArtifactStore verifies the contract of files.ArtifactStore. open works as for [TestLogStore].
func TestArtifactStore(t *testing.T, open func(t *testing.T, home string) files.ArtifactStore) {
	home := t.TempDir()
	s := open(t, home)
	second := 0
	put := func(sweep string, index int64, name, content string, attempt int) sweeps.Artifact {
		t.Helper()
		second++
		a := sweeps.Artifact{
			Ref:  sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: sweeps.SweepID(sweep), Index: index}, Attempt: attempt},
			Name: name, Size: int64(len(content)), Saved: time.Unix(int64(second), 0), Worker: "gpu-1", Kept: true,
		}
		if err := s.Put(a, strings.NewReader(content)); err != nil {
			t.Fatal(err)
		}
		return a
	}
	expectList := func(sweep string, want ...sweeps.Artifact) {
		t.Helper()
		got, err := s.List(sweeps.SweepID(sweep))
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("artifacts of %s, %v (-want, +got):\n%s", sweep, err, diff)
		}
	}
	expectContent := func(a sweeps.Artifact, want string) {
		t.Helper()
		f, err := s.Open(a.Ref.TrialKey, a.Name)
		if want == "" {
			if !errors.Is(err, sweeps.ErrNotFound) {
				t.Errorf("%s: %v, want ErrNotFound", a.Name, err)
			}
			return
		}
		if err != nil {
			t.Errorf("%s: %v", a.Name, err)
			return
		}
		got, err := io.ReadAll(f)
		if err = errors.Join(err, f.Close()); string(got) != want || err != nil {
			t.Errorf("%s has %q, %v, want %q", a.Name, got, err, want)
		}
	}
	expectSize := func(want int64) {
		t.Helper()
		if size, err := s.Size(); size != want || err != nil {
			t.Errorf("%d bytes, %v, want %d", size, err, want)
		}
	}

	expectList("a")
	expectSize(0)
	one := put("a", 10, "samples/epoch-1.png", "one", 1)
	two := put("a", 2, "samples/epoch-1.png", "two two", 1)
	strange := put("a", 2, "../../état \"5\"\n"+strings.Repeat("x", 300), "strange", 1)
	other := put("b", 2, "samples/epoch-1.png", "other", 1)
	expectList("a", strange, two, one)
	expectList("b", other)
	for a, want := range map[sweeps.Artifact]string{one: "one", two: "two two", strange: "strange", other: "other"} {
		expectContent(a, want)
	}
	expectSize(22)

	// A later artifact of the same name replaces the first, and an open reader of the first still reads the old
	// content.
	f, err := s.Open(two.Ref.TrialKey, two.Name)
	if err != nil {
		t.Fatal(err)
	}
	two = put("a", 2, two.Name, "2", 3)
	if got, err := io.ReadAll(f); string(got) != "two two" || err != nil {
		t.Errorf("who was reading has %q, %v", got, err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	expectContent(two, "2")
	expectSize(16)

	s = open(t, home)
	expectList("a", strange, two, one)
	expectSize(16)

	// An artifact that is too large has a record, but no content any more.
	large := one
	large.Size, large.Kept = 1<<40, false
	if err := s.Put(large, nil); err != nil {
		t.Fatal(err)
	}
	expectContent(large, "")
	expectList("a", strange, two, large)
	expectSize(13)

	// The oldest comes first.
	copies, err := s.ListCopies()
	if err != nil || len(copies) != 3 || copies[0].Name != strange.Name {
		t.Fatalf("copies: %v, %v", copies, err)
	}
	if err := s.Evict(copies[0]); err != nil {
		t.Error(err)
	}
	expectContent(strange, "")
	strange.Kept = false
	expectList("a", strange, two, large)
	expectList("b", other)
	expectSize(6)

	if err := s.Forget(large); err != nil {
		t.Error(err)
	}
	expectList("a", strange, two)
	expectSize(6)

	for range 2 {
		if err := s.Remove("a"); err != nil {
			t.Error(err)
		}
	}
	expectList("a")
	expectContent(two, "")
	expectContent(other, "other")
	expectSize(5)
	if err := s.Put(sweeps.Artifact{Ref: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "b"}}, Name: "x"}, failingReader{}); err == nil {
		t.Error("half an artifact was recorded")
	}
	expectList("b", other)
	expectSize(5)
}

type failingReader struct{}

func (failingReader) Read([]byte) (int, error) { return 0, errors.New("the connection broke") }
