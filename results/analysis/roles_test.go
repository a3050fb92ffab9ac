package analysis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// sweepFileFor returns a sweep file that maximizes acc, and numbers the rows.
func sweepFileFor(t *testing.T, more string, rows []results.Row) *spec.Spec {
	t.Helper()
	file, err := spec.Parse([]byte("program: x\nmetric: {name: acc, goal: maximize}\n"+more), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for i := range rows {
		rows[i].Index = int64(i)
	}
	return file
}

// reportText returns the summary that ends a run.
func reportText(t *testing.T, file *spec.Spec, rows []results.Row, opt ReportOptions) string {
	t.Helper()
	var b strings.Builder
	if err := reportOf(&b, file, rows, opt); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in\n%s", part, text)
		}
	}
}

// foldRows has lr 0.1 with a mean of 0.82, and lr 0.3 with a mean of 0.68 but the best single trial.
func foldRows(params func(fold int64) []any) (rows []results.Row) {
	for i, acc := range []float64{0.80, 0.81, 0.82, 0.83, 0.84, 0.60, 0.90, 0.62, 0.63, 0.65} {
		rows = append(rows, finishedRow(acc, append(params(int64(i%5)), "lr", []float64{0.1, 0.3}[i/5])...))
	}
	return rows
}

func TestAveragedParameters(t *testing.T) {
	const values = "{values: [0, 1, 2, 3, 4]"
	for _, c := range []struct {
		parameter string
		params    func(int64) []any
		best      string
		inferred  string
	}{
		{"fold: " + values + "}", func(v int64) []any { return []any{"fold", v} }, "lr 0.1", "fold"},
		{"training: {parameters: {seed: " + values + "}}}", func(v int64) []any { return []any{"training", map[string]any{"seed": v}} }, "lr 0.1", "training.seed"},
		{"site: " + values + ", role: average}", func(v int64) []any { return []any{"site", v} }, "lr 0.1", ""},
		{"fold: " + values + "}, shard: {expr: fold * 2}", func(v int64) []any { return []any{"fold", v, "shard", 2 * v} }, "lr 0.1", "fold"},
		{"fold: " + values + ", role: tune}", func(v int64) []any { return []any{"fold", v} }, "fold 1, lr 0.3", ""},
	} {
		rows := foldRows(c.params)
		file := sweepFileFor(t, "method: grid\nparameters: {lr: {values: [0.1, 0.3]}, "+c.parameter+"}\n", rows)
		found := Conclude(file, rows)
		if best := found.Configurations[0].Name; best != c.best {
			t.Errorf("%s: the best is %s, want %s", c.parameter, best, c.best)
		}
		text := reportText(t, file, rows, ReportOptions{})
		if strings.Contains(text, "Results are averaged over "+c.inferred) != (c.inferred != "") {
			t.Errorf("%s: the inferred role is that of %q:\n%s", c.parameter, c.inferred, text)
		}
	}
}

func TestGroupsByAnAveragedParameter(t *testing.T) {
	rows := foldRows(func(v int64) []any { return []any{"fold", v} })
	file := sweepFileFor(t, "method: grid\nparameters: {lr: {values: [0.1, 0.3]}, fold: {values: [0, 1, 2, 3, 4]}}\n", rows)
	best := Conclude(file, rows).GroupBy([]string{"fold"}).Configurations[0]
	expect(t, "the mean of the easiest fold", best.Mean, 0.855)
	if list := ImportancesOf(file, rows); list.Trials != 2 {
		t.Errorf("importances compare %+v, want two configurations", list)
	}
}

// A configuration that lacks the hardest fold must not win for that reason.
func TestMissingFoldIsAdjustedFor(t *testing.T) {
	var rows []results.Row
	for x := range int64(3) {
		for fold, level := range []float64{0.5, 0.8, 0.85, 0.9} {
			rows = append(rows, finishedRow(level-0.01*float64(x)+0.0003*math.Sin(float64(7*fold)+float64(x*x)), "x", x, "fold", int64(fold)))
		}
	}
	rows[8].State, rows[8].Class, rows[8].Best, rows[8].Metrics = sweeps.TrialFailed, sweeps.ClassExit, nil, nil
	c := Conclude(sweepFileFor(t, "method: grid\nparameters: {x: {values: [0, 1, 2]}, fold: {values: [0, 1, 2, 3]}}\n", rows), rows)
	if last := c.Configurations[2]; last.Name != "x 2" || last.IsContender || math.Abs(float64(last.Gap)-0.02) > 0.001 {
		t.Errorf("the last configuration is %+v, want x 2 behind by 0.02", last)
	}
	contains(t, c.Answer, "The best configuration is x=0", "Means are adjusted for the fold values")
}

