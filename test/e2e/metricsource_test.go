//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// The line of the objective is shown from the first value on, and follows the rules by which output is read.
func TestTheLineOfTheObjective(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "lines", 1, "")
	home := t.TempDir()
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1")
	g.AwaitAttempts(1)
	status := func() harness.Outcome { return harness.RunInProcess(t, "status", "lines", "--home", home).Want(t, 0) }
	testutil.WaitUntil(t, "the running trial's line", func() bool {
		return strings.Contains(status().Out, `loss is read from "step=1 loss=0.1" (1 value in trial 0)`)
	})
	g.ReleaseTrials()
	run.Wait().Want(t, 0).WantStderr(t, `reading loss from "step=1 loss=0.1"`)
	if o := status(); !strings.Contains(o.Out, `"step=1 loss=0.1" in trial 0 (lowest of 2 values)`) {
		t.Errorf("the status is\n%s", o.Out)
	}
	harness.RunInProcess(t, "status", "lines", "--home", home, "--json").Want(t, 0).
		WantStdout(t, `"read_from":{"metric":"loss","index":0,"line":"step=1 loss=0.1","values":2}`)
	harness.RunInProcess(t, "reread", "lines", "--home", home, "--metrics", `loss=^step=2 loss=([0-9.]+)`).Want(t, 0)
	if o := status(); !strings.Contains(o.Out, `"step=2 loss=0.5" (1 value in trial 0)`) {
		t.Errorf("after another rule, the status is\n%s", o.Out)
	}
}

// The dashboard of a home on which nothing runs has the line, too.
func TestTheLineOfTheObjectiveOnThePage(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "printed.yaml", "name: printed\nmethod: grid\nmetric: {name: loss}\ncommand: [echo, 'loss: 10.58']\nparameters: {x: {values: [1]}}\n")
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	ui := harness.Start(t, "ui", "--no-browser", "--home", home, "--http", "127.0.0.1:0")
	r, err := http.Get(ui.AwaitStdout(`(http://\S+)`) + "api/sweeps/printed") //nolint:noctx // of this test's own server
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }() // it was read
	if b, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(b), `"read_from":{"metric":"loss","index":0,"line":"loss: 10.58","values":1}`) {
		t.Errorf("the page gets %s, error %v", b, err)
	}
	ui.Stop()
}

// A program that reports its metrics is not said to be read from what it prints beside them.
func TestReportedObjectivesHaveNoLine(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "reports.yaml", "name: reports\nmethod: grid\nmetric: {name: loss}\n"+
		`command: [sh, -c, 'echo "{\"loss\": 0.25}" >> "$SWATH_REPORT"; echo "loss: 9"']`+"\nparameters: {x: {values: [1]}}\n")
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStdout(t, "0.25")
	if o := harness.RunInProcess(t, "status", "reports", "--home", home).Want(t, 0); !strings.Contains(o.Out, "is read from the report file") {
		t.Errorf("the status is\n%s", o.Out)
	}
}

// Values that the program reports are not on any line.
func TestSourceOfReportedValues(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "reports.yaml", `method: grid
metric: {name: loss}
command: [sh, -c, 'echo "{\"metrics\":{\"loss\":$1}}" >> $SWATH_REPORT; echo "accuracy: 0.5"', sh, '${x}']
parameters: {x: {values: [1, 2]}}
`)
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0).
		WantStderr(t, "reading loss from the report file, not from printed output")
	harness.RunInProcess(t, "status", "reports", "--home", home, "--json").Want(t, 0).
		WantStdout(t, `"read_from":{"metric":"loss","index":0,"line":"","values":1,"others":["accuracy"],"logger":"the report file"}`)
}

