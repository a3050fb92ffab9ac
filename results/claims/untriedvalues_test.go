package claims_test

import (
	"fmt"
	"strings"
	"testing"

	"swath/results"
	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// The trials have x = 2 and x = 4, and 4 is clearly better. The file's grid may have more values.
func TestValuesWithoutTrials(t *testing.T) {
	var rows []results.Row
	for i, x := range []any{int64(2), 4.0} {
		m := map[string]float64{"accuracy": float64(i)}
		rows = append(rows, results.Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{"x": x, "y": int64(1)}, Metrics: m, Best: m})
	}
	const four = "parameters: {x: {values: [2, 4, 8, 16]}, y: {value: 1}}"
	for _, c := range []struct {
		grid, claim string
		want        claims.Verdict
		untried     string
	}{
		{four, "best: {x: 4}", claims.Undecided, "8, 16"},
		{four, "best: {x: 4}, than: 2", claims.Supported, ""},
		{four, "best: {x: 2}", claims.NotSupported, ""},
		{four, "no_effect: x, within: 2", claims.Undecided, "8, 16"},
		{four, "no_effect: x, within: 0.1", claims.NotSupported, ""},
		{four, "larger_is_better: x", claims.Undecided, "8, 16"},
		{four, "smaller_is_better: x", claims.Undecided, "8, 16"},
		{four + "\nrun_cap: 2", "best: {x: 4}", claims.Undecided, "8, 16"},
		{four + "\nconstraints: [x != 8]", "best: {x: 4}", claims.Undecided, "16"},
		{four + "\nconstraints: [x < 8]", "best: {x: 4}", claims.Supported, ""},
		{"parameters: {x: {values: [2, 4, 8]}, y: {values: [1, 2]}}\nconstraints: [x < 8 || y == 2]", "best: {x: 4}, at: {y: 1}", claims.Supported, ""},
		{"parameters: {x: {min: 2, max: 12}, y: {value: 1}}", "best: {x: 4}", claims.Undecided, "3, 5, 6, 7, 8 and 4 more"},
	} {
		source := fmt.Sprintf("method: grid\ntrainer: vit\nmetric: {name: accuracy, goal: maximize}\n%s\nclaims: [{claim: a, noise: 0.01, %s}]\n", c.grid, c.claim)
		file, _, err := spec.Read([]byte(source), "test.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f := claims.Judge(file, claims.FromSweepFile(file), rows)[0]
		_, untried, _ := strings.Cut(strings.Join(f.Measured, " "), "that no trial has: ")
		if f.Verdict != c.want || strings.TrimSuffix(untried, ".") != c.untried {
			t.Errorf("%s\nis %s: %s\nwant %s, with the untried values %q", source, f.Verdict, f.Measured, c.want, c.untried)
		}
	}
}

// A claim must hold on each dataset, so the trials of one dataset do not stand in for those of another.
func TestValuesWithoutTrialsOnOneDataset(t *testing.T) {
	for _, c := range []struct {
		trials, claim string // a trial is a dataset and a value of x; a larger x is better
		want          claims.Verdict
		said          string
	}{
		{"a1 a2 a3 b1 b2 b3", "best: {x: 3}", claims.Supported, ""},
		{"a1 a2 a3 b2 b3", "best: {x: 3}", claims.Undecided, "values of x that no trial has: 1."},
		{"a1 a2 a3 b2 b3", "best: {x: 3}, than: 2", claims.Supported, ""},
		{"a1 a2 a3 b2 b3", "best: {x: 3}, at: {dataset: a}", claims.Supported, ""},
		{"a1 a2 a3 b2 b3", "smaller_is_better: x", claims.NotSupported, "values of x that no trial has: 1."},
		{"a1 a2 a3", "best: {x: 3}", claims.Undecided, "cases that no trial has: dataset=b."},
		{"a1 a2 a3", "best: {x: 3}, than: 2", claims.Undecided, "cases that no trial has: dataset=b."},
		{"a1 a2 a3", "best: {x: 1}", claims.NotSupported, ""},
	} {
		file, _, err := spec.Read([]byte("method: grid\ntrainer: vit\nmetric: {name: accuracy, goal: maximize}\n"+
			"parameters: {dataset: {values: [a, b]}, x: {values: [1, 2, 3]}}\nclaims: [{claim: a, noise: 0.01, "+c.claim+"}]\n"), "test.yaml")
		if err != nil {
			t.Fatal(err)
		}
		var rows []results.Row
		for i, trial := range strings.Fields(c.trials) {
			x := int64(trial[1] - '0')
			m := map[string]float64{"accuracy": float64(x)}
			rows = append(rows, results.Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{"dataset": trial[:1], "x": x}, Metrics: m, Best: m})
		}
		f := claims.Judge(file, claims.FromSweepFile(file), rows)[0]
		if _, said, _ := strings.Cut(strings.Join(f.Measured, " "), "The claim also covers "); f.Verdict != c.want || said != c.said {
			t.Errorf("with the trials %s, %s is %s: %s\nwant %s: %s", c.trials, c.claim, f.Verdict, f.Measured, c.want, c.said)
		}
	}
}
