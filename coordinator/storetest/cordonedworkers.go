package storetest

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator"
	"swath/coordinator/dispatch"
)

// testCordonedWorkers verifies that a cordoned worker stays cordoned until it is admitted again.
func testCordonedWorkers(t *testing.T, s coordinator.Store) {
	expect := func(when string, want ...dispatch.Cordoned) {
		t.Helper()
		got, err := s.Cordoned()
		if err != nil {
			t.Fatalf("cordoned: %v", err)
		}
		if d := cmp.Diff(want, got, sameRecord); d != "" {
			t.Errorf("%s (-want +got):\n%s", when, d)
		}
	}
	set := func(list ...dispatch.Cordoned) {
		t.Helper()
		if err := s.Commit(dispatch.Changes{Cordoned: list}); err != nil {
			t.Fatalf("commit: %v", err)
		}
	}
	expect("at first")
	a := dispatch.Cordoned{Worker: "a", Name: "box", Why: "drained by a user"}
	b := dispatch.Cordoned{Worker: "b", Name: "box", Why: "5 trials in a row failed on it", Blamed: true}
	set(b, a)
	expect("both", a, b)
	b.Why = "drained by a user"
	set(b)
	expect("for another reason", a, b)
	set(dispatch.Cordoned{Worker: "a"}, dispatch.Cordoned{Worker: "never seen"})
	expect("one", b)
}
