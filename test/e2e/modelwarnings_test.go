//go:build e2e && unix

package e2e_test

import (
	"testing"

	"swath/sweeps"
)

func TestFetchingAModelRepeatsOnlyItsWarnings(t *testing.T) {
	p := enterNewProject(t)
	p.write("train.sh", "echo $1 >$SWATH_CHECKPOINT_DIR/model; echo loss=$1")
	p.write("s.yaml", "name: s\ncommand: [sh, train.sh, '${x}']\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {x: {values: [1, 2]}}\n")
	p.want("run s.yaml")
	p.want("checkpoints get s/best --out plain", "!swath status")
	editRecord(t, p.home, func(sw *sweeps.Sweep) {
		sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnEnvironment, Trial: 1, Problem: "another environment", Fix: "a long fix"})
		sw.Warnings.Add(sweeps.Warning{Kind: sweeps.WarnReplacedFiles, Trial: sweeps.WholeSweep, Problem: "a replaced file"})
	})
	p.want("checkpoints get s/best --out best", "another environment", "!a long fix", "!a replaced file", "`swath status s`")
	p.want("checkpoints get s/0 --out first", "!another environment", "`swath status s`")
	p.want("checkpoints get s/1 --out second", "another environment")
	p.want("checkpoints get s/0 --out json --json", `"hint":"a long fix"`, `"kind":"replaced-files"`)
	p.want("status s", "another environment", "a long fix", "a replaced file")
}
