package protocol

import (
	"encoding/json"
	"testing"
)

func TestARecordKeepsItsEpochBesideItsStep(t *testing.T) {
	for line, want := range map[string]float64{
		`{"step": 1200, "epoch": 3, "loss": 0.5}`:                                   4,
		`{"epoch": 3, "loss": 0.5}`:                                                 0,
		string(AppendPrinted(nil, Point{Metric: "loss", Step: 1200, LineEpoch: 4})): 4,
	} {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal([]byte(line), &fields); err != nil {
			t.Fatal(err)
		}
		if got := lineEpochOf(fields, fields["printed"] != nil); got != want {
			t.Errorf("%s has the line epoch %v, want %v", line, got, want)
		}
	}
}
