package spec

import (
	"slices"
	"strings"
	"testing"
)

func TestSettleKey(t *testing.T) {
	const grid = searchHead + "method: grid\nparameters: {x: {values: [1, 2, 3]}}\n"
	for _, want := range []Settle{{0, DefaultMaxSeeds}, {1e-7, 5}, {2, 9}} {
		if s, _ := mustPlan(t, string(WithSettle([]byte(grid+"settle: false\n"), want))); s.Settle == nil || *s.Settle != want {
			t.Errorf("the file has %+v, want %+v", s.Settle, want)
		}
	}
	for more, want := range map[string]string{
		"settle: {within: 0}":       "greater than 0",
		"settle: {max_seeds: 2}":    "between 3 and 1000",
		"settle: {withn: 1}":        `did you mean "within"`,
		"settle: true\nrun_cap: 2":  "whole grid",
		"settle: true\ncontinue: x": "continue",
	} {
		if _, _, err := Read([]byte(grid+more), "s.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v, want %q", more, err, want)
		}
	}
}

func TestSeedParameters(t *testing.T) {
	for file, want := range map[string][]string{
		"parameters: {x: {value: 1}}":                                        {"seed"},
		"repeat: 2\nparameters: {data_seed: {value: 1}}":                     {"seed"},
		"parameters: {random_state: {value: 1}, fold: {values: [0, 1]}}":     {"random_state"},
		"parameters: {data_seed: {value: 1}, init_seed: {values: [0, 1]}}":   {"init_seed"},
		"parameters: {x: {values: [1, 2]}, seed: {expr: x + 1}}":             nil,
		"parameters: {x: {values: [1, 2]}, seed: {values: [1], role: tune}}": nil,
	} {
		if s, _ := mustPlan(t, searchHead+"method: grid\n"+file); !slices.Equal(s.SeedParameters(), want) {
			t.Errorf("%s\nhas the seeds %v, want %v", file, s.SeedParameters(), want)
		}
	}
}
