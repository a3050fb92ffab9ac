package results

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// limitedSweep has trials with an accuracy, and a latency unless it is NaN. The accuracy rises with the index.
func limitedSweep(t *testing.T, more string, latencies ...float64) Source {
	t.Helper()
	file, err := spec.Parse([]byte("method: random\nprogram: a.py\nmetric: {name: acc, goal: maximize}\nparameters: {lr: {min: 0.0, max: 1.0}}\n"+more), "a.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var trials []*sweeps.Trial
	for i, latency := range latencies {
		x := &sweeps.Trial{State: sweeps.TrialFinished, Params: sweeps.Params{"lr": float64(i/2) / 8, "seed": int64(i % 2)}, Metrics: map[string]sweeps.Summary{
			"acc": sweeps.Summary{}.Add(sweeps.Point{Value: float64(i) / 10}),
		}}
		if !math.IsNaN(latency) {
			x.Metrics["latency"] = sweeps.Summary{}.Add(sweeps.Point{Value: latency})
		}
		x.Index = int64(i)
		trials = append(trials, x)
	}
	batches, err := TrialsOf(trials).ByColumn()
	if err != nil {
		t.Fatal(err)
	}
	return Source{Name: "a", File: file, Batches: batches}
}

const underTen = "constraints: [metrics.latency <= 10]\n"

// The trials that keep the limits come first, then the others by how far they break them.
func TestLimitedOrder(t *testing.T) {
	source := limitedSweep(t, underTen, 3, 9, 30, math.NaN(), 12, 8, 11)
	for _, c := range []struct {
		q    Question
		want string
	}{
		{Question{}, "[5 1 0 6 4 2 3]"},
		{Question{Limit: 1}, "[5]"},
		{Question{Limit: 4}, "[5 1 0 6]"},
		{Question{Where: `breaks != ""`, Sort: "index"}, "[2 3 4 6]"},
		{Question{Where: `breaks == "latency is missing"`}, "[3]"},
		{Question{Sort: "-acc", Limit: 2}, "[6 5]"},
		{Question{Pareto: "lr,-acc"}, "[5 1]"},
	} {
		s, err := c.q.SelectFrom([]Source{source}, start0)
		if err != nil {
			t.Errorf("%+v: %v", c.q, err)
			continue
		}
		if got, err := s.Indices(); err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("%+v: %v, %v, want %s", c.q, got, err, c.want)
		}
		if c.q.Pareto != "" && !slices.ContainsFunc(s.Hints, func(h string) bool { return strings.Contains(h, "4 trials violate a metric constraint") }) {
			t.Errorf("hints %q do not say what was left out", s.Hints)
		}
	}
	both, err := Question{}.SelectFrom([]Source{source, limitedSweep(t, "", 1)}, start0)
	if err != nil || len(both.Hints) != 1 || !strings.Contains(both.Hints[0], "different metric constraints") {
		t.Errorf("two sweeps: %v, hints %q", err, both.Hints)
	}
}

// A trial reads the same from its record and from columns.
func TestLimitedRows(t *testing.T) {
	source := limitedSweep(t, underTen, 3, 12)
	rows, err := NewDataset(source, start0).Rows()
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{`"best":{"acc":0},"breaks":[],`, `"best":{"acc":0.1},"breaks":["latency <= 10"],`} {
		if got := string(rows[i].AppendJSON(nil)); !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
	x := &sweeps.Trial{State: sweeps.TrialRunning, Metrics: map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: 1})}}
	if r := FromTrial(x, ObjectivesOf(source.File), start0); len(r.ViolatedConstraints) > 0 || !math.IsInf(r.Violation, 1) {
		t.Errorf("a running trial without a latency: %+v", r)
	}
}

func TestAStoppedTrialViolatesOnlyWhatItHasReported(t *testing.T) {
	source := limitedSweep(t, underTen, 3)
	var trials []*sweeps.Trial
	var rows []Row
	for i, class := range []sweeps.Class{sweeps.ClassOK, sweeps.ClassStopped, sweeps.ClassStopped} {
		x := &sweeps.Trial{State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: class}, Metrics: map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: 1})}}
		if x.Index = int64(i); i == 2 {
			x.Metrics["latency"] = sweeps.Summary{}.Add(sweeps.Point{Value: 30})
		}
		trials, rows = append(trials, x), append(rows, FromTrial(x, ObjectivesOf(source.File), start0))
	}
	const want = "2 of 3 finished trials violate a metric constraint: latency <= 10 (1), latency is missing (1)"
	if s := Summarize(rows, source.File.Objective, source.File, nil, nil); s.ViolationsSentence() != want || s.Unchecked != 1 {
		t.Errorf("got %q with %d unchecked trials, want %q with 1", s.ViolationsSentence(), s.Unchecked, want)
	}
	if _, contends := rows[1].FeasibleResult("acc"); contends {
		t.Error("a trial without the constraint's metric can be the best")
	}
	var err error
	if source.Batches, err = TrialsOf(trials).ByColumn(); err != nil {
		t.Fatal(err)
	}
	if got, _, err := NewDataset(source, start0).MatchingTrials(`breaks != ""`); err != nil || fmt.Sprint(got) != "[0 2]" {
		t.Errorf("the column names violations of the trials %v, %v", got, err)
	}
}
