package storetest

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"swath/coordinator"
	"swath/coordinator/dispatch"
)

// testCordonedWorkers verifies that a cordoned worker stays cordoned until it is admitted again.
func testCordonedWorkers(t *testing.T, s coordinator.Store) {
	expect := func(when string, want ...dispatch.Cordon) {
		t.Helper()
		got, err := s.CordonedWorkers()
		if err != nil {
			t.Fatalf("cordoned: %v", err)
		}
		if d := cmp.Diff(want, got, sameRecord); d != "" {
			t.Errorf("%s (-want +got):\n%s", when, d)
		}
	}
	set := func(list ...dispatch.Cordon) {
		t.Helper()
		if err := s.Commit(dispatch.Changes{Cordons: list}); err != nil {
			t.Fatalf("commit: %v", err)
		}
	}
	expect("at first")
	a := dispatch.Cordon{Worker: "a", Name: "box", Reason: "drained by a user"}
	b := dispatch.Cordon{Worker: "b", Name: "box", Reason: "5 trials in a row failed on it", Blamed: true, Lost: time.Unix(1_700_000_000, 0).UTC()}
	set(b, a)
	expect("both", a, b)
	b.Reason = "drained by a user"
	set(b)
	expect("for another reason", a, b)
	set(dispatch.Cordon{Worker: "a"}, dispatch.Cordon{Worker: "never seen"})
	expect("one", b)
}
