package app

import "testing"

func TestEndingAStreamKeepsPendingWarnings(t *testing.T) {
	var a App
	a.warnings.pending = make([]Message, 1)
	a.StreamWarnings(nil)
	if left := a.takeWarnings(); len(left) != 1 {
		t.Errorf("%d warnings are left, want 1", len(left))
	}
}
