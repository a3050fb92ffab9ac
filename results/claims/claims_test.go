package claims_test

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/results"
	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// findingsOf runs a sweep in thought: measure is what its trials report.
func findingsOf(t *testing.T, file string, measure func(sweeps.Params) map[string]float64) []claims.Finding {
	t.Helper()
	s, plan, err := spec.Read([]byte(file), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Warnings) > 0 {
		t.Fatal(s.Warnings)
	}
	var rows []results.Row
	for i := range plan.Size() {
		at, err := plan.At(i)
		if err != nil {
			t.Fatal(err)
		}
		trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, ID: at.ID, Params: at.Params, State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{}}
		for name, v := range measure(at.Params) {
			trial.Metrics[name] = sweeps.Summary{}.Add(sweeps.Point{Step: 1, Value: v})
		}
		rows = append(rows, results.FromTrial(trial, results.ObjectivesOf(s), time.Time{}))
	}
	return claims.Judge(s, s.Claims, rows)
}

const file = `
method: grid
trainer: vit
repeat: %d
metric: {name: accuracy, goal: %s}
parameters:
  patch_size: {values: [4, 8, 16]}
  heads: {values: [3, 6]}
  embed_dim: {expr: patch_size * 3}
claims:
  - {claim: patch 4 is best, best: {patch_size: 4}}
  - {claim: patch 8 is best, best: {patch_size: 8}}
  - {claim: 8 beats 16, best: {patch_size: 8}, than: 16}
  - {claim: smaller is better, smaller_is_better: patch_size}
  - {claim: larger is better, larger_is_better: patch_size}
  - {claim: heads do nothing, no_effect: heads, within: 0.02}
  - {claim: patches do nothing, no_effect: patch_size, within: 0.02}
  - {claim: near 0.6, near: {train_accuracy: 0.6}, within: 0.01}
  - {claim: near 0.9, near: {train_accuracy: 0.9}, within: 0.01}
  - {claim: 4 alone, near: {accuracy: 0.6}, within: 0.05, at: {patch_size: 4}}
`

// measure is a surface on which small patches are better, heads change nothing, and seeds differ by much
// more than patches do: only trials of the same seed can be compared.
func measure(p sweeps.Params) map[string]float64 {
	patch, _ := p.Get("patch_size")
	heads, _ := p.Get("heads")
	seed, _ := p.Get("seed")
	noise := 0.001 * math.Sin(float64(patch.(int64)*7+heads.(int64)*3+seed.(int64)*5))
	return map[string]float64{"accuracy": 0.6 - 0.005*float64(patch.(int64)) + 0.02*float64(seed.(int64)) + noise, "train_accuracy": 0.6 + noise}
}

func TestClaimsAreHeldAgainstTheTrials(t *testing.T) {
	const yes, no, open = claims.Supported, claims.NotSupported, claims.Undecided
	for _, c := range []struct {
		seeds int
		goal  string
		want  []claims.Verdict
	}{
		{3, "maximize", []claims.Verdict{yes, no, yes, yes, no, yes, no, yes, no, yes}},
		{3, "minimize", []claims.Verdict{no, no, no, no, yes, yes, no, yes, no, yes}},
		// With one seed two trials have the same patch size: their heads differ.
		{1, "maximize", []claims.Verdict{open, open, yes, yes, no, yes, no, yes, no, yes}},
	} {
		for i, f := range findingsOf(t, fmt.Sprintf(file, c.seeds, c.goal), measure) {
			if f.Verdict != c.want[i] {
				t.Errorf("%d seeds, %s: %q is %s, want %s: %s", c.seeds, c.goal, f.Claim.Text, f.Verdict, c.want[i], f.Measured)
			}
			if len(f.Measured) == 0 {
				t.Errorf("%q: nothing says what was measured", f.Claim.Text)
			}
		}
	}
}

func TestMeasuredIsSaid(t *testing.T) {
	found := findingsOf(t, fmt.Sprintf(file, 3, "maximize"), func(p sweeps.Params) map[string]float64 {
		m := measure(p)
		if patch, _ := p.Get("patch_size"); patch == int64(4) {
			m["accuracy"] = 0.7
		} else {
			seed, _ := p.Get("seed")
			m["accuracy"] = 0.59 + 0.01*float64(seed.(int64))
		}
		return m
	})
	// Six trials are compared with six. After the shifts of the seeds, 10 degrees of freedom remain for the noise, and t is 2.228.
	if want := "patch_size=4 vs. 8: accuracy +0.1000 (95% CI +0.0934 to +0.1066, 12 trials)."; found[0].Measured[0] != want {
		t.Errorf("%q, want %q", found[0].Measured[0], want)
	}
}

