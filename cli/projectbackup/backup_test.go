package projectbackup

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/internal/fileio"
	"swath/sweeps"
)

type fixture struct {
	*testing.T
	Store
	project Project
}

func newFixture(t *testing.T) *fixture {
	return &fixture{T: t, Store: Open(t.TempDir()), project: Project{WorkDir: t.TempDir()}}
}

func (f *fixture) path(name string) string { return filepath.Join(f.project.WorkDir, name) }

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// write writes a file that is some minutes old.
func (f *fixture) write(name, text string, minutes int) {
	f.check(os.MkdirAll(filepath.Dir(f.path(name)), 0o755))
	f.check(os.WriteFile(f.path(name), []byte(text), 0o644))
	f.check(os.Chtimes(f.path(name), time.Time{}, time.Now().Add(-time.Duration(minutes)*time.Minute)))
}

func (f *fixture) take(id sweeps.SweepID) (unprotected []string) {
	return f.takeWithGaps(id).Models
}

func (f *fixture) takeWithGaps(id sweeps.SweepID) Gaps {
	gaps, err := f.Take(f.Context(), id, f.project, func(sweeps.SweepID) bool { return true })
	f.check(err)
	return gaps
}

// renew renews the backup of s1, whose last trial has ended at a time.
func (f *fixture) renew(state sweeps.SweepState, end time.Time) {
	sw := &sweeps.Sweep{ID: "s1", State: state, Ended: end}
	f.check(f.Renew(f.Context(), sw, false, func(visit func(*sweeps.Trial) bool) error {
		visit(&sweeps.Trial{Assigned: end, Ended: end})
		return nil
	}))
}

// instant returns a time that is after the change times of all earlier writes, and before those of all later ones.
func (f *fixture) instant() time.Time {
	at := time.Now()
	probe := filepath.Join(f.TempDir(), "probe")
	for { // the file system's clock lags by a tick
		f.check(os.WriteFile(probe, []byte("x"), 0o600))
		info, err := os.Stat(probe)
		f.check(err)
		if info.ModTime().After(at.Add(time.Millisecond)) {
			return at
		}
	}
}

func (f *fixture) read(name string) string {
	text, _ := os.ReadFile(f.path(name))
	return string(text)
}

// restoreAll runs the last command of a note.
func (f *fixture) restoreAll(notes sweeps.Warnings) {
	f.Helper()
	if runtime.GOOS == "windows" {
		f.Skip("the commands are for a Unix shell")
	}
	if len(notes) != 1 {
		f.Fatalf("got the notes %v, want one", notes)
	}
	parts := strings.Split(notes[0].Fix, "`")
	if out, err := exec.CommandContext(f.Context(), "sh", "-c", parts[len(parts)-2]).CombinedOutput(); err != nil {
		f.Fatalf("%s: %v\n%s", notes[0].Fix, err, out)
	}
}

// copies lists the files that have a copy, sorted.
func (f *fixture) copies(id sweeps.SweepID) (names []string) {
	root := file{}.copyDir(f.backupDir(id))
	_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, filepath.ToSlash(path[len(root)+1:]))
		}
		return nil
	})
	return names
}

func (f *fixture) wantCopies(id sweeps.SweepID, want ...string) {
	f.Helper()
	if diff := cmp.Diff(want, f.copies(id)); diff != "" {
		f.Errorf("the copies of %s (-want +got):\n%s", id, diff)
	}
}

func (f *fixture) status(state sweeps.SweepState, end time.Time, warnings ...sweeps.Warning) sweeps.Warnings {
	return f.statusOf("s1", state, end, warnings...)
}

func (f *fixture) statusOf(id sweeps.SweepID, state sweeps.SweepState, end time.Time, warnings ...sweeps.Warning) sweeps.Warnings {
	sw := &sweeps.Sweep{ID: id, Name: "train", WorkDir: f.project.WorkDir, State: state, Ended: end}
	st := &sweeps.SweepStatus{Sweep: sw, AllWarnings: warnings}
	f.ReportAndPrune(st, false)
	return st.AllWarnings
}

func copyPath(backupDir, path string) string { return file{Path: path}.copyPath(backupDir) }

