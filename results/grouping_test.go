package results

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// repeated is a sweep with three seeds a width. Of width 8 one trial failed, of width 16 one
// reported NaN, and width 32 never finished.
func repeated(t *testing.T) (*spec.Spec, []*sweeps.Trial) {
	t.Helper()
	file, err := spec.Parse([]byte(`
method: grid
command: [train]
metric: {name: acc, goal: maximize}
parameters: {width: {values: [4, 8, 16, 32]}}
repeat: 3
`), "repeated.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var list []*sweeps.Trial
	for i, acc := range []float64{1, 2, 3, 5, 7, 100, 4, 4.5, math.NaN(), 9, 9, 9} {
		var width any = []int64{4, 8, 16, 32}[i/3]
		if i == 1 {
			width = 4.0 // the same point as 4
		}
		trial := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Sweep: "s", Index: int64(i)}, State: sweeps.TrialFinished,
			Params:  sweeps.Params{"width": width, "seed": int64(i % 3), "opt": "adam"},
			Metrics: map[string]sweeps.Summary{"acc": sweeps.Summary{}.Add(sweeps.Point{Value: acc})},
		}
		if i == 5 || i > 8 {
			trial.State = sweeps.TrialFailed
		}
		list = append(list, trial)
	}
	return file, list
}

// A trial that was stopped early is in no mean, unless all were, or all are compared at the same step. Tables say where it stopped.
func TestStoppedTrials(t *testing.T) {
	file, trials := repeated(t)
	source := func() Source {
		batches, err := TrialsOf(trials).ByColumn()
		if err != nil {
			t.Fatal(err)
		}
		return Source{File: file, Batches: batches, Points: func(index int64, _ string, fn func(sweeps.Point) bool) error {
			fn(sweeps.Point{Value: trials[index].Metrics["acc"].Last})
			return nil
		}}
	}
	stop := func(i int) {
		trials[i].Outcome.Class = sweeps.ClassStopped
		trials[i].Metrics["acc"] = sweeps.Summary{}.Add(sweeps.Point{Step: 3, Value: trials[i].Metrics["acc"].Last})
	}
	mean := func(agg, where string) (of4 float64, hints string) {
		s, err := Question{GroupBy: "width", Agg: agg, Where: where, Sort: "width"}.SelectFrom([]Source{source()}, start0)
		if err != nil {
			t.Fatal(err)
		}
		return s.Groups.Groups[0].Aggregates[0], strings.Join(s.Hints, "\n")
	}
	stop(2)
	for _, c := range []struct {
		agg, where string
		want       float64
	}{{"mean(acc)", "", 1.5}, {"mean(best.acc)", "", 1.5}, {"count()", "", 3}, {"count(acc)", "", 2}, {"mean(acc.at(0))", "", 2}, {"mean(acc)", "index == 2", 3}} {
		got, hints := mean(c.agg, c.where)
		if got != c.want {
			t.Errorf("%s where %q is %v, want %v", c.agg, c.where, got, c.want)
		}
		if told := strings.Contains(hints, "1 of 8 finished trials were stopped early"); told != (c.where == "" && strings.HasSuffix(c.agg, "acc)")) {
			t.Errorf("%s where %q: the hints are %q", c.agg, c.where, hints)
		}
	}
	for format, want := range map[Format]string{Table: "stopped at 3", CSV: ",finished,"} {
		s, err := Question{Where: "index == 2"}.SelectFrom([]Source{source()}, start0)
		if err != nil {
			t.Fatal(err)
		}
		columns, err := ColumnsFor(format, "", s.Fields, s.Objective)
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := s.Write(&b, format, Layout{Columns: columns}); err != nil || !strings.Contains(b.String(), want) {
			t.Errorf("%s does not say %q: %v\n%s", format, want, err, &b)
		}
	}
}