func TestWhatCannotBeTold(t *testing.T) {
	const one = `
method: grid
trainer: vit
metric: {name: accuracy, goal: maximize}
parameters:
  heads: {values: [3, 6]}
  kind: {values: [a, b]}
claims:
  - {claim: a, best: {heads: 3}, at: {kind: a}}
  - {claim: b, best: {heads: 5}}
  - {claim: c, larger_is_better: kind}
  - {claim: d, near: {swd: 1}, within: 1}
`
	found := findingsOf(t, one, func(sweeps.Params) map[string]float64 { return map[string]float64{"accuracy": 0.5} })
	for i, why := range []string{"repeat: 3", "No trial with heads=5 has a result", "has no order", "No complete trial has a value of swd"} {
		if text := strings.Join(found[i].Measured, " "); found[i].Verdict != claims.Undecided || !strings.Contains(text, why) {
			t.Errorf("%s: %s: %q does not say %q", found[i].Claim.Text, found[i].Verdict, text, why)
		}
	}
	for _, f := range claims.Judge(&spec.Spec{Space: &spec.Space{}}, found2claims(found), nil) {
		if f.Verdict != claims.Undecided {
			t.Errorf("%s is %s without a trial", f.Claim.Text, f.Verdict)
		}
	}
}

func found2claims(found []claims.Finding) (list []spec.Claim) {
	for _, f := range found {
		list = append(list, f.Claim)
	}
	return list
}

func TestRandomTrialsAreComparedByTheirMeans(t *testing.T) {
	const random = `
method: random
run_cap: 60
trainer: vit
metric: {name: loss}
parameters:
  optimizer: {values: [sgd, adam]}
  learning_rate: {min: 0.001, max: 0.1, distribution: log_uniform_values}
claims:
  - {claim: adam is best, best: {optimizer: adam}}
  - {claim: small rates are better, smaller_is_better: learning_rate}
`
	found := findingsOf(t, random, func(p sweeps.Params) map[string]float64 {
		rate := p["learning_rate"].(float64)
		loss := 2 + math.Log10(rate)
		if p["optimizer"] == "adam" {
			loss--
		}
		return map[string]float64{"loss": loss + 0.1*math.Sin(1e6*rate)}
	})
	for _, f := range found {
		if f.Verdict != claims.Supported {
			t.Errorf("%q is %s: %s", f.Claim.Text, f.Verdict, f.Measured)
		}
	}
}

// The seeds of a random point do not make a difference between points surer: of 100 sweeps with five seeds, about 5 are wrong
// about a parameter that decides nothing.
func TestSeedsOfRandomPointsCountOnce(t *testing.T) {
	testutil.Slow(t)
	const random = `
method: random
run_cap: 100
repeat: 5
seed: %d
trainer: vit
metric: {name: loss}
parameters:
  optimizer: {values: [sgd, adam]}
  learning_rate: {min: 0.001, max: 0.1, distribution: log_uniform_values}
claims:
  - {claim: adam is best, best: {optimizer: adam}}
  - {claim: the mean, near: {loss: 2.5}, within: 0.5}
`
	wrong := 0
	for seed := range 100 {
		found := findingsOf(t, fmt.Sprintf(random, seed), func(p sweeps.Params) map[string]float64 {
			return map[string]float64{"loss": 4 + math.Log10(p["learning_rate"].(float64))}
		})
		if found[0].Verdict != claims.Undecided {
			wrong++
		}
		for _, f := range found {
			if !strings.Contains(f.Measured[0], "20 configurations") {
				t.Fatalf("%q compares %s", f.Claim.Text, f.Measured)
			}
		}
	}
	if wrong > 12 {
		t.Errorf("%d of 100 sweeps decide what makes no difference", wrong)
	}
}

