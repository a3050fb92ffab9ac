//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

const (
	echoOptions = `for name in Actors Clip EnvIdex Horizon Lambd Noise Workers; do echo "$name = 0.5"; done`
	echoScores  = `; for step in 1 2 3; do echo "step: $step score: $1$step"; done; echo "kappa: 0.$1"`
)

func wantNoOptions(t *testing.T, o harness.Outcome) {
	t.Helper()
	if strings.Contains(o.Out, "EnvIdex") {
		t.Errorf("an option is among the results:\n%s", o.Out)
	}
}

func wantNoHintOfSkippedTraining(t *testing.T, o harness.Outcome) {
	t.Helper()
	if strings.Contains(o.Err, "skipped its training") {
		t.Errorf("the script has printed a curve, but a hint says that it may not have trained:\n%s", o.Err)
	}
}

func TestTheQuestionAboutTheObjectiveBeginsWithTheCurve(t *testing.T) {
	t.Parallel()
	script := harness.WriteTempFile(t, "t.sh", echoOptions+echoScores)
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\nmetric:\ncommand: [sh, "+script+", '${i}']\nparameters: {i: {values: [1, 2]}}\n")
	run := harness.RunInProcess(t, "run", file, "--slots", "1", "--home", t.TempDir()).Want(t, 1)
	wantNoHintOfSkippedTraining(t, run.WantStderr(t, "prints score, EnvIdex"))
}

func TestTheCorrectionOfAnObjectiveBeginsWithTheCurve(t *testing.T) {
	t.Parallel()
	script := harness.WriteTempFile(t, "t.sh", echoOptions+echoScores)
	file := harness.WriteTempFile(t, "s.yaml", "method: bayes\nrun_cap: 30\ncommand: [sh, "+script+", '${i}']\n"+
		"metric: {name: reward, goal: maximize}\nparameters: {i: {min: 1, max: 90}}\n")
	run := harness.RunInProcess(t, "run", file, "--slots", "1", "--home", t.TempDir())
	wantNoHintOfSkippedTraining(t, run.WantStderr(t, "but reported score, EnvIdex"))
}

func TestOptionsAreNoConstants(t *testing.T) {
	t.Parallel()
	run, swath := scripted(t, echoOptions+" >&2"+echoScores, strings.Replace(accOfTwo, "acc", "score", 1))
	wantNoOptions(t, run.WantStdout(t, "final:      kappa 0.2"))
	swath("status", "s").WantStdout(t, "EnvIdex 0.5")
}
