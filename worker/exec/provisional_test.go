package exec

import (
	"strings"
	"testing"

	"swath/scrape"
	"swath/sweeps"
)

func TestReplacedReadingsStopNoTrial(t *testing.T) {
	const training = "loss: 0.9\nloss: 0.8\n"
	read := func(printed string) Position {
		_, sources, err := scrape.ReadAll([]scrape.Rule{{Name: "loss"}}, strings.NewReader(printed), strings.NewReader(""))
		if err != nil {
			t.Fatal(err)
		}
		return Position{Sources: sources}
	}
	var r ProvisionalReadings
	check := func(when string, sweep sweeps.SweepID, printed string, want bool) {
		t.Helper()
		points := []sweeps.Point{{Metric: "loss"}, {Metric: "lr"}}
		if r.Mark(sweep, "loss", read(printed), points); points[0].Partial != want || points[1].Partial {
			t.Errorf("%s: the points are %+v, want the loss partial: %v", when, points, want)
		}
	}
	check("at first", "s", training, false)
	check("with a final test", "s", training+"test loss: 0.7\n", false)
	check("after a final test", "s", training, false)
	check("with a validation curve", "s", training+"val loss: 0.7\nval loss: 0.6\n", false)
	check("after a validation curve", "s", training, true)
	check("in another sweep", "other", training, false)
	r.Finished("s", "loss", read(training))
	check("after a trial ended without a validation", "s", training, false)
}
