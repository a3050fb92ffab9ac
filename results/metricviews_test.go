package results

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// learning is a sweep whose trials report loss and epoch, two steps an epoch. Trial 2 stopped early, and
// trial 3 reported nothing.
func learning(t *testing.T, name string) Source {
	t.Helper()
	file, err := spec.Parse([]byte("program: x\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {lr: {values: [1, 2, 3, 4]}}"), name+".yaml")
	if err != nil {
		t.Fatal(err)
	}
	points := make([][]sweeps.Point, 4)
	var b columns.Builder
	for i := range 4 {
		trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: "t", State: sweeps.TrialFinished, Params: sweeps.Params{"lr": int64(i + 1)}, Metrics: map[string]sweeps.Summary{}}
		for step := range int64([]int{6, 6, 3, 0}[i]) {
			for metric, v := range map[string]float64{"loss": float64(10*(i+1)) / float64(step+1), "epoch": float64(step / 2)} {
				p := sweeps.Point{Metric: metric, Step: step, Value: v}
				points[i] = append(points[i], p)
				trial.Metrics[metric] = trial.Metrics[metric].Add(p)
			}
		}
		b.Add(trial)
	}
	batch, err := columns.OpenBytes(b.Batch())
	if err != nil {
		t.Fatal(err)
	}
	return Source{Name: name, File: file, Batches: []*columns.Batch{batch}, Points: func(index int64, metric string, fn func(sweeps.Point) bool) error {
		for _, p := range points[index] {
			if p.Metric == metric && !fn(p) {
				break
			}
		}
		return nil
	}}
}

