package importer

import (
	"fmt"
	"strings"
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestExportKeepsItsCountingRule(t *testing.T) {
	t.Parallel()
	series := "trial,index,metric,step,value,time\n"
	for index, curve := range [][]float64{{8, 1, 2, 4}, {6, 2, 4}, {9, 5}} {
		for step, v := range curve {
			series += fmt.Sprintf("t%d,%d,loss,%d,%v,2026-03-01T12:00:00.000Z\n", index, index, step, v)
		}
	}
	for _, c := range []struct {
		first, second string // the last and the best value of the two finished trials
		want          sweeps.Aggregation
		warns         bool
	}{
		{"4,1", "4,2", sweeps.Aggregation{}, false},
		{"4,4", "4,4", sweeps.Aggregation{Last: 1}, false},
		{"3,3", "3,3", sweeps.Aggregation{Last: 2}, false},
		{"3.75,3.75", "4,4", sweeps.Aggregation{Last: sweeps.AllValues}, false},
		{"7,7", "4,2", sweeps.Aggregation{}, true},
	} {
		// The rule has not yet been applied to the running trial.
		trials := "trial,index,state,lr,loss,best.loss,attempts\nt0,0,finished,1," + c.first + ",1\nt1,1,finished,2," + c.second + ",1\nt2,2,running,3,5,5,1\n"
		found, err := Options{}.Read(writeDir(t, map[string]string{"trials.csv": trials, "series.csv": series}), nil)
		if err != nil {
			t.Fatal(err)
		}
		file, _, err := spec.Read(found.Source, "imported.yaml")
		if err != nil {
			t.Fatalf("%v in\n%s", err, found.Source)
		}
		warns := strings.Contains(strings.Join(found.Notes, "\n"), "differ from its curves")
		if got := file.Aggregation("loss"); got != c.want || warns != c.warns {
			t.Errorf("results %s and %s: the %s counts, with the warnings %q; want the %s", c.first, c.second, got, found.Notes, c.want)
		}
	}
}

func TestOnlyTheMatchingWindowOfALongCurveIsTried(t *testing.T) {
	t.Parallel()
	r := exportedResult{curve: make([]sweeps.Point, 100_000)}
	for i := range r.curve {
		r.curve[i] = sweeps.Point{Step: int64(i), Value: 1 / float64(i+1)}
	}
	want := sweeps.Aggregation{Last: 60_000}
	r.last = want.Apply(sweeps.Summary{}.Add(r.curve[len(r.curve)-1]), r.curve).Last
	excluded := make([]bool, len(r.curve)+1)
	r.markMismatchedWindowSizes(excluded)
	for n := 1; n < len(excluded); n++ {
		if excluded[n] == (n == want.Last) {
			t.Fatalf("the window of %d values: excluded is %t", n, excluded[n])
		}
	}
	if got, ok := inferResultRule([]exportedResult{r}); !ok || got != want {
		t.Errorf("the %s counts (found: %t), want the %s", got, ok, want)
	}
}
