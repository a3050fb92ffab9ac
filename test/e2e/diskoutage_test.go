//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// TestADiskThatGoesAway: the rest of a sweep does not fail because its data is gone. If a parameter specifies the missing file, the sweep
// keeps running.
func TestADiskThatGoesAway(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	for _, name := range []string{"disk", "disk2", "a"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("loss=1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run := func(name, parameters, script string) harness.Outcome {
		file := harness.WriteTempFile(t, name+".yaml", "method: grid\nmetric: {name: loss}\n"+parameters+"\ncommand: [sh, -c, '"+script+"', sh, '${d}', '${x}']\n")
		return harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1")
	}
	losesDisk := "cat " + dir + "/$1 || exit 1; test $2 != 12 || rm " + dir + "/$1"
	o := run("waits", "parameters: {d: {value: disk2}, x: {min: 1, max: 60}}", losesDisk)
	if !strings.Contains(o.Err, "paused: no trial finished while it waited for ") || !strings.Contains(o.Out, "12 finished, 1") {
		t.Errorf("the sweep may wait, and the run says\n%s%s", o.Out, o.Err)
	}
	o = run("gone", "retries: 0\nparameters: {d: {value: disk}, x: {min: 1, max: 60}}", losesDisk)
	if !strings.Contains(o.Err, "paused: its last 10 trials all failed with the same error, after others had finished: ") || !strings.Contains(o.Out, "12 finished, 1") {
		t.Errorf("the run says\n%s%s", o.Out, o.Err)
	}
	// A few more may have been on their way.
	o = run("words", "retries: 0\nparameters: {d: {value: a}, x: {min: 1, max: 90}}", "test $2 -lt 3 && echo loss=1 || { echo Data set not found >&2; exit 1; }")
	if !strings.Contains(o.Err, "paused: its last 30 trials all failed with the same error, after others had finished: ") || !strings.Contains(o.Out, "2 finished, 3") {
		t.Errorf("a program says it in its own words, and the run says\n%s%s", o.Out, o.Err)
	}
	o = run("few", "max_failures: 3\nparameters: {d: {value: a}, x: {min: 1, max: 60}}", "test $(($2 % 2)) = 0 && echo loss=1 || { echo shape $2 does not fit >&2; exit 1; }")
	if !strings.Contains(o.Err, "paused: 3 trials have failed, and max_failures is 3. The last error: ") {
		t.Errorf("every second trial fails, and the run says\n%s%s", o.Out, o.Err)
	}
	o = run("named", "parameters: {d: {values: [a, b]}, x: {min: 1, max: 12}}", "cat "+dir+"/$1 || exit 1")
	if !strings.Contains(o.Out, "24 trials: 12 finished, 12 failed") {
		t.Errorf("a parameter names the missing file, and the run says\n%s%s", o.Out, o.Err)
	}
}