// print answers a question as csv, in the two halves that coordinator and command line do.
func (q Question) print(t *testing.T, show string, sources ...Source) []string {
	t.Helper()
	s, err := q.SelectFrom(sources, start0)
	if err != nil {
		return []string{err.Error()}
	}
	fields := FieldsFromNames(s.Fields.TrialNames(), s.objectives)
	list, err := ColumnsFor(CSV, show, fields, s.Objective)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	err = s.Gather(show, func(encoded []byte) error {
		b, err := columns.OpenBytes(encoded)
		if err != nil {
			return err
		}
		return EachRow(ObjectivesOf(filesOf(sources)...), b, start0, func(at Cursor) bool {
			line := ""
			for _, c := range list {
				line += c.Text(at) + " "
			}
			lines = append(lines, line[:len(line)-1])
			return true
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return lines
}

func TestValuesOfAMetric(t *testing.T) {
	source := learning(t, "s")
	for _, c := range []struct {
		Question
		show string
		want []string
	}{
		{Question{Sort: "index"}, "index,loss.at(1),loss.at(5),loss.at(1.5)", []string{"0 5 1.6666666666666667 5", "1 10 3.3333333333333335 10", "2 15  15", "3   "}},
		{Question{Sort: "index"}, "loss.at(1, epoch),metrics[\"loss\"].mean,loss.min_step,loss.points", []string{"2.5 4.083333333333333 5 6", "5 8.166666666666666 5 6", "10 18.333333333333332 2 3", "   "}},
		{Question{Sort: "index"}, "loss.curve,metrics[\"epoch\"].curve,lr", []string{"█▄▂▂▁▁ ▁▁▅▅██ 1", "█▄▂▂▁▁ ▁▁▅▅██ 2", "█▃▁ ▁▁█ 3", "  4"}},
		{Question{Sort: "index", Limit: 1}, "*,loss.curve", []string{"t 0 finished 1 1.6666666666666667 2 1.6666666666666667 0  0   █▄▂▂▁▁"}},
		{Question{Sort: "-loss.at(1),lr"}, "lr", []string{"3", "2", "1", "4"}},
		{Question{Sort: "-(loss.at(1) + lr)"}, `loss.at(1) / lr,lr > 2 ? index : loss.at(1),max(lr, 2) * 2`, []string{"5 2 6", "5 10 4", "5 5 4", " 3 8"}},
		{Question{Where: "loss.at(1) > 5 and lr < 9"}, "lr", []string{"2", "3"}},
		{Question{Where: "loss.at(0, epoch) + loss.max > 25"}, "lr", []string{"2", "3"}},
		{Question{Where: "loss.at(lr) > 5"}, "lr", []string{`--where: filter "loss.at(lr) > 5": column 1: loss.at(lr) needs a step, as in loss.at(5), or the value of another metric, as in loss.at(5, epoch)`}},
		{Question{Where: "loss.least > 5"}, "lr", []string{`--where: filter "loss.least > 5": column 1: the metric loss has no least: it has ` + viewNames}},
		{Question{Pareto: "loss,-lr"}, "lr", []string{"1", "2", "3"}},
		{Question{Pareto: "loss.at(1),loss.max"}, "lr", []string{"1"}},
		{Question{Pareto: Goals}, "lr", []string{"--pareto: fewer than two metrics have a goal in the sweep file\nhint: specify the columns to compare, as in --pareto=loss,duration_s"}},
	} {
		if got := c.print(t, c.show, source); !slices.Equal(got, c.want) {
			t.Errorf("%+v, columns %s:\n%q, want\n%q", c.Question, c.show, got, c.want)
		}
	}
	s, err := Question{GroupBy: "state", Agg: "mean(loss.at(1)), max(loss.mean), count(loss.at(1, epoch))"}.SelectFrom([]Source{source}, start0)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(s.Groups.Aggregates, s.Groups.Groups[0].Aggregates); got != "[mean(loss.at(1)) max(loss.mean) count(loss.at(1, epoch))] [10 18.333333333333332 3]" {
		t.Errorf("the groups are %s", got)
	}
}

func TestSeveralSweeps(t *testing.T) {
	a, b := learning(t, "a"), learning(t, "b")
	for _, c := range []struct {
		Question
		show string
		want []string
	}{
		{Question{Limit: 3}, "sweep,lr", []string{"a 1", "b 1", "a 2"}},
		{Question{Where: `sweep == "b" and lr > 1`, Sort: "index"}, "sweep,lr,loss.at(1)", []string{"b 2 10", "b 3 15", "b 4 "}},
	} {
		if got := c.print(t, c.show, a, b); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %q, want %q", c.Question, got, c.want)
		}
	}
	s, err := Question{GroupBy: "lr,sweep", Agg: "min(loss)", Sort: "lr"}.SelectFrom([]Source{a, b}, start0)
	if err != nil {
		t.Fatal(err)
	}
	pivot, err := Pivot(s.Groups, "sweep", Table)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(pivot.By, pivot.Aggregates, len(pivot.Groups), pivot.Groups[0]); got != "[lr] [sweep=a sweep=b] 4 {map[lr:1] [1.6666666666666667 1.6666666666666667]}" {
		t.Errorf("the pivot is %s", got)
	}
	for _, g := range []string{"lr,sweep", "sweep,lr"} {
		if by := GroupByWithPivot(g, "sweep"); by != "lr,sweep" {
			t.Errorf("%s with the pivot sweep groups by %s", g, by)
		}
	}
	if _, err := (Question{Sort: "sweep"}).SelectFrom([]Source{a}, start0); err != nil {
		t.Errorf("a question about one sweep lacks the column sweep: %v", err)
	}
}

// TestValuesElsewhere: a metric at the step where another one was best, and what the machine did, which is in no summary.
func TestValuesElsewhere(t *testing.T) {
	file, err := spec.Parse([]byte("program: x\nmethod: grid\nmetric: {name: val, goal: minimize}\nmetrics: [{name: cost, goal: minimize}]\nparameters: {lr: {values: [1, 2, 3, 4]}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	nan := math.NaN()
	series := []map[string][]float64{
		{"val": {3, 1, 2}, "test": {0.5, 0.7, 0.9}, "cost": {9, 9, 5}, sweeps.UsageCPU: {1, 4, 1}},
		{"val": {3, 2, 1}, "test": {0.5, 0.6}, sweeps.UsageCPU: {nan, 2}},
		{"val": {nan, nan}, "test": {0.1, 0.1}},
		{"val": {1}},
	}
	var b columns.Builder
	for i, metrics := range series {
		trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: "t", State: sweeps.TrialFinished, Params: sweeps.Params{"lr": int64(i + 1)}, Metrics: map[string]sweeps.Summary{}}
		for name, values := range metrics {
			for step, v := range values {
				if !sweeps.IsUsage(name) {
					trial.Metrics[name] = trial.Metrics[name].Add(sweeps.Point{Step: int64(step), Value: v})
				}
			}
		}
		b.Add(trial)
	}
	batch, err := columns.OpenBytes(b.Batch())
	if err != nil {
		t.Fatal(err)
	}
	source := Source{Name: "s", File: file, Batches: []*columns.Batch{batch}, Points: func(index int64, metric string, fn func(sweeps.Point) bool) error {
		for step, v := range series[index][metric] {
			fn(sweeps.Point{Metric: metric, Step: int64(step), Value: v})
		}
		return nil
	}}
	data, err := NewDataset(source, start0).Data()
	if err != nil {
		t.Fatal(err)
	}
	atBest := map[string]string{}
	for _, c := range data {
		if c.Kind == OfAtBest {
			atBest[c.Name] = fmt.Sprint(c.Values)
		}
	}
	if fmt.Sprint(atBest) != "map[cost.at(best):[9 NaN NaN NaN] test.at(best):[0.7 0.6 NaN NaN]]" {
		t.Errorf("for the dashboard: %v", atBest)
	}
	for _, c := range []struct {
		Question
		show string
		want []string
	}{
		{Question{Sort: "index"}, "test.at(best),test.at(best.cost)", []string{"0.7 0.9", "0.6 ", " ", " "}},
		{Question{Where: "test.at(best) > 0.65"}, "index", []string{"0"}},
		{Question{Sort: "index"}, "system.cpu,system.cpu.max,system.cpu.last,system.cpu.at(1),system.cpu.curve", []string{"2 4 1 4 ▁█▁", "2 2 2 2 ", "    ", "    "}},
		{Question{Where: "system.cpu.max > 3"}, "index", []string{"0"}},
		{Question{Where: "system.cpu.least > 3"}, "", []string{`--where: filter "system.cpu.least > 3": column 1: system.cpu has no least: it has mean, min, max, last, curve and at(SECONDS)`}},
		{Question{Where: "system > 3"}, "", []string{`--where: filter "system > 3": column 1: unknown name "system"` + "\nhint: " + `the resource usage metrics are system.cpu, system.memory, system.gpu, system.gpu_memory, system.gpu_power, system.disk, system.machine_network, system.gpus, system.gpu_size`}},
		{Question{Where: "test.at(best.test) > 3"}, "", []string{`--where: filter "test.at(best.test) > 3": column 1: test.at(best.test): test has no best value, because the sweep specifies no goal for it (known: val, cost)`}},
	} {
		if got := c.print(t, c.show, source); !slices.Equal(got, c.want) {
			t.Errorf("%+v, columns %s:\n%q, want\n%q", c.Question, c.show, got, c.want)
		}
	}
}