func TestTheBackupTakesWhatARunMayHaveLeft(t *testing.T) {
	f := newFixture(t)
	f.write("tracked.csv", "a", 1)
	f.write("edited.csv", "a", 1)
	for _, args := range [][]string{{"init", "-q"}, {"add", "."}} {
		f.check(exec.CommandContext(t.Context(), "git", append([]string{"-C", f.project.WorkDir}, args...)...).Run())
	}
	for _, name := range []string{
		"edited.csv", "clf.pkl", "svm.m", "eval/predictions", "train.py", "kernel.cu", ".env", ".cache/model.pt",
		"venv/pyvenv.cfg", "venv/lib/model.pt", "inputs/table.csv",
	} {
		f.write(name, "text", 5)
	}
	for i := range 120 {
		f.write(fmt.Sprintf("images/%d.jpg", i), "image", 1)
		f.write(fmt.Sprintf("checkpoints/%d.pt", i), "model", 200-i)
	}
	f.project.Inputs = []string{"inputs"}
	if unprotected := f.take("s1"); len(unprotected) != 119 {
		t.Errorf("%d models are called unprotected, want the 119 older ones", len(unprotected))
	}
	f.wantCopies("s1", "checkpoints/119.pt", "clf.pkl", "edited.csv", "eval/predictions", "svm.m")

	f.project.Outputs = sweeps.Outputs{"checkpoints"}
	if unprotected := f.take("s2"); unprotected != nil {
		t.Errorf("hidden models are called unprotected: %v", unprotected)
	}
}

func TestADatasetOfSmallDirectoriesLeavesRoomForAnOlderResult(t *testing.T) {
	f := newFixture(t)
	f.write("result.csv", "table", 60)
	for i := range maxFiles + 100 {
		f.write(fmt.Sprintf("images/%d/%d.jpg", i%30, i), "image", 1)
	}
	f.take("s1")
	if copies := f.copies("s1"); len(copies) != maxFilesOfType+1 || !slices.Contains(copies, "result.csv") {
		t.Errorf("got %d copies, want %d images and the result", len(copies), maxFilesOfType)
	}
}

func TestModelsComeFirstAndThenTheNewestFiles(t *testing.T) {
	f := newFixture(t)
	want := []string{"model.pt", "hidden/model.pt", "clf.pkl", "new.csv", "old.csv"}
	for i, minutes := range []int{9, 8, 7, 1, 2} {
		f.write(want[i], "text", minutes)
	}
	f.project.Outputs = sweeps.Outputs{"hidden"}
	list, _ := f.project.findCandidates(f.project.WorkDir, "")
	if !slices.EqualFunc(list, want, func(c candidate, name string) bool { return filepath.ToSlash(c.Path) == name }) {
		t.Errorf("got %v, want the order %v", list, want)
	}
}

func TestSweepsShareTheirCopiesAndTheLimit(t *testing.T) {
	f := newFixture(t)
	f.write("model.pt", "model", 5)
	f.take("s1")
	f.take("s2")
	if !fileio.SameFile(copyPath(f.backupDir("s1"), "model.pt"), copyPath(f.backupDir("s2"), "model.pt")) {
		t.Error("two sweeps have separate copies of one file")
	}

	large := manifest{Sweep: "large", Root: t.TempDir(), Files: []file{{Path: "model.pt", Version: version{Size: maxSize}}}}
	f.check(os.Mkdir(f.backupDir("large"), 0o700))
	f.check(large.write(f.backupDir("large")))
	f.write("new.pt", "model", 1)
	if unprotected := f.take("s3"); !slices.Equal(unprotected, []string{"new.pt"}) {
		t.Errorf("beside a full backup, the unprotected models are %v", unprotected)
	}
	f.wantCopies("s3", "model.pt")

	_, err := f.Take(t.Context(), "s4", f.project, func(id sweeps.SweepID) bool { return id != "large" })
	f.check(err)
	f.wantCopies("s4", "model.pt", "new.pt") // an abandoned sweep does not count
}

func TestOnlyReplacedFilesKeepTheirCopies(t *testing.T) {
	f := newFixture(t)
	for _, name := range []string{"same.csv", "rewritten.csv", "appended.log", "replaced.csv", "forged.csv", "runs/my model.pt"} {
		f.write(name, "first", 5)
	}
	f.take("s1")
	if notes := f.status(sweeps.SweepPaused, time.Time{}); len(notes) > 0 {
		t.Errorf("nothing was replaced, but got %v", notes)
	}
	f.write("rewritten.csv", "first", 0)
	f.write("appended.log", "first and second", 0)
	f.write("replaced.csv", "other", 0)
	f.check(os.Rename(f.path("runs"), f.path("old-runs")))
	if notes := f.status(sweeps.SweepPaused, time.Time{}); len(notes) != 1 || len(f.copies("s1")) != 6 {
		t.Errorf("a paused sweep has the notes %v and the copies %v, want one note and all copies", notes, f.copies("s1"))
	}
	f.check(os.Remove(f.path("forged.csv")))
	f.check(os.Mkdir(f.path("forged.csv"), 0o755))

	notes := f.status(sweeps.SweepFinished, time.Now())
	f.wantCopies("s1", "forged.csv", "replaced.csv", "runs/my model.pt")
	if len(notes) != 1 || !strings.Contains(notes[0].Problem, "3 files") || fileio.Exists(f.path("runs")) {
		t.Fatalf("got %v, want one note about 3 files, and no restored file", notes)
	}
	if runtime.GOOS != "windows" {
		f.check(exec.CommandContext(t.Context(), "sh", "-c", strings.Split(notes[0].Fix, "`")[1]).Run())
		if text, _ := os.ReadFile(f.path("runs/my model.pt")); string(text) != "first" {
			t.Errorf("the printed command restored %q", text)
		}
		f.check(os.Remove(f.path("forged.csv")))
		f.check(exec.CommandContext(t.Context(), "sh", "-c", strings.Split(notes[0].Fix, "`")[3]).Run())
		lost := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Paths: []string{"runs/my model.pt"}}
		if notes := f.status(sweeps.SweepFinished, time.Now(), lost); len(notes) > 0 {
			t.Errorf("all files are restored, but got %v", notes)
		}
		f.wantCopies("s1")
		if text, _ := os.ReadFile(f.path("appended.log")); string(text) != "first and second" {
			t.Errorf("the restore left the log with %q", text)
		}
	}
	f.check(f.Remove("s1"))
	if fileio.Exists(f.backupDir("s1")) {
		t.Error("the backup was not removed")
	}
}

