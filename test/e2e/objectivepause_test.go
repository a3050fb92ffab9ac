//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// Trial 0 waits for a file, and then prints the objective or not. Trials 1 to 3 give up at once.
func TestThePauseForAMissingObjective(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		output, state, notified string
		pauses                  bool
	}{
		"a trial has it":    {output: "loss=1", state: "finished", notified: "ended\n"},
		"no trial has it":   {output: "bye", state: "paused", notified: "paused\n"},
		"a user has paused": {output: "loss=1", state: "paused", notified: "paused\n", pauses: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, home := t.TempDir(), t.TempDir()
			gate, events := filepath.Join(dir, "go"), filepath.Join(dir, "events")
			script := "case $SWATH_INDEX in 1|2|3) exit;; esac; until test -e " + gate + "; do sleep 0.02; done; echo " + c.output
			file := harness.WriteTempFile(t, "s.yaml", "method: bayes\nrun_cap: 12\nmetric: {name: loss}\nnotify: [c]\nparameters: {x: {min: 0.0, max: 1.0}}\ncommand: [sh, -c, '"+script+"']\n")
			config := harness.WriteTempFile(t, "config.yaml", "channel: {c: 'echo $SWATH_NEWS_EVENT >>"+events+"'}\n")
			run := harness.Start(t, "run", file, "--home", home, "--slots", "4", "--config", config, "--http", "off")
			t.Cleanup(func() { _ = os.WriteFile(gate, nil, 0o644) })
			status := func() string { return harness.RunInProcess(t, "status", "s", "--json", "--home", home).Out }
			testutil.WaitUntil(t, "the automatic pause", func() bool { return strings.Contains(run.Stderr(), "paused") })
			if c.pauses {
				harness.RunInProcess(t, "pause", "s*", "--home", home).Want(t, 0).WantStdout(t, "paused")
			}
			if err := os.WriteFile(gate, nil, 0o644); err != nil {
				t.Fatal(err)
			}
			run.Wait()
			if got := status(); !strings.Contains(got, `"state":"`+c.state) || strings.Contains(got, `"reason":"by a user"`) != c.pauses {
				t.Errorf("want the state %s:\n%s", c.state, got)
			}
			if got, _ := os.ReadFile(events); string(got) != c.notified {
				t.Errorf("the notifications are %q, want %q", got, c.notified)
			}
		})
	}
}

func TestAMisspelledObjectiveGetsOneHint(t *testing.T) {
	t.Parallel()
	run, swath := scriptedWithExitCode(t, `for e in 1 2 3; do echo "epoch=$e train_loss=0.$e val_loss=0.$1$e"; done`,
		"command: [sh, t.sh, '${x}']\nmetric: {name: val_los, goal: minimize}\nparameters: {x: {values: [1, 2]}}\n", 1)
	for _, o := range []harness.Outcome{run, swath("status", "s")} {
		hints := 0
		for line := range strings.Lines(o.Out + o.Err) {
			if strings.Contains(line, "hint: ") {
				hints++
				if !strings.Contains(line, "if you mean val_loss") {
					t.Errorf("another hint competes with the likely name: %s", line)
				}
			}
		}
		if hints == 0 {
			t.Errorf("there is no hint:\n%s", o.Transcript())
		}
	}
}

func TestAnUnknownSecondObjectiveOfABuiltInTrainerIsRefused(t *testing.T) {
	t.Parallel()
	const head = "trainer: vit\nmethod: grid\nparameters: {dataset: {value: shapes}}\nmetrics: [{name: test_accuracy, goal: maximize}, "
	file := harness.WriteTempFile(t, "s.yaml", head+"{name: train_los, goal: minimize}]\n")
	for _, command := range []string{"plan", "run", "submit"} {
		harness.RunInProcess(t, command, file, "--home", t.TempDir()).Want(t, 2).WantStderr(t, `vit has no metric "train_los"`, "train_loss")
	}
	derived := harness.WriteTempFile(t, "s.yaml", head+"{name: twice, expr: train_loss * 2, goal: minimize}]\n")
	harness.RunInProcess(t, "plan", derived, "--home", t.TempDir()).Want(t, 0)
}