// Trials that were stopped early do not show where a metric ends, so they could contradict a claim.
func TestStoppedTrials(t *testing.T) {
	s, _, err := spec.Read([]byte("method: grid\nrepeat: 4\ntrainer: vit\nmetric: {name: loss}\nparameters: {heads: {values: [3, 6]}}\nclaims:\n"+
		"  - {claim: the end, near: {loss: 0.2}, within: 0.01}\n  - {claim: 3 is best, best: {heads: 3}}\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rows []results.Row
	for i := range int64(8) {
		r := results.Row{Index: i, State: sweeps.TrialFinished, Params: sweeps.Params{"heads": 3 + 3*(i/4), "seed": i % 4}}
		loss := 0.2
		if i >= 4 {
			loss, r.Class = 0.9, sweeps.ClassStopped
		}
		r.Metrics = map[string]float64{"loss": loss}
		r.Best = r.Metrics
		rows = append(rows, r)
	}
	for _, f := range claims.Judge(s, s.Claims, rows) {
		if f.Verdict != claims.Undecided || !strings.Contains(f.Measured[len(f.Measured)-1], "could change the verdict (4 stopped early)") {
			t.Errorf("%s: %s: %q", f.Claim.Text, f.Verdict, f.Measured)
		}
	}
}

// One trial of each value tells nothing, unless the file says how much seeds differ.
func TestOneSeed(t *testing.T) {
	const one = `
method: grid
trainer: vit
metric: {name: accuracy, goal: maximize}
parameters: {heads: {values: [3, 6]}}
claims:
  - {claim: unknown noise, best: {heads: 3}}
  - {claim: little noise, best: {heads: 3}, noise: 0.01}
  - {claim: much noise, best: {heads: 3}, noise: 0.03}
  - {claim: little noise, best: {heads: 6}, noise: 0.01}
  - {claim: a value, near: {accuracy: 0.5}, within: 0.05, noise: 0.005, at: {heads: 3}}
`
	found := findingsOf(t, one, func(p sweeps.Params) map[string]float64 {
		return map[string]float64{"accuracy": 0.8 - 0.1*float64(p["heads"].(int64))} // 0.5 and 0.2: 0.3 are 10 times 0.03
	})
	for i, want := range []claims.Verdict{claims.Undecided, claims.Supported, claims.Supported, claims.NotSupported, claims.Supported} {
		if found[i].Verdict != want {
			t.Errorf("%s: %s, want %s: %s", found[i].Claim.Text, found[i].Verdict, want, found[i].Measured)
		}
	}
}

// Of many comparisons one speaks against any claim by chance.
func TestManyComparisons(t *testing.T) {
	const many = `
method: grid
trainer: vit
repeat: 3
metric: {name: accuracy, goal: maximize}
parameters: {heads: {values: [1, 2, 3, 4, 5, 6, 7, 8]}}
claims:
  - {claim: one is best, best: {heads: 1}}
  - {claim: one beats two, best: {heads: 1}, than: 2}
`
	found := findingsOf(t, many, func(p sweeps.Params) map[string]float64 {
		heads, seed := p["heads"].(int64), float64(p["seed"].(int64))
		noise := 0.01 * (math.Mod(seed+float64(heads), 3) - 1)
		if heads == 2 {
			return map[string]float64{"accuracy": 0.521 + noise} // t is 2.57, between 2.12 for one comparison and 3.08 for seven
		}
		return map[string]float64{"accuracy": 0.5 - 0.1*float64(min(heads-1, 1)) + noise}
	})
	if found[0].Verdict != claims.Undecided || !strings.Contains(strings.Join(found[0].Measured, " "), "by chance") {
		t.Errorf("one of seven comparisons decides: %v", found[0])
	}
	if found[1].Verdict != claims.NotSupported {
		t.Errorf("a single comparison does not: %v", found[1])
	}
}

func TestValuesThatAlwaysFailAreNamed(t *testing.T) {
	s, _, err := spec.Read([]byte("method: grid\ntrainer: vit\nmetric: {name: accuracy, goal: maximize}\nparameters: {heads: {values: [3, 5, 6]}}\nclaims: [{claim: a, best: {heads: 3}}]\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rows []results.Row
	for i, heads := range []int64{3, 5, 6} {
		trial := &sweeps.Trial{Params: sweeps.Params{"heads": heads}, State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{"accuracy": sweeps.Summary{}.Add(sweeps.Point{Value: 1})}}
		if i == 1 {
			trial.State, trial.Metrics = sweeps.TrialFailed, nil
		}
		rows = append(rows, results.FromTrial(trial, results.ObjectivesOf(s), time.Time{}))
	}
	if said := strings.Join(claims.Judge(s, s.Claims, rows)[0].Measured, " "); !strings.Contains(said, "No trial with heads=5 has a result.") {
		t.Errorf("%q does not name the value whose trial failed", said)
	}
}

// A trial that was trained on with an option that the file lacks is another setting, and no repetition.
func TestFurtherOptionsAreNoRepetition(t *testing.T) {
	s, _, err := spec.Read([]byte("method: grid\nrepeat: 3\ntrainer: vit\nmetric: {name: loss}\nparameters: {heads: {values: [3, 6]}}\nclaims:\n"+
		"  - {claim: heads do nothing, no_effect: heads, within: 0.01}\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rows []results.Row
	add := func(heads, seed int64, loss float64, more sweeps.Params) {
		r := results.Row{Index: int64(len(rows)), State: sweeps.TrialFinished, Params: sweeps.Params{"heads": heads, "seed": seed}, Metrics: map[string]float64{"loss": loss}}
		maps.Copy(r.Params, more)
		r.Best = r.Metrics
		rows = append(rows, r)
	}
	for seed := range int64(3) {
		add(3, seed, 0.5+0.001*float64(seed), nil)
		add(6, seed, 0.5+0.001*float64(seed), nil)
		add(6, seed, 0.1, sweeps.Params{"epochs": int64(100)})
	}
	if f := claims.Judge(s, s.Claims, rows)[0]; f.Verdict != claims.Supported {
		t.Errorf("%q is %s: %s", f.Claim.Text, f.Verdict, f.Measured)
	}
}

// An imported sweep does not know which parameters were derived. The claim's file does, so both sweeps get the same findings.
func TestDerivedParametersOfAnotherFile(t *testing.T) {
	parse := func(text string) *spec.Spec {
		s, _, err := spec.Read([]byte("trainer: vit\nmetric: {name: loss}\n"+text), "test.yaml")
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	original := parse("method: grid\nparameters: {patch_size: {values: [4, 8]}, embed_dim: {expr: patch_size * 3}}\nclaims: [{claim: 4 is best, best: {patch_size: 4}}]\n")
	imported := parse("method: random\nrun_cap: 4\nparameters: {patch_size: {values: [4, 8]}, embed_dim: {values: [12, 24]}}\n")
	var rows []results.Row
	add := func(patch, embed, seed int64, loss float64) {
		m := map[string]float64{"loss": loss}
		rows = append(rows, results.Row{Index: int64(len(rows)), State: sweeps.TrialFinished, Params: sweeps.Params{"patch_size": patch, "embed_dim": embed, "seed": seed}, Metrics: m, Best: m})
	}
	for seed := range int64(4) { // a configuration with one seed needs three degrees of freedom
		add(4, 12, seed, 0.5+0.001*float64(seed))
	}
	add(8, 24, 0, 0.6)
	want, got := claims.Judge(original, original.Claims, rows)[0], claims.Judge(imported, original.Claims, rows)[0]
	if want.Verdict != claims.Supported || got.Verdict != want.Verdict || !slices.Equal(got.Measured, want.Measured) {
		t.Errorf("the original is %s: %s\nthe import is %s: %s", want.Verdict, want.Measured, got.Verdict, got.Measured)
	}

	// This sweep varied the width on its own, so only the two configurations of width 24 form a pair, in which size 4 loses.
	add(4, 24, 0, 0.7)
	if got = claims.Judge(imported, original.Claims, rows)[0]; got.Verdict != claims.Undecided || !strings.Contains(got.Measured[0], "+0.1000") {
		t.Errorf("with an independent width, the claim is %s: %s", got.Verdict, got.Measured)
	}
}

// Many values of a parameter are joined into ranges, and the ends of a trend must stay readable.
func TestTrendOverRanges(t *testing.T) {
	found := findingsOf(t, `{method: random, run_cap: 40, trainer: fake, metric: {name: loss, goal: minimize},
parameters: {x: {min: 1.0, max: 9.0}, y: {min: 1.0, max: 9.0}}, claims: [{claim: a, smaller_is_better: x}]}`,
		func(p sweeps.Params) map[string]float64 { return map[string]float64{"loss": p["x"].(float64)} })
	if said := found[0].Measured[0]; !regexp.MustCompile(`^Linear trend from x=\(\S+ to \S+\) to \(\S+ to \S+\): `).MatchString(said) {
		t.Error(said)
	}
}
