//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// Longer training makes the curve worse but noisier, so its best value improves. The status warns, and the summary follows the rule that it suggests.
func TestSummaryNamesWhichValueCounts(t *testing.T) {
	t.Parallel()
	const file = `name: s
method: grid
metric: {name: distance, goal: minimize}
parameters: {epochs: {values: [2, 4]}}
command: [sh, -c, 'printf "distance=%s\n" 40 41 30 56 | head -n $0', "${epochs}"]
`
	home := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "s.yaml", file), "--home", home).Want(t, 0).
		WantStdout(t, "best trial: 1 ")
	harness.RunInProcess(t, "status", "s", "--home", home).Want(t, 0).WantStdout(t, "epochs=2 wins (41 vs. 56)", "`metrics: [{name: distance, last: 1}]`")
	edited := harness.WriteTempFile(t, "s.yaml", strings.Replace(file, "parameters:", "metrics: [{name: distance, last: 2}]\nparameters:", 1))
	harness.RunInProcess(t, "run", edited, "--name", "window", "--home", home).Want(t, 0).
		WantStdout(t, "best trial: 0 ", "A trial's result is the mean of the last 2 values.")
}
