package spec_test

import (
	"strings"
	"testing"

	"swath/sweeps/spec"
)

func TestTheHintForADottedNameQuotesThatName(t *testing.T) {
	const file = "program: a\nmethod: grid\nparameters:\n  loss.name: {values: [dice, focal]}\n  loss.gamma: {values: [1, 2], when: loss.name == 'focal'}\n"
	if _, err := spec.Parse([]byte(file), "f.yaml"); err == nil || !strings.Contains(err.Error(), `write params["loss.name"]`) {
		t.Errorf("the error is %v", err)
	}
}

func TestParamsNamesAnyParameter(t *testing.T) {
	t.Parallel()
	_, plan, err := spec.Read([]byte(`
program: a
method: grid
parameters:
  batch-size: {values: [32, 64, 128]}
  steps: {expr: '640 / params["batch-size"]'}
  accumulate: {value: 2, when: 'params["batch-size"] == 32'}
constraints: ['params["batch-size"] * 2 < 200']
resources: {memory: {expr: 'params["batch-size"] * MiB'}}
`), "f.yaml")
	if err != nil {
		t.Fatal(err)
	}
	first, err := plan.At(0)
	if got := string(first.Params.JSON()); err != nil || got != `{"accumulate":2,"batch-size":32,"steps":20}` || plan.Count().Trials != 2 {
		t.Errorf("the first of %d trials has %s, %v", plan.Count().Trials, got, err)
	}
}
