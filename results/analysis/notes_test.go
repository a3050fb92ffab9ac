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

// rowsAroundMean returns three trials around a mean. params are names and values.
func rowsAroundMean(mean float64, params ...any) (rows []results.Row) {
	for seed := range int64(3) {
		noise := 0.002 * math.Sin(1000*mean+float64(seed*seed)*mean*77)
		rows = append(rows, finishedRow(mean+noise, append(slices.Clone(params), "seed", seed)...))
	}
	return rows
}

func TestEffectSentences(t *testing.T) {
	single := func(values ...float64) (rows []results.Row) {
		for i, v := range values {
			rows = append(rows, finishedRow(v, "x", int64(i+1)))
		}
		return rows
	}
	with := func(rows []results.Row, change func([]results.Row)) []results.Row { change(rows); return rows }
	crash := func(rows []results.Row) { rows[2].State, rows[2].Class = sweeps.TrialFailed, sweeps.ClassExit }
	for name, c := range map[string]struct {
		rows []results.Row
		note string
	}{
		"a peak inside the range": {single(0.5, 0.7, 0.6), ""},
		"the upper end":           {single(0.5, 0.6, 0.7), "Consider a wider range, because the best value is at its edge: x=3 (upper end)."},
		"the lower end":           {single(0.7, 0.6, 0.5), "Consider a wider range, because the best value is at its edge: x=1 (lower end)."},
		"an end without a trend":  {single(0.6, 0.5, 0.7), ""},
		"zero is a natural bound": {with(single(0.7, 0.6, 0.5), func(rows []results.Row) { rows[0].Params["x"] = int64(0) }), ""},
		"a crash of the best":     {with(single(0.6, 0.7, 0.9), crash), "Trial 2 reached acc 0.9 and could have won, but it failed and is excluded."},
		"a crash of the worst":    {with(single(0.6, 0.7, 0.1), crash), ""},
		"another winner by last values": {with(single(0.9, 0.8), func(rows []results.Row) { rows[0].Metrics = map[string]float64{"acc": 0.3} }),
			"By last value instead of best value, x=2 wins (0.8 vs. 0.3). To rank by it, set `metrics: [{name: acc, last: 1}]`."},
		"the same winner by last values": {with(single(0.9, 0.8), func(rows []results.Row) { rows[0].Metrics = map[string]float64{"acc": 0.85} }), ""},
		"identical seeds": {with(slices.Concat(single(0.811237, 0.813158), single(0.811237, 0.813158)), func(rows []results.Row) {
			for i := range rows {
				rows[i].Params["seed"] = int64(i / 2)
			}
		}),
			"All seeds gave identical results, so the noise is unknown. Check that the script uses them."},
		"the default seed again": {[]results.Row{finishedRow(0.81, "x", int64(1)), finishedRow(0.83, "x", int64(1), "seed", int64(1)), finishedRow(0.81, "x", int64(1), "seed", int64(2))},
			"Trials 0 and 2 have identical results. If seed 2 is the script's default, one run counts twice; exclude trial 2 with `swath discard`."},
		"the same result in another configuration": {append(rowsAroundMean(0.8, "x", int64(1)), finishedRow(0.7, "x", int64(2)), finishedRow(0.7, "x", int64(0), "seed", int64(1))), ""},
		"a stopped seed": {with(slices.Concat(rowsAroundMean(0.8, "x", int64(1)), rowsAroundMean(0.7, "x", int64(2))), func(rows []results.Row) { rows[5].Class = sweeps.ClassStopped }),
			"Early stopping kept only the better seeds, so the means are optimistic."},
	} {
		found := conclusionOf(t, "method: grid\n", c.rows)
		if got := strings.Join(found.Notes, " "); got != c.note || !strings.HasSuffix(found.Answer, c.note) {
			t.Errorf("%s: the notes are %q, and the summary is %q", name, got, found.Answer)
		}
		if found.IdenticalSeeds && strings.Contains(found.Answer+strings.Join(found.EffectSentences(), ""), "±") {
			t.Errorf("%s: identical seeds give an interval: %s %q", name, found.Answer, found.EffectSentences())
		}
	}
}

