package coordinator_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"swath/sweeps"
)

// edit gives a sweep of n trials another file, and wants it refused or some effects.
func (w *world) edit(id sweeps.SweepID, n int, more, want string) {
	w.Helper()
	synctest.Wait()
	_, effects, err := w.Edit(w.Context(), string(id), sweeps.Edit{Source: submission(id, n, more).Source, File: "s.yaml"})
	got := strings.Join(effects, "; ")
	if err != nil {
		got = err.Error()
	}
	if got != want {
		w.Errorf("the edit gives\n%s, want\n%s", got, want)
	}
}

func TestEdit(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 2, "")
		m.run(at("s", 0, 1), sweeps.ClassOK, 0.5)
		w.edit("s", 3, "timeout: 1h", "trials that have started or are queued on a worker are unchanged: 2; trials that follow: 1, for a total of 3; the new timeout applies to attempts that start from now on")
		w.restart() // the versions are on the disk
		m = w.connect("a", 1, at("s", 1, 1))
		m.run(at("s", 1, 1), sweeps.ClassOK, 0.4)
		w.want("s", sweeps.SweepRunning, "0 finished 1 loss 0.5, 1 finished 1 loss 0.4, 4 running 1 on a")

		// A stop rule that comes later knows the values before it.
		m.said()
		w.edit("s", 3, "timeout: 1h\nearly_terminate: {type: threshold, value: 0.6}", "the new early-stopping rule applies from each trial's next reported value")
		m.points(at("s", 4, 1), 0, 0.7, 0.7) // more values than the complete trials have
		m.wantSaid("points of s/4#1 below 2, stop s/4#1")
		m.exit(at("s", 4, 1), sweeps.ClassOK)
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 0.5, 1 finished 1 loss 0.4, 4 finished 1 loss 0.7")

		// A sweep that has ended resumes, unless it needs no more trials.
		target := func(value string) string { return "timeout: 1h\nmetric: {name: loss, target: " + value + "}" }
		source := func(n int, value string) []byte {
			return []byte(strings.Replace(string(submission("s", n, target(value)).Source), "metric: {name: loss}\n", "", 1))
		}
		_, effects, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: source(4, "0.45"), File: "s.yaml", BaseVersion: 3})
		if got := strings.Join(effects, "; "); err != nil || !strings.HasSuffix(got, "no more trials start: trial 1 reached loss 0.4, the target is 0.45; trials are no longer stopped early") {
			t.Errorf("with a target that was reached: %s, %v", got, err)
		}
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 0.5, 1 finished 1 loss 0.4, 4 finished 1 loss 0.7")
		m.said()
		if _, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: source(4, "0.1"), File: "s.yaml", BaseVersion: 3}); !errors.Is(err, sweeps.ErrConflict) {
			t.Errorf("an edit of a version that is no more: %v", err)
		}
		st, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: source(4, "0.1"), File: "s.yaml", BaseVersion: 4})
		if err != nil || st.State != sweeps.SweepRunning || len(st.Versions) != 4 || st.Total != 4 {
			t.Errorf("with another target: %+v, %v", st, err)
		}
		m.wantSaid("start s/8#1")
	})
}

func TestEditOfAnotherPriority(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 3, "")
		w.submit("other", 3, "")
		m.wantSaid("start s/0#1")
		w.edit("s", 3, "priority: 1", "")
		m.run(at("s", 0, 1), sweeps.ClassOK)
		m.wantSaid("forget s/0#1, start s/1#1")
		w.edit("s", 3, "priority: -1\nrun_cap: 2", "trials that have started or are queued on a worker are unchanged: 2; no more trials start")
		m.run(at("s", 1, 1), sweeps.ClassOK)
		m.wantSaid("forget s/1#1, start other/0#1")
		w.want("s", sweeps.SweepFinished, "0 finished 1, 1 finished 1")

		if _, err := w.Cancel(w.Context(), "other"); err != nil {
			t.Fatal(err)
		}
		w.edit("other", 3, "priority: 1", "conflict: sweep \"name-other\" is being cancelled; hint: wait until its last trial has stopped")
		m.exit(at("other", 0, 1), sweeps.ClassCancelled)
		w.edit("other", 4, "priority: 1", "trials that have started are unchanged: 1; trials that follow: 3, for a total of 4; the sweep stays cancelled until you run `swath resume name-other`")
		w.want("other", sweeps.SweepCancelled, "0 cancelled 1")
	})
}

// What trials ask for may change while none of them is on a worker, and which workers take them at any time.
func TestEditOfWhatTrialsNeed(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 3, "")
		m.wantSaid("start s/0#1")
		const more = "resources: {gpus: 0}"
		w.edit("s", 3, more, "conflict: resources cannot change while trials of the sweep are on workers (now 1); hint: run `swath pause name-s`, and edit the sweep when these trials have ended")
		w.edit("s", 3, "requires: cpus >= 1000\ncheckpoints: {keep_last: 2}\nmetrics: [fid]",
			"trials that start from now on request cpus >= 1000; the new checkpoint retention applies from now on; checkpoints that were already removed are not restored; "+
				"metrics are read again from the recorded output of earlier trials")
		m.run(at("s", 0, 1), sweeps.ClassOK)
		m.wantSaid("forget s/0#1")
		w.want("s", sweeps.SweepRunning, "0 finished 1")
		w.edit("s", 3, more, "trials that start from now on request only a slot; the new checkpoint retention applies from now on; checkpoints that were already removed are not restored; "+
			"the new list of metrics applies to attempts that start from now on: `swath reread name-s` reads the output of earlier attempts again")
		m.wantSaid("start s/1#1")
	})
}

func TestEditOfOnlyTheNameIsNotRecorded(t *testing.T) {
	const (
		kept      = "the sweep keeps its name, own: `swath edit own --name other` changes it"
		notStored = "the file is not stored, because name is the only key that differs"
	)
	bubble(t, func(w *world) {
		s := submission("s", 2, "")
		s.Name = "own" // as with --name
		if _, err := w.Submit(w.Context(), s); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			name, more string
			code       sweeps.Code
			effects    string
			edits      int
		}{
			{name: "other", effects: kept + "; " + notStored},
			{name: "own", effects: notStored},
			{name: "own", code: sweeps.Code{Version: "fixed"}, edits: 1},
			{name: "other", more: "priority: 1", effects: kept, edits: 2},
		} {
			source := strings.Replace(string(s.Source), "name-s", c.name, 1) + c.more
			st, effects, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: []byte(source), File: "s.yaml", Code: c.code})
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(effects, "; "); got != c.effects || len(w.sweep("s").Versions) != c.edits || st.Name != "own" {
				t.Errorf("%+v: the sweep %s has %d edits, and the effects are %q", c, st.Name, len(w.sweep("s").Versions), got)
			}
		}
	})
}
