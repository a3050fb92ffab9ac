//go:build e2e

package e2e_test

import (
	"os"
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
	if m := regexp.MustCompile("`swath (rerun .*) --home .* --fresh`").FindStringSubmatch(p.do("status s").Out); m != nil {
		got = m[1] + " --fresh"
	}
	if got != command || strings.Contains(o.Err, "warning:") != (command != "") {
		p.t.Errorf("want a warning with the command %q:\n%s", command, o.Transcript())
	}
}

func TestExtendedTrialEqualsAPlainRun(t *testing.T) {
	t.Parallel()
	const keys = "method: grid\ncheckpoints: {keep_last: 9}\nparameters: {x: {value: 1}, epochs: {value: 2}}"
	p := newPlainRuns(t, keys, decaying)
	p.do("run FILE")
	p.do("extend s/0 epochs=4").WantStdout(t, "with epochs=4, from the beginning")
	p.want("1", "901", "")
	p.do("extend s/0 epochs=3 --resume")
	p.want("2", "961", "")

	ignores := newPlainRuns(t, keys, continuedScript(":"))
	ignores.do("run FILE")
	ignores.do("extend s/0 epochs=3 --resume").WantStderr(t, "trial 1 did not resume")
	ignores.want("1", "701", "")
}

// A statement under budget holds for extend too, and the key resume of outputs is none.
func TestPromotedWinnerEqualsAPlainRun(t *testing.T) {
	t.Parallel()
	for keys, c := range map[string]struct{ loss, extension string }{
		"}":                             {"901", "from the beginning"},
		", resume: false}":              {"901", "from the beginning"},
		"}\noutputs: out\nresume: true": {"901", "from the beginning"},
		", resume: true}":               {"941", "from the checkpoint"},
	} {
		p := newPlainRuns(t, "method: asha\nbudget: {parameter: epochs, eta: 2"+keys+"\nparameters: {x: {values: [1, 2]}, epochs: {values: [2, 4]}}", decaying+"\necho >out")
		p.do("run FILE --slots 1")
		p.want("2", c.loss, "")
		p.do("extend s/2 epochs=5").WantStdout(t, c.extension)
		p.do("extend s/2 epochs=6 --fresh").WantStdout(t, "from the beginning")
	}
}

// overtraining loads its weights, and then trains the full length again. A plain run ends at x - 30. The trial with x=100 crashes in its
// second epoch if the number of its attempt matches a pattern.
func overtraining(crashes string) string {
	return `loss=$x
[ -z "$weights" ] || read loss < $weights
for epoch in 1 2 3; do
  loss=$((loss - 10)); echo $loss > $SWATH_CHECKPOINT_DIR/last.keras
  echo "{\"step\": $epoch, \"loss\": $loss, \"checkpoint\": \"last.keras\"}" >> $SWATH_REPORT
  case $x-$epoch-$SWATH_ATTEMPT in 100-2-` + crashes + `) exit 1; esac
done`
}

func TestInterruptedTrialThatTrainsLonger(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ rival, crashes, warning, results string }{
		"it wins anyway":       {"105", "1", "trial 1 got another attempt", "0,finished,1,75\n1,finished,3,70\n"},
		"it only seems to win": {"95", "1", "trial 1 got another attempt", "0,finished,1,65\n1,finished,3,70\n"},
		"it is beaten":         {"60", "1", "trial 1 is not ranked", "0,finished,1,30\n1,cancelled,2,\n"},
		"it does so twice":     {"95", "[13]", "trial 1 is not ranked", "0,finished,1,65\n1,cancelled,4,\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlainRuns(t, "method: grid\nretries: 1\nretry_delay: 1ms\nparameters: {weights: {value: '${resume}'}, x: {values: ["+c.rival+", 100]}}", overtraining(c.crashes))
			p.do("run FILE --slots 1").WantStderr(t, c.warning)
			o := p.do("results s --format csv --sort index --columns index,state,attempts,loss").WantStdout(t, c.results)
			if affectsWinner := c.crashes != "1"; strings.Contains(o.Err, "warning:") != affectsWinner {
				t.Errorf("the results must have a warning only if the unranked trial might win:\n%s", o.Transcript())
			}
		})
	}
}

