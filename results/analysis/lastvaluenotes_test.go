package analysis

import (
	"slices"
	"strings"
	"testing"

	"swath/results"
)

func TestLastValueNotesOfPartsAreNoMainNotes(t *testing.T) {
	for prefix, affected := range map[string][]string{"For ": {"a"}, "By last value": {"a", "b"}} {
		var rows []results.Row
		for _, dataset := range []string{"a", "b"} {
			leader := finishedRow(0.9, "x", int64(1), "dataset", dataset)
			if slices.Contains(affected, dataset) {
				leader.Metrics = map[string]float64{"acc": 0.3}
			}
			rows = append(rows, leader, finishedRow(0.8, "x", int64(2), "dataset", dataset))
		}
		c := conclusionOf(t, "method: grid\nparameters: {x: {values: [1, 2]}, dataset: {values: [a, b], role: separate}}\n", rows)
		notes := c.LastValueWinnerNotes()
		if len(notes) != 1 || !strings.HasPrefix(notes[0], prefix) {
			t.Fatalf("got %q, want one note that starts with %q", notes, prefix)
		}
		if slices.Contains(c.MainNotes(), notes[0]) {
			t.Errorf("the main notes should omit %q", notes[0])
		}
	}
}
