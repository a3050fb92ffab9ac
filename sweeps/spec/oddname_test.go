package spec_test

import (
	"strings"
	"testing"

	"swath/sweeps/spec"
)

func TestTheHintForADottedNameQuotesThatName(t *testing.T) {
	const file = "program: a\nmethod: grid\nparameters:\n  loss.name: {values: [dice, focal]}\n  loss.gamma: {values: [1, 2], when: loss.name == 'focal'}\n"
	if _, err := spec.Parse([]byte(file), "f.yaml"); err == nil || !strings.Contains(err.Error(), `write $env["loss.name"]`) {
		t.Errorf("the error is %v", err)
	}
}
