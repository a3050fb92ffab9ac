package results

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// askable is a sweep whose parameter loss has the name of its objective, and four of its
// trials: the losses 4, 3, 2 and 1, of which the second is of a trial that failed.
func askable(t *testing.T) (*spec.Spec, []*sweeps.Trial) {
	t.Helper()
	file, err := spec.Parse([]byte(`
method: grid
command: [train]
metric: {name: loss, goal: minimize}
metrics: [{name: f1, goal: maximize}, speed]
parameters: {loss: {values: [huber, mse]}, width: {values: [8, 16]}, depth: {value: 3}}
`), "askable.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var list []*sweeps.Trial
	for i := range int64(4) {
		trial := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Sweep: "s", Index: i}, State: sweeps.TrialFinished,
			Params:  sweeps.Params{"loss": []string{"huber", "mse"}[i/2], "width": 8 + 8*(i%2), "depth": int64(3)},
			Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: float64(4 - i)}), "f1": sweeps.Summary{}.Add(sweeps.Point{Value: 0.5})},
		}
		if i == 1 {
			trial.State = sweeps.TrialFailed
		}
		list = append(list, trial)
	}
	return file, list
}

func TestQuestion(t *testing.T) {
	file, trials := askable(t)
	for _, c := range []struct {
		Question
		want []int64
	}{
		{Question{}, []int64{3, 2, 0, 1}},
		{Question{Limit: 2}, []int64{3, 2}},
		{Question{Where: `width == 8`}, []int64{2, 0}},
		{Question{Where: `state == "finished"`, Sort: "index", Limit: 2}, []int64{0, 2}},
		{Question{Sort: "loss"}, []int64{0, 1, 2, 3}}, // the parameter's
		{Question{Sort: "-metrics.loss"}, []int64{0, 1, 2, 3}},
	} {
		a, err := c.Ask(file, TrialsOf(trials), start0)
		if err != nil {
			t.Errorf("%+v: %v", c.Question, err)
			continue
		}
		if got := indices(a.Rows); !slices.Equal(got, c.want) {
			t.Errorf("%+v: rows %v, want %v", c.Question, got, c.want)
		}
		if diff := cmp.Diff([]string{"loss", "f1", "speed"}, a.Fields.Metrics()); diff != "" {
			t.Error(diff)
		}
	}
	_, err := Question{Sort: "los"}.Ask(file, TrialsOf(trials), start0)
	wantInvalid(t, err, `--sort: sort key "los": unknown name "los"; did you mean loss? (known: depth, loss, width, f1, speed, trial, index, state, attempts, worker, duration_s, duration, error, class, started, ended, reused_from, code, gpu)`)

	broken := errors.New("the disk is gone")
	_, err = Question{}.Ask(file, func(func(*sweeps.Trial) bool) error { return broken }, start0)
	if !errors.Is(err, broken) {
		t.Errorf("the trials cannot be read: %v", err)
	}
}

func TestExampleMetric(t *testing.T) {
	file, trials := askable(t)
	all, err := Question{}.Ask(file, TrialsOf(trials), start0)
	if err != nil {
		t.Fatal(err)
	}
	if m := DefaultMetric(file.Objective, all.Rows); m != "loss" {
		t.Errorf("an example of a metric is %q", m)
	}
	if m := DefaultMetric(sweeps.Objective{Name: "other"}, all.Rows); m != "f1" {
		t.Errorf("without the objective an example of a metric is %q", m)
	}
	if m := DefaultMetric(file.Objective, nil); m != "" {
		t.Errorf("without rows an example of a metric is %q", m)
	}
}

// The names that only later trials have count as well.
func TestQuestionAboutLateNames(t *testing.T) {
	const enough = 5000
	file, _ := askable(t)
	var trials []*sweeps.Trial
	for i := range int64(3 * enough) {
		trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Sweep: "s", Index: i}, Params: sweeps.Params{"width": i}}
		if i >= 2*enough {
			trial.Params["width"] = 0.5
			trial.Metrics = map[string]sweeps.Summary{"late": sweeps.Summary{}.Add(sweeps.Point{Value: float64(i)})}
		}
		trials = append(trials, trial)
	}
	for _, c := range []struct {
		Question
		want []int64
	}{
		{Question{Where: "index < 2"}, []int64{0, 1}},
		{Question{Where: "late > 0", Sort: "-late", Limit: 2}, []int64{3*enough - 1, 3*enough - 2}},
		{Question{Where: "width < 1", Sort: "index", Limit: 2}, []int64{0, 2 * enough}},
	} {
		visits := 0
		a, err := c.Ask(file, func(fn func(*sweeps.Trial) bool) error { visits++; return TrialsOf(trials)(fn) }, start0)
		if err != nil {
			t.Errorf("%+v: %v", c.Question, err)
		} else if got := indices(a.Rows); !slices.Equal(got, c.want) || visits != 1 {
			t.Errorf("%+v: rows %v after %d visits, want %v after one", c.Question, got, visits, c.want)
		}
		if !slices.Contains(a.Fields.Metrics(), "late") {
			t.Errorf("%+v: the metric late is not among %q", c.Question, a.Fields.Metrics())
		}
	}
	if _, err := (Question{Where: "never > 0"}).Ask(file, TrialsOf(trials), start0); err == nil || !strings.Contains(err.Error(), "late") {
		t.Errorf("a name that no trial has: %v, want an error that lists the names", err)
	}
}

// The column version is there only if the sweep's file was edited, and a parameter of that name goes before it.
func TestVersions(t *testing.T) {
	file, trials := askable(t)
	var b columns.Builder
	for _, trial := range trials {
		b.Add(trial)
	}
	batch, err := columns.OpenBytes(b.Batch())
	if err != nil {
		t.Fatal(err)
	}
	source := Source{File: file, Batches: []*columns.Batch{batch}}
	if _, err := (Question{Where: "version == 1"}).SelectFrom([]Source{source}, start0); err == nil || !strings.Contains(err.Error(), "unknown name") {
		t.Errorf("without an edit: %v", err)
	}
	for edit, want := range map[int64]int{0: 4, 2: 2, 9: 0} {
		source.Edits = []int64{edit}
		if found, err := (Question{Where: "version == 2"}).SelectFrom([]Source{source}, start0); err != nil || found.Count() != want {
			t.Errorf("with a version from %d on: %+v, %v, want %d rows", edit, found, err, want)
		}
	}
	f := Fields{edits: []int64{2}}
	f.AddParam("version")
	if names := f.Names(); !slices.Contains(names, "version") || f.paramColumn("version").Name() != "version" {
		t.Errorf("the parameter is called otherwise: %q", names)
	}
}
