package curves_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestThePrintedLineHasTheResult(t *testing.T) {
	for name, c := range map[string]struct{ output, want string }{
		"a curve":              {training("", 0.5, 0.8125, 0.7), "epoch=2 acc=0.8125"},
		"a long log":           {training(filler(400), 0.5, 0.8125, 0.7), "epoch=2 acc=0.8125"},
		"a Python dictionary":  {"{'scores': {'acc': 0.8125,\n            'loss': 0.25},\n 'took': '0:00:07'}\n", "'acc': 0.8125,"},
		"a JSON document":      {"{\n  \"acc\": 0.8125,\n  \"other\": 0.8125,\n  \"size\": 31\n}\n", `"acc": 0.8125,`},
		"a colored dictionary": {"{\n  \x1b[1m\"acc\"\x1b[0m: 0.8125,\n  \"size\": 31}\n", ""},
		"a fraction":           {"acc: 13/16\n", "acc: 13/16"},
		"a decimal comma":      {"acc: 0,8125\n", "acc: 0,8125"},
		"a tensor":             {"acc: tensor(8.125e-01)\n", "acc: tensor(8.125e-01)"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, "")
			trial := f.finish(c.output)
			if result := trial.Metrics["acc"].Max; result != 0.8125 {
				t.Fatalf("the result is %v", result)
			}
			got := ""
			if line := f.CheckWinner(f.sweep, f.file).Line; line != nil {
				got = line.Line
			}
			if got != c.want {
				t.Errorf("the printed line is %q, want %q", got, c.want)
			}
			explained, err := f.ExplainResult(f.sweep, f.file, trial)
			if err != nil || slices.Contains(explained, "  > "+c.want) != (len(explained) > 0) || (c.want != "") != (len(explained) > 0) {
				t.Errorf("the explanation is %q (%v), want the line %q", explained, err, c.want)
			}
		})
	}
}

func TestALineIsQuotedFromTheEndOfAnExcerpt(t *testing.T) {
	f := newFixture(t, "")
	f.record(training(filler(800), 0.5, 0.6, 0.8))
	if line := f.CheckWinner(f.sweep, f.file).Line; line == nil || line.Line != "epoch=3 acc=0.8" {
		t.Errorf("the printed line is %+v", line)
	}
}

func TestASurplusValueInALongLog(t *testing.T) {
	output := func(scores ...float64) string {
		var text strings.Builder
		for i, score := range scores[:3] {
			fmt.Fprintf(&text, "%sacc=%g\nepoch %d done\n", filler(500), score, i+1)
		}
		return text.String() + fmt.Sprintf("acc=%g\n", scores[3])
	}
	f := newFixture(t, "metrics: all\n")
	f.record(output(0.4, 0.5, 0.6, 0.7))
	winner := f.record(output(0.1, 0.2, 0.3, 0.9)) // release ba2a8d1e stored no marks for this sweep
	f.wantWarning(sweeps.WarnUnchecked, "not checked")

	_, _, err := f.StoreUnlistedMetrics(winner.LatestAttempt(), winner.Metrics)
	f.must(err)
	f.ForgetWinner("s")
	f.wantWarning(sweeps.WarnOtherCurve, "one value more than there are epochs")
}

func TestAFinalValueThatWouldChooseAnotherWinner(t *testing.T) {
	f := newFixture(t, "")
	f.finish(training(filler(300), 0.4, 0.5, 0.6) + "acc=0.1\n")
	f.finish(training(filler(300), 0.1, 0.2, 0.3) + "acc=0.9\n")
	f.wantWarning(sweeps.WarnFinalValue, "trial 1 would win by final_acc")
}

func TestARivalWhoseLastValidationMentionsATest(t *testing.T) {
	f := newFixture(t, "")
	f.finish(training("", 0.4, 0.5, 0.6))
	f.finish(training("", 0.1, 0.2) + "epoch=3 acc=0.9 | writing test predictions\n")
	f.wantWarning(sweeps.WarnOtherCurve, "trial 1 would win by final_acc")
}

func TestATrialThatEndsDuringTheCheckCausesNoWarning(t *testing.T) {
	for name, c := range map[string]struct{ winner, better string }{
		"without final values": {training("", 0.1, 0.2, 0.3), training("", 0.4, 0.5, 0.6)},
		"with final values":    {training("", 0.1, 0.2, 0.3) + "acc=0.25\n", training("", 0.4, 0.5, 0.6) + "acc=0.55\n"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, "")
			f.finish(c.winner)
			f.afterRanking = func() { f.finish(c.better) }
			f.wantWarning("", "")
			if line := f.CheckWinner(f.sweep, f.file).Line; line == nil || line.Trial != 1 {
				t.Errorf("the next check quotes %+v, want a line of trial 1", line)
			}
		})
	}
}

func TestACheckByAnOutdatedFileIsNotKept(t *testing.T) {
	f := newFixture(t, "")
	f.finish(training("", 0.1, 0.2, 0.3))
	f.finish(training("", 0.4, 0.5, 0.6))
	outdated, err := spec.Parse(bytes.Replace(f.sweep.Source, []byte("maximize"), []byte("minimize"), 1), f.sweep.File)
	f.must(err)
	f.CheckWinner(f.sweep, outdated)
	if line := f.CheckWinner(f.sweep, f.file).Line; line == nil || line.Trial != 1 {
		t.Errorf("the check quotes %+v, want a line of trial 1", line)
	}
}

func TestThePrintedLineHasItsRule(t *testing.T) {
	const mean = "metrics: [{name: acc, mean: true}]\n"
	folds := func(before string) string {
		return before + "acc: 0.25\n" + before + "acc: 0.5\n" + before + "acc: 0.125\n"
	}
	for name, c := range map[string]struct{ keys, output, line, rule string }{
		"the best value":       {"", training("", 0.5, 0.8, 0.7), "epoch=2 acc=0.8", "highest of 3 values"},
		"the last is the best": {"", training("", 0.5, 0.8), "epoch=2 acc=0.8", ""},
		"a constraint":         {"constraints: [acc <= 0.9]\n", training("", 0.5, 0.8, 0.7), "epoch=2 acc=0.8", ""},
		"a mean":               {mean, folds(""), "acc: 0.125", "mean of 3 values: 0.25, 0.5, 0.125"},
		"a mean in a long log": {mean, folds(filler(1500)), "acc: 0.125", "mean of 3 values: 0.25, 0.5, 0.125"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, c.keys)
			f.finish(c.output)
			if got := f.CheckWinner(f.sweep, f.file).Line; got == nil || got.Line != c.line || got.Rule != c.rule {
				t.Errorf("the printed line is %+v, want %q with %q", got, c.line, c.rule)
			}
		})
	}
}
