package analysis

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"swath/results"
	"swath/sweeps"
)

// Groups have the intervals of the answer, from all seeds together, and those that may be the best are bold.
func TestGroupsForPapers(t *testing.T) {
	file, trials := repeatedSweep(t)
	for i, t := range trials[:9] { // three seeds of each width
		t.State = sweeps.TrialFinished
		t.Metrics["acc"] = sweeps.Summary{}.Add(sweeps.Point{Value: []float64{10, 11, 12, 22, 20, 21, 22, 23, 21}[i]})
	}
	var rows []results.Row
	for _, t := range trials {
		rows = append(rows, results.FromTrial(t, results.ObjectivesOf(file), start0))
	}
	a, err := results.Question{GroupBy: "opt,width", Agg: "count(best.acc), mean(best.acc), sd(best.acc), ci(best.acc)"}.Ask(file, results.TrialsOf(trials), start0)
	if err != nil {
		t.Fatal(err)
	}
	answer := Conclude(file, rows)
	// The deviation between seeds is 1 with 6 degrees of freedom.
	half := 2.446912 / math.Sqrt(3)
	best := 2.968687 / math.Sqrt(3) // the best group was selected from two
	if s := answer.GroupBy([]string{"width"}).Configurations[0]; s.Params["width"] != int64(16) || math.Abs(float64(s.CI)-best) > 1e-6 {
		t.Errorf("the best group is %+v, want width 16 ± %v", s, best)
	}
	// All widths with adam are one group. In a grid, only the seeds are chance.
	if s := answer.GroupBy([]string{"opt"}).Configurations[0]; s.Count != 9 || s.Mean != 18 || math.Abs(float64(s.CI)-half/math.Sqrt(3)) > 1e-6 {
		t.Errorf("the group of all is %+v, want 18 ± %v", s, half/math.Sqrt(3))
	}
	if answer.GroupBy([]string{"state"}) != nil {
		t.Error("there are groups by a name that is no parameter")
	}
	// Formats for programs have the same intervals.
	exact, _ := answer.ApplyMeansToGroups(a.Groups, GroupOptions{})
	at := slices.Index(exact.Aggregates, "ci(best.acc)")
	if got := exact.Groups[0].Aggregates[at]; math.Abs(got-best) > 1e-6 || a.Groups.Groups[0].Aggregates[at] == got {
		t.Errorf("the interval for programs is ± %v, want ± %v, and the groups that were given stay", got, best)
	}
	shown, _ := answer.ApplyMeansToGroups(a.Groups, GroupOptions{Display: true})
	pivot, err := results.Pivot(shown, "opt", results.Table)
	if err != nil {
		t.Fatal(err)
	}
	for format, want := range map[results.Format]string{
		results.Table: "width    opt=adam  opt=adam trials\n   16  22.0 ± 1.7                3\n    8  21.0 ± 1.4                3\n    4  11.0 ± 1.4                3\n   32           -                0\n",
		results.LaTeX: `\begin{tabular}{rrr}
\toprule
width & opt=adam & opt=adam trials \\
\midrule
16 & $\mathbf{22.0 \pm 1.7}$ & 3 \\
8 & $\mathbf{21.0 \pm 1.4}$ & 3 \\
4 & $11.0 \pm 1.4$ & 3 \\
32 & -- & 0 \\
\bottomrule
\end{tabular}
`,
	} {
		var b bytes.Buffer
		if err := results.WriteGroups(&b, format, pivot, results.Layout{}); err != nil || b.String() != want {
			t.Errorf("%v\n%s\nwant\n%s", err, &b, want)
		}
	}
}

// Two seeds for each configuration cannot show that configurations differ in their deviation, so all have the same interval.
func TestTwoSeedsShareTheirNoise(t *testing.T) {
	file, _ := repeatedSweep(t)
	var rows []results.Row
	for i, v := range []float64{0.8239, 0.8115, 0.7997, 0.7889, 0.7603, 0.7609} {
		rows = append(rows, results.Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{"width": int64(i / 2), "seed": int64(i % 2)},
			Metrics: map[string]float64{"acc": v}, Best: map[string]float64{"acc": v}})
	}
	found := Conclude(file, rows)
	if a, b := found.Configurations[1].CI, found.Configurations[2].CI; a != b || !(a > 0) {
		t.Errorf("the intervals are ± %v and ± %v", a, b)
	}
	columns, err := results.ParseColumns("seed,acc,width", datasetFor(file, rows).Fields)
	if err != nil {
		t.Fatal(err)
	}
	if found.SortParamColumns(columns); columns[0].Name() != "width" || columns[1].Name() != "acc" || columns[2].Name() != "seed" {
		t.Errorf("the parameter with an effect comes first, and metrics stay: %s, %s, %s", columns[0].Name(), columns[1].Name(), columns[2].Name())
	}
}

// A table for display keeps the sum of a group, even if the summary has no result for it.
func TestDisplayKeepsSums(t *testing.T) {
	for _, state := range []sweeps.TrialState{sweeps.TrialFailed, sweeps.TrialCancelled, sweeps.TrialRunning} {
		file, trials := repeatedSweep(t)
		var rows []results.Row
		for i, trial := range trials {
			if i >= 9 { // the trials of width 32
				trial.State = state
			}
			rows = append(rows, results.FromTrial(trial, results.ObjectivesOf(file), start0))
		}
		a, err := results.Question{GroupBy: "width", Agg: "sum(width)"}.Ask(file, results.TrialsOf(trials), start0)
		if err != nil {
			t.Fatal(err)
		}
		shown, _ := Conclude(file, rows).ApplyMeansToGroups(a.Groups, GroupOptions{HasUserAggregates: true, Display: true})
		if got := shown.Groups[3].Aggregates; !slices.Equal(got, []float64{96}) {
			t.Errorf("the sum of the %s trials is %v, want 96", state, got)
		}
	}
}
