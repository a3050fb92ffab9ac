package code

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

func TestOnlyContentThatTrialsMayReadCounts(t *testing.T) {
	p := newDataProject(t)
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	writeAt := func(name string, at int64) {
		f, err := os.OpenFile(filepath.Join(p.dir, name), os.O_WRONLY|os.O_CREATE, 0o644)
		check(err)
		_, err = f.WriteAt([]byte("y"), at)
		check(err)
		check(f.Close())
	}
	for _, name := range []string{".DS_Store", "README.md", "a.log", "license_plates.txt", "z/.sync/state", "z/y/README", "z/y/a.log", "z/y/gone"} {
		p.write("data/"+name, 2)
	}
	writeAt("data/large.npy", maxRead)
	writeAt("data/large.log", maxRead)

	for _, c := range []struct {
		name string
		edit func(file string)
		want bool
	}{
		{"images/299", nil, false},
		{"large.npy", nil, false},
		{".DS_Store", func(file string) { check(os.Remove(filepath.Join(p.dir, file))) }, false},
		{"z/.sync/state", func(file string) { p.write(file, 1) }, false},
		{"README.md", func(file string) { p.write(file, 1) }, false},
		{"z/y/README", func(file string) { p.write(file, 1) }, false},
		{"a.log", func(file string) { writeAt(file, 2) }, false},
		{"z/y/a.log", func(file string) { writeAt(file, 2) }, false},
		{"large.log", func(file string) { writeAt(file, maxRead+1) }, false},

		{"a.log", func(file string) { writeAt(file, 0) }, true},
		{"large.log", func(file string) { writeAt(file, 0) }, true},
		{"license_plates.txt", func(file string) { writeAt(file, 2) }, true},
		{"images/298", func(file string) { p.write(file, 2) }, true},
		{"images/299", func(file string) { writeAt(file, 0) }, true},
		{"large.npy", func(file string) { writeAt(file, maxRead/3) }, true},
		{"z/y/gone", func(file string) { check(os.Remove(filepath.Join(p.dir, file))) }, true},
	} {
		p.task.Sources = &sweeps.SourceText{Files: p.record(nil)}
		p.awaitLaterTimes()
		checkout := NewCheckout(p.dir, p.task, nil, nil)
		var states []sweeps.CodeState
		for trial := range 3 {
			checkout.dataScans = throttle{}
			visit := checkout.Begin()
			if trial == 1 && c.edit != nil {
				c.edit("data/" + c.name)
			} else if trial == 1 {
				check(os.Chtimes(filepath.Join(p.dir, "data", c.name), time.Time{}, time.Unix(1e9, 0)))
			}
			checkout.dataScans = throttle{}
			files := &sweeps.RunFiles{Changes: visit.End(true)}
			states = slices.Insert(states, 0, sweeps.CodeState{Use: sweeps.StateResult, Trial: int64(trial), Files: files, Sources: p.task.Sources, Completed: true})
		}
		found := sweeps.CompareCode(states)
		if found.HasOtherContent != c.want || fmt.Sprint(found.Data.Trials) != "[0 1]" {
			t.Errorf("%s: got %+v, want a warning, and HasOtherContent %v", c.name, found, c.want)
		}
	}
}

func TestAnEditOfDataThatIsOneFileCounts(t *testing.T) {
	p := dataProject{T: t, dir: t.TempDir()}
	p.write("data", 1)
	p.task = &sweeps.Task{Data: []sweeps.Data{{Path: "data"}}, Sources: &sweeps.SourceText{Files: p.record(nil)}}
	checkout := NewCheckout(p.dir, p.task, nil, nil)
	var states []sweeps.CodeState
	for trial := range 2 {
		p.write("data", 1+trial)
		checkout.dataScans = throttle{}
		files := &sweeps.RunFiles{Changes: checkout.Begin().End(true)}
		states = slices.Insert(states, 0, sweeps.CodeState{Use: sweeps.StateResult, Trial: int64(trial), Files: files, Sources: p.task.Sources, Completed: true})
	}
	if found := sweeps.CompareCode(states); !found.HasOtherContent {
		t.Errorf("got %+v, want other content", found)
	}
}
