package sweeps

import "testing"

func TestAHiddenInputWaitsForTwoTrialsOrTheEnd(t *testing.T) {
	t.Parallel()
	s := &Sweep{State: SweepRunning, Warnings: Warnings{{Kind: WarnHiddenInput}}}
	s.Counts.Finished = 1
	if s.RecordedWarnings().Has(WarnHiddenInput) {
		t.Error("one trial of a running sweep gives the warning")
	}
	s.Counts.Finished = 2
	if !s.RecordedWarnings().Has(WarnHiddenInput) {
		t.Error("two trials give no warning")
	}
	s.Counts.Finished, s.State = 1, SweepFinished
	if !s.RecordedWarnings().Has(WarnHiddenInput) {
		t.Error("a sweep that has ended after one trial has no warning")
	}
}
