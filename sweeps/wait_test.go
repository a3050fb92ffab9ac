package sweeps

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestExplainWait(t *testing.T) {
	for name, c := range map[string]struct {
		sweep      Sweep
		begun      int64
		isStarting bool
		want       string
	}{
		"a trial runs":             {sweep: Sweep{State: SweepRunning}, begun: 1},
		"it has ended":             {sweep: Sweep{State: SweepFinished}},
		"its trials are queued":    {sweep: Sweep{State: SweepRunning, Counts: Counts{Running: 2}}, want: "copying, busy"},
		"nothing blocks it":        {sweep: Sweep{State: SweepRunning}, isStarting: true, want: "copying"},
		"an older trial continues": {sweep: Sweep{State: SweepRunning, Outage: Outage{Since: time.Unix(1, 0)}}, begun: 1, want: "copying, busy"},
	} {
		st := SweepStatus{Sweep: &c.sweep, Begun: c.begun}
		wait, err := st.ExplainWait(t.Context(), func(context.Context, string) (WaitReason, error) {
			return WaitReason{Sentences: []string{"copying", "busy"}, PreparationSentences: []string{"copying"}, Starting: c.isStarting}, nil
		})
		if got := strings.Join(wait.Sentences, ", "); err != nil || got != c.want {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, c.want)
		}
	}
}

func TestScheduleOfAnOutageNamesNoPastTry(t *testing.T) {
	next := time.Date(2026, 1, 1, 12, 0, 0, 0, time.Local)
	o := Outage{NextTry: next, End: next.Add(time.Minute)}
	for offset, want := range map[time.Duration]string{-time.Second: "the next try is at 12:00:00", time.Hour: "a try is due or running"} {
		if got := o.DescribeSchedule(next.Add(offset)); !strings.HasPrefix(got, want) || !strings.Contains(got, "fail after 12:01:00") {
			t.Errorf("%s after the next try: got %q, want %q and the end", offset, got, want)
		}
	}
}
