package localrun

import (
	"context"

	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// ReportReplacedTrials says how many failed trials a rerun of all failed trials skips, and returns their number; see [spec.ReplacedFailures].
func (a *Runner) ReportReplacedTrials(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) (int64, error) {
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil || st.Counts.Failed == 0 || !file.ReplacesTransientFailures() {
		return 0, err
	}
	var trials []*sweeps.Trial
	if err := cl.Trials(ctx, string(st.ID), func(t *sweeps.Trial) bool { trials = append(trials, t); return true }); err != nil {
		return 0, err
	}
	n := int64(len(spec.ReplacedFailures(trials)))
	if n > 0 {
		a.Note("note: skipping %s that failed on a transient error, because the search has already run the same parameters again", console.TrialCount(n))
	}
	return n, nil
}

// ReportTimeLimitRestart says that a sweep gets its whole time limit again. before is its status before it was resumed or rerun.
func (a *Runner) ReportTimeLimitRestart(before *sweeps.SweepStatus) {
	if file, err := spec.ParseSweep(before.Sweep); err == nil && file.FirstTimeLimit() > 0 && before.State.Terminal() && before.RunTime > 0 {
		a.Note("note: the time limit of %s restarts, so it may run for another %s, in addition to the %s so far",
			before.Name, console.Duration(file.FirstTimeLimit()), console.Duration(before.RunTime))
	}
}
