package analysis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
)

// methodRows is a grid in which lion is the best when tuned, but the worst on average. The best rate of sgd is above the range.
func methodRows(datasets ...string) (rows []results.Row) {
	for d, dataset := range datasets {
		for _, m := range []struct {
			name string
			acc  []float64
		}{{"adam", []float64{0.88, 0.9, 0.89, 0.87}}, {"lion", []float64{0.7, 0.93 - 0.1*float64(d), 0.6, 0.1}}, {"sgd", []float64{0.8, 0.82, 0.85, 0.87}}} {
			for i, acc := range m.acc {
				rows = append(rows, finishedRow(acc, "dataset", dataset, "opt", m.name, "lr", int64(i+1)))
			}
		}
	}
	return rows
}

const methodsFile = "method: grid\nparameters: {opt: {values: [adam, lion, sgd], role: compare}, dataset: {values: [a_1, b], role: separate}, lr: {values: [1, 2, 3, 4]}}\n"

func tableText(t *testing.T, c *Conclusion, format results.Format, width int) string {
	t.Helper()
	var b strings.Builder
	if err := c.Table.Write(&b, format, false, width); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestComparedValuesAreJudgedWhenTuned(t *testing.T) {
	rows := methodRows("a_1")
	file := sweepFileFor(t, methodsFile, rows)
	c := Conclude(file, rows)
	want := `opt   tuned acc  difference  configuration  trial  tried  notes
lion     0.9300              lr=2               5      4
adam     0.9000    -0.03000  lr=2               1      4
sgd      0.8700    -0.06000  lr=4              11      4  lr at upper edge
Single results are optimistic. Each is the best of 4 configurations.
`
	if got := tableText(t, c, results.Table, 0); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	contains(t, c.Answer, "After tuning, the best configuration found has opt=lion, with acc 0.93.", oneSeedSentence, "may be unfair, because a best value is at the edge of its range: opt=sgd (lr at upper edge).")
	if v := c.Table.Rows[1].Verdict; v != PartUndecided {
		t.Errorf("without seeds, the verdict on adam is %q", v)
	}
	contains(t, reportText(t, file, rows, ReportOptions{}), "lr=4              11      4\n", "\nbest trial: 5 (acc 0.93 at step 0, lr=2, opt=lion)")
	contains(t, Conclude(file, rows[:10]).Answer, "not tuned equally: opt=sgd (2 vs. 4 configurations)")

	ranking := Rank(file, rows)
	for selector, want := range map[string]int64{"": 5, "adam": 1, "opt=sgd": 11} {
		if found := ranking.SelectWinners(selector); len(found) != 1 || found[0].Trial.Index != want {
			t.Errorf("%q selects %v, want trial %d", selector, found, want)
		}
	}
	verdicts := ranking.DecideModelRetention([]int64{0, 1, 5, 11})
	if verdicts[1] != Leads || verdicts[5] != Leads || verdicts[11] != Leads {
		t.Errorf("each value must keep its model: %v", verdicts)
	}
}

func TestMethodsByDatasets(t *testing.T) {
	rows := methodRows("a_1", "b")
	c := Conclude(sweepFileFor(t, methodsFile, rows), rows)
	contains(t, c.Answer, "After tuning, the best configurations found have opt lion for a_1; adam for b.")
	contains(t, tableText(t, c, results.Table, 0), "adam  0.9000   0.9000*\nlion  0.9300*  0.8300\nsgd   0.8700†  0.8700†\n", "* best; † best value at the edge")
	contains(t, tableText(t, c, results.Table, 15), "\nlion  0.9300*\n", "\nadam  0.9000*\n")
	contains(t, tableText(t, c, results.Markdown, 0), "| lion | **0.9300** |     0.8300 |")
	contains(t, tableText(t, c, results.LaTeX, 0), `opt & a\_1 & b \\`, `lion & $\mathbf{0.9300}$ & $0.8300$ \\`, `$0.8700$\textsuperscript{\dag{}}`)
	contains(t, tableText(t, c, results.CSV, 0), "dataset,opt,mean,ci,fresh,difference,", "\nb,adam,0.9,,false,,,best,13,4,lr=2,")
	if found := c.Ranking().SelectWinners("dataset=b"); len(found) != 1 || found[0].Trial.Index != 13 {
		t.Errorf("the winners for dataset b are %v", found)
	}
}

func TestFreshSeedsDecideAComparison(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	s := newSettlingSweep(t, "method: grid\nsettle: true\nlabels: {loss: {factor: 100}}\nparameters: {m: {values: [0, 1], role: compare}, x: {values: [0, 1]}}").run(func(p sweeps.Params) float64 {
		loss := 1 + numberOf(p, "x") + 0.001*rng.NormFloat64()
		if fresh := numberOf(p, "seed") > 200_000; fresh == (numberOf(p, "m") == 0) {
			loss += 0.1 // method 0 only seems better until it is measured
		}
		return loss
	})
	c := Conclude(s.file, s.rows)
	first, second := c.Table.Rows[0], c.Table.Rows[1]
	if first.Method != "1" || !first.Fresh || math.Abs(float64(second.Difference)-0.1) > 0.01 || !(second.DifferenceCI > 0) {
		t.Errorf("the rows are %+v", c.Table.Rows)
	}
	if w := Rank(s.file, s.rows).Winner(); w.Trial.Index != *first.BestTrial {
		t.Errorf("the winner is %s", w.PartName)
	}
	scaled := c.WithLabels(s.file.Labels).Table.Rows[1]
	expect(t, "the labelled interval", scaled.DifferenceCI, 100*float64(second.DifferenceCI))
}

func TestASearchThatStillImproves(t *testing.T) {
	var rows []results.Row
	for i, acc := range []float64{0.5, 0.6, 0.7, 0.88} {
		rows = append(rows, finishedRow(0.9-0.01*float64(i), "opt", "adam", "x", string(rune('a'+i))), finishedRow(acc, "opt", "lion", "x", string(rune('a'+i))))
	}
	file := sweepFileFor(t, "method: random\nparameters: {opt: {values: [adam, lion], role: compare}, x: {values: [a, b, c, d]}}", rows)
	contains(t, Conclude(file, rows).Answer, "a search was still improving: opt=lion.")
}

func TestANoisyConfigurationFarBehindIsUndecided(t *testing.T) {
	var rows []results.Row
	for x, values := range [][]float64{{0.961, 0.959, 0.96}, {0.958, 0.961, 0.959}, {0.921, 0.919, 0.92}, {0.96, 0.45, 0.96}, {0.901, 0.9, 0.899}} {
		for seed, v := range values {
			rows = append(rows, finishedRow(v, "x", int64(x), "seed", int64(seed)))
		}
	}
	c := conclusionOf(t, "method: grid\n", rows)
	for _, s := range c.Configurations {
		if s.IsDistantContender != (s.Label == "x=3") {
			t.Errorf("%s is undecided: %t", s.Name, s.IsDistantContender)
		}
	}
	contains(t, c.Answer, "Far behind, but too noisy to rule out: 1 of them.")
	if noisy := c.Configurations[slices.IndexFunc(c.Configurations, func(s *Configuration) bool { return s.Label == "x=3" })]; !noisy.IsContender {
		t.Error("an undecided configuration is still a rival")
	}
}

func TestSentencesShowWhereLongValuesDiffer(t *testing.T) {
	const start, end = "You are a careful assistant for school mathematics and physics. ", " Then give the answer to this question: {question}"
	a, b := start+"Think step by step."+end, start+"Use one number."+end
	rows := []results.Row{finishedRow(0.9, "prompt", a), finishedRow(0.8, "prompt", b)}
	file := sweepFileFor(t, "method: grid\nparameters: {prompt: {values: ['"+a+"', '"+b+"']}}", rows)
	contains(t, Conclude(file, rows).Answer, "The best configuration is prompt=…Think step by step.…, with")
}

func TestANarrowLeaderboardKeepsTheDecidingParameters(t *testing.T) {
	var rows []results.Row
	for i := range int64(16) {
		rows = append(rows, finishedRow(0.5+0.1*float64(i/8)+0.001*math.Sin(float64(i*i)),
			"a_parameter_without_effect", i%2, "another_one_without_effect", i/2%2, "optimizer", i/4%2, "weight_decay", i/8))
	}
	file := sweepFileFor(t, "method: grid\nparameters: {a_parameter_without_effect: {values: [0, 1]}, another_one_without_effect: {values: [0, 1]},"+
		" optimizer: {values: [0, 1]}, weight_decay: {values: [0, 1]}}", rows)
	contains(t, reportText(t, file, rows, ReportOptions{MaxWidth: 50}), "acc  weight_decay\n")
}

func TestAValueThatViolatesAConstraintIsNoContender(t *testing.T) {
	var rows []results.Row
	for _, r := range methodRows("a_1", "b") {
		if opt := r.Params["opt"]; opt == "lion" || opt == "sgd" && r.Params["lr"] == int64(1) {
			r.Violation = 1
		}
		rows = append(rows, r)
	}
	file := sweepFileFor(t, methodsFile+underTen+"labels: {acc: {factor: 100, unit: '%'}}\n", rows)
	c := Conclude(file, rows)
	for _, r := range c.Table.Rows {
		if want := map[string]int{"adam": 4, "sgd": 3}[r.Method]; r.Configurations != want {
			t.Errorf("%s has %d configurations, want %d", r.PartName, r.Configurations, want)
		}
	}
	contains(t, tableText(t, c, results.CSV, 0), ",infeasible,", ",violates a constraint\n")
	contains(t, tableText(t, c, results.Table, 0), "- no result that meets the metric constraints")
	contains(t, tableText(t, c.WithLabels(file.Labels), results.LaTeX, 0), `opt & a\_1 (\%) & b (\%) \\`)
}

const settledMethods = "method: grid\nrepeat: 3\nsettle: {within: 0.5}\nparameters: {m: {values: [0, 1], role: compare}, x: {values: [0, 9]}}"

func TestAComparisonNamesFailedFreshSeeds(t *testing.T) {
	s := newSettlingSweep(t, settledMethods).run(func(p sweeps.Params) float64 {
		if numberOf(p, "m") == 0 && numberOf(p, "seed") > 200_001 {
			return math.Inf(1)
		}
		return numberOf(p, "m") + numberOf(p, "x") + 0.01*math.Sin(numberOf(p, "seed")*(1+numberOf(p, "m")))
	})
	s.wantSummary("results are missing: m=0 (4 trials failed, only 1 fresh seed).")
}

func TestFreshSeedsThatAgreeByChanceKeepTheKnownNoise(t *testing.T) {
	s := newSettlingSweep(t, settledMethods).run(func(p sweeps.Params) float64 {
		loss, seed := 1+numberOf(p, "m")+numberOf(p, "x"), numberOf(p, "seed")
		if seed > 200_000 {
			return loss + 0.05
		}
		return loss + 0.1*(seed-1)
	})
	c := Conclude(s.file, s.rows)
	row, settled, fresh := c.Table.Rows[0], c.Parts[0].Settle, Rank(s.file, s.rows).Winner().Score
	// The squares of both groups of seeds sum to 0.02, with 4 degrees of freedom.
	if want := 2.7764 * math.Sqrt(0.02/4/3); math.Abs(float64(row.Mean)-1.05) > 1e-9 || !(math.Abs(float64(row.CI)-want) < 1e-4) {
		t.Errorf("the tuned result is %v ± %v, want 1.05 ± %v", row.Mean, row.CI, want)
	}
	if settled.Value != row.Mean || settled.CI != row.CI || fresh.Value != row.Mean || fresh.CI != row.CI {
		t.Errorf("the table has %+v, the summary %+v, and the winner %+v", row, settled, fresh)
	}
}

func TestEarlyStoppingDoesNotHideAnEdge(t *testing.T) {
	for _, c := range []struct {
		role string
		acc  []float64 // trials below 0.5 were stopped early
		edge bool
	}{
		{"compare", []float64{0.9, 0.7, 0.2, 0.1, 0.1}, true},
		{"compare", []float64{0.1, 0.1, 0.2, 0.3, 0.9}, true},
		{"compare", []float64{0.7, 0.9, 0.2, 0.1, 0.1}, false},
		{"compare", []float64{0.9, 0.2, 0.1, 0.7, 0.1}, false},
		{"separate", []float64{0.9, 0.7, 0.2, 0.1, 0.1}, true},
		{"separate", []float64{0.9, 0.3, 0.2, 0.1, 0.1}, false}, // one survivor shows no trend
	} {
		var rows []results.Row
		for _, opt := range []string{"a", "b"} {
			for i, acc := range c.acc {
				if rows = append(rows, finishedRow(acc, "opt", opt, "lr", int64(i+1))); acc < 0.5 {
					rows[len(rows)-1].Class = sweeps.ClassStopped
				}
			}
		}
		file := sweepFileFor(t, "method: grid\nparameters: {opt: {values: [a, b], role: "+c.role+"}, lr: {values: [1, 2, 3, 4, 5]}}", rows)
		if answer := Conclude(file, rows).Answer; strings.Contains(answer, "edge") != c.edge {
			t.Errorf("with the role %s and the results %v, the summary is\n%s", c.role, c.acc, answer)
		}
	}
}

func TestATieIsNotHeadlinedAsAWin(t *testing.T) {
	for gap, want := range map[float64]string{0.001: "After tuning, there is no clear winner.", 0.3: "After tuning, the best configuration found has opt=b"} {
		var rows []results.Row
		for m, opt := range []string{"a", "b"} {
			for lr := range int64(2) {
				for seed, noise := range [][]float64{{0.01, -0.01, 0}, {-0.01, 0, 0.01}}[m] {
					rows = append(rows, finishedRow(0.5+gap*float64(m)-0.2*float64(lr)+noise, "opt", opt, "lr", lr, "seed", int64(seed)))
				}
			}
		}
		file := sweepFileFor(t, "method: grid\nparameters: {opt: {values: [a, b], role: compare}, lr: {values: [0, 1]}, seed: {values: [0, 1, 2]}}\n", rows)
		contains(t, Conclude(file, rows).Headline(), want)
	}
}
