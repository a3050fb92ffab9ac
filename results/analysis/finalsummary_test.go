package analysis

import (
	"bytes"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// repeatRows are two points of two parameters with three seeds each; a seed of the
// second failed.
func repeatRows() []results.Row {
	var rows []results.Row
	for i, acc := range []float64{0.5, 0.6, 0.7, 0.8, 0.9, math.NaN()} {
		r := results.Row{
			Trial: sweeps.TrialID("00000000000000b" + string(rune('0'+i))), Index: int64(i), State: sweeps.TrialFinished,
			Params:   sweeps.Params{"heads": int64(2 + 2*(i/3)), "width": int64(64), "seed": int64(i % 3)},
			Metrics:  map[string]float64{"test_accuracy": acc - 0.01},
			Best:     map[string]float64{"test_accuracy": acc},
			BestStep: map[string]int64{"test_accuracy": 9},
			Attempts: 1, Worker: "local", Duration: time.Duration(10+i) * time.Second, Class: sweeps.ClassOK,
		}
		rows = append(rows, r)
	}
	rows[5].State, rows[5].Class, rows[5].Error = sweeps.TrialFailed, sweeps.ClassDiverged, "train_loss is NaN"
	return rows
}

// alikeRows are trials of different widths with the same result.
func alikeRows() []results.Row {
	rows := repeatRows()[:3]
	for i := range rows {
		rows[i].Params = sweeps.Params{"width": int64(i)}
		rows[i].Metrics, rows[i].Best = map[string]float64{"test_accuracy": 0.5}, map[string]float64{"test_accuracy": 0.625}
	}
	return rows
}

// frontRows have two goals. Trial 1 is worse than trial 0 in both, trial 4 failed, and trial 5 lacks a value.
func frontRows() []results.Row {
	rows := repeatRows()
	for i, size := range []float64{10, 20, 15, 30, 5, 1} {
		rows[i].Best["size"], rows[i].Metrics["size"] = size, size
	}
	rows[1].Best["test_accuracy"] = 0.4
	rows[4].State = sweeps.TrialFailed
	return rows
}

// reportOf prints the report of a sweep with the objective and these rows.
func reportOf(w io.Writer, file *spec.Spec, rows []results.Row, opt ReportOptions) error {
	return Report(w, datasetFor(file, rows), rows, opt)
}

// worsenedRows are trials whose best value is that of step 0.
func worsenedRows() []results.Row {
	rows := repeatRows()[:3]
	for i := range rows {
		rows[i].BestStep = map[string]int64{"test_accuracy": 0}
	}
	return rows
}

func TestReport(t *testing.T) {
	file := func(o sweeps.Objective) *spec.Spec { return &spec.Spec{Space: &spec.Space{}, Objective: o} }
	ordered, err := spec.Parse([]byte("program: x\nmethod: grid\nmetric: {name: test_accuracy, goal: maximize}\nparameters: {patch_size: {values: [4]}, lr: {values: [1]}}\n"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	front := file(accuracy)
	front.Method, front.Metrics = spec.NSGA2, []sweeps.MetricRule{{Name: "size", Goal: sweeps.Minimize}}
	for name, c := range map[string]struct {
		rows []results.Row
		file *spec.Spec
		opt  ReportOptions
	}{
		"plain":        {sampleRows(), ordered, ReportOptions{}},
		"limited":      {sampleRows(), file(accuracy), ReportOptions{MaxWidth: 100}},
		"repeats":      {repeatRows(), file(accuracy), ReportOptions{}},
		"minimize":     {repeatRows(), file(sweeps.Objective{Name: "test_accuracy", Goal: sweeps.Minimize}), ReportOptions{}},
		"no-objective": {sampleRows(), file(sweeps.Objective{}), ReportOptions{}},
		"no-value":     {sampleRows()[2:4], file(accuracy), ReportOptions{}},
		"none":         {nil, file(accuracy), ReportOptions{}},
		"front":        {frontRows(), front, ReportOptions{}},
		"alike":        {alikeRows(), file(accuracy), ReportOptions{}},
		"worsened":     {worsenedRows(), file(accuracy), ReportOptions{}},
	} {
		var b bytes.Buffer
		if err := reportOf(&b, c.file, c.rows, c.opt); err != nil {
			t.Fatal(err)
		}
		golden(t, "report-"+name+".txt", b.Bytes())
	}
	failed := repeatRows()
	for i := range failed {
		failed[i].State, failed[i].Best = sweeps.TrialFailed, nil
	}
	var b bytes.Buffer
	if err := reportOf(&b, file(accuracy), failed, ReportOptions{}); err != nil || strings.Contains(b.String(), "over seeds") {
		t.Errorf("means over the seeds of trials without a value: %v\n%s", err, b.String())
	}
	if err := reportOf(&failingWriter{}, file(accuracy), nil, ReportOptions{}); !errors.Is(err, errFull) {
		t.Errorf("error %v, want the writer's", err)
	}
}

// A trial that diverged after its best step is not the best, whatever it had reached.
func TestDivergedTrialsDoNotLead(t *testing.T) {
	rows := sampleRows()
	rows[0].Best, rows[0].Metrics = map[string]float64{"test_accuracy": 0.999}, map[string]float64{"test_accuracy": math.NaN()}
	var b bytes.Buffer
	if err := reportOf(&b, &spec.Spec{Space: &spec.Space{}, Objective: accuracy}, rows, ReportOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, last, _ := strings.Cut(b.String(), "best trial: "); !strings.HasPrefix(last, "1 (") || !strings.Contains(last, "test_accuracy 0.61 at step 5)\nnote:       Trial 0 reached 0.999, but diverged later.\n") {
		t.Errorf("the report is\n%s", &b)
	}
	d := datasetFor(&spec.Spec{Space: &spec.Space{}, Objective: accuracy}, rows)
	top, err := d.Select(results.Question{Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	if leader, err := top.Indices(); err != nil || !slices.Equal(leader, []int64{1}) {
		t.Errorf("trials %v lead, %v", leader, err)
	}
	found, err := d.Select(results.Question{GroupBy: "epochs"})
	if err != nil || found.Groups.Groups[0].Aggregates[1] != 0.61 || !strings.Contains(strings.Join(found.Hints, "\n"), "1 of 2 finished trials have no finite value of best.test_accuracy or diverged later") {
		t.Errorf("the mean includes a diverged trial: %+v, %v, %v", found.Groups, found.Hints, err)
	}
	for i := range rows {
		if _, has := rows[i].Metrics["test_accuracy"]; has {
			rows[i].Metrics = map[string]float64{"test_accuracy": math.Inf(1)}
		}
	}
	b.Reset()
	if err := reportOf(&b, &spec.Spec{Space: &spec.Space{}, Objective: accuracy}, rows, ReportOptions{}); err != nil || !strings.Contains(b.String(), "no trial is the best: all that reported test_accuracy have diverged\n") {
		t.Errorf("all diverged: %v\n%s", err, &b)
	}
}

// One lucky seed does not make a point the best.
func TestReportNamesTheBestMean(t *testing.T) {
	rows := repeatRows()[:5] // without the diverged seed
	for i := range rows {
		if v, has := rows[i].Best["test_accuracy"]; has && rows[i].Params["heads"] == int64(2) {
			rows[i].Best = map[string]float64{"test_accuracy": v / 2}
		}
	}
	rows[0].Best = map[string]float64{"test_accuracy": 0.99}
	var b bytes.Buffer
	if err := reportOf(&b, &spec.Spec{Space: &spec.Space{}, Objective: accuracy}, rows, ReportOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, last, _ := strings.Cut(b.String(), "best trial: 4 "); !strings.Contains(last, "over seeds: ") || !strings.HasPrefix(last, "(test_accuracy 0.9 ") {
		t.Errorf("the best trial must be of the configuration with the best mean, which has 4 heads:\n%s", &b)
	}
}

// Seeds that change no digit of the results are told.
func TestReportOfSeedsWithoutEffect(t *testing.T) {
	rows := repeatRows()
	for _, used := range []bool{true, false} {
		var b bytes.Buffer
		if err := reportOf(&b, &spec.Spec{Space: &spec.Space{}, Objective: accuracy}, rows, ReportOptions{}); err != nil {
			t.Fatal(err)
		}
		if told := strings.Count(b.String(), "All seeds gave identical results"); told != 0 && used || told != 1 && !used {
			t.Errorf("the seeds have an effect: %t. The report says\n%s", used, &b)
		}
		for i := range rows {
			rows[i].Best = map[string]float64{"test_accuracy": 0.1 * float64(1+i/3)}
		}
	}
}

func TestMeansOverSeeds(t *testing.T) {
	configurations := func(rows []results.Row) []*Configuration {
		found, err := ConcludeDataset(datasetFor(&spec.Spec{Space: &spec.Space{}, Objective: accuracy}, rows), "")
		if err != nil {
			t.Fatal(err)
		}
		return found.Configurations
	}
	found := configurations(repeatRows())
	if len(found) != 2 {
		t.Fatalf("%d settings, want 2", len(found))
	}
	for i, want := range []struct {
		name, of string
		mean, ci float64 // the interval is t(0.9875, 3) × sqrt(0.025/3/3); a mean without a diverged seed has none
	}{{"heads 2", "3", 0.6, 0.2201227140125175}, {"heads 4", "2 of 3", 0.85, math.NaN()}} {
		s := found[i]
		if s.Name != want.name || s.TrialCountText() != want.of {
			t.Errorf("setting %d is %s with %s trials, want %s with %s", i, s.Name, s.TrialCountText(), want.name, want.of)
		}
		expect(t, "the mean", s.Mean, want.mean)
		expect(t, "its interval", s.CI, want.ci)
	}
	// Seeds that are another dimension of a grid, with every point once, are no repeats.
	for _, rows := range [][]results.Row{repeatRows()[:1], sampleRows()} {
		if slices.ContainsFunc(configurations(rows), func(s *Configuration) bool { return len(s.Trials) > 1 }) {
			t.Errorf("%d trials have repeats", len(rows))
		}
	}
}

func TestLimitedReport(t *testing.T) {
	report := func(source results.Source) string {
		d := results.NewDataset(source, start0)
		rows, err := d.Rows()
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := Report(&out, d, rows, ReportOptions{}); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	for _, c := range []struct {
		source results.Source
		want   []string
	}{
		{limitedSweep(t, underTen, 3, 12, math.NaN(), 30), []string{
			"3 of 4 finished trials violate a metric constraint: latency <= 10 (2), latency is missing (1)\n", "12  latency <= 10",
			"\nno configuration meets the metric constraints in all of its trials. The closest: 1 (", // trial 0 is its other seed
		}},
		{limitedSweep(t, underTen, 30, 12, math.NaN()), []string{"\nno trial meets the metric constraints. The closest: 1 (", "acc 0.1 at step 0, violates latency <= 10)\n"}},
		{limitedSweep(t, underTen, math.NaN()), []string{"1 of 1 finished trials violates a metric constraint: latency is missing (1)\n", "\nno trial is the best: none meets the metric constraints\n"}},
		{limitedSweep(t, "repeat: 2\n"+underTen, 3, 4, 12, 13), []string{"infeasible", "over seeds: acc 0.05"}},
	} {
		got := report(c.source)
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("no %q in\n%s", want, got)
			}
		}
	}
}

func TestBestTrialOfEachDatasetHasItsStep(t *testing.T) {
	s := newSettlingSweep(t, "method: grid\nparameters: {x: {values: [1, 2]}, dataset: {values: [a, b]}}").
		run(func(p sweeps.Params) float64 { return numberOf(p, "x") })
	withSteps := slices.Clone(s.rows)
	for i := range withSteps {
		withSteps[i].BestStep = map[string]int64{"loss": 7}
	}
	var b bytes.Buffer
	lines, _ := Conclude(s.file, s.rows).bestTrialLinesAndNotes(&b, results.NewDataset(results.Source{File: s.file}, start0), withSteps, results.Summary{Total: len(withSteps)}, false)
	b.WriteString(FormatLines(lines))
	if strings.Count(b.String(), "loss 1 at step 7") != 2 {
		t.Errorf("want the step of both best trials:\n%s", &b)
	}
}
