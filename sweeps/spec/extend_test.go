package spec

import (
	"errors"
	"testing"

	"swath/sweeps"
)

// TestExtend: a trial that trains another one on differs in the changes only, and formulas follow them.
func TestExtend(t *testing.T) {
	p := mustRead(t, `program: a
method: grid
repeat: 2
seed: 5
parameters:
  optimizer: {values: [adam, sgd]}
  momentum: {values: [0.9, 0.99], when: optimizer == "sgd"}
  width: {values: [1, 2]}
  depth: {values: [3, 4]}
  epochs: {value: 10}
  steps: {expr: epochs * 100}
  model: {parameters: {dropout: {value: 0.5}}}
zip: [width, depth]
constraints: [epochs < 50]
`)
	var from []*sweeps.Trial
	for i := range p.Size() {
		if planned, err := p.At(i); err == nil {
			from = append(from, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, ID: planned.ID, Params: planned.Params})
		}
	}
	for _, c := range []struct {
		of      int
		changes []string
		want    string // the new parameters, or the error
	}{
		{0, []string{"epochs=30"}, `{"depth":3,"epochs":30,"model":{"dropout":0.5},"optimizer":"adam","seed":5,"steps":3000,"width":1}`},
		{11, []string{"epochs=30", "model.dropout=1e-1"}, `{"depth":4,"epochs":30,"model":{"dropout":0.1},"momentum":0.99,"optimizer":"sgd","seed":6,"steps":3000,"width":2}`},
		{0, []string{"width=7"}, `{"depth":3,"epochs":10,"model":{"dropout":0.5},"optimizer":"adam","seed":5,"steps":1000,"width":7}`},
		{0, []string{"epochs=50"}, "cannot continue training sweep/0: the new configuration is excluded by constraint \"epochs < 50\""},
		{0, []string{"epochs=10"}, "cannot continue training sweep/0: it already had these values; hint: change a parameter, such as the number of epochs"},
		{0, []string{"epochs"}, `cannot continue training sweep/0: "epochs": expected NAME=VALUE, as in epochs=100`},
		{0, []string{"batch=8"}, `{"batch":8,"depth":3,"epochs":10,"model":{"dropout":0.5},"optimizer":"adam","seed":5,"steps":1000,"width":1}`},
		{0, []string{"seed=9"}, `{"depth":3,"epochs":10,"model":{"dropout":0.5},"optimizer":"adam","seed":9,"steps":1000,"width":1}`},
		{0, []string{"seed=5"}, "cannot continue training sweep/0: it already had these values; hint: change a parameter, such as the number of epochs"},
		{0, []string{"dropout=1"}, `cannot continue training sweep/0: there is no parameter "dropout"`},
	} {
		planned, err := p.Extend(100, from[c.of], c.changes, []string{"batch"})
		got := string(planned.Params.JSON())
		if err != nil {
			got = err.Error()
			if !errors.Is(err, sweeps.ErrInvalid) {
				t.Errorf("%v: %v is not an invalid request", c.changes, err)
			}
		}
		if got != c.want && got != sweeps.ErrInvalid.Error()+": "+c.want {
			t.Errorf("%v:\n got %s\nwant %s", c.changes, got, c.want)
		}
	}
}
