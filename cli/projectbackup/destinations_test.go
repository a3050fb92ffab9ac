package projectbackup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/fileio"
	"swath/sweeps"
)

// writeOutside writes a file outside the project, and returns its directory and its path.
func (f *fixture) writeOutside(name string) (dir, path string) {
	dir = f.TempDir()
	path = filepath.Join(dir, name)
	f.check(os.WriteFile(path, []byte("mine"), 0o644))
	return dir, path
}

func TestDestinationsOutsideTheProjectAreRestorable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	dir, table := f.writeOutside("scores.csv")
	_, model := f.writeOutside("model.pt")
	f.project.Destinations = []string{dir, model}
	f.take("s1")
	f.check(os.WriteFile(table, []byte("a trial's"), 0o644))
	f.check(os.Remove(model))

	st := &sweeps.SweepStatus{Sweep: &sweeps.Sweep{ID: "s1", State: sweeps.SweepFinished, Ended: f.instant()}}
	f.ReportAndPrune(st, false)
	f.restoreAll(st.AllWarnings)
	for _, path := range []string{table, model} {
		if text, _ := os.ReadFile(path); string(text) != "mine" {
			t.Errorf("%s has %q", path, text)
		}
	}
}

func TestOnlyTheUsersModelAtADestinationIsAGap(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	writeHuge := func(name string) {
		f.write(name, "weights", 0)
		f.check(os.Truncate(f.path(name), 2*maxSize))
	}
	writeHuge("out/model.pt")
	writeHuge("other/model.pt")
	if fileio.Clone(f.path("out/model.pt"), filepath.Join(f.TempDir(), "clone")) == nil {
		f.write("scores.csv", "mine", 0)
		gaps := f.takeWithGaps("s1")
		f.write("out/model.pt", "a trial's", 0)
		f.write("scores.csv", "new", 0)
		f.take("s2")
		if gaps.Models != nil || f.Size("s1") < 4*maxSize || !slices.Contains(f.copies("s2"), "scores.csv") {
			t.Errorf("with clones, the gaps are %+v, and the next sweep has %v", gaps, f.copies("s2"))
		}
		return
	}
	f.project.MayReplace = func(path string) bool { return path == f.path("out/model.pt") }
	f.instant()
	if gaps := f.takeWithGaps("s1"); !slices.Equal(gaps.AtDestinations, []string{f.path("out/model.pt")}) || len(gaps.Models) != 2 {
		t.Errorf("the first sweep has %+v", gaps)
	}

	f.instant()
	writeHuge("out/model.pt")
	f.check(os.Chtimes(f.path("out/model.pt"), time.Time{}, f.instant()))
	if gaps := f.takeWithGaps("s2"); gaps.AtDestinations != nil {
		t.Errorf("after a trial has written the model, the next sweep has %+v", gaps)
	}
}

func TestAModelOutsideTakesNoRoomFromTheProject(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	dir, model := f.writeOutside("model.pt")
	f.write("best.pt", "mine", 60)
	f.project.Destinations, f.project.MayReplace = []string{dir}, func(path string) bool { return path == model }
	if list, _ := f.project.findCandidates(f.project.WorkDir, ""); len(list) != 2 || list[0].Path != "best.pt" {
		t.Errorf("the order is %+v", list)
	}
}

func TestAFileWithTwoNamesTakesItsRoomOnce(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	dir, model := f.writeOutside("model.pt")
	f.check(os.Truncate(model, maxSize/50))
	f.link(dir, "ckpt")
	f.project.Destinations = []string{model}
	f.take("s1")
	inside, err := os.Stat(file{Path: "ckpt/model.pt"}.copyPath(f.backupDir("s1")))
	f.check(err)
	outside, err := os.Stat(file{Path: model}.copyPath(f.backupDir("s1")))
	f.check(err)
	if !os.SameFile(inside, outside) {
		t.Error("the model was copied twice")
	}
}

func TestARemovedSweepKeepsOnlyTheCopiesOfReplacedFiles(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.write("model.pt", "mine", 5)
	f.write("scores.csv", "mine", 5)
	f.take("harmless")
	f.check(f.Release("harmless"))
	if fileio.Exists(f.backupDir("harmless")) {
		t.Error("a backup without changes remains")
	}

	f.take("s1")
	f.write("model.pt", "a trial's", 0)
	f.check(f.Release("s1"))
	if copies := f.copies("s1"); !slices.Equal(copies, []string{"model.pt"}) || !strings.Contains(f.DescribeKeptCopies("s1"), "model.pt") {
		t.Errorf("the copies are %v, and the note is %q", copies, f.DescribeKeptCopies("s1"))
	}
	if notes := f.PruneRemovedSweeps(func(sweeps.SweepID, bool) bool { return true }); notes != nil {
		t.Errorf("later commands repeat %v", notes)
	}
}
