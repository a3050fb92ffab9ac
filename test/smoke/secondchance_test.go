//go:build unix

package smoke_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// runCrashingGrid runs two trials of a shell script, of which the second must end as failed.
func runCrashingGrid(t *testing.T, script string) (swath func(args ...string) harness.Outcome) {
	t.Helper()
	home := t.TempDir()
	swath = func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [0, 1]}}\n"+
		"command:\n- sh\n- -c\n- |"+script)
	swath("run", file, "--slots", "1").Want(t, 1).WantStderr(t, "second chance")
	return swath
}

func TestASecondChanceThatSkipsTheCrashIsNoSuccess(t *testing.T) {
	t.Parallel()
	swath := runCrashingGrid(t, `
  test -e "$SWATH_CHECKPOINT_DIR/state" && exit 0
  echo done > "$SWATH_CHECKPOINT_DIR/state"
  echo '{"step": 1, "metrics": {"loss": 0.5}, "checkpoint": "state"}' >> "$SWATH_REPORT"
  test $SWATH_INDEX = 0 || { echo "AssertionError: validation data leaked" >&2; exit 1; }
`)
	swath("results", "s", "--columns", "index,state,attempts,error", "--format", "csv").WantStdout(t, "1,failed,2,", "validation data leaked")
}

func TestASecondChanceKeepsTheFilesOfTheCrashedRun(t *testing.T) {
	t.Parallel()
	swath := runCrashingGrid(t, `
  echo "attempt $SWATH_ATTEMPT" | tee "$SWATH_CHECKPOINT_DIR/model" > "$SWATH_ARTIFACT_DIR/table"
  echo '{"checkpoint": "model", "step": 1}' >> "$SWATH_REPORT"
  test $SWATH_ATTEMPT = 1 || { echo "OSError: no license" >&2; exit 1; }
  echo loss=0.5
  test $SWATH_INDEX = 0 || { echo "RuntimeError: the plot failed" >&2; exit 1; }
`)
	swath("results", "s", "--columns", "index,state,attempts,loss,error", "--format", "csv").WantStdout(t, "1,failed,2,0.5,", "the plot failed", "no license")
	out := t.TempDir()
	swath("artifacts", "get", "s/1", "--out", out).Want(t, 0)
	for _, name := range []string{"replaced/1/checkpoint/model", "replaced/1/table"} {
		if text, err := os.ReadFile(filepath.Join(out, name)); string(text) != "attempt 1\n" {
			t.Errorf("%s has %q; error %v", name, text, err)
		}
	}
}

func TestARetryThatDoesNothingKeepsTheCrashAndItsModel(t *testing.T) {
	t.Parallel()
	done := filepath.Join(t.TempDir(), "done")
	swath := runCrashingGrid(t, `
  test -e `+done+`$SWATH_INDEX && exit 0
  touch `+done+`$SWATH_INDEX
  echo loss=0.$((5 + SWATH_INDEX))
  echo trained > "$SWATH_CHECKPOINT_DIR/model"
  echo '{"checkpoint": "model", "step": 1}' >> "$SWATH_REPORT"
  test $SWATH_INDEX = 0 || { echo "KeyError: test" >&2; exit 1; }
`)
	swath("results", "s", "--columns", "index,state,attempts,loss,error", "--format", "csv").WantStdout(t, "1,failed,2,0.6,", "KeyError: test (in attempt 1")
	out := filepath.Join(t.TempDir(), "model")
	swath("checkpoints", "get", "s/1", "--out", out).Want(t, 0)
	if text, err := os.ReadFile(filepath.Join(out, "model")); string(text) != "trained\n" {
		t.Errorf("the model has %q; error %v", text, err)
	}
}

func TestASuccessfulSecondChanceKeepsTheFilesThatItDidNotSaveAgain(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss}
parameters: {x: {values: [0, 1]}}
command:
- sh
- -c
- |
  echo $SWATH_ATTEMPT > "$SWATH_ARTIFACT_DIR/last.pt"
  test $SWATH_INDEX.$SWATH_ATTEMPT != 1.1 || { echo best > "$SWATH_ARTIFACT_DIR/best.pt"; exit 1; }
  echo loss=0.5
`)
	harness.RunInProcess(t, "run", file, "--slots", "1", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "artifacts", "s", "--home", home).WantStdout(t, "best.pt")
	for name, want := range map[string]string{"best.pt": "best\n", "last.pt": "2\n"} {
		if text, err := os.ReadFile(filepath.Join(home, "artifacts", "s", "1", name)); string(text) != want {
			t.Errorf("the worker's %s has %q, want %q; error %v", name, text, want, err)
		}
	}
}

func TestASuccessfulSecondChanceLeavesNoCopies(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for name, save := range map[string]string{
		"resumes": `echo "$TEXT" > "$SWATH_CHECKPOINT_DIR/model"; echo '{"checkpoint": "model", "step": 1}' >> "$SWATH_REPORT"`,
		"repeats": "true",
	} {
		file := harness.WriteTempFile(t, "s.yaml", "name: "+name+`
method: grid
metric: {name: loss}
parameters: {x: {values: [0, 1]}}
command:
- sh
- -c
- |
  TEXT="attempt $SWATH_INDEX.$SWATH_ATTEMPT"
  echo "$TEXT" > "$SWATH_ARTIFACT_DIR/table"
  `+save+`
  test "$TEXT" != "attempt 1.1" || exit 1
  echo loss=0.5
`)
		harness.RunInProcess(t, "run", file, "--slots", "1", "--home", home).Want(t, 0).WantStderr(t, "second chance")
		if list := harness.RunInProcess(t, "artifacts", name, "--home", home).Want(t, 0).WantStdout(t, "table"); strings.Contains(list.Out, "replaced") {
			t.Errorf("%s: the artifacts are\n%s", name, list.Out)
		}
	}
	if copies, err := filepath.Glob(filepath.Join(home, "artifacts", "*", "*", "replaced")); len(copies) > 0 || err != nil {
		t.Errorf("the worker keeps %v; error %v", copies, err)
	}
}
