package spec

import (
	"errors"
	"testing"

	"swath/sweeps"
)

func TestWithRoles(t *testing.T) {
	source := []byte("program: t.py\nmethod: random\nrun_cap: 6\nmetric: {name: loss, goal: minimize}\nparameters:\n" +
		"  lr: {min: 0.1, max: 1.0}\n  train:\n    parameters:\n      opt: {values: [a, b, c], role: tune}\n")
	changed, err := WithRoles(source, []string{"train.opt=compare"})
	if err != nil {
		t.Fatal(err)
	}
	s, plan, err := Read(changed, "s.yaml")
	if err != nil || s.RoleOf("train.opt").Role != Compared {
		t.Fatalf("%v in\n%s", err, changed)
	}
	trials := map[any]int{}
	for i := range plan.Size() {
		p, _ := plan.At(i)
		v, _ := p.Params.Get("train.opt")
		trials[v]++
	}
	if trials["a"] != 2 || trials["b"] != 2 || trials["c"] != 2 {
		t.Errorf("the values must have equal budgets: %v", trials)
	}
	for _, wrong := range []string{"lr", "=compare", "lr=best", "opt=compare"} {
		if _, err := WithRoles(source, []string{wrong}); !errors.Is(err, sweeps.ErrInvalid) {
			t.Errorf("%s: got %v", wrong, err)
		}
	}
}
