//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// epochStudy runs a chain of trials whose model is best in epoch 2, and then overfits. The last trial fails once, and resumes.
// prefix begins each line of metrics.
func epochStudy(t *testing.T, prefix string) (do func(...string) harness.Outcome) {
	t.Helper()
	script := harness.WriteTempFile(t, "train.sh", `dir=$SWATH_CHECKPOINT_DIR epoch=0 epochs=$1
if [ -e $dir/last.pt ]; then read epoch < $dir/last.pt; fi
while [ $epoch -lt $epochs ]; do
  epoch=$((epoch + 1))
  echo "`+prefix+`val_acc=0.$((epoch == 1 ? 50 : 80 - epoch)) train_acc=0.$((90 + epoch))"
  echo $epoch > $dir/last.pt
  echo "{\"checkpoint\": \"last.pt\", \"step\": $epoch}" >> $SWATH_REPORT
  if [ $epoch = 6 ]; then exit 1; fi
done`)
	file, home := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: val_acc, goal: maximize}
parameters: {epochs: {values: [2, 4, 8]}}
continue: epochs
retries: 1
command: [sh, `+script+`, '${epochs}']
claims:
  - {claim: It overfits., near: {train_acc: 1}, within: 0.05, noise: 0.001, at: {epochs: 8}}
  - {claim: Unknown metric., near: {top5: 1}, within: 0.05}
`), t.TempDir()
	do = func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	do("run", file, "--slots", "1").WantStdout(t, "best trial: 0 (val_acc 0.78 at step 2") // all trials tie, which is no ambiguity
	return do
}

func TestRereadKeepsWhatATrialInherited(t *testing.T) {
	t.Parallel()
	for name, prefix := range map[string]string{"epochs": "epoch=$epoch ", "fractional epochs": "epoch=$epoch.5 ", "no steps": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			do := epochStudy(t, prefix)
			const validation, training = "0.5 0.78 0.77 0.76 0.75 0.74 0.73 0.72", "0.91 0.92 0.93 0.94 0.95 0.96 0.97 0.98"
			for _, c := range [][2]string{{"val_acc", validation}, {"train_acc", training}, {"val_acc", validation}} {
				do("reread", "s", "--metrics", "val_acc="+c[0]+`=(\S+)`)
				var values []string
				for i, line := range strings.Fields(do("series", "s/2", "--metric", "val_acc", "--format", "csv").Out)[1:] {
					cells := strings.Split(line, ",")
					if values = append(values, cells[4]); cells[3] != fmt.Sprint(i+1) {
						t.Errorf("read from %s, value %d has step %s", c[0], i+1, cells[3])
					}
				}
				if got := strings.Join(values, " "); got != c[1] {
					t.Errorf("read from %s, the curve is %s, want %s", c[0], got, c[1])
				}
			}
			last := harness.WriteTempFile(t, "last.yaml", "method: grid\ncommand: [sh]\nparameters: {x: {value: 1}}\nmetrics: [{name: val_acc, last: true}]\n")
			do("reread", "s", "--metrics", last)
			do("results", "s", "--columns", "best.val_acc", "--sort", "index", "--format", "csv").WantStdout(t, "0.78", "0.76", "0.72")
		})
	}
}

func TestStudyOfAModelThatOverfits(t *testing.T) {
	t.Parallel()
	do, dir := epochStudy(t, "epoch=$epoch "), t.TempDir()
	do("checkpoints", "get", "s/2", "--out", filepath.Join(dir, "model")).WantStderr(t, "val_acc 0.78", "--last")
	do("checkpoints", "get", "s/2", "--last", "--out", filepath.Join(dir, "last")).WantStderr(t, "--best` fetches that model")
	do("checkpoints", "get", "s/2", "--best", "--out", filepath.Join(dir, "best"))
	do("report", "s", "-o", filepath.Join(dir, "r.md"))
	do("report", "s", "--where", "epochs < 8", "-o", filepath.Join(dir, "short.md"))
	for _, c := range [][2]string{
		{"model/last.pt", "2\n"},
		{"last/last.pt", "8\n"},
		{"best/last.pt", "2\n"},
		{"r.md", "| It overfits. | supported |"}, // the sweep file does not list train_acc
		{"r.md", "No complete trial has a value of top5"},
		{"short.md", "| It overfits. | undecided | No trial has epochs=8."},
	} {
		if got, err := os.ReadFile(filepath.Join(dir, c[0])); !strings.Contains(string(got), c[1]) {
			t.Errorf("%s lacks %q (%v):\n%s", c[0], c[1], err, got)
		}
	}
}

