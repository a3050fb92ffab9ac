package analysis

import (
	"math"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
)

func wantTexts(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, want := range texts {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func TestASettledWinnerHasOneValue(t *testing.T) {
	for method, seeds := range map[string]string{"grid": "Fresh seeds do not affect the ranking", "random\nrun_cap: 6": "Finalists are ranked by settling's seeds only"} {
		s := newSettlingSweep(t, "method: "+method+"\nparameters: {x: {values: [0, 1, 2]}}\nsettle: {within: 0.1}").run(func(p sweeps.Params) float64 {
			if seed := numberOf(p, "seed"); seed > 200_000 {
				return 5 + (seed-200_002)/10
			}
			return numberOf(p, "x") + 0.01*math.Sin(numberOf(p, "seed")*(3+numberOf(p, "x")))
		})
		c := Conclude(s.file, s.rows)
		value := "loss " + c.Ranking().Winner().Score.String()
		wantTexts(t, c.Answer, "with "+value+" (mean of 3 fresh seeds)", seeds)
		for _, trial := range []int64{*c.Configurations[0].BestTrial, int64(len(s.rows) - 1)} {
			wantTexts(t, c.DescribeStanding(trial), value+" (mean of 3 fresh seeds)")
		}
		var b strings.Builder
		if err := reportOf(&b, s.file, s.rows, ReportOptions{}); err != nil {
			t.Fatal(err)
		}
		if wantTexts(t, b.String(), "over seeds: "+value, "  3 fresh seeds  "); strings.Count(b.String(), seeds) != 1 {
			t.Errorf("the report does not say once which seeds count:\n%s", &b)
		}
	}
}

func TestSweepsAreComparedByTheirScores(t *testing.T) {
	var summaries []*Conclusion
	for _, keys := range []string{"settle: {within: 0.1}", "repeat: 3"} {
		s := newSettlingSweep(t, "method: grid\nlabels: {loss: {factor: 100}}\nparameters: {x: {values: [0, 1, 2]}}\n"+keys).run(func(p sweeps.Params) float64 {
			return numberOf(p, "x") + 0.01*math.Sin(numberOf(p, "seed")*(3+numberOf(p, "x")))
		})
		c := Conclude(s.file, s.rows)
		if err := c.AddOtherMetrics(func([]int64, func(int64, sweeps.Point)) error { return nil }); err != nil {
			t.Fatal(err)
		}
		labeled := c.WithLabels(s.file.Labels)
		if got, plain := labeled.Score, c.Ranking().Winner().Score; got.Value != 100*plain.Value || got.CI != 100*plain.CI {
			t.Errorf("with %s, the labeled score is %v, want 100 times %v", keys, got, plain)
		}
		summaries = append(summaries, labeled)
	}
	table := WinnersTable("loss", sweeps.Minimize, []string{"settled", "repeated"}, summaries)
	for i, row := range table.Rows {
		if want := summaries[i].Score; row.Mean != want.Value || row.CI != want.CI || row.Fresh != (i == 0) {
			t.Errorf("the row is %+v, want %v", row, want)
		}
		if row.Verdict != PartBest && (row.Verdict != PartUndecided || !(row.DifferenceCI > 0)) {
			t.Errorf("the winners differ only by noise, but the row is %+v", row)
		}
	}
	wantTexts(t, table.Caption, "Only 1 of 2 are from fresh seeds")
}

func TestAComparisonHasExactValuesAndEachCaveatOnce(t *testing.T) {
	s := newSettlingSweep(t, "method: grid\nparameters: {x: {values: [1, 2], role: compare}, lr: {values: [0.0009608619680489896, 0.1, 1]}}").
		run(func(p sweeps.Params) float64 { return numberOf(p, "x") + numberOf(p, "lr") })
	wantTexts(t, tableText(t, Conclude(s.file, s.rows), results.CSV, 0), ",lr=0.0009608619680489896,")
	var b strings.Builder
	if err := reportOf(&b, s.file, s.rows, ReportOptions{}); err != nil {
		t.Fatal(err)
	}
	if strings.Count(b.String(), "at lower edge") != 2 {
		t.Errorf("the report does not name the edge once for each value:\n%s", &b)
	}
}

func TestSentencesNameValuesAsTheFileDoes(t *testing.T) {
	s := newSettlingSweep(t, "method: grid\nrepeat: 3\nparameters: {lr: {values: [0.00123456789, 0.1]}}").
		run(func(p sweeps.Params) float64 {
			return numberOf(p, "lr") + 0.001*math.Sin(99*numberOf(p, "lr")*numberOf(p, "seed"))
		})
	wantTexts(t, strings.Join(Conclude(s.file, s.rows).EffectSentences(), "\n"), "lr: 0.00123456789 is ")
	s.add(sweeps.PlannedTrial{Index: 6, Params: sweeps.Params{"lr": 0.1, "seed": int64(0), "epochs": int64(8)}}, nil)
	if got := Conclude(s.file, s.rows).DescribeStanding(0); !strings.HasPrefix(got, "lr=0.00123456789 reaches") {
		t.Errorf("a trial with the default of an extended parameter: %s", got)
	}
}
