package localrun

import (
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
	"swath/sweeps/spec"
)

const gridFile = "method: grid\nmetric: {name: loss, goal: minimize}\ncommand: [./train.sh]\nparameters: {x: {values: [1, 2]}}\n"

// project returns a sweep file beside its script, and a running sweep of gridFile and that script.
func project(t *testing.T, source string) (*sweepfile.File, *sweeps.Sweep) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "s.yaml")
	s, plan, err := spec.Read([]byte(source), path)
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, "train.sh"), []byte("#!/bin/sh\n"), 0o700)); err != nil {
		t.Fatal(err)
	}
	f := &sweepfile.File{Path: path, Source: []byte(source), Spec: s, Plan: plan, WorkDir: dir}
	return f, &sweeps.Sweep{
		ID: "id", Name: "s", Source: []byte(gridFile), File: path, WorkDir: dir, State: sweeps.SweepRunning,
		Code: sweeps.Code{Version: f.Program().Version().Digest},
	}
}

func TestRunResumesASweepOnlyIfItsResultsStillApply(t *testing.T) {
	finished := func(failed int64) func(*sweeps.Sweep) {
		return func(sw *sweeps.Sweep) {
			sw.State, sw.Next, sw.DispatchedTrials, sw.Counts = sweeps.SweepFinished, 2, 2, sweeps.Counts{Finished: 2 - failed, Failed: failed}
		}
	}
	outOfTime := func(sw *sweeps.Sweep) {
		sw.State, sw.Source, sw.RunTime = sweeps.SweepCancelled, []byte(gridFile+"time_limit: 1h\n"), time.Hour
	}
	edited := func(results int64) func(*sweeps.Sweep) {
		return func(sw *sweeps.Sweep) { sw.Code.Version, sw.Counts.Finished = sw.Code.Version+"0", results }
	}
	for _, c := range []struct {
		name, source string
		change       func(*sweeps.Sweep)
		resumes      bool
	}{
		{"interrupted", gridFile, func(*sweeps.Sweep) {}, true},
		{"complete", gridFile, finished(0), false},
		{"complete, with its name in the file", gridFile + "name: s\n", finished(0), false},
		{"interrupted, with its name in the file", gridFile + "name: s\n", func(*sweeps.Sweep) {}, true},
		{"with a failed trial", gridFile, finished(1), true},
		{"with a failed trial, but at its target", gridFile, func(sw *sweeps.Sweep) { finished(1)(sw); sw.TargetReached = true }, false},
		{"cancelled", gridFile, func(sw *sweeps.Sweep) { sw.State, sw.Counts.Failed = sweeps.SweepCancelled, 1 }, false},
		{"out of time", gridFile + "time_limit: 1h\n", outOfTime, false},
		{"out of time, with a higher limit", gridFile + "time_limit: 2h\n", outOfTime, true},
		{"out of time, without a limit", gridFile, outOfTime, true},
		{"cancelled before its time limit", gridFile + "time_limit: 2h\n", func(sw *sweeps.Sweep) { outOfTime(sw); sw.RunTime = time.Minute }, false},
		{"a changed setting", gridFile + "retries: 3\n", func(*sweeps.Sweep) {}, true},
		{"other values", strings.Replace(gridFile, "[1, 2]", "[3, 4]", 1), finished(1), false},
		{"a script that was fixed before any result", gridFile, edited(0), true},
		{"a script that was edited after a result", gridFile, edited(1), false},
		{"ended, with an unreadable file", gridFile, func(sw *sweeps.Sweep) { finished(1)(sw); sw.Source = []byte("[") }, false},
	} {
		f, sw := project(t, c.source)
		c.change(sw)
		if target, why, err := checkResumable(t.Context(), nil, f, &sweeps.SweepStatus{Sweep: sw}, Request{Name: "s"}, false); err != nil || target.Resumed != c.resumes {
			t.Errorf("%s: resumed is %v (%q, %v)", c.name, target.Resumed, why.text, err)
		}
	}
	f, sw := project(t, gridFile)
	sw.Source = []byte("[")
	if _, _, err := checkResumable(t.Context(), nil, f, &sweeps.SweepStatus{Sweep: sw}, Request{Name: "s"}, false); err == nil {
		t.Error("an unfinished sweep with an unreadable file was ignored")
	}
}

