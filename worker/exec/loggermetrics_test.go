package exec_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
	"swath/worker/exec"
)

// The choice between a logger and the printed output does not depend on which of them is read first.
func TestLoggerOrPrint(t *testing.T) {
	curve := []float64{0.7012, 0.9534, 0.6049}
	for _, tc := range []struct {
		name     string
		rule     sweeps.MetricRule
		recorded string
		printed  []string
		want     []float64
	}{
		{"a bar at the end", sweeps.MetricRule{Name: "val/acc"}, "val/acc", []string{"Epoch 2/2 ━━━ 10/10 val/acc: 0.605"}, curve},
		{"a summary, twice", sweeps.MetricRule{Name: "acc"}, "acc", []string{"acc=0.605", "acc=0.605"}, curve},
		{"a rounded curve", sweeps.MetricRule{Name: "acc"}, "acc", []string{"acc: 0.70", "acc: 0.95", "acc: 0.60"}, curve},
		{"some evaluations", sweeps.MetricRule{Name: "val_acc"}, "val_acc", []string{"val_acc: 0.95", "val_acc: 0.60"}, curve},
		{"a similar name, and its last value", sweeps.MetricRule{Name: "val_acc"}, "val/acc", []string{"val_acc: 0.605"}, curve},
		{"a similar name, and another value", sweeps.MetricRule{Name: "val_acc"}, "val/acc", []string{"val_acc: 0.3"}, []float64{0.3}},
		{"batches are logged, and epochs printed", sweeps.MetricRule{Name: "loss"}, "loss", []string{"loss: 0.83", "loss: 0.65"}, []float64{0.83, 0.65}},
		{"the validation is printed", sweeps.MetricRule{Name: "loss"}, "loss", []string{"val loss: 0.83"}, []float64{0.83}},
		{"percent", sweeps.MetricRule{Name: "val_acc"}, "val_acc", []string{"val_acc: 70.1", "val_acc: 95.3"}, []float64{70.1, 95.3}},
		{"a pattern", sweeps.MetricRule{Name: "acc", Pattern: `result (\S+)`}, "acc", []string{"result 0.605"}, []float64{0.605}},
		{"the last value", sweeps.MetricRule{Name: "acc", Last: true}, "acc", []string{"acc: 0.70", "acc: 0.60"}, []float64{0.6}},
	} {
		for _, order := range []string{"lllppp", "ppplll", "lplplp", "plplpl", "pllppl"} {
			dir, rules := t.TempDir(), []sweeps.MetricRule{tc.rule}
			var at exec.Position
			var got []float64
			for i, source := range order {
				if n := strings.Count(order[:i], string(source)); source == 'l' {
					appendTo(t, exec.ReportFile(dir), fmt.Sprintf(`{"logged":{%q:%v},"step":%d}`+"\n", tc.recorded, curve[n], 10*n))
				} else if n < len(tc.printed) {
					appendTo(t, filepath.Join(dir, "stdout"), tc.printed[n]+"\n")
				}
				b := mustRead(t, openTail(t, dir, rules, at), 100)
				again, err := exec.Follow(dir, rules).Reread(at, b.Next)
				if diff := cmp.Diff(b.Points, again.Points, ignoreTime); err != nil || diff != "" {
					t.Errorf("%s, %s: error %v, read again (-first +again):\n%s", tc.name, order, err, diff)
				}
				at = b.Next
				for _, p := range b.Points {
					if p.Metric != tc.rule.Name {
						continue
					}
					if p.Anew {
						got = nil
					}
					got = append(got, p.Value)
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("%s, %s: values (-want +got):\n%s", tc.name, order, diff)
			}
		}
	}
}

// A resumed attempt inherits a print from before the logger had a curve.
func TestLoggerWinsAfterResumption(t *testing.T) {
	dir := t.TempDir()
	appendTo(t, exec.ReportFile(dir), `{"logged":{"val_acc":0.512},"step":9}
{"printed":{"val_acc":0.51},"step":0}
{"logged":{"val_acc":0.634},"step":19}
`)
	appendTo(t, filepath.Join(dir, "stdout"), "val_acc=0.63\n")
	got := mustRead(t, openTail(t, dir, []sweeps.MetricRule{{Name: "val_acc"}}, exec.Position{}), 100).Points
	want := []sweeps.Point{{Metric: "val_acc", Step: 9, Value: 0.512, Anew: true}, {Metric: "val_acc", Step: 19, Value: 0.634}}
	if diff := cmp.Diff(want, got[max(0, len(got)-2):], ignoreTime); diff != "" {
		t.Errorf("last points (-want +got):\n%s", diff)
	}
}
