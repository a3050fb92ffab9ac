//go:build unix

package view

import (
	"os"
	"path/filepath"
	"testing"
)

func (f fixture) createInSlot(trial, slot string) *View {
	f.t.Helper()
	store := filepath.Join(f.home, "trials", trial)
	must(f.t, os.MkdirAll(store, 0o755))
	v, err := Create(filepath.Join(f.home, "views", trial), Project{Dir: f.work(), Root: filepath.Dir(f.work()), Outputs: listed, Slot: slot}, store, trial)
	must(f.t, err)
	return v
}

func TestTheNextTrialOfASlotGetsItsPath(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	first, concurrent := f.createInSlot("a", AnySlot), f.createInSlot("b", AnySlot)
	path := first.Dir()
	f.run(first, "echo a >checkpoints/new.pt")
	must(t, first.Close(t.TempDir()))
	first.LeaveSlot()
	next := f.createInSlot("c", AnySlot)
	if next.Dir() != path || concurrent.Dir() == path {
		t.Errorf("the first trial ran in %s, a concurrent one in %s, and the next one in %s", path, concurrent.Dir(), next.Dir())
	}
	f.run(next, "test ! -e checkpoints/new.pt; echo c >checkpoints/new.pt")
	f.run(first, "grep -qx a checkpoints/new.pt")

	// A trial that continues the concurrent one waits for its path.
	wanted, store := concurrent.Dir(), t.TempDir()
	project := Project{Dir: f.work(), Root: filepath.Dir(f.work()), Outputs: listed, Slot: concurrent.Slot, AwaitSlot: func(string) bool { return false }}
	if _, err := Create(filepath.Join(f.home, "views", "d"), project, store, "d"); err == nil {
		t.Errorf("two views have the slot %s", project.Slot)
	}
	project.AwaitSlot = func(string) bool {
		must(t, concurrent.Close(t.TempDir()))
		concurrent.LeaveSlot()
		return true
	}
	if child, err := Create(filepath.Join(f.home, "views", "d"), project, store, "d"); err != nil || child.Dir() != wanted {
		t.Fatalf("the continued trial does not run in %s: %v", wanted, err)
	}

	// After a crash, the next agent knows only each view's own directory.
	for trial, want := range map[string]string{"a": "a\n", "b": "", "c": "c\n", "d": ""} {
		must(t, Remove(filepath.Join(f.home, "views", trial), t.TempDir()))
		if got, _ := os.ReadFile(filepath.Join(f.home, "trials", trial, "checkpoints", "new.pt")); string(got) != want {
			t.Errorf("trial %s has stored %q, want %q", trial, got, want)
		}
	}
	if left, _ := os.ReadDir(filepath.Join(f.home, "views")); len(left) > 0 {
		t.Errorf("the view %s remains", left[0].Name())
	}
}