func TestSeparateParameters(t *testing.T) {
	var rows []results.Row
	for _, d := range []struct {
		name         string
		level, slope float64
	}{{"mnist", 0.95, -0.1}, {"cifar", 0.5, 0.1}} {
		for _, lr := range []float64{0.1, 0.3} {
			for seed := range int64(3) {
				rows = append(rows, finishedRow(d.level+d.slope*lr+0.001*math.Sin(float64(len(rows)*len(rows))), "dataset", d.name, "lr", lr, "seed", seed))
			}
		}
	}
	file := sweepFileFor(t, "method: grid\nrepeat: 3\nlabels: {acc: {text: Accuracy, factor: 100}}\nparameters: {lr: {values: [0.1, 0.3]}, dataset: {values: [mnist, cifar]}}\n", rows)
	c := Conclude(file, rows)
	contains(t, c.Answer, "The best configuration is lr=0.3 for dataset=cifar; lr=0.1 for dataset=mnist.", "kept separate for each dataset (inferred")
	contains(t, strings.Join(c.WithLabels(file.Labels).Table.Lines(0), "\n"), "tuned Accuracy", "\ncifar      5")
	contains(t, strings.Join(c.EffectSentences(), "\n"), "lr for dataset=cifar: 0.3 is 0.02", "lr for dataset=mnist: 0.1 is 0.02")
	contains(t, c.DescribeStanding(0), "for dataset=mnist, lr=0.1 reaches", "the best of all")
	contains(t, reportText(t, file, rows, ReportOptions{}), "\nbest trial for dataset=cifar: ", "\nbest trial for dataset=mnist: ")
	if slices.ContainsFunc(c.Effects, func(e Effect) bool { return e.Parameter == "dataset" }) || c.Count != 4 {
		t.Errorf("there are %d configurations with the effects %q", c.Count, c.EffectSentences())
	}
	for _, group := range c.GroupBy([]string{"dataset", "lr"}).Configurations {
		if want := (group.Params["dataset"] == "mnist") == (group.Params["lr"] == 0.1); group.IsBestOrContender() != want {
			t.Errorf("%v leads: %t", group.Params, group.IsBestOrContender())
		}
	}
	if list := ImportancesOf(file, rows); slices.ContainsFunc(list.Parameters, func(p Importance) bool { return p.Parameter == "dataset" }) {
		t.Errorf("the dataset has an importance: %+v", list)
	}
}

// The budget of a multi-fidelity search is progress: a configuration counts once, and only at the largest budget.
func TestBudgetIsProgress(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var rows []results.Row
	for i := range 27 {
		lr, batch := random.Float64(), int64(32<<(i%3))
		for epochs := int64(1); epochs <= 9 && i%int(epochs) == 0; epochs *= 3 {
			rows = append(rows, finishedRow(0.1*float64(epochs)-0.01*lr, "lr", lr, "batch", batch, "epochs", epochs))
		}
	}
	file := sweepFileFor(t, "method: asha\nbudget: epochs\nrun_cap: 40\nparameters: {lr: {min: 0.0, max: 1.0}, batch: {values: [32, 64, 128]}, epochs: {min: 1, max: 9}}\n", rows)
	c := Conclude(file, rows)
	if best := c.Configurations[0]; c.Count != 27 || len(c.feasible) != 3 || slices.Contains(c.VaryingParams, "epochs") || rows[best.Trials[0]].Params["epochs"] != int64(9) {
		t.Errorf("%d of %d configurations are ranked by %q, and the best is %+v", len(c.feasible), c.Count, c.VaryingParams, best)
	}
	contains(t, c.Answer, "Only configurations that reached epochs=9 are ranked.")
	if told := strings.Join(c.EffectSentences(), "\n"); strings.Contains(told, "better") {
		t.Errorf("the effects are %q", told)
	}
	table, err := datasetFor(file, rows).Select(results.Question{GroupBy: "batch"})
	if err != nil {
		t.Fatal(err)
	}
	groups, note := c.ApplyMeansToGroups(table.Groups, GroupOptions{})
	if contains(t, note, "only the trials that reached epochs=9 count"); groups.Groups[0].Aggregates[0] != 3 {
		t.Errorf("the groups are %+v, want three trials in the first", groups)
	}
	if list := ImportancesOf(file, rows); list.Trials != 27 || len(list.Parameters) != 2 {
		t.Errorf("the importances are %+v", list)
	}
}
