package analysis

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// gridOf returns a grid over x and y with more keys, and numbers the rows.
func gridOf(t *testing.T, more string, rows []results.Row) *spec.Spec {
	t.Helper()
	for i := range rows {
		rows[i].Index = int64(i)
	}
	file, err := spec.Parse([]byte("method: grid\nprogram: a.py\nmetric: {name: acc, goal: maximize}\n"+more), "a.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func cancelledRow(acc float64, params ...any) results.Row {
	r := finishedRow(acc, params...)
	r.State, r.Class = sweeps.TrialCancelled, sweeps.ClassCancelled
	return r
}

func unscoredRow(params ...any) results.Row {
	r := finishedRow(0, params...)
	r.Metrics, r.Best = nil, nil
	return r
}

const overX = "parameters: {x: {values: [a, b, c, d]}}\n"

func TestSummaryAccountsForUnrankedTrials(t *testing.T) {
	for name, c := range map[string]struct {
		file           string
		rows           []results.Row
		want, unwanted string
	}{
		"cancelled leaders": {
			overX, []results.Row{finishedRow(0.5, "x", "a"), cancelledRow(0.8, "x", "b"), cancelledRow(0.9, "x", "c"), cancelledRow(0.4, "x", "d")},
			"Trial 2 reached acc 0.9 and could have won, but it was cancelled and is excluded. The same holds for trial 1. " +
				"To finish the training, run `swath rerun quickstart/2 quickstart/1`.", "time_limit",
		},
		"a time limit": {overX + "time_limit: 10s\n", []results.Row{finishedRow(0.5, "x", "a"), cancelledRow(0.8, "x", "b")}, "more than 10s, raise `time_limit`. With `time_limit: {soft: 10s}`", "same holds"},
		"a lucky seed": {
			overX, []results.Row{finishedRow(0.8, "x", "a", "seed", int64(0)), finishedRow(0.5, "x", "b", "seed", int64(0)), cancelledRow(0.85, "x", "b", "seed", int64(1))},
			"", "could have won",
		},
		"a seed that decides": {
			overX, []results.Row{finishedRow(0.8, "x", "a", "seed", int64(0)), finishedRow(0.79, "x", "b", "seed", int64(0)), cancelledRow(0.85, "x", "b", "seed", int64(1))},
			"swath rerun quickstart/2", "same holds",
		},
		"a seed of the winner": {
			overX, []results.Row{finishedRow(0.8, "x", "a", "seed", int64(0)), cancelledRow(0.9, "x", "a", "seed", int64(1)), finishedRow(0.5, "x", "b", "seed", int64(0))},
			"", "could have won",
		},
		"a compared value without a result": {
			"parameters: {x: {values: [a, b], role: compare}}\n", []results.Row{finishedRow(0.5, "x", "a"), cancelledRow(0.8, "x", "b")}, "swath rerun quickstart/1", "same holds",
		},
		"nothing finished": {overX, []results.Row{cancelledRow(0.8, "x", "b")}, "best so far", "best trial"},
		"only the baseline has a score": {
			overX + "baseline: {x: a}\n", []results.Row{finishedRow(0.5, "x", "a"), unscoredRow("x", "b"), unscoredRow("x", "c")},
			"2 of 3 finished trials (1, 2) did not report acc", "beat the baseline",
		},
		"the best of the results": {
			overX + "baseline: {x: a}\n", []results.Row{finishedRow(0.5, "x", "a"), finishedRow(0.6, "x", "b"), cancelledRow(0.1, "x", "c")}, "the best of 2 configurations", "could have won",
		},
		"NaN was reported": {overX, []results.Row{finishedRow(0.5, "x", "a"), finishedRow(math.NaN(), "x", "b")}, "", "did not report"},
	} {
		d := datasetFor(gridOf(t, c.file, c.rows), c.rows)
		var report bytes.Buffer
		if err := Report(&report, d, c.rows, ReportOptions{}); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{report.String(), NotificationText(d, c.rows)} {
			if !strings.Contains(text, c.want) || strings.Contains(text, c.unwanted) {
				t.Errorf("%s: want %q and no %q in:\n%s", name, c.want, c.unwanted, text)
			}
		}
	}
}

func TestUnscoredTrialsAreNamedIfTheWinnerIsAmbiguous(t *testing.T) {
	rows := []results.Row{finishedRow(0.5, "x", "a"), unscoredRow("x", "b")}
	var report bytes.Buffer
	err := Report(&report, datasetFor(gridOf(t, overX, rows), rows), rows, ReportOptions{ObjectiveCandidates: sweeps.ObjectiveCandidates{{Read: "a"}, {Read: "b"}}})
	if text := report.String(); err != nil || !strings.Contains(text, "in doubt") || !strings.Contains(text, "1 of 2 finished trials (1) did not report acc") {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestRowsOfPartsAreComplete(t *testing.T) {
	stopped := func(r results.Row) results.Row { r.Class = sweeps.ClassStopped; return r }
	rows := []results.Row{
		finishedRow(0.8, "x", "a", "y", "p"), finishedRow(0.7, "x", "a", "y", "q"), finishedRow(0.6, "x", "b", "y", "q"),
		stopped(finishedRow(0.2, "x", "c", "y", "p")), stopped(finishedRow(0.9, "x", "d", "y", "p")),
	}
	file := gridOf(t, "early_terminate: {type: median}\nparameters: {x: {values: [a, b, c, d], role: separate}, y: {values: [p, q]}}\n", rows)
	var got []string
	for _, r := range Conclude(file, rows).Table.Rows {
		got = append(got, r.exactConfiguration())
		if isPruned := r.Problem == "c"; isPruned != math.IsNaN(float64(r.Mean)) || isPruned != slices.Contains(r.Notes, "all trials were stopped early") {
			t.Errorf("the row of %s has the score %v and the notes %q", r.Problem, r.Mean, r.Notes)
		}
	}
	if want := []string{"y=p", "y=q", "", "y=p"}; !slices.Equal(got, want) {
		t.Errorf("the configurations are %q, want %q", got, want)
	}
}
