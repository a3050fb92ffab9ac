//go:build unix

package smoke_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// jsonLine has the keys of run, watch, status and submit that report trouble.
type jsonLine struct {
	Event, Name, State, Message string
	Waiting                     []string
	Warnings                    []struct{ Message, Hint string }
}

func jsonLines(t *testing.T, o harness.Outcome) (lines []jsonLine) {
	t.Helper()
	for text := range strings.Lines(o.Out) {
		var line jsonLine
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatalf("%v in %q", err, text)
		}
		lines = append(lines, line)
	}
	return lines
}

func TestMissingObjectiveIsReportedInEveryFormat(t *testing.T) {
	t.Parallel()
	const warning = "the sweep ended without any value of its objective"
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: acuracy, goal: minimize}\ncommand: [echo, 'score=${x}']\nparameters: {x: {values: [1, 2]}}\n")
	events := jsonLines(t, do("run", file, "--json", "--http", "off").Want(t, 1))
	if !slices.ContainsFunc(events, func(e jsonLine) bool {
		return e.Event == "warning" && e.Name == "s" && strings.Contains(e.Message, warning)
	}) {
		t.Errorf("no warning among the events %+v", events)
	}
	for _, last := range []jsonLine{events[len(events)-1], jsonLines(t, do("status", "s", "--json").Want(t, 0))[0]} {
		if n := len(last.Warnings); n == 0 || !strings.Contains(last.Warnings[n-1].Message, warning) {
			t.Errorf("no warning in %+v", last)
		}
	}
	do("status", "s").Want(t, 0).WantStderr(t, "warning: "+warning)
	if o := do("watch", "s").Want(t, 1); strings.Count(o.Err, warning) != 1 || strings.Count(o.Err, "warning: trial ") != 1 {
		t.Errorf("want each warning once:\n%s", o.Err)
	}
	do("run", file, "--http", "off").Want(t, 1).WantStderr(t, "warning: "+warning)
}

func TestWaitingForASweepThatCannotRun(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	file := harness.WriteFakeSweep(t, "idle", "method: grid\nparameters: {x: {values: [1, 2]}}")
	for _, o := range []harness.Outcome{do("submit", file, "--json"), do("status", "idle", "--json")} {
		if got := jsonLines(t, o.Want(t, 0)); len(got) != 1 || got[0].Name != "idle" || !strings.Contains(strings.Join(got[0].Waiting, " "), "worker") {
			t.Errorf("the missing worker is not reported:\n%s", o.Transcript())
		}
	}
	events := jsonLines(t, do("watch", "idle", "--json", "--timeout", "100ms").Want(t, 4).WantStderr(t, "error: timed out after 100ms", "hint: "))
	if last := events[len(events)-1]; last.Event != "error" {
		t.Errorf("the last event is %+v", last)
	}
	do("watch", "idle", "--timeout", "-1s").Want(t, 2)
	do("pause", "idle").Want(t, 0)
	do("watch", "idle", "--exit-on-pause").Want(t, 1).WantStderr(t, "paused: ", "`swath resume idle")
	do("cancel", "idle").Want(t, 0)
	do("watch", "idle").Want(t, 1).WantStderr(t, "without any value")
	do("watch", "idle", "--timeout", "1ns").Want(t, 1)
}

func TestRerunClearsTheRemarkAboutAFailure(t *testing.T) {
	t.Parallel()
	home, fixed := t.TempDir(), filepath.Join(t.TempDir(), "fixed")
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, -c, 'echo loss=1; test -e "+fixed+"']\nparameters: {x: {values: [1]}}\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 1).WantStderr(t, "warning: trial 0: ")
	if err := os.WriteFile(fixed, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"rerun", "s", "--failed", "--http", "off"}, {"status", "s"}} {
		if o := harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0); strings.Contains(o.Out+o.Err, "trial 0: it") {
			t.Errorf("the remark remains:\n%s", o.Transcript())
		}
	}
}

// Editing the sweep with the unchanged file would change nothing.
func TestNewSweepNamesTheSetFlag(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "s", "method: grid\nparameters: {x: {values: [0.5]}}")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	o := harness.RunInProcess(t, "run", file, "--home", home, "--http", "off", "--set", "x=0.25").Want(t, 0).WantStderr(t, "starting a new sweep, s-2", "with --set differs")
	if strings.Contains(o.Err, "swath edit") {
		t.Errorf("an edit is suggested:\n%s", o.Err)
	}
}
