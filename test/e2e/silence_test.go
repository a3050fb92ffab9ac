//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// A trial that hangs is terminated after silence_timeout, and one that keeps printing is not.
func TestSilenceTimeout(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "hang.yaml", `method: grid
metric: {name: loss}
retries: 0
silence_timeout: 2s
command: [sh, -c, 'echo loss=1; case $1 in hangs) sleep 600;; *) for i in 1 2 3 4 5 6; do sleep 0.5; echo loss=$i; done;; esac', sh, '${x}']
parameters: {x: {values: [hangs, prints]}}
`)
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 1)
	o := harness.RunInProcess(t, "results", "hang", "--home", home, "--columns", "x,state,class,error", "--sort", "index", "--format", "csv").Want(t, 0)
	lines := strings.Split(strings.ReplaceAll(o.Out, "\r", ""), "\n")
	if len(lines) < 3 || !strings.HasPrefix(lines[1], "hangs,failed,timeout,") || !strings.Contains(lines[1], "it printed and reported nothing for 2s") || lines[2] != "prints,finished,ok," {
		t.Errorf("the results are\n%s", o.Out)
	}
}
