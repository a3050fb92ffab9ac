package scrape_test

import (
	"testing"

	"swath/scrape"
)

// Only units that programs print with several prefixes are compared between trials. Behind a number may stand any other word.
func TestMeasures(t *testing.T) {
	for printed, want := range map[string]string{
		"loss: 350 ms\n": "ms", "loss: 1.2 s\n": "s", "loss: 5 MiB/s\n": "MiB/s", "loss: 85%\n": "%", "loss: 3 GFLOPS\n": "GFLOPS",
		"loss: 0.5\n": scrape.NoUnit, "loss: 0.5 mAP: 0.3\n": scrape.NoUnit, "loss: 0.5 saved\n": scrape.NoUnit, "nothing\n": "",
	} {
		if _, _, from := values(t, "loss", printed); from.ScalableUnit() != want {
			t.Errorf("%q: the unit is %q, not %q", printed, from.ScalableUnit(), want)
		}
	}
}