func TestAWarningStaysForAModelWithoutACopy(t *testing.T) {
	f := newFixture(t)
	f.write("out/model.pt", "first", 5)
	f.take("s1")
	for paths, stays := range map[string]bool{
		"out/model.pt":                 false,
		"my out/model.pt":              true,
		"model.pt":                     true,
		"other/out/model.pt":           true,
		"../big/model.pt,out/model.pt": true,
	} {
		w := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Paths: strings.Split(paths, ",")}
		if got := f.status(sweeps.SweepRunning, time.Time{}, w).Has(sweeps.WarnReplacedModel); got != stays {
			t.Errorf("%s: the warning stays: %v, want %v", paths, got, stays)
		}
	}
}

func TestARerunGetsItsCopiesBack(t *testing.T) {
	f := newFixture(t)
	f.write("clf.pkl", "first", 5)
	f.write("table.csv", "first", 5)
	f.take("s1")
	f.write("table.csv", "other", 0)
	end := f.instant()
	f.status(sweeps.SweepFinished, end)
	f.wantCopies("s1", "table.csv")

	f.renew(sweeps.SweepFinished, end)
	f.status(sweeps.SweepFinished, end) // a query that began before the rerun
	f.write("clf.pkl", "other", 0)
	f.status(sweeps.SweepFinished, f.instant())
	for _, name := range []string{"clf.pkl", "table.csv"} {
		if text, _ := os.ReadFile(copyPath(f.backupDir("s1"), name)); string(text) != "first" {
			t.Errorf("the copy of %s has %q", name, text)
		}
	}
}

func TestARestoredFileKeepsItsCopyWhileAnotherSweepMayReplaceIt(t *testing.T) {
	f := newFixture(t)
	f.write("clf.pkl", "first", 5)
	f.take("s1")
	f.write("clf.pkl", "other", 0)
	f.status(sweeps.SweepFinished, time.Now())
	f.take("s2")
	f.write("clf.pkl", "first", 5)
	f.status(sweeps.SweepFinished, time.Now())
	f.wantCopies("s1", "clf.pkl")

	f.check(f.Remove("s2"))
	f.status(sweeps.SweepFinished, time.Now())
	f.wantCopies("s1")
	f.write("clf.pkl", "third", 0)
	lost := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Paths: []string{"clf.pkl"}}
	if !f.status(sweeps.SweepRunning, time.Time{}, lost).Has(sweeps.WarnReplacedModel) {
		t.Error("the warning was withdrawn, although the file has no copy anymore")
	}
}

func TestAFailedOrKilledBackupLeavesNothing(t *testing.T) {
	f := newFixture(t)
	f.write("model.pt", "model", 5)
	f.check(os.MkdirAll(filepath.Join(f.dir, ".partial", "files"), 0o700))
	f.check(os.WriteFile(filepath.Join(f.dir, ".partial", "files", "model.pt"), []byte("mo"), 0o600))
	f.take("s1")
	if text, _ := os.ReadFile(copyPath(f.backupDir("s1"), "model.pt")); string(text) != "model" {
		t.Errorf("after a killed backup, the copy has %q", text)
	}

	f.check(os.WriteFile(f.backupDir("s2"), nil, 0o600)) // so the backup cannot take its place
	gaps, err := f.Take(t.Context(), "s2", f.project, func(sweeps.SweepID) bool { return true })
	if err == nil || len(gaps.Models) != 1 || fileio.Exists(filepath.Join(f.dir, ".partial")) {
		t.Errorf("got the error %v and the unprotected models %v, want one of each, and no partial backup", err, gaps.Models)
	}
}
