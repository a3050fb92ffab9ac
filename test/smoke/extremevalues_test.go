package smoke_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"swath/test/harness"
)

// The range of the metric and of a parameter exceeds the largest float.
func TestPlotsAndReportOfExtremeValues(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", `name: s
command: [sh, -c, 'echo "step=1 loss=1"; echo "step=2 loss=$1"; echo "step=3 loss=$1"', sh, "${x}"]
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [-1.7e+308, -1.0e+308, 1.0e+308, 1.7976931348623157e+308]}
  y: {values: [1, 2]}
`)
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0)
	for _, args := range [][]string{{"s"}, {"s/best"}, {"s", "--x", "x"}, {"s", "--x", "y"}, {"s", "heatmap"}, {"s", "histogram"}} {
		harness.RunInProcess(t, append([]string{"plot", "--home", home}, args...)...).Want(t, 0).WantStdout(t, "e308")
	}
	harness.RunInProcess(t, "report", "s", "--home", home, "-o", filepath.Join(dir, "report.md")).Want(t, 0)
	figures, err := filepath.Glob(filepath.Join(dir, "*", "*.svg"))
	if err != nil || len(figures) == 0 {
		t.Fatalf("the report has no figures: %v", err)
	}
	for _, figure := range figures {
		svg, err := os.ReadFile(figure)
		if bad := regexp.MustCompile(`NaN|Inf\b`).Find(svg); err != nil || bad != nil {
			t.Errorf("%s contains %q: %v", filepath.Base(figure), bad, err)
		}
	}
}