func TestNoEdgeOfARangeThatTrialsDefine(t *testing.T) {
	rows := []results.Row{finishedRow(0.5, "drawn", 0.2), finishedRow(0.6, "drawn", 0.3), finishedRow(0.7, "drawn", 0.4)}
	if notes := conclusionOf(t, "method: random\ndefine_by_run: true\n", rows).Notes; len(notes) > 0 {
		t.Errorf("the notes are %q", notes)
	}
}

func TestEdgeOfAContinuousRange(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var rows []results.Row
	for range 40 {
		lr, decay := math.Pow(10, -1-4*random.Float64()), random.Float64()
		rows = append(rows, finishedRow(math.Log(lr)-(decay-0.5)*(decay-0.5), "lr", lr, "decay", decay))
	}
	c := Conclude(sweepFileFor(t, "method: random\nrun_cap: 40\nparameters: {lr: {min: 1e-5, max: 0.1, distribution: log_uniform_values}, decay: {min: 0.0, max: 1.0}}\n", rows), rows)
	if len(c.rangeEdges) != 1 || c.rangeEdges[0].name != "lr" || c.rangeEdges[0].end != "upper" {
		t.Errorf("at an edge are %+v, want the upper end of lr", c.rangeEdges)
	}
}

func TestTheLargestSampleIsNoEdge(t *testing.T) {
	rows := []results.Row{finishedRow(0.5, "lr", 0.011), finishedRow(0.6, "lr", 0.025), finishedRow(0.7, "lr", 0.06), finishedRow(0.8, "lr", 0.14)}
	for bound, want := range map[string]int{"0.3": 0, "0.15": 1} {
		file := "method: random\nrun_cap: 4\nparameters: {lr: {min: 0.01, max: " + bound + ", distribution: log_uniform_values}}\n"
		if c := Conclude(sweepFileFor(t, file, rows), rows); len(c.rangeEdges) != want {
			t.Errorf("with the maximum %s, at an edge are %+v", bound, c.rangeEdges)
		}
	}
}

func TestLastValuesOfStoppedTrialsAreNotCompared(t *testing.T) {
	rows := []results.Row{finishedRow(0.9, "x", int64(1)), finishedRow(0.8, "x", int64(2))}
	rows[0].Class, rows[0].Metrics = sweeps.ClassStopped, map[string]float64{"acc": 0.3}
	c := conclusionOf(t, "method: grid\n", rows)
	if c.Configurations[0].Label != "x=1" || strings.Contains(c.Answer, "By last value") {
		t.Errorf("the summary is %q", c.Answer)
	}
}

func TestEdgeOfAPlainRangeIsJudgedOnTheScaleOfTheSearch(t *testing.T) {
	for optimum, want := range map[float64]int{-3: 0, -6: 1} {
		var rows []results.Row
		for i := range 33 {
			exponent := -5 + float64(i)/8
			rows = append(rows, finishedRow(-math.Abs(exponent-optimum-0.01), "lr", math.Pow(10, exponent)))
		}
		c := Conclude(sweepFileFor(t, "method: bayes\nrun_cap: 33\nparameters: {lr: {min: 1e-5, max: 0.1}}\n", rows), rows)
		if len(c.rangeEdges) != want {
			t.Errorf("with the optimum at 1e%v, at an edge are %+v", optimum, c.rangeEdges)
		}
	}
}

func TestSummaryNamesTheRule(t *testing.T) {
	rows := []results.Row{finishedRow(0.9, "x", int64(1)), finishedRow(0.8, "x", int64(2))}
	contains(t, conclusionOf(t, "method: grid\nmetrics: [{name: acc, last: true}]\n", rows).Answer, "A trial's result is its last value.")
	contains(t, conclusionOf(t, "method: grid\nmetrics: [{name: acc, mean: true}]\n", rows).Answer, "A trial's result is the mean of all values.")
	contains(t, conclusionOf(t, "method: grid\nmetrics: [{name: acc, last: 5}]\n", rows).Answer, "A trial's result is the mean of the last 5 values.")
	rows[0].Metrics = map[string]float64{"acc": 0.85}
	if got := conclusionOf(t, "method: grid\n", rows).Answer; strings.Contains(got, "A trial's result") {
		t.Errorf("got %q, want no note about the default rule", got)
	}
}

