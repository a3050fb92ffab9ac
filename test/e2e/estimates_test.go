//go:build e2e && unix

package e2e_test

import (
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// Of a search only the beginning is known, and plan says so.
func TestPlanOfASearch(t *testing.T) {
	t.Parallel()
	text := "method: bayes\nmetric: {name: loss}\ncommand: [x]\nresources: {gpus: 0.5}\nparameters: {x: {min: 0.0, max: 1.0}}\n"
	plan := func(more string, args ...string) harness.Outcome {
		return harness.RunInProcess(t, append([]string{"plan", harness.WriteTempFile(t, "s.yaml", text+more), "--home", t.TempDir()}, args...)...).Want(t, 0)
	}
	o := plan("").WantStderr(t, "chosen from the results, until you stop the sweep")
	if n := strings.Count(o.Out, "\n"); n != 11 { // with the head
		t.Errorf("%d lines instead of the 10 trials that are known:\n%s", n, o.Out)
	}
	plan("run_cap: 40").WantStderr(t, "… and 32 more, chosen from the results")
	plan("run_cap: 40", "--limit", "12").WantStderr(t, "the trials from 8 on are examples")
	plan("run_cap: 40", "--trial-time", "30m", "--slots", "8").WantStderr(t, "trials of 30m00s, 8 at a time: 40 trials take 2h30m and 10.0 GPU hours")
	plan("run_cap: 40\nmax_concurrent_trials: 2", "--trial-time", "30m", "--slots", "8").WantStderr(t, "trials of 30m00s, 2 at a time: 40 trials take 10h")
	plan("run_cap: 40\ntime_limit: 2s", "--trial-time", "950ms", "--slots", "1").
		WantStderr(t, "trials of 950ms, 1 at a time: 40 trials take 38s; the time limit of 2.0s is enough for 2 trials")
	plan("run_cap: 40\ntime_limit: {soft: 2s}", "--trial-time", "950ms", "--slots", "1").WantStderr(t, "the soft time limit of 2.0s is enough for 3 trials")
	plan("run_cap: 40\ntime_limit: {soft: 2s, hard: 2.5s}", "--trial-time", "950ms", "--slots", "1").WantStderr(t, "is enough for 2 trials")
	plan("", "--trial-time", "1h", "--slots", "3").WantStderr(t, "a day is enough for 72 trials")
	if o := harness.RunInProcess(t, "plan", "x.yaml", "--trial-time", "0s"); o.Code != 2 {
		t.Errorf("a trial time of 0: exit code %d", o.Code)
	}
}

// What the trials so far took tells how long the rest takes.
func TestTimeLeft(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\ncommand: [sh, -c, 'test $SWATH_INDEX = 0 && exec sleep 1; exec sleep 600']\nparameters: {x: {min: 1, max: 9000}}\n")
	run := harness.Start(t, "run", file, "--home", home, "--slots", "1", "--grace", "1s")
	testutil.WaitUntil(t, "the end of a trial", func() bool {
		return run.Stderr() != "" && strings.Contains(harness.RunInProcess(t, "status", "s", "--home", home).Out, "1/9000 ended")
	})
	harness.RunInProcess(t, "status", "s", "--home", home).Want(t, 0).WantStdout(t, " left")
	o := harness.RunInProcess(t, "plan", file, "--home", home, "--slots", "2").Want(t, 0)
	if !regexp.MustCompile(`trials of [0-9.]+m?s, 2 at a time: 9,000 trials take [0-9]+h.*, if the others are like the 1 trial of s`).MatchString(o.Out + o.Err) {
		t.Errorf("the plan does not tell the time of 9,000 trials:\n%s", o.Err)
	}
	harness.RunInProcess(t, "cancel", "s", "--home", home).Want(t, 0)
	run.Wait()
}

// The last attempt of a resumed trial may be short, and says nothing about the other trials.
func TestResumedTrialsDoNotTellTheTime(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nretries: 1\nparameters: {x: {values: [1, 2]}}\n"+
		"command: [sh, -c, 'sleep 0.1; test $SWATH_INDEX/$SWATH_ATTEMPT != 0/1']\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	harness.RunInProcess(t, "plan", file, "--home", home).Want(t, 0).WantStderr(t, "if the others are like the 1 trial of s")
}

func TestPlanSuggestsASearchForALargeGrid(t *testing.T) {
	t.Parallel()
	const metric, five = "metric: {name: loss, goal: minimize}\n", "values: [1, 2, 3, 4, 5]"
	for keys, isSuggested := range map[string]bool{
		metric + "parameters: {a: {" + five + "}, b: {" + five + "}}":                 true,
		metric + "repeat: 2\nparameters: {a: {" + five + "}, b: {" + five + "}}":      true,
		metric + "repeat: 5\nparameters: {a: {" + five + "}}":                         false,
		metric + "parameters: {a: {" + five + "}, b: {role: separate, " + five + "}}": false,
		"parameters: {a: {" + five + "}, b: {" + five + "}}":                          false,
	} {
		file := harness.WriteTempFile(t, "s.yaml", "method: grid\ncommand: [echo, '${args}']\n"+keys)
		said := harness.RunInProcess(t, "plan", file, "--strict", "--home", t.TempDir()).Want(t, 0).Err
		if strings.Contains(said, "set `method: bayes`") != isSuggested {
			t.Errorf("for\n%s\nplan says: %s", keys, said)
		}
	}
}
