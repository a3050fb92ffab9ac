package worker

import (
	"strings"
	"testing"

	"swath/scrape"
	"swath/sweeps"
)

func TestReplacedReadingsStopNoTrial(t *testing.T) {
	const training = "loss: 0.9\nloss: 0.8\n"
	of := sweepMetric{"s", "loss"}
	source := func(printed string) scrape.Source {
		_, sources, err := scrape.ReadAll([]scrape.Rule{{Name: of.metric}}, strings.NewReader(printed), strings.NewReader(""))
		if err != nil {
			t.Fatal(err)
		}
		return sources[of.metric]
	}
	var r provisionalReadings
	check := func(when string, of sweepMetric, printed string, want bool) {
		t.Helper()
		points := []sweeps.Point{{Metric: "loss"}, {Metric: "lr"}}
		if r.mark(of, source(printed), points); points[0].Partial != want || points[1].Partial {
			t.Errorf("%s: the points are %+v, want the loss partial: %v", when, points, want)
		}
	}
	check("at first", of, training, false)
	check("with a final test", of, training+"test loss: 0.7\n", false)
	check("after a final test", of, training, false)
	check("with a validation curve", of, training+"val loss: 0.7\nval loss: 0.6\n", false)
	check("after a validation curve", of, training, true)
	check("in another sweep", sweepMetric{"other", "loss"}, training, false)
	r.finished(of, source(training))
	check("after a trial ended without a validation", of, training, false)
}
