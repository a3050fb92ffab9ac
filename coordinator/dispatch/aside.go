package dispatch

import (
	"fmt"
	"slices"
	"time"

	"swath/internal/plural"
	"swath/sweeps"
)

// If requests vary, a trial that no worker could run would block the trials behind it. So it is set aside: it stays pending, and
// returns to its queue when a suitable worker appears. If no worker can appear, it fails.

// maxAside is after how many such trials the cursor stops. A search space may have no end.
const maxAside = 256

// mayWaitInOrder reports whether a trial may hold up the others until it starts. It also may while no trial of the sweep could run.
func (s *State) mayWaitInOrder(sw *sweep, t *sweeps.Trial) bool {
	if s.exceedsQuota(sw, sw.requested(t)) {
		return s.exceedsQuota(sw, sw.policy.Needs)
	}
	return s.fitsAnyWorker(sw, t) || s.indexed(sw, sw.policy.Needs).suited.first(func(w *worker) bool { return !sw.excludes(w) }) == nil
}

// fitsAnyWorker reports whether a worker could run a trial once its other trials have ended.
func (s *State) fitsAnyWorker(sw *sweep, t *sweeps.Trial) bool {
	declared, withFloor := sw.requested(t), sw.needsOf(t)
	fits := func(w *worker) bool {
		r := request{needs: withFloor, avoided: sw.avoided}
		if sw.ignoresFloor(t, w) {
			r.needs = declared
		}
		return !sw.excludes(w) && s.canRestore(t, w) && r.try(w).could
	}
	return len(sw.base.suited.fill(nil, sw.machines(), fits)) == sw.machines()
}

// skip sets aside a pending trial that cannot run, or fails it. invalid says why its request cannot be computed.
func (s *State) skip(now time.Time, sw *sweep, t *sweeps.Trial, invalid error) {
	switch {
	case invalid != nil:
		s.failPending(now, sw, t, invalid.Error())
	case s.cfg.Standalone && s.lacking(sw, t) != "":
		s.failPending(now, sw, t, s.lacking(sw, t)+"; hint: lower `resources` or add `constraints` in the sweep file, and run that file again")
	default:
		sw.waiting.setAside(t)
	}
}

// failPending fails a trial without another attempt.
func (s *State) failPending(now time.Time, sw *sweep, t *sweeps.Trial, why string) {
	sw.waiting.remove(t)
	sw.waiting.forgetMemoryNeeds(t)
	s.clearRestoreFailures(sw, t)
	t.Outcome = sweeps.Outcome{Class: sweeps.ClassSpec, ExitCode: -1, Message: why}
	if len(t.Checkpoints) > 0 || t.Attempt > 0 { // a worker may have a checkpoint that it could not upload
		t.Outcome.Class = sweeps.ClassLost // retention keeps the checkpoints for a rerun on a larger machine
	}
	if t.Started.IsZero() { // otherwise the times remain those of its last attempt
		t.Ended = now
	}
	t.Silent = false
	s.move(sw, t, sweeps.TrialFailed)
	s.continueChain(now, sw, t)
	s.renewProposal(sw)
	s.again = true // the next Tick ends the sweep if this was its last trial
	sw.unfitInARow++
	if sw.unfitInARow >= maxAside && sw.unseen() {
		sw.unfitInARow = 0
		s.pause(now, sw, fmt.Sprintf("%d trials in a row could not start. The last one: %s", maxAside, why))
	}
}

// recheckAside returns the trials that were set aside to their queues, if a worker could run them now.
func (s *State) recheckAside(sw *sweep) {
	for _, p := range slices.Clone(sw.waiting.aside) {
		s.noteLargest(sw, sw.requested(p.Trial)) // an edit resets it
		if s.fitsAnyWorker(sw, p.Trial) && !s.exceedsQuota(sw, sw.requested(p.Trial)) {
			sw.waiting.remove(p.Trial)
			sw.waiting.push(p.Trial)
		}
	}
}

// lacking says what the largest of the sweep's workers lacks for a trial, even with the GPUs that other programs use; empty if nothing.
func (s *State) lacking(sw *sweep, t *sweeps.Trial) string {
	workers := slices.DeleteFunc(slices.Clone(s.byID), func(w *worker) bool { return !w.open() || !w.suits(sw.base) })
	needs := sw.requested(t)
	asked, has := largest(needs, workers).Lacks(needs)
	switch {
	case asked == "" || len(workers) == 0:
		return ""
	case s.cfg.Standalone:
		return fmt.Sprintf("it requests %s, but this machine has %s", asked, has)
	}
	return fmt.Sprintf("it requests %s, but the largest worker has %s", asked, has)
}

// whyAside says why a trial is set aside.
func (s *State) whyAside(sw *sweep, t *sweeps.Trial) string {
	needs := sw.requested(t)
	if s.exceedsQuota(sw, needs) {
		return fmt.Sprintf("it requests %s, which exceeds the quota of %s", needs, nameOf(sw.By))
	}
	if why := s.lacking(sw, t); why != "" {
		return why
	}
	if floor, has := sw.waiting.memoryFloors[t.Index]; has {
		return floor.explain()
	}
	return fmt.Sprintf("it requests %s, and no available worker can run it", needs)
}

// reportAside keeps [sweeps.Sweep.SetAside] up to date. The reason takes a look at every worker, so it is computed only after a change.
func (s *State) reportAside(sw *sweep) {
	n := len(sw.waiting.aside)
	if n > 0 && n == sw.reportedAside && !s.workersChanged {
		return
	}
	sw.reportedAside = n
	text := ""
	if t := sw.waiting.aside.peek(); t != nil {
		text = fmt.Sprintf("trial %d is set aside, because %s", t.Index, s.whyAside(sw, t))
	}
	if n > 1 {
		text += fmt.Sprintf(" (and similarly %s)", plural.Count(n-1, "other trial"))
	}
	if n >= maxAside {
		text += fmt.Sprintf("; no new trials start while %d are set aside", maxAside)
	}
	if text != sw.SetAside {
		sw.SetAside = text
		s.markDirty(sw)
	}
}
