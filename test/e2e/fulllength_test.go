//go:build e2e && unix

package e2e_test

import (
	"testing"

	"swath/test/harness"
)

func TestASHAReachesTheFullLengthWithinItsCap(t *testing.T) {
	t.Parallel()
	const file = `method: asha
metric: {name: loss, goal: minimize}
budget: {parameter: epochs, resume: false}
command: [sh, -c, 'echo loss=$1', sh, '${x}', '${epochs}']
parameters: {x: {min: 0.0, max: 1.0}, epochs: {min: 1, max: 81}}
run_cap: `
	home := t.TempDir()
	harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "s.yaml", file+"5"), "--strict", "--home", home).Want(t, 0).WantStderr(t, "raise run_cap to at least 6")
	path := harness.WriteTempFile(t, "s.yaml", file+"12")
	harness.RunInProcess(t, "plan", path, "--strict", "--home", home).Want(t, 0).WantStderr(t, "promote the leader to epochs=81")
	harness.RunInProcess(t, "run", path, "--slots", "3", "--home", home).Want(t, 0).WantStdout(t, "12 finished")
	harness.RunInProcess(t, "best", "s", "--home", home).Want(t, 0).WantStdout(t, "epochs: 81")
}
