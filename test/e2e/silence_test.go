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

func TestSilenceDuringTheGraceOfATimeoutCompletesNoTrial(t *testing.T) {
	t.Parallel()
	p := editedProject{t, sweepIn(t, map[string]string{"s.yaml": `name: s
method: grid
max_concurrent_trials: 1
metric: {name: loss, goal: minimize}
timeout: 6s
silence_timeout: 8s
grace: 6s
retries: 0
parameters: {x: {values: [0, 1]}}
command: [sh, -c, 'trap "" TERM; echo "step=1 loss=0.$((5 - $1))"; sleep $((60 * $1))', sh, '${x}']
`}), t.TempDir()}
	harness.RunInProcess(t, "run", p.file, "--home", p.home) // trial 1 fails
	p.swath("results", "s", "--columns", "index,state,class", "--format", "csv").WantStdout(t, "\n0,finished,ok\n1,failed,timeout\n")
}
