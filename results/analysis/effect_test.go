package analysis

import (
	"encoding/json"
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

// randomSearch returns trials with random values of a and b, whose accuracy has noise with a standard deviation of 0.01.
func randomSearch(trials int, effect func(a, b float64) float64) (rows []results.Row) {
	random := rand.New(rand.NewPCG(3, 4))
	for range trials {
		a, b := random.Float64(), random.Float64()
		rows = append(rows, finishedRow(0.8+effect(a, b)+0.01*random.NormFloat64(), "a", a, "b", b))
	}
	return rows
}

func TestNoEffectIsNotTooFewTrials(t *testing.T) {
	const tooFew = "There are too few trials to tell the effect of a, b"
	noneFor := func(names string) string {
		return "No effect was found for " + names + `: the mean acc differs by at most 0\.00\d+ between values`
	}
	flat := func(_, _ float64) float64 { return 0 }
	stopWorse := func(rows []results.Row) []results.Row {
		for i := range rows {
			if rows[i].Best["acc"] < 0.8 {
				rows[i].Class = sweeps.ClassStopped
			}
		}
		return rows
	}
	for name, c := range map[string]struct {
		rows []results.Row
		want string
	}{
		"many trials":           {randomSearch(5000, flat), noneFor("a, b")},
		"few trials":            {randomSearch(20, flat), tooFew},
		"one effect":            {randomSearch(1000, func(a, _ float64) float64 { return a / 50 }), noneFor("b")},
		"only an interaction":   {randomSearch(1000, func(a, b float64) float64 { return (a - 0.5) * (b - 0.5) / 5 }), ""},
		"only survivors remain": {stopWorse(randomSearch(2000, flat)), tooFew},
	} {
		found := conclusionOf(t, "method: random\n", c.rows)
		notes := found.TruncateForJSON().EffectNotes
		if got := strings.Join(notes, "\n"); !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
			t.Errorf("%s: the notes are %q, want %q", name, got, c.want)
		}
		if all := found.EffectSentences(); !slices.Equal(all[len(all)-len(notes):], notes) {
			t.Errorf("%s: the text has %q, but JSON has %q", name, all, notes)
		}
	}
}

func TestAnEffectIsNotDeniedBecauseOfBadTrials(t *testing.T) {
	hidden := randomSearch(1000, func(a, b float64) float64 { return b/200 - math.Round(a-0.2)*0.7 })
	crashing := randomSearch(5000, func(_, _ float64) float64 { return 0 })
	for i, r := range crashing {
		if r.Params["a"].(float64) > 0.7 && r.Params["b"].(float64) > 0.5 {
			crashing[i].State, crashing[i].Class, crashing[i].Error = sweeps.TrialFailed, "", "ValueError"
		}
	}
	for name, rows := range map[string][]results.Row{"a very bad range of a": hidden, "crashes": crashing} {
		if found := conclusionOf(t, "method: random\n", rows); slices.Contains(found.NoEffectParams, "b") {
			t.Errorf("%s: %q", name, found.EffectSentences())
		}
	}
}

func TestNoEffectMustHoldForAllParts(t *testing.T) {
	for trials, want := range map[int]string{1000: "No effect was found for a, b: the mean Accuracy differs by at most 0.", 10: "There are too few trials"} {
		var rows []results.Row
		for i, r := range randomSearch(1000+trials, func(_, _ float64) float64 { return 0 }) {
			r.Index, r.Params["data"] = int64(i), []string{"cifar", "mnist"}[i/1000]
			rows = append(rows, r)
		}
		file, err := spec.Parse([]byte("program: x\nmethod: random\nmetric: {name: acc, goal: maximize}\n"+
			"labels: {acc: {text: Accuracy, factor: 100}}\nparameters: {data: {values: [cifar, mnist], role: separate}}\n"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		got := Conclude(file, rows).WithLabels(file.Labels).EffectSentences()
		if len(got) != 1 || !strings.HasPrefix(got[0], want) || strings.Contains(got[0], "0.00") {
			t.Errorf("%d trials of mnist: the sentences are %q", trials, got)
		}
	}
}

func TestIdenticalSeedsGiveAScoreWithoutInterval(t *testing.T) {
	var rows []results.Row
	for i := range int64(4) {
		rows = append(rows, finishedRow(0.811237+float64(i/2)/100, "x", i/2, "seed", i%2))
	}
	found := conclusionOf(t, "method: grid\n", rows)
	for _, score := range []Score{*found.Score, found.Ranking().Winner().Score} {
		if text, err := json.Marshal(score); err != nil || !strings.Contains(string(text), `"ci":null`) {
			t.Errorf("the score is %s, %v", text, err)
		}
	}
}

func TestThousandsOfTrialsShowThatAParameterIsInert(t *testing.T) {
	search := func(trials int, effect func(a float64, level int64) float64) (rows []results.Row) {
		random := rand.New(rand.NewPCG(5, 6))
		for range trials {
			a, level := random.Float64(), random.Int64N(20)
			rows = append(rows, finishedRow(0.8+effect(a, level)+0.01*random.NormFloat64(), "a", a, "b", string(rune('a'+level))))
		}
		rows[7].State, rows[7].Class = sweeps.TrialFailed, sweeps.ClassExit
		return rows
	}
	flat := func(float64, int64) float64 { return 0 }
	hiddenByBadTrials := func(a float64, level int64) float64 {
		if a < 0.4 {
			return -0.7
		}
		return 0.02 * float64(level%2)
	}
	for name, c := range map[string]struct {
		rows    []results.Row
		isInert bool
	}{
		"2,000 trials":              {search(2000, flat), true},
		"5,000 trials":              {search(5000, flat), true},
		"a small effect":            {search(1500, func(a float64, level int64) float64 { return min(hiddenByBadTrials(a, level), 0.005) }), false},
		"a value that always fails": {append(search(2000, flat), results.Row{Index: 9999, State: sweeps.TrialFailed, Class: sweeps.ClassExit, Params: sweeps.Params{"a": 0.5, "b": "z"}}), false},
		"100 trials":                {search(100, flat), false},
		"an effect hidden":          {search(5000, hiddenByBadTrials), false},
	} {
		if found := conclusionOf(t, "method: random\n", c.rows); slices.Contains(found.NoEffectParams, "b") != c.isInert {
			t.Errorf("%s: %q", name, found.EffectSentences())
		}
	}
}
