//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// The first trial without the objective is reported while the sweep is running, with what to add to the sweep file. That addition is used
// to parse the earlier output again, and to parse the output of the other trials.
func TestRereadWhileTheSweepRuns(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	script := "test $2 = x=1 || while [ ! -e " + dir + "/go ]; do sleep 0.02; done; echo; echo 'saved 3 files'; echo \"FID came to ${2#x=}.5, it's fine\""
	file := filepath.Join(dir, "fid.yaml")
	text := "method: grid\nmetric: {name: fid}\ncommand: [sh, " + filepath.Join(dir, "t.sh") + ", -, '${args_no_hyphens}']\nparameters: {x: {values: [1, 2, 3]}}\n"
	for name, content := range map[string]string{"t.sh": script, "fid.yaml": text} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := harness.Start(t, "run", file, "--home", home, "--slots", "3")
	t.Cleanup(func() { _ = os.WriteFile(filepath.Join(dir, "go"), nil, 0o644) })
	var entry string
	testutil.WaitUntil(t, "the note", func() bool {
		_, after, is := strings.Cut(run.Stderr(), "add to the sweep file: ")
		entry, _, _ = strings.Cut(after, "\n")
		return is && strings.Contains(after, "\n")
	})
	harness.RunInProcess(t, "status", "fid", "--home", home).Want(t, 0).WantStdout(t, "running", "trial 0: ", "the objective fid", `FID came to {}`, entry)
	harness.RunInProcess(t, "explain", "fid/0", "--home", home).Want(t, 0).WantStdout(t, "without a value of the objective fid", "but reported fid_came_to")

	if err := os.WriteFile(file, []byte(text+entry+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "reread", "fid", "--home", home, "--metrics", file).Want(t, 0).WantStdout(t, "the output of 1 trial again", "fid: the values changed in 1 trial")
	if o := harness.RunInProcess(t, "status", "fid", "--home", home).Want(t, 0); strings.Contains(o.Out, "objective") {
		t.Errorf("the note stays:\n%s", o.Out)
	}
	if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	run.Wait().Want(t, 0).WantStdout(t, "best trial: 0 (")
	o := harness.RunInProcess(t, "results", "fid", "--home", home, "--format", "csv", "--sort", "index", "--columns", "x,fid").Want(t, 0)
	if want := "x,fid\n1,1.5\n2,2.5\n3,3.5\n"; strings.ReplaceAll(o.Out, "\r", "") != want {
		t.Errorf("results are %q, want %q", o.Out, want)
	}
}

// On a home where nothing runs.
func TestReread(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	file := filepath.Join(dir, "s.yaml")
	text := "name: s\nmethod: grid\nmetric: {name: score, goal: maximize}\ncommand: [sh, -c, 'for i in 1 2 3; do echo \"score: $i  points $((i * ${0#x=}))\"; done', '${args_no_hyphens}']\nparameters: {x: {values: [5, 7]}}\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	at := []string{"--home", home}
	harness.RunInProcess(t, append(at, "run", file)...).Want(t, 0)
	reread := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(append(at, "reread", "s"), args...)...)
	}
	reread().Want(t, 0).WantStdout(t, "nothing changed")
	reread("--metrics", "score").Want(t, 0).WantStdout(t, "nothing changed")
	reread("--metrics", `score=points ([0-9]+)`).Want(t, 0).WantStdout(t, "score: the values changed in 2 trials")
	reread("--metrics", `score='points ([0-9]+)'`).Want(t, 0).WantStdout(t, "nothing changed")
	reread("--metrics", `half=points ([0-9]+)`, "--json").Want(t, 0).WantStdout(t, `{"sweep":"s","trials":2,"changed":{"half":2},"without":0}`)
	o := harness.RunInProcess(t, append(at, "series", "s", "--metric", "score", "--format", "csv")...).Want(t, 0)
	var values []string
	for _, m := range regexp.MustCompile(`,score,(\d+,\d+),`).FindAllStringSubmatch(o.Out, -1) {
		values = append(values, m[1])
	}
	if got := strings.Join(values, " "); got != "1,5 2,10 3,15 1,7 2,14 3,21" {
		t.Errorf("steps and values are %s in\n%s", got, o.Out)
	}
	reread("--metrics", `nothing=nowhere ([0-9]+)`).Want(t, 0).WantStdout(t, "nothing changed")
	// Values that a new rule does not find no longer count.
	reread("--metrics", "score=points (7|14|21)$").Want(t, 0).WantStdout(t, "score: the values changed in 1 trial", "1 trial finished without a value")
	harness.RunInProcess(t, append(at, "results", "s", "--columns", "best.score", "--format", "csv")...).Want(t, 0).WantStdout(t, "best.score\n21\nNaN\n")
	reread("--metrics", file).Want(t, 0).WantStdout(t, "score: the values changed in 2 trials")
	reread("--metrics", "points, score").Want(t, 0).WantStdout(t, "points: the values changed in 2 trials")
	harness.RunInProcess(t, append(at, "results", "s", "--columns", "best.score", "--format", "csv")...).Want(t, 0).WantStdout(t, "best.score\n3\n3\n")

	for arg, text := range map[string]string{
		"score=([0-9]+)": "matches any number", "score=points": "no group", "score=(": "missing closing", "none.yaml": "no such file", "score=": "no pattern",
	} {
		reread("--metrics", arg).Want(t, 2).WantStderr(t, text)
	}
	harness.RunInProcess(t, append(at, "reread", "nobody")...).Want(t, 2).WantStderr(t, `no sweep "nobody"`)
}