func TestGroups(t *testing.T) {
	file, trials := repeated(t)
	nan := math.NaN()
	group := func(width any, numbers ...float64) sweeps.TrialGroup {
		return sweeps.TrialGroup{By: sweeps.Params{"width": width}, Aggregates: numbers}
	}
	for _, c := range []struct {
		Question
		want []sweeps.TrialGroup
	}{
		// The quantiles of Student's t at 0.975 are 12.7062 for one degree of freedom and 4.30265 for two.
		{Question{GroupBy: "width"}, []sweeps.TrialGroup{
			group(int64(8), 2, 6, math.Sqrt2, 12.7062047, 3),
			group(int64(16), 2, 4.25, math.Sqrt2/4, 12.7062047/4, 3),
			group(int64(4), 3, 2, 1, 4.30265273/math.Sqrt(3), 3),
			group(int64(32), 0, nan, nan, nan, 3),
		}},
		{Question{GroupBy: "width", Agg: "count(), median(acc),min( acc ),max(best.acc)", Sort: "-width", Limit: 3}, []sweeps.TrialGroup{
			group(int64(32), 3, nan, nan, nan), group(int64(16), 3, 4.25, 4, 4.5), group(int64(8), 3, 6, 5, 7),
		}},
		{Question{GroupBy: "width", Agg: "mean(acc)", Sort: "mean( acc )", Where: "seed < 2 && width < 10"}, []sweeps.TrialGroup{
			group(int64(4), 1.5), group(int64(8), 6),
		}},
		{Question{Agg: "count(), mean(acc)"}, []sweeps.TrialGroup{{By: sweeps.Params{}, Aggregates: []float64{12, 26.5 / 7}}}},
		{Question{GroupBy: "width", Where: "width > 99"}, nil},
	} {
		a, err := c.Ask(file, TrialsOf(trials), start0)
		if err != nil {
			t.Errorf("%+v: %v", c.Question, err)
			continue
		}
		if diff := cmp.Diff(c.want, a.Groups.Groups, cmpopts.EquateNaNs(), cmpopts.EquateApprox(1e-7, 0)); diff != "" {
			t.Errorf("%+v (-want +got):\n%s", c.Question, diff)
		}
	}
}

func TestGroupsTellWhatTheyLeaveOut(t *testing.T) {
	file, trials := repeated(t)
	a, err := Question{GroupBy: "width"}.Ask(file, TrialsOf(trials), start0)
	if err != nil {
		t.Fatal(err)
	}
	hints := strings.Join(a.Hints, "\n")
	for _, want := range []string{"4 of 12 trials did not finish", "1 of 8 finished trials have no finite value of best.acc"} {
		if !strings.Contains(hints, want) {
			t.Errorf("the hints lack %q:\n%s", want, hints)
		}
	}
}

// A sum counts each trial that has a value, however it ended, and however many seeds its configuration has.
func TestSums(t *testing.T) {
	file, trials := repeated(t)
	trials[0].Outcome.Class = sweeps.ClassStopped
	trials[9].State = sweeps.TrialCancelled
	trials[10].State = sweeps.TrialRunning
	for _, trial := range trials {
		trial.Started, trial.Ended = start0, start0.Add(time.Minute)
	}
	trials[3].Attempt = 2
	for _, c := range []struct {
		Question
		want, hints string
	}{
		{
			Question{GroupBy: "width", Agg: "sum(acc)"}, "[[6] [112] [8.5] [27]]",
			"sum(acc) leaves out 1 of 12 trials, which have no finite value",
		},
		{Question{GroupBy: "width", Agg: "sum(acc)", Sort: "-sum( acc )", Where: "width != 16"}, "[[112] [27] [6]]", ""},
		{Question{GroupBy: "opt", Agg: "sum(acc)", Where: "index < 5"}, "[[18]]", ""},
		{
			Question{Agg: "sum(acc), max(acc), count()", Where: "index < 6"}, "[[118 7 6]]",
			"1 of 5 finished trials were stopped early, and count only in sum(acc), count(); to compare all, use a step that all reached, as in loss.at(3)\n" +
				"1 of 6 trials did not finish, and count only in sum(acc), count()",
		},
		{Question{Agg: "sum(acc)", Where: "index == 0"}, "[[1]]", ""},
		{Question{Agg: "sum(acc)", Where: "index == 8"}, "[[NaN]]", "sum(acc) leaves out 1 of 1 trials, which have no finite value"},
		{Question{Agg: "sum(acc)", Where: "index > 99"}, "[]", ""},
		{
			Question{Agg: "sum(duration_s)"}, "[[720]]",
			"1 of 12 trials had more than one attempt, but duration_s covers only the latest; --where 'attempts == 1' excludes them",
		},
	} {
		a, err := c.Ask(file, TrialsOf(trials), start0)
		if err != nil {
			t.Fatalf("%+v: %v", c.Question, err)
		}
		var rows [][]float64
		for _, g := range a.Groups.Groups {
			rows = append(rows, g.Aggregates)
		}
		got, hints := fmt.Sprint(rows), strings.TrimSpace(strings.Join(a.Hints, "\n"))
		if got != c.want || hints != c.hints {
			t.Errorf("%+v gives %s with the hints %q, want %s with %q", c.Question, got, hints, c.want, c.hints)
		}
	}
}

func TestGroupsRefuse(t *testing.T) {
	file, trials := repeated(t)
	for _, c := range []struct {
		Question
		want string
	}{
		{Question{GroupBy: "widt"}, "did you mean width?"},
		{Question{GroupBy: "width", Agg: "avg(acc)"}, "there is no function avg() for groups"},
		{Question{GroupBy: "width", Agg: "acc"}, "write mean(acc)"},
		{Question{GroupBy: "width", Agg: "mean()"}, "mean() needs a column"},
		{Question{GroupBy: "width", Agg: "sum()"}, "sum() needs a column"},
		{Question{GroupBy: "width", Agg: "sum(opt)"}, "opt is a string, not a number"},
		{Question{GroupBy: "width", Agg: "mean(opt)"}, "opt is a string, not a number"},
		{Question{GroupBy: "width", Sort: "acc"}, "not a column of the groups (columns: width, count(best.acc)"},
	} {
		if _, err := c.Ask(file, TrialsOf(trials), start0); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: error %v, want %q", c.Question, err, c.want)
		}
	}
}

