package projectbackup

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestThePrintedCommandRestoresFilesBelowLinks(t *testing.T) {
	f := newFixture(t)
	scratch := t.TempDir()
	for _, name := range []string{"results", "runs"} {
		f.check(os.Mkdir(filepath.Join(scratch, name), 0o755))
		f.link(filepath.Join(scratch, name), name)
	}
	f.link(filepath.Join(scratch, "model.pt"), "model.pt")
	names := []string{"model.pt", "results/a.csv", "results/it's $b.csv", "results/deep/c.csv", "runs/1/d.csv"}
	if runtime.GOOS == "linux" {
		names = append(names, "latin1-\xe9.csv")
	}
	for _, name := range names {
		f.write(name, "mine", 5)
	}
	f.take("s1")
	for _, name := range names {
		f.write(name, "trial", 0)
	}
	for _, name := range []string{"model.pt", "runs", "results/deep"} { // the first two leave links without a target
		f.check(os.RemoveAll(filepath.Join(scratch, name)))
	}
	f.restoreAll(f.status(sweeps.SweepFinished, time.Now()))
	for _, name := range names {
		if text := f.read(name); text != "mine" {
			t.Errorf("%s has %q", name, text)
		}
	}
}

func TestAChangeAfterTheEndKeepsItsCopyButIsNotReported(t *testing.T) {
	f := newFixture(t)
	for _, name := range []string{"a.csv", "b.csv", "drafts/old.tex", "model.pt", "paper.tex"} {
		f.write(name, "first", 5)
	}
	f.project.RunsInSnapshot = true
	f.take("s1")
	for _, name := range []string{"a.csv", "b.csv", "model.pt"} {
		f.write(name, "trial", 0)
	}
	end := f.instant()
	f.check(os.Link(f.path("b.csv"), filepath.Join(t.TempDir(), "link"))) // which is no change
	f.write("paper.tex", "later", 0)
	f.write("model.pt", "later", 0)
	f.check(os.Remove(f.path("drafts/old.tex")))

	if notes := f.status(sweeps.SweepFinished, end); len(notes) != 1 || !strings.Contains(notes[0].Problem, "2 files") {
		t.Fatalf("got %v, want a note about the two tables", notes)
	}
	f.wantCopies("s1", "a.csv", "b.csv", "drafts/old.tex", "model.pt", "paper.tex")

	// A worker has seen that a trial replaced the model. And what was reported stays so, even after another change.
	lost := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Paths: []string{"model.pt"}}
	f.write("a.csv", "later", 0)
	f.restoreAll(f.status(sweeps.SweepFinished, end, lost))
	for name, want := range map[string]string{"a.csv": "first", "b.csv": "first", "model.pt": "first", "paper.tex": "later"} {
		if text := f.read(name); text != want {
			t.Errorf("after the restore, %s has %q, want %q", name, text, want)
		}
	}
}

func TestADeletionIsReportedIfTrialsRanInTheProject(t *testing.T) {
	f := newFixture(t)
	f.write("old.csv", "first", 5)
	f.take("s1")
	f.check(os.Remove(f.path("old.csv")))
	end := f.instant()
	f.write("table.csv", "later", 0)
	if notes := f.status(sweeps.SweepFinished, end); len(notes) != 1 {
		t.Errorf("got %v, want a note about the deleted file", notes)
	}
}

func TestTheUsersOwnVersionIsRestoredOnce(t *testing.T) {
	f := newFixture(t)
	f.write("model.pt", "first", 5)
	f.write("paper.tex", "first", 5)
	f.take("s1")
	f.write("model.pt", "trial", 0)
	stop := f.instant()
	f.write("model.pt", "by hand", 0)
	f.write("paper.tex", "by hand", 0)
	f.renew(sweeps.SweepPaused, stop)
	f.write("model.pt", "another trial", 0)
	end := f.instant()
	f.restoreAll(f.status(sweeps.SweepFinished, end))
	if model, paper := f.read("model.pt"), f.read("paper.tex"); model != "by hand" || paper != "by hand" {
		t.Errorf("after the restore, the model has %q and the paper %q", model, paper)
	}
	if notes := f.status(sweeps.SweepFinished, end); len(notes) > 0 {
		t.Errorf("the older versions are offered next: %v", notes)
	}
	f.wantCopies("s1", "model.pt", "paper.tex")

	var released manifest // a released process reads only this file, and knows no slots
	f.check(readGob(filepath.Join(f.backupDir("s1"), manifestName), &released))
	if len(released.Files) != 2 {
		t.Errorf("a released process sees the entries %v", released.Files)
	}
}

