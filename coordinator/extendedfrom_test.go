package coordinator

import (
	"testing"

	"swath/sweeps"
)

// Trials that a released version extended have its wording in their records.
func TestExtendedFromReadsBothWordings(t *testing.T) {
	for _, why := range []string{
		"it continues training trial 7 with epochs=4, from the checkpoint of step 20",
		"it trains trial 7 on with epochs=4, from the checkpoint of step 20",
	} {
		if parent, step, ok := extendedFrom(&sweeps.Trial{Why: why}); parent != 7 || step != 20 || !ok {
			t.Errorf("%s: got trial %d, step %d, %t", why, parent, step, ok)
		}
	}
}