func TestWriteGroups(t *testing.T) {
	groups := sweeps.TrialGroups{By: []string{"opt"}, Aggregates: []string{"count()", "sd(acc)"}, Groups: []sweeps.TrialGroup{
		{By: sweeps.Params{"opt": "adam"}, Aggregates: []float64{2, 0.5}}, {By: sweeps.Params{}, Aggregates: []float64{1, math.NaN()}},
	}}
	for format, want := range map[Format]string{
		Table:    "opt   count()  sd(acc)\nadam        2   0.5000\n-           1        -\n",
		CSV:      "opt,count(),sd(acc)\nadam,2,0.5\n,1,\n",
		JSONL:    `{"opt":"adam","count()":2,"sd(acc)":0.5}` + "\n" + `{"opt":null,"count()":1,"sd(acc)":null}` + "\n",
		Markdown: "| opt  | count() | sd(acc) |\n| ---- | ------: | ------: |\n| adam |       2 |  0.5000 |\n| -    |       1 |       - |\n",
	} {
		var b bytes.Buffer
		if err := WriteGroups(&b, format, groups, Layout{}); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, b.String()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", format, diff)
		}
	}
}

func TestGroupsAreBounded(t *testing.T) {
	file, _ := repeated(t)
	many := func(fn func(*sweeps.Trial) bool) error {
		for i := range int64(maxGroups + 1) {
			if !fn(&sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}}) {
				break
			}
		}
		return nil
	}
	_, err := Question{GroupBy: "index"}.Ask(file, many, start0)
	if want := fmt.Sprintf("--group-by index makes more than %d groups", maxGroups); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}

func TestDefaultColumnsCountTrialsWithoutResult(t *testing.T) {
	file, trials := repeated(t)
	for _, c := range []struct {
		Question
		wantCount bool
	}{
		{Question{GroupBy: "state"}, true},
		{Question{GroupBy: "error"}, true},
		{Question{GroupBy: "state", Where: "best.acc > 0 && state == 'finished'"}, false},
		{Question{GroupBy: "state", Where: "best.acc > 0 && state == 'finished'", Sort: "-count()"}, true},
		{Question{GroupBy: "state", Agg: "mean(acc)"}, false},
	} {
		a, err := c.Ask(file, TrialsOf(trials), start0)
		if err != nil {
			t.Fatal(err)
		}
		names := a.Groups.Aggregates
		if hasCount := names[len(names)-1] == TrialCount; hasCount != c.wantCount {
			t.Errorf("%+v has the columns %v", c.Question, names)
		}
		if hints := strings.Join(a.Hints, "\n"); !c.wantCount && strings.Contains(hints, TrialCount) {
			t.Errorf("%+v names an absent column: %s", c.Question, hints)
		}
	}
}

func TestErrorsAreGroupedByKind(t *testing.T) {
	file, err := spec.Parse([]byte("method: grid\nprogram: a.py\nparameters: {x: {values: [1, 2, 3]}}\n"), "a.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var trials []*sweeps.Trial
	for i, message := range []string{"worker 17 died", "worker 23 died", "no data"} {
		trials = append(trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: int64(i)}, State: sweeps.TrialFailed, Outcome: sweeps.Outcome{Class: sweeps.ClassExit, Message: message},
		})
	}
	for byKind, want := range map[bool]int{true: 2, false: 3} {
		a, err := Question{GroupBy: "error", Agg: "count()", Sort: "-count()", ErrorsByKind: byKind}.Ask(file, TrialsOf(trials), start0)
		if err != nil {
			t.Fatal(err)
		}
		if groups := a.Groups.Groups; len(groups) != want || (byKind && groups[0].By["error"] != "worker 17 died") {
			t.Errorf("by kind %v: the groups are %v", byKind, groups)
		}
	}
	batches, err := TrialsOf(trials).ByColumn()
	if err != nil {
		t.Fatal(err)
	}
	data, err := NewDataset(Source{File: file, Batches: batches}, start0).Data()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range data {
		if c.Name != "error" {
			continue
		}
		kindOf := func(row int) string { return c.ErrorKinds[int(c.Values[row])] }
		if kindOf(0) != kindOf(1) || kindOf(0) == kindOf(2) {
			t.Errorf("the kinds of %q are %q", c.Texts, c.ErrorKinds)
		}
	}
}
