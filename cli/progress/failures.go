package progress

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
)

const (
	// maxFailedTrials limits the failed trials that are read to list their errors.
	maxFailedTrials = 1000
	// maxRetriedTrials limits the trials that are searched for proofs against workers.
	maxRetriedTrials = 100
	// maxErrors limits the errors that are printed while a sweep runs, because each trial may have its own.
	maxErrors = 10
)

// FailureLines describes the errors of a sweep's failed trials, one per line. There are none if the coordinator does not answer.
func FailureLines(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) []string {
	if st.Counts.Failed == 0 {
		return nil
	}
	rows := queryFailedRows(ctx, cl, st.ID, `state == "failed"`, time.Time{})
	lines := results.FailureLines(results.Failures(rows, time.Time{}), queryWorkerFaults(ctx, cl, st.Sweep))
	if len(rows) == maxFailedTrials && st.Counts.Failed > maxFailedTrials {
		lines = append(lines, fmt.Sprintf("(of the first %s failed trials)", plural.Thousands(maxFailedTrials)))
	}
	return lines
}

// queryWorkerFaults finds the errors of a sweep that are a worker's fault. Without an answer, no worker is blamed.
func queryWorkerFaults(ctx context.Context, cl *home.Client, sw *sweeps.Sweep) results.WorkerFaults {
	if sw.Counts.Failed == 0 {
		return nil
	}
	faults := results.WorkerFaults{}
	for _, x := range sw.Exclusions {
		if x.StartFailed { // other exclusions have their proofs in the trials, or come from a release that needed none
			faults.Add(x.Name, x.Error)
		}
	}
	var names []string
	_, _, _ = cl.QueryTrials(ctx, string(sw.ID), `state == "finished" and attempts > 1`, "index", maxRetriedTrials, func(t *sweeps.Trial) bool {
		names = append(names, fmt.Sprintf("%s/%d", sw.ID, t.Index))
		return true
	})
	retried, _ := cl.FindTrials(ctx, names...) // a query omits the past attempts
	for _, t := range retried {
		faults.AddFinishedTrial(t)
	}
	return faults
}

// queryFailedRows returns the first trials that match a filter, except those whose error a rerun has made obsolete. since is when the command began.
func queryFailedRows(ctx context.Context, cl *home.Client, id sweeps.SweepID, where string, since time.Time) (rows []results.Row) {
	_, _, _ = cl.QueryTrials(ctx, string(id), where, "index", maxFailedTrials, func(t *sweeps.Trial) bool { // the final report lists the errors too
		// A rerun resets the charged attempts to 0. But an attempt that ran out of memory or time may not have been charged either.
		isFree := t.Outcome.Class == sweeps.ClassOOM || t.Outcome.Class == sweeps.ClassTimeout
		if wasRerun := t.State == sweeps.TrialPending && t.Charged == 0 && (!isFree || t.Ended.Before(since)); !wasRerun {
			rows = append(rows, results.FromTrial(t, results.Objectives{}, console.Now()))
		}
		return true
	})
	return rows
}

// errorLog finds the errors of a running sweep that have not been shown.
type errorLog struct {
	query     func(where string) []results.Row // nil until the view is connected
	shownKeys map[string]bool                  // by results.FailureKey
	since     time.Time                        // earlier errors are not shown
	// The counts at the last query. Progress messages lack the trials that wait for a retry, or that failed before the command began.
	failedCount, retryingCount int64
	lastQueryTime              time.Time
}

// newErrorLines returns a line for each error that occurs for the first time. A sweep that has ended has none, because its report lists them.
func (l *errorLog) newErrorLines(p *sweeps.Progress, at time.Time) (lines []string) {
	l.failedCount = min(l.failedCount, p.Counts.Failed)
	l.retryingCount = min(l.retryingCount, p.Counts.Retrying)
	if p.State.Terminal() || len(l.shownKeys) >= maxErrors {
		return nil
	}
	var rows []results.Row
	for _, t := range p.EndedTrials {
		if t.State == sweeps.TrialFailed {
			rows = append(rows, results.FromTrial(t, results.Objectives{}, at))
			l.failedCount++
		}
	}
	if more := p.Counts.Failed > l.failedCount || p.Counts.Retrying > l.retryingCount; more && l.query != nil && at.Sub(l.lastQueryTime) >= time.Second {
		rows = append(rows, l.query(`error != "" and state in ["failed", "pending"] and (state == "failed" or class not in ["lost", "preempted", "cancelled"])`)...)
		l.failedCount = p.Counts.Failed
		l.retryingCount = p.Counts.Retrying
		l.lastQueryTime = at
	}
	if l.shownKeys == nil {
		l.shownKeys = map[string]bool{}
	}
	for i := range rows {
		r := &rows[i]
		if r.Ended.Before(l.since) {
			continue
		}
		if key := results.FailureKey(r); !l.shownKeys[key] && len(l.shownKeys) < maxErrors {
			l.shownKeys[key] = true
			line := fmt.Sprintf("trial %d failed", r.Index)
			if p.Workers > 1 && r.Worker != "" {
				line += " on worker " + r.Worker
			}
			if r.State != sweeps.TrialFailed {
				line += ", and will be retried"
			}
			lines = append(lines, line+": "+cmp.Or(r.Error, string(r.Class)))
		}
	}
	return lines
}
