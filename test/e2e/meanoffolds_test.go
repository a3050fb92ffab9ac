//go:build e2e && unix

package e2e_test

import "testing"

func TestAMeanIsThatOfTheFolds(t *testing.T) {
	t.Parallel()
	const script = `[ $1 = 1 ] && scores="0.8 0.8 0.5" || scores="0.4 0.4 0.7"
for score in $scores; do
  fold=$((fold + 1))
  printf 'Fold %d\nEpoch: 1\nclass 0: 12 of 20 found\nclass 1: 15 of 20 found\nacc: %s\n' $fold $score
done`
	const rule = "mean of 3 values: 0.8, 0.8, 0.5"
	run, swath := scripted(t, script, accOfTwo+"metrics: [{name: acc, read: 'acc: {}', mean: true}]\n")
	wantNoWarning(t, run.WantStdout(t, "best trial: 0 (acc 0.7 ", "printed:    acc: 0.5\n            "+rule))
	for _, args := range [][]string{{"status", "s", "--json"}, {"explain", "s/best"}} {
		swath(args...).Want(t, 0).WantStdout(t, rule)
	}
}

func TestAMeanOfOneValueHasAWarning(t *testing.T) {
	t.Parallel()
	const script = `echo "Fold 1 acc: 0.5"; echo "Fold 2 acc: 0.6"; echo "test acc: 0.$1"`
	const warning = "matches 3 values in the output, but its mean has only the one in"
	run, swath := scripted(t, script, accOfTwo+"metrics: [{name: acc, mean: true}]\n")
	run.WantStdout(t, "mean of 1 value: 0.2").WantStderr(t, warning)
	swath("reread", "s").Want(t, 0)
	swath("results", "s").WantStderr(t, warning)
}