// Neither script trains too long, although its output gives that impression.
func TestInterruptedTrialKeepsAResultThatMayBeRight(t *testing.T) {
	t.Parallel()
	const keys = "method: grid\nretries: 1\nretry_delay: 1ms\nparameters: {weights: {value: '${resume}'}, x: {values: [60, 100]}}"
	for name, edit := range map[string]*strings.Replacer{
		"it counts its remaining epochs from 1": strings.NewReplacer("in 1 2 3;", "in $([ -z \"$weights\" ] && echo 1 2 3 || echo 1);"),
		"it starts over with another seed":      strings.NewReplacer("read loss < $weights", "loss=$((x + 3))"),
	} {
		p := newPlainRuns(t, keys, edit.Replace(overtraining("1")))
		p.do("run FILE --slots 1")
		if o := p.do("results s --format csv --columns index,state,attempts"); !strings.Contains(o.Out, "1,finished,2\n") {
			t.Errorf("%s:\n%s", name, o.Transcript())
		}
	}
}

// The leader's script has stopped later, so the number of its values proves nothing.
func TestTrialThatTrainedLongerDoesNotBeatALongerOne(t *testing.T) {
	t.Parallel()
	script := strings.Replace(overtraining("1"), "in 1 2 3;", "in 1 2 3 $([ $x = 100 ] || echo 4);", 1)
	p := newPlainRuns(t, "method: grid\nretries: 1\nretry_delay: 1ms\nparameters: {weights: {value: '${resume}'}, x: {values: [105, 100]}}", script)
	p.do("run FILE --slots 1")
	p.do("results s --format csv --columns index,loss").WantStdout(t, "0,65\n1,70\n")
}

func TestTrialThatTrainedLongerIsNotOnTheParetoFront(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: grid\nretries: 1\nretry_delay: 1ms\nmetrics: [{name: loss, goal: minimize}, {name: size, goal: minimize}]\n"+
		"parameters: {weights: {value: '${resume}'}, x: {values: [95, 100]}}", overtraining("1")+"\necho size=1")
	source, err := os.ReadFile(p.file)
	if err != nil {
		t.Fatal(err)
	}
	p.file = harness.WriteTempFile(t, "s.yaml", strings.Replace(string(source), "metric: {name: loss, goal: minimize}\n", "", 1))
	p.do("run FILE --slots 1")
	p.do("results s --pareto --format csv --columns index,loss").WantStdout(t, "loss\n0,65\n")
}

func TestUserAcceptsATrialThatTrainedLonger(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: grid\nretries: 1\nretry_delay: 1ms\nparameters: {weights: {value: '${resume}'}, x: {values: [60, 100]}}", overtraining("1"))
	p.do("run FILE --slots 1")
	p.do("discard s/1 --undo")
	p.want("1", "50", "")
	p.do("rerun s/1 --yes")
	p.want("1", "70", "")
}

// Its members are meant to build on their checkpoints, and cannot be trained again from the beginning.
func TestPopulationKeepsATrialThatTrainedLonger(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: pbt\nbudget: {parameter: epochs, population: 2}\nrun_cap: 1\nretries: 1\nretry_delay: 1ms\n"+
		"parameters: {weights: {value: '${resume}'}, x: {value: 100}, lr: {min: 0.1, max: 0.9}, epochs: {values: [3, 6]}}", overtraining("1"))
	p.do("run FILE --slots 1").WantStderr(t, "trial 0 may have trained longer")
	p.want("0", "50", "rerun s/0 --fresh")
}

// The checkpoint of a cosine schedule would fail the trial.
func TestBuiltInTrainerResumesOnlyIfItsScheduleAllows(t *testing.T) {
	t.Parallel()
	for schedule, c := range map[string]struct{ promotion, extension string }{
		"constant": {"it resumes from the checkpoint", "from the checkpoint"},
		"cosine":   {"it starts from scratch", "from the beginning"},
	} {
		p := plainRuns{t, t.TempDir(), harness.WriteTempFile(t, "s.yaml", `name: s
trainer: vit
method: asha
budget: {parameter: epochs, eta: 2}
metric: {name: test_accuracy, goal: maximize}
parameters:
  dataset: {value: shapes}
  train_images: {value: 32}
  test_images: {value: 32}
  batch_size: {value: 16}
  schedule: {value: `+schedule+`}
  learning_rate: {values: [1e-3, 1e-4]}
  epochs: {values: [1, 2]}
`)}
		p.do("run FILE --slots 1")
		p.do("explain s/2").WantStdout(t, c.promotion)
		p.do("extend s/2 epochs=3").WantStdout(t, c.extension)
		p.do("extend s/2 epochs=3 learning_rate=0.01").WantStdout(t, "from the beginning")
	}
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
