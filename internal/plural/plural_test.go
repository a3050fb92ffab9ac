package plural_test

import (
	"testing"

	"swath/internal/plural"
)

func TestOnlyOneIsSingular(t *testing.T) {
	for n, want := range []string{"0 fresh seeds", "1 fresh seed", "2 fresh seeds"} {
		if got := plural.Count(n, "fresh seed"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
