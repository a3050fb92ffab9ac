//go:build e2e && unix

package e2e_test

import (
	"testing"

	"swath/test/harness"
)

// TestMoreTime: with several time limits, an attempt that exceeds its limit is repeated with the next one, without retries.
func TestMoreTime(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	file := harness.WriteTempFile(t, "slow.yaml", `name: slow
method: grid
metric: {name: loss}
timeout: [1s, 2s, 1h]
parameters: {x: {values: [0, 60]}}
command: [sh, -c, 'test $SWATH_ATTEMPT = 3 || sleep $x; echo loss=$SWATH_ATTEMPT']
`)
	do("run", file).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
	do("explain", "slow/1").Want(t, 0).WantStdout(t, "stopped after its time limit of 1s", "stopped after its time limit of 2s", "it finished on worker ", " (attempt 3)")

	do("run", harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
timeout: [1s, 2s]
parameters: {x: {value: 60}}
command: [sh, -c, 'sleep $x']
`)).Want(t, 1).WantStdout(t, "1 trial: 1 failed", "stopped after its time limit of 2s")
}
