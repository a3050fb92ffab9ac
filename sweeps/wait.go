package sweeps

import (
	"context"
	"fmt"
	"time"
)

// IsWaiting reports whether a sweep that has not ended makes no progress. Trials that began before an outage may still run.
// Nobody knows how long a wait takes, so such a sweep has no estimate.
func (st *SweepStatus) IsWaiting() bool {
	return !st.State.Terminal() && (st.Begun == 0 || st.Outage.IsActive())
}

// ExplainWait says why the sweep waits, for all outputs. It has no sentences unless the sweep waits, and only the preparations of workers
// if nothing blocks it. explainNext asks the coordinator.
func (st *SweepStatus) ExplainWait(ctx context.Context, explainNext func(context.Context, string) (WaitReason, error)) (WaitReason, error) {
	if !st.IsWaiting() {
		return WaitReason{}, nil
	}
	wait, err := explainNext(ctx, string(st.ID))
	if wait.Starting {
		wait.Sentences = wait.PreparationSentences
	}
	return wait, err
}

// DescribeSchedule says when a waiting sweep tries again, and when it gives up.
func (o Outage) DescribeSchedule(now time.Time) string {
	const clock = time.TimeOnly + " MST" // the reader may be in another zone than the coordinator
	try := "a try is due or running"
	if now.Before(o.NextTry) {
		try = "the next try is at " + o.NextTry.Local().Format(clock)
	}
	return fmt.Sprintf("%s; if tries still fail after %s, the sweep pauses or ends", try, o.End.Local().Format(clock))
}

// Explain returns the error, the schedule, and how to turn waiting off.
func (o Outage) Explain(sweep string, now time.Time) string {
	return fmt.Sprintf("trials have crashed repeatedly (%s), so the sweep waits until one finishes; %s; "+
		"hint: to retry now, run `swath resume %s`; with `retries: 0`, a sweep never waits", o.Error, o.DescribeSchedule(now), sweep)
}
