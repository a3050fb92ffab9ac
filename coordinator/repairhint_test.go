package coordinator

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestRepairHintQuotesForTheShell(t *testing.T) {
	sw := &sweeps.Sweep{Name: "2d", File: "it's here.yaml"}
	for byParameters, want := range map[bool]string{true: `swath run 'it'\''s here.yaml' --name 2d-fixed`, false: "swath rerun 2d/0 --fresh"} {
		if got := repairHint(sw, []*sweeps.Trial{{State: sweeps.TrialFinished}}, true, byParameters); !strings.Contains(got, want) {
			t.Errorf("got %q, want the command %q", got, want)
		}
	}
}