func TestTheOutputOfAnInterruptedTrialIsNotTakenForTheUsers(t *testing.T) {
	for _, wasKilled := range []bool{false, true} {
		f := newFixture(t)
		f.write("results.csv", "mine", 5)
		f.take("s1")
		start := f.instant()
		f.write("results.csv", "interrupted trial", 0)
		if !wasKilled {
			f.RecordStop("s1", time.Time{})
		}
		f.check(f.Renew(t.Context(), &sweeps.Sweep{ID: "s1", State: sweeps.SweepRunning}, true, func(visit func(*sweeps.Trial) bool) error {
			visit(&sweeps.Trial{State: sweeps.TrialRunning, Assigned: start, Started: start})
			return nil
		}))
		f.write("results.csv", "next trial", 0)
		notes := f.status(sweeps.SweepFinished, f.instant())
		f.restoreAll(notes)
		// After a kill, nobody knows who wrote the file, so it has a second copy.
		if text := f.read("results.csv"); text != "mine" || strings.Contains(notes[0].Problem, "files-2") != wasKilled {
			t.Errorf("killed: %v; the file has %q after the command of %v", wasKilled, text, notes)
		}
	}
}

// Between two runs of a sweep, something changes the table. Afterward, the command restores the user's newest version, and loses none.
func TestTheRestoredVersionIsTheUsers(t *testing.T) {
	byHand := func(f *fixture) { f.write("table.csv", "by hand", 0) }
	for name, c := range map[string]struct {
		meanwhile func(*fixture)
		want      string
	}{
		"a run without trials": {func(f *fixture) { byHand(f); f.RecordStop("s1", f.instant()) }, "by hand"},
		"chmod":                {func(f *fixture) { f.check(os.Chmod(f.path("table.csv"), 0o664)) }, "first"},
		"an interrupted sweep": {func(f *fixture) {
			f.take("s2")
			f.instant()
			f.write("table.csv", "trial of s2", 0)
			f.RecordStop("s2", time.Time{})
		}, "first"},
	} {
		f := newFixture(t)
		f.write("table.csv", "first", 5)
		f.take("s1")
		assigned := f.instant()
		f.write("table.csv", "trial", 0)
		f.RecordStop("s1", time.Time{})
		f.instant()
		c.meanwhile(f)
		cancelled := f.instant()
		f.check(f.Renew(t.Context(), &sweeps.Sweep{ID: "s1", State: sweeps.SweepPaused}, false, func(visit func(*sweeps.Trial) bool) error {
			visit(&sweeps.Trial{State: sweeps.TrialCancelled, Assigned: assigned, Ended: cancelled})
			return nil
		}))
		f.write("table.csv", "next trial", 0)
		f.restoreAll(f.status(sweeps.SweepFinished, f.instant()))
		if text := f.read("table.csv"); text != c.want {
			t.Errorf("after %s, the command restores %q, want %q", name, text, c.want)
		}
	}
}

func TestAnEditAfterAKillSurvivesTheRestore(t *testing.T) {
	f := newFixture(t)
	f.write("notes.txt", "first", 5)
	f.take("s1")
	start := f.instant()
	f.write("notes.txt", "by hand", 0)
	f.check(f.Renew(t.Context(), &sweeps.Sweep{ID: "s1", State: sweeps.SweepRunning}, true, func(visit func(*sweeps.Trial) bool) error {
		visit(&sweeps.Trial{State: sweeps.TrialRunning, Assigned: start})
		return nil
	}))
	end := f.instant()
	f.restoreAll(f.status(sweeps.SweepFinished, end))
	f.restoreAll(f.status(sweeps.SweepFinished, end))
	if text := f.read("notes.txt"); text != "by hand" {
		t.Errorf("the second command restores %q", text)
	}
}