func TestWinnerContradictsTheAverage(t *testing.T) {
	var rows []results.Row
	for i, mean := range []float64{0.85, 0.86, 0.80, 0.55, 0.75, 0.91} {
		rows = append(rows, rowsAroundMean(mean, "optimizer", []string{"adam", "sgd"}[i/3], "lr", []float64{0.001, 0.01, 0.1}[i%3])...)
	}
	c := conclusionOf(t, "method: grid\n", rows)
	e := c.Effects[slices.IndexFunc(c.Effects, func(e Effect) bool { return e.Parameter == "optimizer" })]
	contains(t, e.Sentence, "optimizer: adam is 0.", " better than sgd on average, but the parameters interact, and the best configuration has sgd")
	if !e.Interacts || e.Levels[1].Best != c.Configurations[0].Mean {
		t.Errorf("the effect is %+v", e)
	}
}

// A seed that selects the data split shifts all configurations, and must not hide a gap that every seed shows.
func TestSeedsAreBlocks(t *testing.T) {
	var rows []results.Row
	for seed, level := range []float64{0.71, 0.78, 0.74, 0.81, 0.76} {
		gain := 0.02 + 0.0004*float64(seed*3%5-2)
		rows = append(rows, finishedRow(level, "x", int64(0), "seed", int64(seed)), finishedRow(level+gain, "x", int64(1), "seed", int64(seed)))
	}
	// The paired t-test: the gains have a standard deviation of 0.0004 × √2.5, and t is 2.776445 for 4 degrees of freedom.
	c := conclusionOf(t, "method: grid\n", rows)
	contains(t, c.Answer, "All other configurations are significantly worse. The intervals include the variation between seeds, which cancels in comparisons.")
	worse := c.Configurations[1]
	expect(t, "the interval of the gap", worse.GapCI, 2.776445105*0.0004*math.Sqrt(2.5/5))
	// More seeds for only one configuration add no pair, so the gap and its interval stay.
	rows = append(rows, finishedRow(0.5, "x", int64(1), "seed", int64(5)), finishedRow(0.6, "x", int64(1), "seed", int64(6)))
	again := conclusionOf(t, "method: grid\n", rows).Configurations[1]
	expect(t, "the gap with unpaired seeds", again.Gap, 0.02)
	expect(t, "its interval", again.GapCI, float64(worse.GapCI))
}

func TestUnstableConfigurationHidesNoWinner(t *testing.T) {
	rows := slices.Concat(rowsAroundMean(0.8, "x", int64(1)), rowsAroundMean(0.9, "x", int64(2)))
	for seed, acc := range []float64{0.1512, 0.5533, 0.8471} {
		rows = append(rows, finishedRow(acc, "x", int64(3), "seed", int64(seed)))
	}
	if c := conclusionOf(t, "method: grid\n", rows); c.Configurations[1].IsContender || c.Configurations[0].CI > 0.02 {
		t.Errorf("the summary is %q", c.Answer)
	}
}