// A program that prints no result, but writes it to a file, has the value that each trial wrote. Trials that write one file side by side
// have none, and that is said.
func TestResultsInFiles(t *testing.T) {
	t.Chdir(t.TempDir()) // the program writes there
	file := harness.WriteTempFile(t, "files.yaml", "name: files\nmethod: grid\nmetric: {name: score, goal: minimize}\n"+
		`command: [sh, -c, 'echo started; sleep 0.3; echo "{\"score\": {\"train\": 9, \"test\": $x}}" > out.json; sleep 0.1']`+"\nparameters: {x: {values: [1, 2]}}\n")
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0)
	harness.RunInProcess(t, "results", "files", "--home", home, "--columns", "x,score", "--sort", "x", "--format", "csv").Want(t, 0).WantStdout(t, "x,score\n1,1\n2,2\n")

	// Each trial ends only when both have written their result, so that they overlap on any machine.
	meet := func(x string) string {
		return fmt.Sprintf("touch %[1]s/%[2]s; until test -e %[1]s/1 -a -e %[1]s/2; do sleep 0.02; done", t.TempDir(), x)
	}

	// The suggested line keeps the trials apart, and the script still finds its inputs.
	script := harness.WriteTempFile(t, "fit.sh", `test -e input || exit 1; echo "{\"score\": $1}" > fit.json; `+meet("$1"))
	if err := os.WriteFile("input", nil, 0o644); err != nil {
		t.Fatal(err)
	}
	head := "name: fit\nmethod: grid\nmetric: {name: score, goal: minimize}\nparameters: {x: {values: [1, 2]}}\n"
	head += "command: [sh, " + script + ", '${x}']\n"
	file = harness.WriteTempFile(t, "fit.yaml", head)
	advice := harness.RunInProcess(t, "run", file, "--home", t.TempDir(), "--slots", "2").Want(t, 1).
		WantStderr(t, "concurrent trials overwrite this file", "outputs: [").Err
	line := regexp.MustCompile(`outputs: \[.*\]`).FindString(advice)
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "fit.yaml", head+line+"\n"), "--home", home, "--slots", "2").Want(t, 0)
	harness.RunInProcess(t, "results", "fit", "--home", home, "--columns", "x,score", "--sort", "x", "--format", "csv").Want(t, 0).WantStdout(t, "x,score\n1,1\n2,2\n")

	// A file that has the trial's parameters in its name is its own, unless another trial that runs has them, too.
	// So is any file among its artifacts.
	for name, want := range map[string]string{"run-x$x": "x,score\n1,1\n2,2\n", "run-y$y": "x,score\n1,\n2,\n", "$SWATH_ARTIFACT_DIR/run": "x,score\n1,1\n2,2\n", "$out/run": "x,score\n1,1\n2,2\n"} {
		file := harness.WriteTempFile(t, "own.yaml", "name: own\nmethod: grid\nmetric: {name: score, goal: minimize}\n"+
			`command: [sh, -c, 'mkdir -p $out; echo "score: $x" > `+name+`.txt; `+meet("$x")+`']`+"\nparameters: {x: {values: [1, 2]}, y: {value: 7}, out: {value: 'out/${trial}'}}\n")
		home := t.TempDir()
		code := 0
		if name == "run-y$y" { // no trial has a value
			code = 1
		}
		harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, code)
		harness.RunInProcess(t, "results", "own", "--home", home, "--columns", "x,score", "--sort", "x", "--format", "csv").Want(t, 0).WantStdout(t, want)
	}
}

// Some programs end with a code other than 0 though nothing failed.
func TestExitCodesThatAreNoFailure(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "codes.yaml", "name: codes\nmethod: grid\nmetric: {name: PSNR, goal: maximize}\n"+
		`command: [sh, -c, 'echo "PSNR: $x"; exit 1']`+"\nparameters: {x: {values: [29.5]}}\n")
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 1).WantStderr(t, "the script printed a value of PSNR and no error message")
}

// Trials whose objective stands on lines with other words may not be comparable.
func TestTrialsThatPrintDifferentThings(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "chip.yaml", `name: chip
method: grid
metric: {name: cells, goal: minimize}
command: [sh, -c, 'if [ "$x" = 1 ]; then echo Number of cells: 500; else echo Removed a total of 9 cells.; fi']
parameters: {x: {values: [1, 2]}}
`)
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 0).WantStderr(t, ": the objective is ambiguous: it is printed on a line", `"Removed of cells"`)
}

// A program that asks a question gets no answer. The question is shown, with a command that answers it.
func TestAQuestionOfAProgram(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "asks.yaml", "name: asks\nmethod: grid\nmetric: {name: loss}\n"+
		`command: [sh, -c, 'printf "Go on? [y/n]: "; echo "EOFError: EOF when reading a line" >&2; exit 1']`+"\nparameters: {x: {values: [1]}}\n")
	harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 1).WantStderr(t, `the script waits for input at the prompt "Go on? [y/n]:"`, "echo ANSWER | ")
}
