//go:build unix

package smoke_test

import (
	"strings"
	"testing"
)

func TestOnlyANewObjectiveNeedsAGoal(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	write := func(metric string) {
		p.write("s.yaml", "command: [sh, -c, 'echo BCEDice=$x kappa=$x']\nmethod: grid\nparameters: {x: {values: [1, 2]}}\nmetric: "+metric+"\n")
	}
	write("{name: BCEDice}")
	for _, line := range []string{"plan s.yaml", "run s.yaml", "run s.yaml --no-check", "submit s.yaml"} {
		p.swath(line).Want(t, 2).WantStderr(t, "{name: BCEDice, goal: maximize}", "{name: BCEDice, goal: minimize}")
	}

	// This is how the sweep was stored when its name implied a goal.
	write("{name: BCEDice, goal: maximize}")
	p.swath("run s.yaml").Want(t, 0)
	write("{name: BCEDice}")
	p.write("s.yaml", strings.Replace(p.read("s.yaml"), "[1, 2]", "[1, 2, 3]", 1))
	p.swath("edit s s.yaml --yes").Want(t, 0)
	p.swath("run s.yaml").Want(t, 0).WantStdout(t, "3 finished")
	p.swath("best s --json").Want(t, 0).WantStdout(t, `"params":{"x":3}`)

	write("{name: kappa}")
	p.swath("edit s s.yaml --yes").Want(t, 2).WantStderr(t, "kappa has no goal")
}

func TestSwathAsksForTheGoalOfAValidationScore(t *testing.T) {
	t.Parallel()
	p := lineProject{t, t.TempDir()}
	p.write("t.sh", `echo "epoch=1 loss=0.$X val_pesq=2.$X"`)
	const line = "run --vary x=1,2 -- X=1 sh t.sh"
	p.swath(line).WantStderr(t, "val_pesq, whose goal is unknown", "{name: val_pesq, goal: maximize}")
	p.write("t.yaml", strings.Replace(p.read("t.yaml"), "\nmetric:", "\nmetric: {name: val_pesq, goal: maximize}", 1))
	p.swath(line).Want(t, 0)
	p.swath("best t --json").Want(t, 0).WantStdout(t, `"params":{"x":2}`)
}
