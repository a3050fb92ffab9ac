package spec

import (
	"fmt"
	"strings"
	"testing"
)

func TestDifferences(t *testing.T) {
	const before = `method: grid
run_cap: 3 # for now
parameters:
  lr: &rates
    values: [0.1, "0.2"]   # the usual
  decay: *rates
  net: {parameters: {width: {values: [1, 2]}}}
description: |
  two
  lines
`
	after := strings.NewReplacer(`"0.2"]`, `"0.2", 1e-3]`, "  decay: *rates\n", "  decay: {value: 0}\n", "run_cap: 3", "retries: 3", "[1, 2]", "[2, 1]", "two", "few").Replace(before)
	var got []string
	for _, d := range Differences([]byte(before), []byte(after)) {
		got = append(got, fmt.Sprintf("%s: %s → %s", d.Key, d.OldValue, d.NewValue))
	}
	const want = `description: "two\nlines\n" → "few\nlines\n"
parameters.lr.values: [0.1, "0.2"] → [0.1, "0.2", 1e-3]
parameters.decay.values: [0.1, "0.2"] → 
parameters.decay.value:  → 0
parameters.net.parameters.width.values: [1, 2] → [2, 1]
run_cap: 3 → 
retries:  → 3`
	if strings.Join(got, "\n") != want {
		t.Errorf("the differences are\n%s\nwant\n%s", strings.Join(got, "\n"), want)
	}
	if d := Differences([]byte(before), []byte("# a remark\n"+before)); len(d) > 0 {
		t.Errorf("a remark is a difference: %v", d)
	}
}