func TestAContinuedSweepCopiesWhatTheUserHasChanged(t *testing.T) {
	for _, state := range []sweeps.SweepState{sweeps.SweepFinished, sweeps.SweepPaused} {
		f := newFixture(t)
		f.write("model.pt", "first", 5)
		f.write("table.csv", "first", 5)
		f.take("s1")
		all := []string{"leftover.csv", "model.pt", "table.csv", "new.pt"}
		for _, name := range all[:3] {
			f.write(name, "trial", 0)
		}
		stop := f.instant()
		f.status(state, stop)
		f.write("model.pt", "by hand", 0)
		f.write("new.pt", "by hand", 0)
		f.renew(state, stop)
		f.renew(state, stop) // both the client and the coordinator renew
		for _, name := range all {
			f.write(name, "another trial", 0)
		}

		f.restoreAll(f.status(sweeps.SweepFinished, f.instant()))
		for name, want := range map[string]string{"leftover.csv": "another trial", "model.pt": "by hand", "new.pt": "by hand", "table.csv": "first"} {
			if text := f.read(name); text != want {
				t.Errorf("%s: after the restore, %s has %q, want %q", state, name, text, want)
			}
		}
		if text, _ := os.ReadFile(copyPath(f.backupDir("s1"), "model.pt")); string(text) != "first" {
			t.Errorf("%s: the kept copy has %q", state, text)
		}
	}
}

func TestLeftoversOfASearchAreNotCopiedAgain(t *testing.T) {
	f := newFixture(t)
	const predictions = "predictions.npy"
	endState := sweeps.SweepFinished
	run := func(id sweeps.SweepID, written ...string) {
		f.take(id)
		f.instant()
		for _, name := range written {
			f.write(name, "trial of "+string(id), 0)
		}
		f.statusOf(id, endState, f.instant())
	}
	f.write(predictions, "mine", 5)
	f.write("clf.pkl", "mine", 5)
	run("s1", predictions, "clf.pkl", "new.csv")
	run("s2", predictions, "clf.pkl", "new.csv")
	f.wantCopies("s2", "clf.pkl", "new.csv") // a model is always copied, and no sweep had a copy of the table
	if size := f.Size("s2"); size != 2*int64(len("trial of s1")) {
		t.Errorf("the size of two kept copies is %d", size)
	}

	f.write(predictions, "by hand", 0)
	run("idle")
	run("s3", predictions)
	f.wantCopies("s3", predictions)

	f.project.IsFinalModel = true
	run("final", predictions)
	f.wantCopies("final", predictions)
	f.project.IsFinalModel = false
	run("s4", predictions)
	f.wantCopies("s4", predictions)

	f.project.Command = []string{"python", "other.py"}
	endState = sweeps.SweepCancelled // the user may have worked by hand before that
	run("other", predictions)
	f.wantCopies("other", predictions)
	endState = sweeps.SweepFinished
	run("next", predictions)
	f.wantCopies("next", predictions)

	for _, id := range []sweeps.SweepID{"s1", "s3", "s4", "final", "other", "next"} {
		f.check(f.Remove(id))
	}
	run("s5", predictions)
	f.wantCopies("s5", predictions)
}

func TestASweepThatAnotherClientRemovedKeepsOnlyReplacedFiles(t *testing.T) {
	f := newFixture(t)
	f.write("same.csv", "first", 5)
	f.write("model.pt", "first", 5)
	f.take("removed")
	f.take("running")
	f.write("model.pt", "trial", 0)

	notes := f.PruneRemovedSweeps(func(id sweeps.SweepID, _ bool) bool { return id == "removed" })
	if len(notes) != 1 || !strings.Contains(notes[0].Problem, "(model.pt)") {
		t.Errorf("got %v, want a note about the model", notes)
	}
	f.wantCopies("removed", "model.pt")
	f.wantCopies("running", "model.pt", "same.csv")
}