func TestRereadAveragesTheFoldsBeforeAResume(t *testing.T) {
	t.Parallel()
	script := harness.WriteTempFile(t, "train.sh", `if [ -e $SWATH_CHECKPOINT_DIR/last.pt ]; then printf 'fold 3 acc=0.5\nfold 4 acc=1\n'; exit; fi
printf 'fold 1 acc=0.25\nfold 2 acc=0.25\n'
echo 2 > $SWATH_CHECKPOINT_DIR/last.pt
echo '{"checkpoint": "last.pt", "step": 2}' >> $SWATH_REPORT
exit 1`)
	file, home := harness.WriteTempFile(t, "s.yaml", `method: grid
metric: {name: acc, goal: maximize}
metrics: [{name: acc, mean: true}]
parameters: {x: {value: 1}}
retries: 1
command: [sh, `+script+"]\n"), t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStdout(t, "(acc 0.5 ")
	harness.RunInProcess(t, "reread", "s", "--home", home).Want(t, 0).WantStdout(t, "nothing changed")
}

func TestRereadKeepsAMeanIfAnEarlierLogWasShortened(t *testing.T) {
	t.Parallel()
	const script = `if [ -e $SWATH_CHECKPOINT_DIR/last.pt ]; then printf 'fold 9 acc=0.25\nfold 10 acc=0.25\n'; exit; fi
for fold in 1 2 3 4 5 6 7 8; do
  yes "$(printf '|%0998d' 0 | tr 0 '#')" | head -n 10000
  echo "fold $fold acc=0.$((fold == 4 ? 75 : 25))"
done
echo 8 > $SWATH_CHECKPOINT_DIR/last.pt
echo '{"checkpoint": "last.pt", "step": 8}' >> $SWATH_REPORT
exit 1`
	run, swath := scripted(t, script, "metrics: [{name: acc, mean: true}]\nretries: 1\n"+strings.Replace(accOfTwo, "[1, 2]", "[1]", 1))
	run.WantStdout(t, "(acc 0.3 ")
	rules := harness.WriteTempFile(t, "rules.yaml", `method: grid
command: [sh]
parameters: {x: {value: 1}}
metrics: [{name: acc, pattern: 'acc=0\.(\d+)', mean: true}]
`)
	swath("reread", "s", "--metrics", rules).Want(t, 0)
	swath("best", "s").Want(t, 0).WantStdout(t, "acc 0.3\n").WantStderr(t, "its log was shortened")
}

// TestRereadCountsARepeatedValueOnce has a script that prints no epochs or folds. It fails twice, each time one value after its checkpoint.
func TestRereadCountsARepeatedValueOnce(t *testing.T) {
	t.Parallel()
	const script = `model=$SWATH_CHECKPOINT_DIR/last.pt saved=0
if [ -e $model ]; then read saved < $model; fi
for n in $((saved + 1)) $((saved + 2)); do echo "acc=$n f1=1$n"; done
if [ $n = 6 ]; then exit; fi
echo $n > $model
echo "{\"checkpoint\": \"last.pt\", \"step\": $n}" >> $SWATH_REPORT
sleep 3
echo "acc=$((n + 1)) f1=1$((n + 1))"
exit 1`
	const curve, mean, pattern = "name: acc", "name: acc, mean: true", `, pattern: 'f1=(\d+)'`
	for name, c := range map[string]struct {
		before, after, want string
		warns               bool
	}{
		"the same mean":        {mean, mean, "3.5", false},
		"the mean of a curve":  {curve, mean, "3.5", false},
		"another curve":        {curve, curve + pattern, "11 12 13 14 15 16", false},
		"another mean":         {mean, mean + pattern, "13.625", true},
		"a curve after a mean": {mean, curve + pattern, "11 12 13 13 14 15 15 16", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, swath := scripted(t, script, "metrics: [{"+c.before+"}]\nretries: 2\n"+strings.Replace(accOfTwo, "[1, 2]", "[1]", 1))
			rules := harness.WriteTempFile(t, "rules.yaml", "method: grid\nmetrics: [{"+c.after+"}]\n"+accOfTwo)
			for range 2 { // the first reread's values must not pass for those of the worker
				swath("reread", "s", "--metrics", rules).Want(t, 0)
				var values []string
				for _, line := range strings.Fields(swath("series", "s/0", "--metric", "acc", "--format", "csv").Want(t, 0).Out)[1:] {
					values = append(values, strings.Split(line, ",")[4])
				}
				warnings := swath("best", "s").Want(t, 0).Err
				if got := strings.Join(values, " "); got != c.want || strings.Contains(warnings, "may count twice") != c.warns {
					t.Errorf("the values are %s, want %s; the warnings are:\n%s", got, c.want, warnings)
				}
			}
		})
	}
}
