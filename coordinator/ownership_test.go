package coordinator_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator"
	"swath/sweeps"
)

func TestOnlyTheOwnerChangesASweep(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 1, "")
		_, _, err := w.Edit(w.Context(), "s", sweeps.Edit{By: "anna"})
		must(w.T, err)
		for _, c := range []struct {
			user string
			want error
		}{{"ben", sweeps.ErrNotOwner}, {"anna", nil}} {
			ctx := coordinator.WithConfirmation(coordinator.WithUser(w.Context(), c.user, sweeps.RoleAdmin))
			_, cancelErr := w.Cancel(ctx, "s")
			synctest.Wait()
			if _, err := w.Clean(ctx, "s", sweeps.CleanRequest{Checkpoints: true}); !errors.Is(cancelErr, c.want) || !errors.Is(err, c.want) {
				w.Errorf("%s: cancel gives %v and clean %v, want %v", c.user, cancelErr, err, c.want)
			}
		}
	})
}

func TestAuditLogOutlivesItsSweep(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 1, "")
		w.finish("s", 1)
		_, err := w.Remove(w.Context(), "s")
		must(w.T, err)
		w.submit("t", 1, "")
		must(w.T, w.RecordAuditEntry(w.Context(), "note", "", "x"+strings.Repeat("é", 500)))
		for name, want := range map[string]int{"name-s": 2, "t": 1, "": 4} {
			if list, err := w.AuditLog(name, 0); err != nil || len(list) != want {
				w.Errorf("the log of %q has %+v, %v; want %d entries", name, list, err, want)
			}
		}
		if list, err := w.AuditLog("", 1); err != nil || !strings.HasSuffix(list[0].Detail, "é…") {
			w.Errorf("a long entry is %+v, %v", list, err)
		}
		if _, err := w.AuditLog("unknown", 0); !errors.Is(err, sweeps.ErrNotFound) {
			w.Errorf("the log of an unknown sweep: %v", err)
		}
	})
}