// homeWith returns a client of a coordinator that has one running or cancelled sweep, and no workers.
func homeWith(t *testing.T, sw *sweeps.Sweep) *home.Client {
	t.Helper()
	s, err := home.Serve(t.TempDir(), home.Options{Listen: "127.0.0.1:0", Lease: time.Minute, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	cl, err := s.Client()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	_, err = cl.Submit(t.Context(), sweeps.Submission{ID: sw.ID, Name: sw.Name, Source: sw.Source, File: sw.File, WorkDir: sw.WorkDir, Code: sw.Code})
	if err == nil && sw.State == sweeps.SweepCancelled {
		_, err = cl.Cancel(t.Context(), sw.Name)
	}
	if err != nil {
		t.Fatal(err)
	}
	return cl
}

func TestRunFindsItsSweepOrAnUnusedName(t *testing.T) {
	for _, c := range []struct {
		name       string
		change     func(*sweeps.Sweep)
		named      bool
		want, note string // want is empty if the name is refused
		resumed    bool
	}{
		{"its own sweep", func(*sweeps.Sweep) {}, false, "s", "", true},
		{"its numbered sweep", func(sw *sweeps.Sweep) { sw.Name = "s-2" }, false, "s-2", "", true},
		{"--name is exact", func(sw *sweeps.Sweep) { sw.Name = "s-2" }, true, "s", "", false},
		{"another name", func(sw *sweeps.Sweep) { sw.Name = "other" }, false, "s", "", false},
		{"another directory", func(sw *sweeps.Sweep) { sw.WorkDir = t.TempDir() }, false, "s-2", "belongs to a sweep in", false},
		{"a cancelled sweep", func(sw *sweeps.Sweep) { sw.State = sweeps.SweepCancelled }, false, "s-2", "s was cancelled", false},
		{"--name is taken", func(sw *sweeps.Sweep) { sw.State = sweeps.SweepCancelled }, true, "", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, sw := project(t, gridFile)
			c.change(sw)
			cl := homeWith(t, sw)
			var stderr strings.Builder
			got, err := NewRunner(app.New("test", nil, io.Discard, &stderr)).ChooseTarget(t.Context(), cl, Request{Name: "s", HasName: c.named}, f)
			if got.Name != c.want || got.Resumed != c.resumed || (got.ID == sw.ID) != c.resumed || errors.Is(err, sweeps.ErrExists) != (c.want == "") {
				t.Errorf("chose %+v, %v", got, err)
			}
			if !strings.Contains(stderr.String(), c.note) || c.note == "" && stderr.Len() > 0 {
				t.Errorf("printed %q, want %q", stderr.String(), c.note)
			}
		})
	}
}

func TestEditIsPrintedAsADiff(t *testing.T) {
	var out strings.Builder
	differences := []spec.Difference{{Key: "retries", OldValue: "1", NewValue: "3"}, {Key: "timeout", NewValue: "1h"}}
	NewRunner(app.New("test", nil, io.Discard, io.Discard)).PrintEdit(&out, differences, []string{"an effect"})
	if want := "- retries: 1\n+ retries: 3\n+ timeout: 1h\nan effect\n"; out.String() != want {
		t.Errorf("printed %q, want %q", out.String(), want)
	}
}

func TestAnEditedFileIsComparedWithItsLatestSweep(t *testing.T) {
	f, sw := project(t, gridFile+"seed: 7\nreuse: true\n") // with these keys, the reason has no hint
	sw.State = sweeps.SweepCancelled
	cl := homeWith(t, sw)
	if _, err := cl.Submit(t.Context(), sweeps.Submission{ID: "id2", Name: "s-2", Source: sw.Source, File: sw.File, WorkDir: sw.WorkDir, Code: sw.Code}); err != nil {
		t.Fatal(err)
	}
	if _, err := cl.Cancel(t.Context(), "s-2"); err != nil {
		t.Fatal(err)
	}
	if _, why, err := findTarget(t.Context(), cl, Request{Name: "s"}, f); !strings.Contains(why.text, "the sweep file of s-2") {
		t.Errorf("the reason is %q (%v), want a comparison with s-2", why.text, err)
	}
}
