package api

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestFileWarningsIncludeThoseOfThePlan(t *testing.T) {
	const file = "method: grid\ncommand: [train]\nparameters: {x: {values: [1, 1]}, y: {values: [1, 2], when: x > 5}}\n"
	got := strings.Join(fileWarnings(&sweeps.Sweep{Source: []byte(file), File: "a.yaml"}), "\n")
	for _, want := range []string{"twice", "never true"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want a warning with %q", got, want)
		}
	}
}
