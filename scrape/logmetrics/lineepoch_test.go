package logmetrics

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/sweeps"
)

func TestALineKeepsItsEpochBesideItsStep(t *testing.T) {
	for line, want := range map[string]sweeps.Point{
		"epoch=3 step=1200 loss=0.5":         {Step: 1200, LineEpoch: 4},
		"Epoch 0, step: 50, loss: 0.5":       {Step: 50, LineEpoch: 1},
		"step=1200 epoch=2.5 loss=0.5":       {Step: 1200, LineEpoch: 3.5},
		"epoch=3 loss=0.5":                   {Step: 3},
		"step=1200 time/epoch: 12 loss=0.5":  {Step: 1200},
		"step=1200 best epoch: 2 loss = 0.5": {Step: 1200},
	} {
		points, _, _, err := Parse([]sweeps.MetricRule{{Name: "loss"}}, strings.NewReader(line+"\n"), strings.NewReader(""))
		if err != nil || len(points) != 1 {
			t.Fatalf("%q has the points %+v (%v), want one", line, points, err)
		}
		got := sweeps.Point{Step: points[0].Step, LineEpoch: points[0].LineEpoch, HasEpoch: points[0].HasEpoch}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q (-want +got):\n%s", line, diff)
		}
	}
}
