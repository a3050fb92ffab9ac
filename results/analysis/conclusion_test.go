package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// finishedRow returns a finished trial. params are names and values.
func finishedRow(acc float64, params ...any) results.Row {
	r := results.Row{State: sweeps.TrialFinished, Class: sweeps.ClassOK, Params: sweeps.Params{}, Metrics: map[string]float64{"acc": acc}, Best: map[string]float64{"acc": acc}}
	for i := 0; i < len(params); i += 2 {
		r.Params[params[i].(string)] = params[i+1]
	}
	return r
}

// conclusionOf answers a sweep for the accuracy. more are lines of its file.
func conclusionOf(t *testing.T, more string, rows []results.Row) *Conclusion {
	t.Helper()
	file, err := spec.Parse([]byte("program: x\nmetric: {name: acc, goal: maximize}\nparameters: {x: {values: [1, 2]}}\n"+more), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for i := range rows {
		rows[i].Index = int64(i)
	}
	return Conclude(file, rows)
}

func expect(t *testing.T, what string, got NullFloat, want float64) {
	t.Helper()
	if !(math.Abs(float64(got)-want) < 1e-9) && !(math.IsNaN(want) && math.IsNaN(float64(got))) {
		t.Errorf("%s is %v, want %v", what, got, want)
	}
}

// gridRows are 4 learning rates, 4 augmentations and 3 seeds. SciPy computed what the tests expect of them.
func gridRows() (rows []results.Row) {
	for i, acc := range []float64{
		0.81935, 0.80735, 0.81158, 0.83059, 0.83334, 0.82439, 0.83034, 0.82899, 0.8277, 0.83262, 0.83395, 0.83485,
		0.84637, 0.85169, 0.84781, 0.85721, 0.87476, 0.86843, 0.86903, 0.87307, 0.87292, 0.87621, 0.87258, 0.87677,
		0.86885, 0.88077, 0.86994, 0.89417, 0.89508, 0.89588, 0.89601, 0.89893, 0.88246, 0.90006, 0.89984, 0.89875,
		0.8756, 0.86557, 0.86915, 0.88133, 0.89057, 0.88296, 0.88517, 0.90095, 0.8943, 0.89544, 0.89616, 0.88966,
	} {
		rows = append(rows, finishedRow(acc, "lr", []float64{0.01, 0.03, 0.1, 0.3}[i/12], "augmentation", []string{"none", "flip", "mixup", "randaugment"}[i/3%4], "seed", int64(i%3)))
	}
	return rows
}

func TestConclusionOfAGrid(t *testing.T) {
	c := conclusionOf(t, "method: grid\n", gridRows())
	best := c.Configurations[0]
	expect(t, "the best mean", best.Mean, 0.89955)
	// The intervals of the best mean and of the effect allow for selection among 5 configurations and 12 pairs of levels.
	corrected := func(among int) float64 { return results.CriticalT(32, among) / results.CriticalT(32, 1) }
	expect(t, "its interval", best.CI, 0.005920798180709509*corrected(5))
	expect(t, "the interval of another mean", c.Configurations[1].CI, 0.005920798180709509)
	expect(t, "the interval of a difference", c.Configurations[1].GapCI, 0.013038473033857816)
	if rivals := count(c.Configurations, func(s *Configuration) bool { return s.IsContender }); rivals != 4 {
		t.Errorf("%d settings may be as good, want 4", rivals)
	}
	expect(t, "the effect of lr", c.Effects[0].Difference, 0.06380750000000007)
	expect(t, "its interval", c.Effects[0].CI, 0.004186636543616667*corrected(12))
	expect(t, "the effect of augmentation", c.Effects[1].Difference, 0.024405000000000038)
	want := []string{"lr: 0.1 is 0.064 ± 0.006 better than 0.01", "augmentation: randaugment is 0.024 ± 0.006 better than none"}
	if got := c.EffectSentences(); !slices.Equal(got, want) {
		t.Errorf("the effects are %q", got)
	}
	if want := "The best configuration is augmentation=randaugment, lr=0.1, with the highest acc 0.8995 ± 0.0080 (mean of 3 trials, 95% confidence interval). " +
		"4 contenders are not significantly worse: see trials 29, 46, 43, 31."; c.Answer != want {
		t.Errorf("the answer is %q", c.Answer)
	}
}

// Configurations that clearly differ in their noise each have their own variance.
func TestConfigurationsWithTheirOwnDeviation(t *testing.T) {
	var rows []results.Row
	for i, list := range [][]float64{{3.0, 3.002, 2.999, 3.001, 2.997}, {2.0, 2.5, 1.4, 2.9, 1.1}, {1.00, 1.001, 0.999, 1.002, 0.998}} {
		for seed, acc := range list {
			rows = append(rows, finishedRow(acc, "x", int64(i), "seed", int64(seed)))
		}
	}
	c := conclusionOf(t, "method: grid\n", rows)
	// The noisy configuration keeps its standard deviation of 0.75. Five quiet seeds may have missed such a run, so the others get part of it.
	for i, want := range [][2]float64{{0.2, 0.45}, {0.8, 0.93}, {0.2, 0.45}} {
		if ci := float64(c.Configurations[i].CI); ci < want[0] || ci > want[1] {
			t.Errorf("the interval of %s is ± %v, want %v", c.Configurations[i].Name, ci, want)
		}
	}
}

// More seeds for the best configuration move no mean of a parameter.
func TestExtraSeedsMoveNoMean(t *testing.T) {
	rows := []results.Row{finishedRow(40, "lr", 0.1, "width", int64(8)), finishedRow(80, "lr", 0.1, "width", int64(64)), finishedRow(40, "lr", 0.2, "width", int64(8))}
	for seed := range int64(5) {
		rows = append(rows, finishedRow(80, "lr", 0.2, "width", int64(64), "seed", seed))
	}
	c := conclusionOf(t, "method: grid\n", rows)
	want := []string{"width: 64 is 40 better than 8", "lr: all values gave the same acc"}
	if got := c.EffectSentences(); !slices.Equal(got, want) {
		t.Errorf("the effects are %q", got)
	}
	for _, l := range c.Effects[1].Levels {
		expect(t, "the mean of a learning rate", l.Mean, 60)
	}
}

// Numbers with one decimal are often equal by chance. That two pairs have the same difference does not make it certain.
func TestRoundedNumbersAreNotCertain(t *testing.T) {
	c := conclusionOf(t, "method: grid\n", []results.Row{
		finishedRow(0.7, "a", int64(1), "b", int64(1)), finishedRow(0.8, "a", int64(2), "b", int64(1)), finishedRow(0.7, "a", int64(1), "b", int64(2)), finishedRow(0.8, "a", int64(2), "b", int64(2)),
	})
	if got := c.EffectSentences(); !slices.Equal(got, []string{"b: all values gave the same acc", "There are too few trials to tell the best value of a"}) {
		t.Errorf("the effects are %q", got)
	}
	c = conclusionOf(t, "method: grid\n", []results.Row{finishedRow(0.8, "a", int64(1), "seed", int64(1)), finishedRow(0.8, "a", int64(1), "seed", int64(2)), finishedRow(0.7, "a", int64(2))})
	if !c.Configurations[1].IsContender {
		t.Errorf("two equal seeds decide: %s", c.Answer)
	}
}

// A search may leave a parameter out, and imported runs have names of their own.
func TestEffectsOfMixedValues(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	var rows []results.Row
	for i := range 60 {
		r := finishedRow(0.8+0.01*random.NormFloat64(), "name", fmt.Sprint("run ", i), "momentum", random.Float64())
		if i%3 == 0 {
			r.Params["momentum"], r.Best["acc"] = nil, r.Best["acc"]-0.2
			r.Metrics = r.Best
		}
		rows = append(rows, r)
	}
	got := conclusionOf(t, "method: random\nrun_cap: 60\n", rows).EffectSentences()
	if len(got) != 2 || !regexp.MustCompile(`^momentum: [0-9.]+ to [0-9.]+ is 0\.\d+ ± 0\.\d+ better than null \(across \d+ configurations\)$`).MatchString(got[0]) || got[1] != "There are too few trials to tell the effect of name" {
		t.Errorf("the effects are %q", got)
	}
}

// One more seed for the best configuration takes nothing from what the pairs of configurations show.
func TestOneMoreSeedKeepsTheEffects(t *testing.T) {
	var rows []results.Row
	for i, r := range gridRows() {
		if i%3 == 0 {
			rows = append(rows, r)
		}
	}
	before := conclusionOf(t, "method: grid\n", rows).EffectSentences()
	rows = append(rows, gridRows()[34])
	after := conclusionOf(t, "method: grid\n", rows).EffectSentences()
	if len(before) != 2 || !strings.HasPrefix(before[0], "lr: 0.1 is ") || !strings.HasPrefix(after[0], "lr: 0.1 is ") {
		t.Errorf("before: %q, after: %q", before, after)
	}
}

func TestAnswers(t *testing.T) {
	stopped, diverged, other := finishedRow(0.95, "x", int64(3)), finishedRow(0.9, "x", int64(1), "seed", int64(2)), finishedRow(0.4, "x", int64(2), "seed", int64(2))
	stopped.Class = sweeps.ClassStopped
	diverged.Metrics = map[string]float64{"acc": math.NaN()}
	seeds := []results.Row{finishedRow(0.8, "x", int64(1), "seed", int64(0)), finishedRow(0.82, "x", int64(1), "seed", int64(1)), finishedRow(0.5, "x", int64(2), "seed", int64(0)), finishedRow(0.52, "x", int64(2), "seed", int64(1))}
	behind := finishedRow(0.75, "x", int64(3))
	behind.Class = sweeps.ClassStopped
	for name, c := range map[string]struct {
		rows []results.Row
		says string
	}{
		"nothing yet":           {nil, ""},
		"one trial each":        {[]results.Row{finishedRow(0.5, "x", int64(1)), finishedRow(0.4, "x", int64(2))}, "The best configuration is x=1, with the highest acc 0.5 (one trial). Only one seed was run, so the ranking may be due to noise."},
		"clearly worse":         {seeds, "The best configuration is x=1, with the highest acc 0.810 ± 0.043 (mean of 2 trials, 95% confidence interval). All other configurations are significantly worse."},
		"one more, tried once":  {append(slices.Clone(seeds), finishedRow(0.809, "x", int64(3))), "The best configuration is x=1, with the highest acc 0.810 ± 0.062 (mean of 2 trials, 95% confidence interval). 1 contender is not significantly worse: see trial 4."},
		"a seed of it diverged": {append(slices.Clone(seeds), diverged, other), "The mean of x=1 is better, but cannot win, because it has only 2 of 3 trials (1 diverged)."},
		"stopped while it led":  {append(slices.Clone(seeds), stopped), "1 trial counts although it was stopped early, because it had already beaten the complete ones."},
		"stopped while behind": {append(slices.Clone(seeds), behind), "All other configurations with a result are significantly worse. 1 of 5 trials was stopped early and is excluded. " +
			"Consider a wider range, because the best value is at its edge: x=1 (lower end)."},
		"all were stopped early": {[]results.Row{stopped}, "The trials reach acc 0.95 (one trial; 1 stopped early). All trials were stopped early, so their values are from shorter training runs."},
		"all alike":              {[]results.Row{finishedRow(0.5, "x", int64(1)), finishedRow(0.5, "x", int64(2))}, "No configuration is best: all 2 have the same acc, 0.5."},
	} {
		if got := conclusionOf(t, "method: grid\n", c.rows).Answer; !strings.HasSuffix(got, c.says) || c.says == "" && got != "" {
			t.Errorf("%s: the answer is %q", name, got)
		}
	}
}

func TestDescribeStanding(t *testing.T) {
	c := conclusionOf(t, "method: grid\n", gridRows())
	for index, want := range map[int64]string{
		33: "augmentation=randaugment, lr=0.1 reaches acc 0.8995 ± 0.0080 (mean of 3 trials, 95% confidence interval), the best of all configurations",
		27: "augmentation=flip, lr=0.1 reaches acc 0.8950 ± 0.0059 (mean of 3 trials, 95% confidence interval), not significantly worse than the best configuration, augmentation=randaugment, lr=0.1",
		0:  "augmentation=none, lr=0.01 reaches acc 0.8128 ± 0.0059 (mean of 3 trials, 95% confidence interval), 0.087 ± 0.013 worse than the best configuration, augmentation=randaugment, lr=0.1",
		99: "",
	} {
		if got := c.DescribeStanding(index); got != want {
			t.Errorf("trial %d: %q", index, got)
		}
	}
}

func TestTradeoffs(t *testing.T) {
	var rows []results.Row
	for i, values := range [][2]float64{{0.5, 4}, {0.6, 9}, {0.55, 10}, {0.7, 20}} {
		r := finishedRow(values[0], "x", int64(i))
		r.Best["latency"], r.Metrics["latency"] = values[1], values[1]
		rows = append(rows, r)
	}
	c := conclusionOf(t, "method: grid\nmetrics: [{name: latency, goal: minimize}]\n", rows)
	if want := "Pareto front of acc and latency: x=3 (acc 0.7, latency 20); x=1 (acc 0.6, latency 9); x=0 (acc 0.5, latency 4)."; c.Answer != want {
		t.Errorf("the answer is %q", c.Answer)
	}
}

// Equal configurations are seldom called worse, however many there are.
func TestEqualConfigurationsAreSeldomCalledWorse(t *testing.T) {
	random, wrong := rand.New(rand.NewPCG(1, 2)), 0
	const sweepsTried = 200
	for range sweepsTried {
		var rows []results.Row
		for x := range int64(8) {
			for seed := range int64(5) {
				rows = append(rows, finishedRow(random.NormFloat64(), "x", x, "seed", seed))
			}
		}
		if c := conclusionOf(t, "method: grid\n", rows); c.Effects[0].Sentence != "" || slices.ContainsFunc(c.Configurations[1:], func(s *Configuration) bool { return !s.IsContender }) {
			wrong++
		}
	}
	if wrong > sweepsTried/10 {
		t.Errorf("%d of %d sweeps over equal settings find a difference", wrong, sweepsTried)
	}
}

// After an adaptive search, the summary calls no value better, and only JSON has where it settled.
func TestWhereASearchSettled(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	var rows []results.Row
	for i := range 200 {
		optimizer, gain := "sgd", 0.08
		if i < 50 && i%2 == 0 || i%40 == 7 {
			optimizer, gain = "adam", 0
		}
		rows = append(rows, finishedRow(0.8+gain+0.01*random.NormFloat64(), "optimizer", optimizer, "dropout", random.Float64()))
	}
	c := conclusionOf(t, "method: bayes\nrun_cap: 200\n", rows)
	if e := c.Effects[1]; e.Better != "" || e.SettledOn != "sgd" || e.SettledFromTrial != 49 || len(c.EffectSentences()) > 0 {
		t.Errorf("the effect is %+v, and the sentences are %q", e, c.EffectSentences())
	}
}

// A value that is better only because it violates a metric constraint is no recommendation, and no sign of an interaction.
func TestEffectsNameViolatedConstraints(t *testing.T) {
	var rows []results.Row
	for i := range int64(12) {
		wide := i % 2
		r := finishedRow(0.8+0.1*float64(wide)+0.001*math.Sin(float64(i*i)), "width", int64(32)<<wide, "depth", i/2%2, "seed", i/4)
		r.Violation = float64(wide)
		rows = append(rows, r)
	}
	told := conclusionOf(t, "method: grid\nconstraints: [metrics.latency < 5]\n", rows).EffectSentences()[0]
	if contains(t, told, "width: 64 is", "; with 64, the constraint latency < 5 is violated in 2 of 2 configurations"); strings.Contains(told, "interact") {
		t.Errorf("the effect is %q", told)
	}
}

// A search that stops what it does not like still says what that was: from the step that all trials reached.
func TestEffectsOfStoppedTrials(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	var rows []results.Row
	values := map[int64]float64{}
	for i := range int64(20) {
		r := finishedRow(0.9+0.002*random.NormFloat64(), "optimizer", "sgd", "lr", random.Float64())
		r.LastStep, values[i] = 20, 0.5+0.01*random.NormFloat64()
		if i%2 == 0 {
			r.Params["optimizer"], r.Class, r.LastStep = "adam", sweeps.ClassStopped, 3
			values[i] -= 0.1
			r.Best["acc"], r.Metrics["acc"] = values[i], values[i]
		}
		rows = append(rows, r)
	}
	c := conclusionOf(t, "method: random\nrun_cap: 20\n", rows)
	if got := c.EffectSentences(); !slices.Equal(got, []string{"There are too few trials to tell the best value of optimizer", "There are too few trials to tell the effect of lr"}) || c.CommonStepColumn() != "acc.at(3)" {
		t.Errorf("the whole trainings say %q; all can be compared by %s", got, c.CommonStepColumn())
	}
	c.CompareAtCommonStep(values)
	if got := c.EffectSentences(); len(got) != 2 || !regexp.MustCompile(`^optimizer: sgd is 0\.\d+ ± 0\.\d+ better than adam \(across 20 configurations\) at step 3, which shows only early progress$`).MatchString(got[0]) {
		t.Errorf("the effects at the same step are %q", got)
	}
	if best := c.Configurations[0]; best.Params["optimizer"] != "sgd" || c.StoppedEarly != 10 {
		t.Errorf("the best setting is %s, and %d trials were stopped early", best.Name, c.StoppedEarly)
	}
}

func TestIntervalsAreNeverZero(t *testing.T) {
	if got := FormatMeans([]*Configuration{{Mean: 0.869, CI: 0.0002}, {Mean: 0.9, CI: 0.017}, {Mean: 0.8, CI: NullFloat(math.NaN())}}); !slices.Equal(got, []string{"0.869 ± < 0.001", "0.900 ± 0.017", "0.800"}) {
		t.Errorf("the means are %q", got)
	}
	for want, number := range map[string][2]float64{"0.065 ± 0.003": {0.0649, 0.0031}, "0.901 ± 0.017": {0.9012, 0.0171}, "35 ± 12": {35.2, 12}, "0.5": {0.5, 0}, "5": {5, 1e-14}, "0.10 ± 0.10": {0.1, 0.0996}} {
		if got := PlusMinus(number[0], number[1]); got != want {
			t.Errorf("%v is %q, want %q", number, got, want)
		}
	}
}

// What is better for one goal may be worse for another, so the sentence names the goal.
func TestEffectsOfSeveralGoals(t *testing.T) {
	c := conclusionOf(t, "method: grid\nmetrics: [{name: ms, goal: minimize}]\n", gridRows())
	if want := "lr: 0.1 is 0.064 ± 0.006 better in acc than 0.01"; c.Effects[0].Sentence != want {
		t.Errorf("the effect is %q, want %q", c.Effects[0].Sentence, want)
	}
}

// Human-readable sentences and numbers use the sweep file's labels. The machine-readable summary is unchanged.
func TestLabelledConclusion(t *testing.T) {
	labels := "method: grid\nlabels: {lr: Learning rate, acc: {text: Accuracy, unit: '%', factor: 100}}\n"
	c := conclusionOf(t, labels, gridRows())
	file, err := spec.Parse([]byte("program: x\nparameters: {x: {value: 1}}\n"+labels), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	plain, mean := c.Answer, c.Configurations[0].Mean
	l := c.WithLabels(file.Labels)
	if c.Answer != plain || c.Configurations[0].Mean != mean || strings.Contains(plain, "Accuracy") {
		t.Errorf("the answer has changed: %s", c.Answer)
	}
	expect(t, "the labelled mean", l.Configurations[0].Mean, 100*float64(mean))
	expect(t, "the labelled effect", l.Effects[0].Difference, 100*float64(c.Effects[0].Difference))
	if want := "The best configuration is augmentation=randaugment, Learning rate=0.1, with the highest Accuracy (%) 89.95 ± 0.80 (mean"; !strings.HasPrefix(l.Answer, want) {
		t.Errorf("the answer is %q, want %q", l.Answer, want)
	}
	if want := "Learning rate: 0.1 is 6.4 ± 0.6 better than 0.01"; l.Effects[0].Sentence != want {
		t.Errorf("the effect is %q, want %q", l.Effects[0].Sentence, want)
	}
}
