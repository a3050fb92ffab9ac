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
	for method, seeds := range map[string]string{"grid": "The ranking omits the winner's fresh seeds", "random\nrun_cap: 6": "Finalists are ranked by settling's seeds only"} {
		s := newSettlingSweep(t, "method: "+method+"\nparameters: {x: {values: [0, 1, 2]}}\nsettle: {within: 0.1}").run(func(p sweeps.Params) float64 {
			if seed := numberOf(p, "seed"); seed > 200_000 {
				return 5 + (seed-200_002)/10
			}
			return numberOf(p, "x") + 0.01*math.Sin(numberOf(p, "seed")*(3+numberOf(p, "x")))
		})
		c := Conclude(s.file, s.rows)
		fresh := c.Ranking().Winner().FreshResult
		value := "loss " + MeanText(float64(fresh.Mean), float64(fresh.CI))
		wantTexts(t, c.Answer, "with "+value+" (mean of 3 fresh seeds)", seeds)
		for _, trial := range []int64{*c.Configurations[0].BestTrial, int64(len(s.rows) - 1)} {
			wantTexts(t, c.DescribeStanding(trial), value+" (mean of 3 fresh seeds)")
		}
		var b strings.Builder
		if err := reportOf(&b, s.file, s.rows, ReportOptions{}); err != nil {
			t.Fatal(err)
		}
		if wantTexts(t, b.String(), "over seeds: "+value); strings.Count(b.String(), seeds) != 1 {
			t.Errorf("the report does not say once which seeds count:\n%s", &b)
		}
	}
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