// A file may name its metric only after the trials have run. They do not run again.
func TestAMetricThatIsNamedLater(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	file := filepath.Join(dir, "s.yaml")
	text := "method: grid\ncommand: [sh, -c, 'echo \"val_acc=0.$1 of $1 layers\"; echo x >>\"$2\"', sh, '${x}', " + filepath.Join(dir, "runs") + "]\nparameters: {x: {values: [1, 2]}}\n"
	run := func(text string) harness.Outcome {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	}
	run(text).WantStderr(t, "specifies no metric", "metric: {name: val_acc, goal: maximize}")
	text += "metric: {name: val_acc, goal: maximize}\n"
	run(text).WantStdout(t, "best trial: 1 ", "val_acc 0.2 ").WantStderr(t, "none runs again")
	run(text+"metrics: [{name: depth, read: 'of {} layers'}]\n").WantStdout(t, "depth").WantStderr(t, "none runs again")
	harness.RunInProcess(t, "results", "s", "--home", home, "--columns", "val_acc,depth", "--sort", "index", "--format", "csv").Want(t, 0).WantStdout(t, "0.1,1\n0.2,2\n")
	if runs, err := os.ReadFile(filepath.Join(dir, "runs")); err != nil || len(runs) != 4 {
		t.Errorf("the program ran with %q, %v; want two runs", runs, err)
	}
}

// The metrics that the program prints beside the objective are named, and become listed metrics on demand.
func TestEveryMetric(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	file := filepath.Join(dir, "s.yaml")
	text := "method: grid\nmetric: {name: val_loss}\ncommand: [sh, -c, 'echo \"Epoch 1/1, Train Loss: 0.$1, Val Loss: 0.5$1, x: $1\"', sh, '${x}']\nparameters: {x: {values: [1, 2]}}\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	at := []string{"--home", home}
	harness.RunInProcess(t, append(at, "run", file, "--name", "later")...).Want(t, 0).WantStdout(t, ", train_loss 0.1")
	harness.RunInProcess(t, append(at, "status", "later")...).Want(t, 0).WantStdout(t, "the script also prints train_loss")
	harness.RunInProcess(t, append(at, "status", "later", "--json")...).Want(t, 0).WantStdout(t, `"others":["train_loss"]`)
	harness.RunInProcess(t, append(at, "reread", "later", "--metrics", "all")...).Want(t, 0).WantStdout(t, "train_loss: the values changed in 2 trials")
	if err := os.WriteFile(file, []byte(text+"metrics: all\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, append(at, "run", file, "--name", "atonce")...).Want(t, 0)
	for _, sweep := range []string{"later", "atonce"} {
		o := harness.RunInProcess(t, append(at, "results", sweep, "--columns", "val_loss,train_loss", "--sort", "index", "--format", "csv")...).Want(t, 0)
		if want := "val_loss,train_loss\n0.51,0.1\n0.52,0.2\n"; strings.ReplaceAll(o.Out, "\r", "") != want {
			t.Errorf("the results of %s are %q, want %q", sweep, o.Out, want)
		}
	}
}

// The objective is ambiguous if a script prints it in several stages. Pasting the hint into the file selects the last stage, even in a
// sweep that has already run.
func TestOnlyTheLastValueCounts(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	text := `name: chip
method: grid
metric: {name: cells, goal: minimize}
command: [sh, -c, 'echo placing; echo "cells: $((90 - x))"; echo routing; echo wires: 3; echo pins: 4; echo report of the timing; echo area: 5; echo "cells: $((90 + x))"']
parameters: {x: {values: [1, 2]}}
`
	file := harness.WriteTempFile(t, "chip.yaml", text)
	advice := "metrics: [{name: cells, last: 1}]"
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	harness.RunInProcess(t, "status", "chip", "--home", home).Want(t, 0).WantStdout(t, advice)
	harness.RunInProcess(t, "results", "chip", "--home", home, "--columns", "x,best.cells", "--format", "csv").Want(t, 0).WantStdout(t, "x,best.cells\n2,88\n1,89\n")
	if err := os.WriteFile(file, []byte(text+advice+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "edit", "chip", file, "--yes", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "reread", "chip", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "rerun", "chip/0", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	harness.RunInProcess(t, "results", "chip", "--home", home, "--columns", "x,best.cells", "--format", "csv").Want(t, 0).WantStdout(t, "x,best.cells\n1,91\n2,92\n")
}