// The batch size has no effect, but the widest model runs out of memory with the large batch.
func TestGroupsAreComparedOnSharedCombinations(t *testing.T) {
	var rows []results.Row
	for i, mean := range []float64{0.7, 0.8, 0.9, 0.701, 0.801} {
		rows = append(rows, rowsAroundMean(mean, "batch", []int64{32, 512}[i/3], "width", int64(i%3))...)
	}
	file := sweepFileFor(t, "method: grid\nrepeat: 3\nparameters: {batch: {values: [32, 512]}, width: {values: [0, 1, 2]}}\n", rows)
	ask := func(agg string) sweeps.TrialGroups {
		s, err := datasetFor(file, rows).Select(results.Question{GroupBy: "batch", Agg: agg})
		if err != nil {
			t.Fatal(err)
		}
		return s.Groups
	}
	table, note := Conclude(file, rows).ApplyMeansToGroups(ask(""), GroupOptions{})
	contains(t, note, "only 2 of 3 combinations of width have a result in all groups, and the groups are compared on these")
	first, second := table.Groups[0].Aggregates, table.Groups[1].Aggregates // count, mean, sd, ci
	if first[0] != 6 || second[0] != 6 || first[1] < second[1] || first[1]-second[1] > 0.003 {
		t.Errorf("the groups are %+v", table)
	}
	table, note = Conclude(file, rows).ApplyMeansToGroups(ask("mean(best.acc)"), GroupOptions{HasUserAggregates: true})
	if contains(t, note, "not directly comparable"); table.Groups[0].Aggregates[0] < 0.79 {
		t.Errorf("a chosen aggregate was changed: %+v", table)
	}
}

// Without repeated seeds, a run ends with the best trial, because the caller adds a hint.
func TestOneSeedNeedsNoStatistics(t *testing.T) {
	var rows []results.Row
	for i, r := range gridRows() {
		if i%3 == 0 {
			rows = append(rows, r)
		}
	}
	file := sweepFileFor(t, "method: grid\nparameters: {x: {value: 1}}\n", rows)
	contains(t, reportText(t, file, rows, ReportOptions{}), ", one seed)")
	contains(t, Conclude(file, rows).EffectSentences()[0], "better than 0.01 (across 4 pairs)")
}

func TestMoreEpochsAreNotAdvisedForAModelThatOverfits(t *testing.T) {
	for last, advised := range map[float64]bool{0.69: true, 0.4: false} {
		rows := []results.Row{finishedRow(0.5, "epochs", int64(5)), finishedRow(0.6, "epochs", int64(10)), finishedRow(0.7, "epochs", int64(20))}
		rows[2].Metrics = map[string]float64{"acc": last}
		notes := conclusionOf(t, "method: grid\n", rows).MainNotes()
		if slices.Contains(notes, "Consider a wider range: epochs=20 (upper end).") != advised {
			t.Errorf("the longest trial ends at %v, and the notes are %q", last, notes)
		}
	}
}

func TestEdgesWithLeadersOnTheBoundAreInOrderOfImportance(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var rows []results.Row
	for i := range 24 {
		minor, major, unused := 1+random.Float64(), 1+random.Float64(), 1+random.Float64()
		if i >= 16 {
			minor, major = 2, 1
		}
		rows = append(rows, finishedRow(minor-2*major+0.01*random.Float64(), "a", minor, "b", major, "c", unused))
	}
	file := "method: bayes\nrun_cap: 24\nparameters: {a: {min: 1.0, max: 2.0}, b: {min: 1.0, max: 2.0}, c: {min: 1.0, max: 2.0}}\n"
	edges := Conclude(sweepFileFor(t, file, rows), rows).rangeEdges
	if want := []rangeEdge{{"b", "lower", 1.0, 1.0}, {"a", "upper", 2.0, 2.0}}; !slices.Equal(edges, want) {
		t.Errorf("at an edge are %+v, want %+v", edges, want)
	}
}

func TestRangeAdviceNeedsAWinnerNearTheBound(t *testing.T) {
	for winner, want := range map[float64]string{1.7: "", 1.9: "x=1.9 (upper end: 2)", 2: "x=2 (upper end)"} {
		rows := []results.Row{finishedRow(2.1, "x", winner)}
		for i := range 37 {
			x := 1 + float64(i)/37
			rows = append(rows, finishedRow(x, "x", x))
		}
		file := sweepFileFor(t, "method: random\nrun_cap: 38\nparameters: {x: {min: 1.0, max: 2.0}}\n", rows)
		if got := Conclude(file, rows).formatRangeEdges(); got != want {
			t.Errorf("the advice for the winner %v is %q, want %q", winner, got, want)
		}
	}
}
