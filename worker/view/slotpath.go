package view

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"swath/internal/fileio"
)

// Some libraries, such as Hugging Face's datasets, key their caches by the absolute path of a file. If each trial had its own path, each would
// prepare and store the dataset again. So while its script runs, a view may have the path of a slot, which the next trial gets too.
//
// A view claims such a path by renaming its directory, which fails if the path is taken. Its state has the name of its own directory, by which
// [Open] finds it.

const slotPrefix = "slot-"

// AnySlot is the [Project.Slot] of a view that takes the first free slot.
const AnySlot = "*"

// enterSlot moves the view to the path of the project's slot. If it may have any slot and cannot move, it keeps its own path.
func (v *View) enterSlot(p Project) error {
	if err := v.save(); err != nil { // without its state, a crash would leave the path taken forever
		return err
	}
	for n := 0; ; n++ {
		slot := p.Slot
		if slot == AnySlot {
			slot = strconv.Itoa(n)
		}
		err := v.moveTo(slotPrefix + slot)
		isTaken := errors.Is(err, fs.ErrExist)
		switch {
		case err == nil:
			v.Slot = slot
			return nil
		case p.Slot == AnySlot && !isTaken:
			return nil
		case p.Slot != AnySlot && (!isTaken || !p.AwaitSlot(filepath.Join(filepath.Dir(v.dir), slotPrefix+slot))):
			return err
		}
	}
}

// LeaveSlot frees the slot's path for the next trial. The view must be closed, and no other goroutine may read its files.
func (v *View) LeaveSlot() {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.Name != "" && v.Closed && filepath.Base(v.dir) != v.Name {
		_ = v.moveTo(v.Name) // then Remove frees the path
	}
}

func (v *View) moveTo(name string) error {
	dir := filepath.Join(filepath.Dir(v.dir), filepath.Base(name))
	err := os.Rename(v.dir, dir)
	if err == nil {
		v.dir = dir
	}
	return err
}

// currentDir returns where the view of a directory is now.
func currentDir(dir string) string {
	if fileio.Exists(dir) {
		return dir
	}
	slots, _ := fileio.Glob(filepath.Dir(dir), slotPrefix+"*") // the pattern is valid
	for _, slot := range slots {
		var s state
		if fileio.ReadJSON(filepath.Join(slot, stateFile), &s) == nil && s.Name == filepath.Base(dir) {
			return slot
		}
	}
	return dir
}
