//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// continuedScript trains x up to epochs. The loss of an epoch is 1000 - 100*epoch + x. load decides what it does with a checkpoint.
func continuedScript(load string) string {
	return `dir=$SWATH_CHECKPOINT_DIR epoch=0 end=$epochs
if [ -e $dir/last.pt ]; then ` + load + `; fi
while [ $epoch -lt $end ]; do
  epoch=$((epoch + 1))
  echo "epoch=$epoch loss=$((1000 - 100 * epoch + x))"
  echo $epoch $dir > $dir/last.pt
done`
}

func TestPromotedTrialEqualsAPlainRun(t *testing.T) {
	t.Parallel()
	const (
		resumes = "read epoch saved < $dir/last.pt"
		plain   = "901 801 701 601 501 401 301 201"
	)
	for name, c := range map[string]struct{ load, curve, attempts, warning, why string }{
		"resumes in its parent's path": {resumes + "; [ $saved = $dir ] || exit 1", plain, "1 1", "", "it resumes from the checkpoint of step 4"},
		"starts over":                  {":", plain, "2 1", "later promotions run from the beginning", "trial 2 could not continue"},
		"refuses to resume":            {"exit 1", plain, "2 1", "failed to continue", "trial 2 could not continue"},
		"adds the length":              {resumes + "; end=$((epoch + epochs))", "", "1 1", "it counted up to 6, although epochs=4", "it resumes"},
		"trains no further":            {"exit 0", "901 801", "1 1", "reported no new loss", "it resumes"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			file := harness.WriteTempFile(t, "s.yaml", `name: s
method: asha
budget: {parameter: epochs, eta: 2, resume: true}
metric: {name: loss, goal: minimize}
parameters: {x: {values: [1, 2]}, epochs: {values: [2, 4, 8]}}
command:
  - sh
  - -c
  - |
    `+strings.ReplaceAll(continuedScript(c.load), "\n", "\n    ")+"\n")
			o := harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0).WantStderr(t, c.warning)
			if c.warning == "" && strings.Contains(o.Err, "warning:") {
				t.Errorf("a script that resumes causes a warning:\n%s", o.Transcript())
			}
			column := func(n int, args ...string) string {
				var cells []string
				for _, line := range strings.Fields(harness.RunInProcess(t, append(args, "--home", home, "--format", "csv")...).Want(t, 0).Out)[1:] {
					cells = append(cells, strings.Split(line, ",")[n])
				}
				return strings.Join(cells, " ")
			}
			if got := column(4, "series", "s/3", "--metric", "loss"); c.curve != "" && got != c.curve {
				t.Errorf("the last promotion has the curve %s, want %s", got, c.curve)
			}
			if got := column(0, "results", "s", "--columns", "attempts", "--where", "epochs > 2", "--sort", "index"); got != c.attempts {
				t.Errorf("the promotions took %s attempts, want %s", got, c.attempts)
			}
			harness.RunInProcess(t, "explain", "s/3", "--home", home).Want(t, 0).WantStdout(t, c.why)
			harness.RunInProcess(t, "reread", "s", "--metrics", `loss=loss\D+(\d)`, "--home", home).Want(t, 0)
			if got, want := column(4, "series", "s/3", "--metric", "loss"), "9 8 7 6 5 4 3 2"; c.curve == plain && got != want {
				t.Errorf("reread with a pattern for the first digit, the curve is %s, want %s", got, want)
			}
		})
	}
}

func TestContinueOnlyWarnsIfTheScriptStartsOver(t *testing.T) {
	t.Parallel()
	for switched, warning := range map[string]bool{"${if_resume:--resume}": false, "--": true} {
		home := t.TempDir()
		file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
continue: epochs
metric: {name: loss, goal: minimize}
parameters: {x: {value: 1}, epochs: {values: [2, 3]}}
command:
  - sh
  - -c
  - |
    [ "$1" != --resume ] || [ -e $SWATH_CHECKPOINT_DIR/last.pt ] || exit 1
    `+strings.ReplaceAll(continuedScript(`[ "$1" = --resume ] && read epoch saved < $dir/last.pt`), "\n", "\n    ")+`
  - train
  - "`+switched+"\"\n")
		run := harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
		o := harness.RunInProcess(t, "results", "s", "--home", home, "--format", "csv", "--columns", "attempts,loss.last_step", "--sort", "index").WantStdout(t, "1,2\n1,3\n")
		if strings.Contains(run.Err, "trial 1 did not resume") != warning || strings.Contains(o.Err, "warning:") {
			t.Errorf("with %s, want a warning, but not with the results: %t\n%s%s", switched, warning, run.Transcript(), o.Transcript())
		}
	}
}
