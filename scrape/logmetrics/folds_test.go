package logmetrics_test

import (
	"slices"
	"strings"
	"testing"

	"swath/scrape/logmetrics"
	"swath/sweeps"
)

// Early stopping must learn where a fold begins, even if the recorded steps keep counting.
func TestEpochThatGoesBack(t *testing.T) {
	for _, epochs := range [][]string{{"Epoch 1/2", "Epoch 2/2"}, {"Epoch 0", "Epoch 1"}, {"epoch=1", "epoch=2"}} {
		fold := epochs[0] + " val_acc=0.5\n" + epochs[1] + " val_acc=0.6\n"
		points, _, _, err := logmetrics.Parse([]sweeps.MetricRule{{Name: "val_acc"}}, strings.NewReader(strings.Repeat(fold, 3)), strings.NewReader(""))
		var starts []int
		for i, p := range points {
			if p.Rewound || i > 0 && p.Step < points[i-1].Step {
				starts = append(starts, i)
			}
		}
		if err != nil || !slices.Equal(starts, []int{2, 4}) {
			t.Errorf("%q: new curves begin at %v of %+v, %v", epochs, starts, points, err)
		}
	}
}
