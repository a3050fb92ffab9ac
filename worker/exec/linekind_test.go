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
	var counted sweeps.CountedLines
	check := func(when, printed string, want bool) {
		t.Helper()
		kind := read(printed).Kind("loss")
		if counted = counted.UpdatedBy(kind); counted.Excludes(kind) != want {
			t.Errorf("%s: with %+v, the kind %+v should be excluded: %v", when, counted, kind, want)
		}
	}
	check("at first", training, false)
	check("with a final test", training+"test loss: 0.7\n", false)
	check("after a final test", training, false)
	check("with a validation curve", training+"val loss: 0.7\nval loss: 0.6\n", false)
	check("after a validation curve", training, true)
	counted = counted.UpdatedBy(sweeps.LineKind{Reported: true})
	check("after a report", training+"val loss: 0.7\nval loss: 0.6\n", true)
}
