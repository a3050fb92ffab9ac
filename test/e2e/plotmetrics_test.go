//go:build e2e && unix

package e2e_test

import "testing"

func TestPlotTakesAListOfMetrics(t *testing.T) {
	p := enterNewProject(t)
	p.write("train.sh", `for e in 1 2; do echo "{\"step\": $e, \"loss_d\": $e, \"loss_g\": $1$e, \"f1,macro\": $e}" >>$SWATH_REPORT; done`)
	p.write("s.yaml", "name: s\ncommand: [sh, train.sh, '${x}']\nmethod: grid\nmetric: {name: loss_d, goal: minimize}\nparameters: {x: {values: [1, 2]}}\n")
	p.want("run s.yaml")
	p.want("plot s --metric loss_d,loss_g", "loss_d", "loss_g", "!loss_d,loss_g")
	p.want("plot s --metric f1,macro -o f.svg", "The curves show f1,macro by")
	p.want("plot s --metric f1,macro --metric loss_d,loss_g", "f1,macro", "loss_d", "loss_g")
	p.want("plot s scatter --metric loss_d.at(1,loss_d),loss_g.at(2,loss_d) -o f.svg", "loss_d.at(1", "loss_g.at(2")
}
