package progress

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/results"
	"swath/sweeps"
)

const (
	// mostFailed limits the failed trials that are read to list their errors.
	mostFailed = 1000
	// mostErrors limits the errors that are printed while a sweep runs, because each trial may have its own.
	mostErrors = 10
)

// FailureLines describes the errors of a sweep's failed trials, one per line. There are none if the coordinator does not answer.
func FailureLines(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) []string {
	if st.Counts.Failed == 0 {
		return nil
	}
	rows := matching(ctx, cl, st.ID, `state == "failed"`, time.Time{})
	q := wire.Question{Sweeps: []string{string(st.ID)}, Where: `worker != ""`, GroupBy: "worker", Agg: "count()"}
	workers, _, err := cl.QueryGroups(ctx, q)
	lines := results.FailureLines(results.Failures(rows, time.Time{}), err == nil && len(workers.Groups) > 1)
	if len(rows) == mostFailed && st.Counts.Failed > mostFailed {
		lines = append(lines, fmt.Sprintf("(of the first %s failed trials)", console.Thousands(mostFailed)))
	}
	return lines
}

// matching returns the first trials that match a filter, except those whose error a rerun has made obsolete. since is when the command began.
func matching(ctx context.Context, cl *home.Client, id sweeps.SweepID, where string, since time.Time) (rows []results.Row) {
	_, _, _ = cl.QueryTrials(ctx, string(id), where, "index", mostFailed, func(t *sweeps.Trial) bool { // the final report lists the errors too
		// A rerun resets the count. Running out of memory or time may be free.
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
	query func(where string) []results.Row // nil until the view is connected
	shown map[string]bool                  // by results.FailureKey
	since time.Time                        // earlier errors are not shown
	// The counts at the last query. Progress messages lack the trials that wait for a retry, or that failed before the command began.
	failed, retrying int64
	queried          time.Time
}

// news returns a line for each error that occurs for the first time. A sweep that has ended has none, because its report lists them.
func (l *errorLog) news(p *sweeps.Progress, at time.Time) (lines []string) {
	l.failed, l.retrying = min(l.failed, p.Counts.Failed), min(l.retrying, p.Counts.Retrying)
	if p.State.Terminal() || len(l.shown) >= mostErrors {
		return nil
	}
	var rows []results.Row
	for _, t := range p.Ended {
		if t.State == sweeps.TrialFailed {
			rows = append(rows, results.FromTrial(t, results.Objectives{}, at))
			l.failed++
		}
	}
	if more := p.Counts.Failed > l.failed || p.Counts.Retrying > l.retrying; more && l.query != nil && at.Sub(l.queried) >= time.Second {
		rows = append(rows, l.query(`error != "" and state in ["failed", "pending"] and (state == "failed" or class not in ["lost", "preempted", "cancelled"])`)...)
		l.failed = p.Counts.Failed
		l.retrying = p.Counts.Retrying
		l.queried = at
	}
	if l.shown == nil {
		l.shown = map[string]bool{}
	}
	for i := range rows {
		r := &rows[i]
		if r.Ended.Before(l.since) {
			continue
		}
		if key := results.FailureKey(r); !l.shown[key] && len(l.shown) < mostErrors {
			l.shown[key] = true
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
