//go:build e2e

package e2e_test

import (
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// decaying resumes correctly, but the progress of an epoch depends on the total length. Plain runs of x=1 end at 1001 - 5*epochs*(epochs+1).
const decaying = `dir=$SWATH_CHECKPOINT_DIR epoch=0 loss=$((1000 + x))
if [ -e $dir/last.pt ]; then read epoch loss < $dir/last.pt; fi
while [ $epoch -lt $epochs ]; do
  loss=$((loss - 10 * (epochs - epoch))) epoch=$((epoch + 1))
  echo "epoch=$epoch loss=$loss"
  echo $epoch $loss > $dir/last.pt
done`

// plainRuns is a home with the sweep s of a shell script.
type plainRuns struct {
	t          *testing.T
	home, file string
}

func newPlainRuns(t *testing.T, keys, script string) plainRuns {
	t.Helper()
	source := "name: s\nmetric: {name: loss, goal: minimize}\n" + keys + "\ncommand:\n  - sh\n  - -c\n  - |\n    " + strings.ReplaceAll(script, "\n", "\n    ") + "\n"
	return plainRuns{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", source)}
}

func (p plainRuns) do(line string) harness.Outcome {
	p.t.Helper()
	return harness.RunInProcess(p.t, append(strings.Fields(strings.Replace(line, "FILE", p.file, 1)), "--home", p.home)...).Want(p.t, 0)
}

// want checks the last loss of a trial, and the command that the warnings of the results suggest. An empty one stands for no warning.
func (p plainRuns) want(index, loss, command string) {
	p.t.Helper()
	o := p.do("results s --format csv --columns loss.last --where index=="+index).WantStdout(p.t, "\n"+loss+"\n")
	got := ""
	if m := regexp.MustCompile("`swath (rerun .*) --home .* --fresh`").FindStringSubmatch(o.Err); m != nil {
		got = m[1] + " --fresh"
	}
	if got != command || strings.Contains(o.Err, "warning:") != (command != "") {
		p.t.Errorf("want a warning with the command %q:\n%s", command, o.Transcript())
	}
}

func TestExtendedTrialIsNotPresentedAsAPlainRun(t *testing.T) {
	t.Parallel()
	const keys = "method: grid\ncheckpoints: {keep_last: 9}\nparameters: {x: {value: 1}, epochs: {value: 2}}"
	p := newPlainRuns(t, keys, decaying)
	p.do("run FILE")
	p.do("extend s/0 epochs=4").WantStderr(t, "warning: trial 1 continued the checkpoint of another trial")
	p.do("results s --json").WantStdout(t, `"kind":"continued"`)
	p.want("1", "941", "rerun s/1 --fresh")
	p.do("rerun s/1 --fresh")
	p.want("1", "901", "")
	p.do("extend s/0 epochs=5 --fresh").WantStdout(t, "with epochs=5, from the beginning")
	p.want("2", "851", "")
	p.do("extend s/0 epochs=3 --resume")
	p.want("3", "961", "")

	ignores := newPlainRuns(t, keys, continuedScript(":"))
	ignores.do("run FILE")
	ignores.do("extend s/0 epochs=3").WantStderr(t, "trial 1 did not resume")
	ignores.want("1", "701", "")
}

func TestPromotedWinnerIsNotPresentedAsAPlainRun(t *testing.T) {
	t.Parallel()
	for stated, c := range map[string]struct{ loss, command string }{
		"": {"941", "rerun s/2 --fresh"}, ", resume: true": {"941", ""}, ", resume: false": {"901", ""},
	} {
		p := newPlainRuns(t, "method: asha\nbudget: {parameter: epochs, eta: 2"+stated+"}\nparameters: {x: {values: [1, 2]}, epochs: {values: [2, 4]}}", decaying)
		if o := p.do("run FILE --slots 1"); strings.Contains(o.Err, "hint: set `resume: false`") != (stated == "") {
			t.Errorf("with %q:\n%s", stated, o.Transcript())
		}
		if p.want("2", c.loss, c.command); c.command != "" {
			p.do(c.command)
			p.want("2", "901", "")
		}
	}
}

func TestContinuedTrialIsNotReusedAsAPlainRun(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: grid\nparameters: {x: {value: 1}, epochs: {value: 2}}", decaying)
	p.do("run FILE")
	p.do("extend s/0 epochs=4")
	p.do("run FILE --name longer --set epochs=4 --reuse")
	p.do("results longer --format csv --columns loss.last").WantStdout(t, "\n901\n")
}

// The script loads its weights, and then trains the full length again.
func TestInterruptedTrialThatTrainsLonger(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: grid\nretries: 1\nretry_delay: 1ms\nparameters: {weights: {value: '${resume}'}}", `loss=100
[ -z "$weights" ] || read loss < $weights
for epoch in 1 2 3; do
  loss=$((loss - 10)); echo $loss > $SWATH_CHECKPOINT_DIR/last.keras
  echo "{\"step\": $epoch, \"loss\": $loss, \"checkpoint\": \"last.keras\"}" >> $SWATH_REPORT
  [ $epoch$SWATH_ATTEMPT != 21 ] || exit 1
done`)
	if o := p.do("run FILE").WantStderr(t, "trial 0 may have trained longer"); strings.Contains(o.Err, "${resume}") {
		t.Errorf("a hint advises what the file has:\n%s", o.Transcript())
	}
	p.want("0", "50", "rerun s/0 --fresh")
	p.do("rerun s/0 --fresh")
	p.want("0", "70", "")
}

// swath does not know the name of the script's file.
func TestIfResumeFollowsARestoredDirectory(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: grid\nparameters: {mode: {value: '${if_resume:resume}'}, from: {value: '${if_resume:${checkpoints}}'}, epochs: {value: 2}}", `epoch=0
[ "$mode" != resume ] || read epoch < $from/checkpoint || exit 1
echo "begins after $epoch"
while [ $epoch -lt $epochs ]; do
  epoch=$((epoch + 1)); echo "epoch=$epoch loss=$((9 - epoch))"; echo $epoch > $SWATH_CHECKPOINT_DIR/checkpoint
done`)
	p.do("run FILE")
	p.do("extend s/0 epochs=3 --resume")
	p.do("logs s/1").WantStdout(t, "begins after 2")
	p.want("1", "6", "")
}
