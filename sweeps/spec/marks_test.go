package spec

import (
	"strings"
	"testing"
)

func TestMarksSurviveFormatting(t *testing.T) {
	t.Parallel()
	suggested, guessed := marks{hasSuggestedRunCap: true}, marks{outputsGuess: "a  b/m.pt"}
	baseline := marks{lineValues: "{lr: 1, n: 2}", baselineLine: 2}
	comments := strings.NewReplacer("CAP", runCapComment, "LINE", baselineComment, "UNTRIED", untriedComment, "GUESS", guessComment+"a  b/m.pt")
	for text, want := range map[string]marks{
		"run_cap: 20  CAP":   suggested,
		"run_cap:   20\tCAP": suggested,
		"run_cap: 20 #--run-cap  or --time-limit replaces this": suggested,
		"# run_cap: 20  CAP\nrun_cap: 50":                       {},
		"run_cap: 50\n# run_cap: 20  CAP":                       {},
		"run_cap: 50 # run_cap: 20  CAP":                        {},

		"outputs: [a] GUESS\r":                     guessed,
		"outputs:\n  [\n    a,\n    b,\n  ] GUESS": guessed,
		"outputs: GUESS\n  - a":                    guessed,
		"outputs:\n  - a GUESS":                    guessed,
		"# outputs: [a]  GUESS\noutputs: [a, b]":   {},

		"baseline: { lr: 1, n: 2 } LINE":                  baseline,
		"baseline:\n  { lr: 1, n: 2 } LINE":               baseline,
		"baseline: LINE\n  { lr: 1, n: 2 }":               baseline,
		"baseline:\n  LINE\n  { lr: 1, n: 2 }":            baseline,
		"baseline:\n  {\n    lr: 1,\n    n: 2,\n  } LINE": baseline,
		"baseline: { lr: 1,\n    n: 2 } LINE":             baseline,
		"baseline: LINE\n  lr: 1\n  n: 2":                 baseline,
		"#baseline: {lr: 1, n: 2} UNTRIED":                baseline,
		"# baseline: {lr: 1}  LINE\nbaseline: {lr: 3}":    {baselineLine: 3},
		"# baseline: {lr: 1}":                             {},
		"description: |\n  # baseline: {lr: 1}  UNTRIED":  {},
	} {
		source := []byte("method: grid\n" + comments.Replace(text) + "\nparameters: {lr: {values: [1, 2]}}\n")
		if got := marksOf(source); got != want {
			t.Errorf("%q has the marks %+v, want %+v", text, got, want)
		}
		without := WithoutLineValues(source)
		if want.lineValues != "" && (strings.Contains(string(without), "n: 2") || len(Lines(without)) != len(Lines(source))) {
			t.Errorf("%q without the line's values is %q", text, without)
		}
	}
}

func TestTheBaselineOfVaryAddsNoTrialToAGrid(t *testing.T) {
	t.Parallel()
	const head = "program: t.py\nmethod: grid\nmetric: loss\nbaseline:\n  { lr: 1 } " + baselineComment + "\nparameters:\n  lr: {values: [1, 2]}\n"
	for _, c := range []struct {
		name, source, depth string
		trials              int64
		hasBaseline         bool
	}{
		{"no edit", head, "", 2, true},
		{"an unlisted value", strings.Replace(head, "[1, 2]", "[2, 3]", 1), "", 2, false},
		{"an excluded value", head + "exclude: [{lr: 1}]", "", 1, false},
		{"a listed default", head + "  depth: {values: [3, 4]}", "3", 4, true},
		{"an unlisted default", head + "  depth: {values: [3, 4]}", "5", 4, false},
		{"an unknown default", head + "  depth: {values: [3, 4]}", "", 4, false},
		{"a parameter that the baseline does not need", head + "  depth: {values: [3, 4], when: lr == 2}", "5", 3, true},
		{"no comment", strings.Replace(head, baselineComment, "", 1) + "  depth: {values: [3, 4]}", "5", 5, true},
	} {
		source := WithoutUnlistedLineValues([]byte(c.source), "s.yaml")
		source = WithBaselineDefaults(source, "s.yaml", func(*Spec) map[string]string { return map[string]string{"depth": c.depth} })
		s, plan, err := Read(source, "s.yaml")
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if got := plan.Count().Trials; got != c.trials || (s.Baseline != nil) != c.hasBaseline {
			t.Errorf("%s: %d trials, want %d, and a baseline: %t, in\n%s", c.name, got, c.trials, c.hasBaseline, source)
		}
	}
}
