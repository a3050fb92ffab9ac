//go:build system && linux

package journeys_test

import "testing"

// A nightly job relies on exit codes. Its file lacks a goal at first, one configuration cannot run, and later the script stops printing its score.
func TestANightlyJobSucceedsOnlyWithAResult(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	const file = "command: [sh, train.sh, '${x}', '${seed}']\nmethod: grid\nparameters: {x: {values: [0, 5, 8]}, seed: {value: 1}}\n"
	laptop.write("project/train.sh", "test $1 != 0 && echo spearman=0.$1$2\n")
	laptop.write("project/nightly.yaml", file+"metric: {name: spearman}\n")
	laptop.run("swath run nightly.yaml").Want(t, 2).WantStderr(t, "{name: spearman, goal: maximize}")

	laptop.write("project/nightly.yaml", file+"metric: {name: spearman, goal: maximize}\n")
	laptop.run("swath run nightly.yaml").Want(t, 1).WantStdout(t, "1 failed")
	laptop.ok("swath extend nightly --best 1 --seeds 2")
	laptop.ok("swath report nightly --where 'x < 8' -o report.md && head -n 5 report.md").WantStdout(t, "This report is filtered")

	laptop.write("project/train.sh", "echo done\n")
	laptop.run("swath run nightly.yaml --name silent").Want(t, 1).WantStderr(t, "without any value of its objective")
	laptop.run("swath watch silent").Want(t, 1)
}
