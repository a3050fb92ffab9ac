package storetest

import (
	"fmt"
	"testing"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// testAuditLog verifies that the latest audit log entries are kept, in order.
func testAuditLog(t *testing.T, s coordinator.Store) {
	all := func(sweeps.AuditEntry) bool { return true }
	if list, err := s.AuditLog(all, 0); err != nil || len(list) > 0 {
		t.Fatalf("at first: %v, %v", list, err)
	}
	first := sweeps.AuditEntry{At: baseTime, By: "anna", Command: "pause", Sweep: "s1", Target: "lr", Detail: "d"}
	commit := func(list ...sweeps.AuditEntry) {
		t.Helper()
		if err := s.Commit(dispatch.Changes{Audit: list}); err != nil {
			t.Fatal(err)
		}
	}
	commit(first)
	if list, err := s.AuditLog(all, 0); err != nil || len(list) != 1 || !list[0].At.Equal(baseTime) || list[0].By+list[0].Command+string(list[0].Sweep)+list[0].Target+list[0].Detail != "annapauses1lrd" {
		t.Errorf("recorded is %+v, %v", list, err)
	}
	many := make([]sweeps.AuditEntry, coordinator.MaxAuditEntries)
	for i := range many {
		many[i] = sweeps.AuditEntry{At: baseTime, Command: "cancel", Sweep: sweeps.SweepID(fmt.Sprint("s", i%2)), Detail: fmt.Sprint(i)}
	}
	commit(many...)
	list, err := s.AuditLog(all, 0)
	if err != nil || len(list) != coordinator.MaxAuditEntries || list[0].Detail != fmt.Sprint(len(many)-1) || list[len(list)-1].Detail != "0" {
		t.Errorf("%d entries are kept, from %+v on, %v", len(list), list[0], err)
	}
	if list, err := s.AuditLog(func(a sweeps.AuditEntry) bool { return a.Sweep == "s0" }, 2); err != nil || len(list) != 2 || list[1].Detail != fmt.Sprint(len(many)-4) {
		t.Errorf("the last two of a sweep are %+v, %v", list, err)
	}
}
