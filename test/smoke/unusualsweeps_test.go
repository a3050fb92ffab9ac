package smoke_test

import (
	"testing"

	"swath/test/harness"
)

// Names with spaces, dots and letters of any script, values that are no numbers, a metric that one trial
// has, and a sweep whose trials all failed: every question has an answer.
func TestQuestionsAboutOddSweeps(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	odd := harness.WriteTempFile(t, "odd.yaml", `name: odd
command: [sh, -c, 'for a; do case $a in loss_is=*) echo "loss=$(echo $a | cut -d= -f2)";; esac; case $a in *=1.5) echo rare=7;; esac; done; echo "val/acc=1"', sh, "${args_no_hyphens}"]
method: grid
metric: {name: loss, goal: minimize}
metrics: [{name: val/acc, goal: maximize}, rare]
parameters:
  loss_is: {values: ["nan", "inf", "-inf", "1.5", "2.5"]}
  weight decay: {values: [0.1, 0.2]}
  größe.höhe: {value: "a,b"}
`)
	broken := harness.WriteTempFile(t, "broken.yaml", "name: broken\ncommand: [sh, -c, exit 3]\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {n: {values: [0, 1]}}\n")
	harness.RunInProcess(t, "run", odd, "--home", home, "--slots", "1").Want(t, 0)
	harness.RunInProcess(t, "run", broken, "--home", home, "--slots", "1").Want(t, 1)
	for _, c := range []struct {
		name string
		args []string
	}{
		{"sort", []string{"results", "odd", "--sort", `-params["weight decay"],loss`, "--columns", `params["weight decay"],loss,metrics["val/acc"].max`}},
		{"sort-rare", []string{"results", "odd", "--sort", "-rare,-loss", "--columns", "rare,loss"}},
		{"pivot", []string{"results", "odd", "--group-by", "weight decay", "--pivot", "loss_is"}},
		{"pivot-rare", []string{"results", "odd", "--pivot", "rare", "--agg", "count()"}},
		{"pareto", []string{"results", "odd", "--pareto", "--columns", `loss,metrics["val/acc"]`}},
		{"compare", []string{"compare", "odd", "broken"}},
		{"broken-groups", []string{"results", "broken", "--group-by", "n"}},
		{"broken-pivot", []string{"results", "broken", "--pivot", "n"}},
		{"broken-pareto", []string{"results", "broken", "--pareto=loss,duration_s"}},
		{"broken-step", []string{"results", "broken", "--columns", "n,loss.at(3),loss.mean"}},
		{"broken-importance", []string{"importance", "broken"}},
	} {
		o := harness.RunInProcess(t, append(c.args, "--home", home)...).Want(t, 0)
		o.Args = c.args
		golden(t, "odd-"+c.name, o.Transcript())
	}
}
